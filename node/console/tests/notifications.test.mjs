// The member's notifications under a result.

import assert from "node:assert/strict";
import { test } from "node:test";
import { dev, open, picture, query, result, run, shows } from "./rig.mjs";

const address = await dev("--members", "1");
await query("CREATE (:Person {name: 'Ada'})");

test("a notification appears under its result, as text and with its line in the script", async (t) => {
  const page = await open(t, address);
  const notifications = result(page).getByRole("list", { name: "Notifications" });
  await run(page, "RETURN 1;\nMATCH (p:Persn) RETURN p");
  await shows(notifications, /^Warning: [^]*line 2[^]*Persn/);
  await picture(page, "notification");

  await run(page, "MATCH (p:`<img src=x>`) RETURN p");
  await shows(notifications, /<img src=x>/);
  assert.equal(await notifications.locator("img").count(), 0);

  await run(page, "MATCH (p:Person) RETURN p.name");
  await shows(result(page), /Ada/);
  assert.equal(await notifications.count(), 0);
});
