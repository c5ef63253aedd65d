import assert from "node:assert/strict";
import { recordClients } from "../../../src/engine/change/client_review.ts";
import type { RunState } from "../../../src/engine/run_state.ts";
import { MOST_CLIENTS } from "../../../src/model/network/clients.ts";
import { processIn } from "../../../src/node/client_lists.ts";
import { afterUpdate } from "../../../src/observe/clients/track.ts";
import { strandedBy, strandedByRecovery } from "../../../src/rules/clients/s31_last_address.ts";
import { host } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { ALL, Manager, REMOTE, type Scene } from "./client_manager.ts";

const desired = "n1 n2 n4";
const started: Scene = { app: ["running", "n3"], process: ["first", "n3"], on: "n3" };
const edited: Scene = { app: ["running", "n1 n4"], process: ["first"], on: "n3", desired };
const outside: Scene = { from: [REMOTE], on: "n3" };
const last: Scene = { ...outside, members: "n4 n5 n3", desired: "n4 n5 n6" };

/** `confirm` stands for `--clients-updated`. */
type History = readonly (Scene | "confirm")[];

function after(history: History, publishes = false): ReturnType<Manager["check"]> {
  const manager = new Manager({ publishes, hasLease: false });
  let result: ReturnType<Manager["check"]> | undefined;
  for (const scene of history) {
    if (scene === "confirm") {
      manager.record = manager.record && result && afterUpdate(manager.record, result.state);
    } else result = manager.check(scene);
  }
  return result ?? assert.fail("no check");
}

const refused: Readonly<Record<string, History>> = {
  "only the file of a running client was edited": [started, edited],
  "the other member of the list is dead": [{
    members: ALL,
    desired: "n1 n2 n4 n5 n6",
    dead: "n2",
    isOff: true,
    app: ["running", "n2 n3"],
  }],
  "one check has missed a lasting client": [outside, outside, {}, { ...last, afterMs: 60_000 }],
  "a new client has outlasted its first member": [{ ...outside, on: "n1" }, { ...last, afterMs: 1000 }],
  "only a short job of the unit has used another member": [
    started,
    { ...started, on: "n1", byChild: true },
    edited,
  ],
  "that file was edited before the first check": [edited],
  "the operator confirmed before the edit": [started, "confirm", edited],
  "the process has reloaded only an earlier edit": [
    { app: ["running", "n2"], process: ["first", "n2"], on: "n2" },
    { ...started, process: ["first"] },
    edited,
  ],
  "a client follows the members, but its file is old": [started, { ...started, on: "n2", desired }],
  "a lasting client was never seen on a newer member": [outside, last],
  "a client configuration lists no other, and nothing is connected": [{ desired, file: { lists: "n3" } }],
};
for (const [condition, history] of Object.entries(refused)) {
  Deno.test(`S31 keeps a member if ${condition}`, () => assert.match(after(history).outcome, /S31/));
}

const permitted: Readonly<Record<string, History>> = {
  "the client was restarted": [started, { ...edited, process: ["second", "n1 n4"] }],
  "the operator has confirmed the edit": [started, edited, "confirm", edited],
  "the client uses a member of its new list": [started, { ...edited, on: "n1" }],
  "the client was seen to follow the members": [started, { ...started, on: "n2" }, edited],
  "the child of a wrapper has stayed on another member": [started, { ...started, on: "n2", byChild: true }, {
    ...started,
    on: "n2",
    byChild: true,
  }, edited],
  "the member is dead": [started, { ...edited, dead: "n3" }],
  "a lasting client keeps another member": [outside, { ...outside, desired }],
  "a lasting client was once on a newer member": [outside, { ...last, on: "n4" }, last],
  "the operator has confirmed a lasting client": [outside, last, "confirm", last],
  "the last member of a lasting client is dead": [outside, { ...last, dead: "n3" }],
  "a client comes and goes": [outside, outside, {}, last],
  "a lasting client has not returned": [outside, outside, { ...last, from: [] }, { ...last, from: [] }],
  "a client configuration is only for that member": [{
    desired: "n1 n3 n4",
    file: { lists: "n2", mayBeLocal: true },
  }],
};
for (const [condition, history] of Object.entries(permitted)) {
  Deno.test(`S31 permits a removal if ${condition}`, () => assert.equal(after(history).outcome, "change"));
}

Deno.test("publish ends S31 for an assumed list, but not for a process with an old one", () => {
  assert.equal(after([outside, last], true).outcome, "change");
  assert.equal(after([started, { ...edited, app: ["running", "n1 n2 n3"] }], true).outcome, "S31");
});

Deno.test("the alert about a client without a member ends with its restart, and not with an edit", () => {
  const removed = { ...edited, members: desired };
  const history = [started, { ...started, members: desired }, removed];
  assert.deepEqual(after(history).alerts, ["clientStranded"]);
  assert.deepEqual(after([...history, { ...removed, process: ["second", "n1 n4"] }]).alerts, []);
});

