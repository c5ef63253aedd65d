import assert from "node:assert/strict";
import { withFormerHost } from "../../../src/manager/former_hosts/fleet.ts";
import type { Fleet } from "../../../src/model/io/fleet.ts";
import { machineIdIn } from "../../../src/node/machine.ts";
import { readRoster } from "../../../src/node/roster_line.ts";

const MACHINE = `machine=${"12".repeat(16)}\n`;
const LATCH = "clusterId=c\nmemberId=m\n";
const known = { host: "10.0.0.3", machine: machineIdIn(MACHINE) ?? "", clusterId: "c", memberId: "m" };

const PLACEHOLDER = "firmware=03000200-0400-0500-0006-000700080009\n";
/** The machine id that release 0.6.0 recorded for firmware with a placeholder UUID. */
const PLACEHOLDER_ID = "d49686084866735d";

const hosts = [
  {
    host: "the member's machine, recorded by its firmware's placeholder",
    answer: PLACEHOLDER + MACHINE + LATCH,
    machine: PLACEHOLDER_ID,
    gets: ["fence", "lock"],
  },
  {
    host: "another machine with that placeholder",
    answer: PLACEHOLDER + MACHINE,
    machine: PLACEHOLDER_ID,
    gets: [],
  },
  {
    host: "a clone on a machine without that placeholder",
    answer: MACHINE + LATCH,
    machine: PLACEHOLDER_ID,
    gets: [],
  },
  { host: "the member's machine", answer: MACHINE + LATCH, gets: ["fence", "lock"] },
  { host: "a clone of it", answer: `machine=${"34".repeat(16)}\n${LATCH}`, gets: [] },
  { host: "a machine with the same id and no latch", answer: MACHINE, gets: [] },
  { host: "a member of another cluster", answer: `${MACHINE}clusterId=other\nmemberId=m\n`, gets: [] },
];

for (const { host, answer, gets, machine = known.machine } of hosts) {
  Deno.test(`withFormerHost() ${gets.length > 0 ? "locks and changes" : "only identifies"} ${host}`, async () => {
    const received: string[] = [];
    const fleet: Fleet = {
      run(_node, script) {
        if (!script.includes("look_machine_id")) received.push(script);
        return Promise.resolve({
          kind: "exited",
          code: 0,
          stdout: new TextEncoder().encode(answer),
          stderr: new Uint8Array(),
        });
      },
      lock() {
        received.push("lock");
        return Promise.resolve({ kind: "busy", holder: "" });
      },
      fetch: () => assert.fail(),
      close: () => assert.fail(),
    };
    const guarded = withFormerHost(fleet, { name: "n3", service: "kv", known: { ...known, machine }, fleet });
    await guarded.run("n3", "fence", { timeoutMs: 1 });
    await guarded.lock("n3", "/lock");
    assert.deepEqual(received, gets);
  });
}

Deno.test("machineIdIn() rejects placeholders", () => {
  for (const id of ["", "uninitialized", "0".repeat(32), "F".repeat(32)]) {
    assert.equal(machineIdIn(`machine=${id}\n`), undefined);
  }
});

Deno.test("machineIdIn() prefers the firmware's UUID to the system's id, unless that UUID is a placeholder", () => {
  const withFirmware = (uuid: string) => machineIdIn(`firmware=${uuid}\n${MACHINE}`);
  assert.equal(withFirmware("34".repeat(16)), machineIdIn(`machine=${"34".repeat(16)}\n`));
  for (
    const uuid of [
      "",
      "0".repeat(32),
      "03000200-0400-0500-0006-000700080009",
      "00020003-0004-0005-0006-000700080009",
    ]
  ) {
    assert.equal(withFirmware(uuid), known.machine, uuid);
  }
});

Deno.test("readRoster() treats a damaged line as missing", () => {
  const withDisks = (disks: string): string => `[{"member":"m","node":"n","peerUrl":"","disks":${disks}}]`;
  for (const line of ["", "[", "null", "[null]", withDisks("[]"), withDisks("[{}]")]) {
    assert.equal(readRoster(line), undefined, line);
  }
  assert.equal(readRoster(withDisks('[{"dataPath":"/d","fsId":"1","mount":"/ /"}]'))?.length, 1);
});
