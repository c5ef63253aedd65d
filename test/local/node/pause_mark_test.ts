/** The copies of a pause: their format, and their writes on a node and in the state directory. */
import assert from "node:assert/strict";
import { pauseCopies } from "../../../src/manager/pause_copies.ts";
import type { Fleet } from "../../../src/model/io/fleet.ts";
import { afterEnd, afterPause, mergedRecord, pauseIn } from "../../../src/model/policy/pause.ts";
import { pauseMarkText, readPauses } from "../../../src/node/pause_mark.ts";
import { exited } from "../../../src/sim/session.ts";
import type { Host } from "../../unit/node/host.ts";
import { onHost } from "./on_host.ts";

const pause = { by: "ops@mgmt", reason: `it's "$(echo a)" \`b\` \\n 100% é`, sinceMs: 1_000, untilMs: 2_000 };
const paused = afterPause([], "a1", pause);

function copiesOn(host: Host) {
  const unused = () => assert.fail("a pause takes no lock, and fetches nothing");
  const fleet: Fleet = {
    async run(_node, script) {
      const { code, out, err } = await host.sh(script);
      return exited(code, out, err);
    },
    lock: unused,
    fetch: unused,
    close: unused,
  };
  return pauseCopies(fleet, host.path("manager"), "db");
}

Deno.test("the first format of the mark keeps opening", () => {
  const text = "quorate=1\npause.b2=2 1000 2000 ops%40mgmt a%20restore\npause.a1=2\nentries=2\n";
  assert.deepEqual(readPauses(text), [
    { id: "b2", serial: 2, pause: { ...pause, reason: "a restore" } },
    { id: "a1", serial: 2 },
  ]);
});

Deno.test("a mark that is cut off, or has lost a line, is damaged", () => {
  const text = pauseMarkText(afterPause(paused, "b2", pause));
  for (let length = 0; length < text.length; length++) {
    assert.equal(readPauses(text.slice(0, length)), undefined);
  }
  assert.equal(readPauses(text.replace(/^pause\.b2.*\n/m, "")), undefined);
  assert.equal(readPauses(text.replace("%40", "%4")), undefined);
});

Deno.test("control characters in a mark do not reach the screen", () => {
  const text = pauseMarkText(afterPause([], "a1", { ...pause, reason: "a\x1b[2J\nb" }));
  assert.equal(pauseIn(readPauses(text) ?? [])?.reason, "a [2J b");
});

Deno.test("a record keeps its last 50 ends, and a pause of any age", () => {
  let record = afterEnd(paused);
  for (let count = 0; count < 80; count++) record = afterEnd(afterPause(record, `p${count}`, pause));
  assert.deepEqual([record.length, record[0]?.id], [50, "p79"]);
  assert.deepEqual(pauseIn(mergedRecord([record, afterPause([], "new", pause)])), pause);
});

onHost.test("a node's mark keeps the reason as text, and is replaced only if it is still the checked one", async (host) => {
  const copies = copiesOn(host);
  assert.equal(await copies.replaceOn("n1", undefined, paused), undefined);
  const checked = host.read("state/db/pause");
  assert.deepEqual(readPauses(checked), paused);
  assert.match(
    await copies.replaceOn("n1", undefined, afterEnd(paused)) ?? "",
    /another run has just changed/,
  );
  assert.equal(host.read("state/db/pause"), checked);
  assert.equal(await copies.replaceOn("n1", checked, afterEnd(paused)), undefined);
  assert.deepEqual(readPauses(host.read("state/db/pause")), afterEnd(paused));

  host.write("state/db/pause", new Uint8Array([0, 255, 10]));
  assert.equal(await copies.replaceOn("n1", "\0\ufffd\n", paused), undefined);
  assert.equal(host.read("state/db/pause"), checked);
});

onHost.test("of simultaneous writes, one succeeds on a node, and all are kept in the state directory", async (host) => {
  const copies = copiesOn(host);
  const records = ["a", "b", "c", "d"].map((id) => afterPause([], id, pause));
  const errors = await Promise.all(records.map((record) => copies.replaceOn("n1", undefined, record)));
  assert.equal(errors.filter((error) => error === undefined).length, 1);
  await Promise.all(records.map((record) => copies.update((stored = []) => mergedRecord([stored, record]))));
  assert.deepEqual(readPauses(copies.read()), mergedRecord(records));
});
