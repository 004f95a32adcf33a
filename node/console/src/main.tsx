// The page: its header, and one of its views. All it knows comes over Bolt.

import { signal } from "@preact/signals";
import { render } from "preact";
import { ClusterView } from "./cluster/view";
import { status, watchStatus } from "./cluster/status";
import { asksForLogin, database, link, notice, user } from "./database";
import { DatabaseMenu } from "./databases/menu";
import { DatabasesView } from "./databases/view";
import { LoadView } from "./load/view";
import { LoginForm } from "./login";
import { isDark, theme } from "./preferences";
import { QueryView } from "./query/view";
import { SchemaView } from "./schema/view";
import { StatementsView } from "./statements/view";

const VIEWS = ["Query", "Schema", "Load", "Statements", "Databases", "Cluster"];
const named = () => VIEWS.find((name) => `#${name.toLowerCase()}` === location.hash) ?? "Query";
const view = signal(named());
addEventListener("hashchange", () => (view.value = named()));

function Link() {
  const { address, isUp } = link.value;
  const isHealthy = status.value?.isHealthy ?? true;
  const [tone, words] = !isUp ? ["bad", "connecting to"] : isHealthy ? ["good", ""] : ["warn", "not healthy ·"];
  return (
    <a class="link" href="#cluster" title="The member that this page asks">
      <i class={`dot ${tone}`} /> {words} {address}
    </a>
  );
}

function Views() {
  return (
    <>
      <QueryView isHidden={view.value !== "Query"} />
      {view.value === "Schema" && <SchemaView key={database.value} />}
      {view.value === "Load" && <LoadView />}
      {view.value === "Databases" && <DatabasesView />}
      {view.value === "Statements" && <StatementsView />}
      {view.value === "Cluster" && <ClusterView />}
    </>
  );
}

function Page() {
  return (
    <>
      <header>
        <h1>
          <img src="/console/icon.svg" alt="" /> KotobaDB
        </h1>
        <nav>
          {VIEWS.map((name) => (
            <a href={`#${name.toLowerCase()}`} aria-current={view.value === name ? "page" : undefined}>
              {name}
            </a>
          ))}
        </nav>
        <Link />
        {!asksForLogin.value && <DatabaseMenu />}
        {user.value && <button onClick={() => location.reload()}>Log out {user.value}</button>}
        <button onClick={() => (theme.value = isDark.value ? "light" : "dark")}>
          {isDark.value ? "Light" : "Dark"}
        </button>
      </header>
      {notice.value && (
        <p class="notice" role="alert">
          {notice.value} <button onClick={() => (notice.value = "")}>Dismiss</button>
        </p>
      )}
      {asksForLogin.value ? <LoginForm /> : <Views />}
    </>
  );
}

render(<Page />, document.body);
watchStatus();