Deno.test("a file that is newer than its process causes no report in a steady cluster", () => {
  const { alerts, warnings } = after([{ app: ["running", "n1 n2 n3"], process: ["first"] }]);
  assert.deepEqual([alerts, warnings], [[], ""]);
});

Deno.test("S31 counts a node that keeps its name only if it also keeps its address", () => {
  const { state } = after([started]);
  const member = state.seen.members[2] ?? assert.fail();
  for (const [address, expected] of [["10.0.0.3", undefined], ["10.0.0.33", []]] as const) {
    const nodes = [host("n1"), host("n2"), { ...host("n3"), address }];
    const members = state.seen.members.map((one) => one === member ? { ...one, node: undefined } : one);
    const moved = {
      ...state,
      seen: { ...state.seen, members },
      target: { ...state.target, nodes, desired: nodes },
    };
    const removal = { case: "remove", member: { ...member, node: undefined } } as const;
    assert.deepEqual(strandedBy(moved, removal)?.stranded[0]?.members, expected);
    assert.deepEqual(strandedByRecovery(moved)?.stranded[0]?.members, expected);
  }
});

Deno.test("a list that a recovery leaves with one member is a proven problem, unless the others return", () => {
  const app = ["running", "n1 n2 n3"] as const;
  const history: History = [{ app }, { app, members: "n1", afterRecovery: true }];
  const [problem] = after([...history, { app, members: "n1 n4 n5" }]).standing;
  assert.deepEqual([problem?.reason?.kind, problem?.certainty], ["clientStranded", "proven"]);
  assert.deepEqual(after([...history, { app }]).alerts, []);
});

Deno.test("a client configuration that is edited to list no member alerts, unless it connects", () => {
  const before = { file: { lists: "n1" } };
  assert.deepEqual(after([before, { file: { lists: "n9" } }]).alerts, ["clientStranded"]);
  assert.deepEqual(after([before, { file: { lists: "n9", result: { connects: "yes" } } }]).alerts, []);
});

Deno.test("connected clients displace former pods from the record of clients", () => {
  const pods = (generation: number) =>
    Array.from({ length: MOST_CLIENTS }, (_, index) => `172.16.${generation}.${index}`);
  const { names, warnings } = after([{ from: pods(1) }, { from: pods(1) }, { from: pods(2), run: "second" }]);
  assert.deepEqual([new Set(names), warnings], [new Set(pods(2)), ""]);
});

Deno.test("a client configuration alerts only if a connection from a reachable host has failed", () => {
  const file = (connects: "no" | "unknown") => ({ lists: "n1", result: { connects, why: "timed out" } });
  assert.deepEqual(after([{ file: file("no") }]).alerts, ["clientCannotConnect"]);
  assert.deepEqual(after([{ file: file("unknown") }]).alerts, []);
  assert.deepEqual(after([{ file: file("no") }, { dead: "n2", isOff: true }]).alerts, []);
});

Deno.test("a run connects as a new client only after a change of the file or of the members", async () => {
  const file = { lists: "n1 n2", result: { connects: "yes" } } as const;
  const { memory, target } = after([{ file }]).state;
  const service = {
    ...fakeService,
    newClient: () => ({ file: "/etc/app", setting: "servers", addresses: ":", connect: "dial" }),
  };
  const scriptsOf = async (scene: Scene, changed = 0): Promise<string> => {
    let scripts = "";
    const ask = (_service: unknown, _node: unknown, text: string) => void (scripts += text);
    const run: object = { target, service, outside: { clock: { wall: () => 1e9 }, ask } };
    const stored: object = { now: memory, write: () => {} };
    await recordClients(
      { run, stored, changed } as RunState,
      after([scene]).state.seen,
      () => ({ kind: "steady" }),
    );
    return scripts;
  };
  assert.equal(await scriptsOf({ file }), "");
  assert.match(await scriptsOf({ file }, 1), / dial/);
  assert.match(await scriptsOf({ file: { lists: "n3" } }), / dial/);
  assert.match(await scriptsOf({ file, members: desired }), / dial/);
});

const written = (name: string, file: string, seconds: number): string =>
  `Host=${name}\t${file}\nChanged=${seconds}\t${file}`;
const readings = [
  {
    source: "its arguments",
    lines: ["Host=old\tits arguments", written("new", "its unit", 101)],
    hosts: ["old"],
  },
  {
    source: "its environment",
    lines: ["Host=old\tits environment", written("new", "/env", 101)],
    hosts: ["old"],
  },
  { source: "an older file", lines: [written("old", "/conf", 100)], hosts: ["old"] },
  { source: "no newer file", lines: [written("new", "/conf", 101)], hosts: undefined },
  {
    source: "the file that it names",
    lines: ["Argument=/old", written("old", "/old", 9), written("new", "/new", 9)],
    hosts: ["old"],
  },
];
for (const { source, lines, hosts } of readings) {
  Deno.test(`processIn() takes the list of a process from ${source}`, () => {
    assert.deepEqual(
      processIn(["Process=7/1", "Started=100", ...lines].join("\n"), host("n1"))?.hosts,
      hosts,
    );
  });
}
