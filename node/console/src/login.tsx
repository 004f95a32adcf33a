// The form that stands in for the views while the cluster asks for a login.

import { useSignal } from "@preact/signals";
import { asksForLogin, logIn } from "./database";

export function LoginForm() {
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
      {asksForLogin.value?.refusal ? (
        <p role="alert">{asksForLogin.value.refusal}</p>
      ) : (
        <p>On Kubernetes the password of admin is in the Secret NAME-admin.</p>
      )}
    </form>
  );
}
