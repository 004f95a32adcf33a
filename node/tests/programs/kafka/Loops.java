package programs;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;

/** Threads that each repeat a step until they are stopped. A failure in one of them ends every wait. */
final class Loops {
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final long PAUSE_MS = 100;
    private static final AtomicReference<AssertionError> failure = new AtomicReference<>();

    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean isStopped;

    void start(String name, Steps.Step step) {
        var thread = new Thread(() -> {
            try {
                while (!isStopped) {
                    step.run();
                    Thread.sleep(PAUSE_MS);
                }
            } catch (Exception | AssertionError error) {
                failure.compareAndSet(null, new AssertionError(name + " failed", error));
            }
        });
        thread.start();
        threads.add(thread);
    }

    /** Lets each thread finish its present step. */
    void stop() throws Exception {
        isStopped = true;
        await("the threads end", () -> threads.stream().noneMatch(Thread::isAlive));
    }

    static void await(String description, Callable<Boolean> condition) throws Exception {
        var deadline = Instant.now().plus(PATIENCE);
        while (!condition.call() && failure.get() == null) {
            if (Instant.now().isAfter(deadline)) {
                throw new AssertionError("the time ran out before " + description);
            }
            Thread.sleep(PAUSE_MS);
        }
        if (failure.get() != null) {
            throw failure.get();
        }
    }
}
