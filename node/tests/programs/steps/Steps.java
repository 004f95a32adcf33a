package programs;

import java.util.Objects;

/** Runs the steps of a check in order. A failed step does not end the check, so one run shows every difference. */
final class Steps {
    interface Step {
        void run() throws Exception;
    }

    private static boolean failed;

    static void step(String name, Step step) {
        try {
            step.run();
            System.out.println("ok: " + name);
        } catch (Exception | AssertionError error) {
            failed = true;
            System.out.println("FAILED: " + name);
            for (Throwable cause = error; cause != null; cause = cause.getCause()) {
                System.out.println("  " + cause);
            }
            for (var frame : error.getStackTrace()) {
                if (frame.getClassName().equals("programs.Check")) {
                    System.out.println("  at " + frame);
                }
            }
        }
    }

    static void exit() {
        System.exit(failed ? 1 : 0);
    }

    static void same(Object found, Object expected) {
        if (!Objects.equals(found, expected)) {
            throw new AssertionError("found " + found + ", expected " + expected);
        }
    }

    static <T extends Exception> T raises(Class<T> kind, Step step) throws Exception {
        try {
            step.run();
        } catch (Exception error) {
            if (kind.isInstance(error)) {
                return kind.cast(error);
            }
            throw error;
        }
        throw new AssertionError(kind.getSimpleName() + " was not thrown");
    }
}
