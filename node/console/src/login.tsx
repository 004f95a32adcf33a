// The form that stands in for the views while the cluster asks for a login.

import { useSignal } from "@preact/signals";
import { logIn } from "./database";

export function LoginForm({ refusal }: { refusal: string }) {
  const isBusy = useSignal(false);
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    const typed = new FormData(event.currentTarget as HTMLFormElement);
    isBusy.value = true;
    // The form, or the header, tells of a failure.
    await logIn(String(typed.get("user")).trim(), String(typed.get("password"))).catch(() => {});
    isBusy.value = false;
  };
  return (
    <form class="login" onSubmit={submit}>
      <h2>Log in</h2>
      <label>
        User <input name="user" autocomplete="username" required autofocus />
      </label>
      <label>
        Password <input name="password" type="password" autocomplete="current-password" required />
      </label>
      <button class="primary" disabled={isBusy.value}>
        Log in
      </button>
      {refusal && <p role="alert">{refusal}</p>}
    </form>
  );
}
