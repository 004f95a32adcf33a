// The page: its header, and one of its views. All it knows comes over Bolt.

import { signal } from "@preact/signals";
import { render } from "preact";
import { useEffect } from "preact/hooks";
import { ClusterView } from "./cluster/view";
import { status, watchStatus } from "./cluster/status";
import { connect, database, link, login, logOut, notice, poll, user } from "./database";
import { watchDatabases } from "./databases/list";
import { DatabaseMenu } from "./databases/menu";
import { DatabasesView } from "./databases/view";
import { isLoading } from "./load/loader";
import { LoadView } from "./load/view";
import { LoginForm } from "./login";
import { isDark, theme } from "./preferences";
import { QueryView } from "./query/view";
import { SchemaView } from "./schema/view";
import { StatementsView } from "./statements/view";
import { printable } from "./text";

const VIEWS = ["Query", "Schema", "Load", "Statements", "Databases", "Cluster"];
const named = () => VIEWS.find((name) => `#${name.toLowerCase()}` === location.hash) ?? "Query";
const view = signal(named());
addEventListener("hashchange", () => (view.value = named()));

/** Returns the colour of the header's dot, and the words before the member's address. */
function linkState(): [tone: string, words: string] {
  if (!link.value.isUp) return [login.value.state === "unknown" ? "quiet" : "bad", "connecting to"];
  if (login.value.state !== "accepted" || status.value.state === "waiting") return ["quiet", ""];
  if (status.value.state === "failed") return ["warn", "health not known ·"];
  return status.value.value.isHealthy ? ["good", ""] : ["warn", "not healthy ·"];
}

function Link() {
  const [tone, words] = linkState();
  return (
    <a class="link" href="#cluster" title="The member that this page asks">
      <i class={`dot ${tone}`} /> {words} {link.value.address}
    </a>
  );
}

function Views() {
  useEffect(watchStatus, []);
  useEffect(watchDatabases, []);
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

function Content() {
  switch (login.value.state) {
    case "unknown":
      return <p class="empty">Waiting for a member…</p>;
    case "needed":
      return <LoginForm refusal={login.value.refusal} />;
    case "accepted":
      return <Views />;
    case "ended":
      return <p class="empty">Logging out…</p>;
  }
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
        {login.value.state === "accepted" && <DatabaseMenu />}
        {user.value && (
          <button
            disabled={isLoading()}
            title={isLoading() ? "Stop the load first" : undefined}
            onClick={() => logOut()}
          >
            Log out {printable(user.value)}
          </button>
        )}
        <button onClick={() => (theme.value = isDark.value ? "light" : "dark")}>
          {isDark.value ? "Light" : "Dark"}
        </button>
      </header>
      {notice.value && (
        <p class="notice" role="alert">
          {notice.value} <button onClick={() => (notice.value = "")}>Dismiss</button>
        </p>
      )}
      <Content />
    </>
  );
}

render(<Page />, document.body);
// The first answer tells whether the cluster asks for a login.
poll(async () => login.value.state === "unknown" && connect(), 1_500);
