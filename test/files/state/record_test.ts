import assert from "node:assert/strict";
import * as v from "valibot";
import { servicePaths, statePaths } from "../../../src/state/paths.ts";
import { storedRecord } from "../../../src/state/record.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

const schema = v.object({ count: v.number() });

Deno.test("a record is written with its folder, only for its owner, and is read back and deleted", async () => {
  using dir = tempFolder();
  const path = `${dir.path}/folder/record.json`;
  const record = storedRecord(path, schema);
  assert.deepEqual([record.read(), record.holds(undefined)], [{ state: "missing" }, true]);
  await record.write(undefined);
  assert.deepEqual([...Deno.readDirSync(dir.path)], []);
  await record.write({ count: 1 });
  assert.deepEqual(record.read(), { state: "valid", value: { count: 1 } });
  assert.deepEqual([{ count: 1 }, { count: 2 }, undefined].map(record.holds), [true, false, false]);
  assert.deepEqual([path, `${dir.path}/folder`].map((one) => Deno.statSync(one).mode! & 0o777), [
    0o600,
    0o700,
  ]);
  await record.write(undefined);
  assert.equal(record.read().state, "missing");
});

Deno.test("a damaged record differs from an unreadable one, and a further field is no damage", () => {
  using dir = tempFolder();
  const path = `${dir.path}/record.json`;
  const stateOf = (text: string): string => {
    Deno.writeTextFileSync(path, text);
    return storedRecord(path, schema).read().state;
  };
  for (const text of ["", "null", '{"count":', '{"count":"1"}']) assert.equal(stateOf(text), "damaged", text);
  assert.equal(stateOf('{"count":1,"newer":true}'), "valid");
  assert.equal(storedRecord(dir.path, schema).read().state, "unreadable");
});

Deno.test("the state directory has the paths that earlier releases use", () => {
  assert.deepEqual(Object.values({ ...statePaths(""), ...servicePaths("", "kv") }).toSorted(), [
    ...["accepted", "alerts/kv.json", "backups/kv.json", "clients/kv", "clusters", "configs"],
    ...["drills/kv.lock", "drills/last/kv.json", "drills/reports/kv"],
    ...[
      "healthy/kv",
      "history",
      "history/kv.jsonl",
      "history/last/kv.json",
      "hooks/kv.json",
      "hosts/kv.json",
      "journal.jsonl",
    ],
    ...[
      "locks",
      "locks/.alerts-kv",
      "locks/.backup-kv",
      "locks/.configs",
      "locks/.metrics",
      "locks/.pauses-kv",
      "locks/.schedule",
    ],
    ...["locks/.watch-kv", "locks/_reboot", "locks/kv", "memory/.probe-kv", "memory/kv.json"],
    ...[
      "metrics-errors",
      "owners/kv.json",
      "pauses/kv",
      "provision/kv.log",
      "published",
      "quorate.prom",
      "readiness/kv.json",
    ],
    ...["reboot-by-policy.json", "reboot.json", "snapshots/kv", "unattended", "watches"],
  ]);
});
