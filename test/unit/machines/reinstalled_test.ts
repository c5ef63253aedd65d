import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { classify } from "../../../src/classify/classify.ts";
import type { Judge } from "../../../src/classify/input.ts";
import type { HostNode, Machine, NodeFacts } from "../../../src/model/facts/node.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { sh } from "../../../src/playbook/dsl/command.ts";
import { project } from "../../../src/playbook/projection.ts";
import { text } from "../classify/judge.ts";
import { empty, idOf, input, masked, place, sick, target, unreachable } from "../core_samples.ts";
import { changed, dataDisk, latched, machine, rootDisk, unrecorded } from "./samples.ts";

const THREE = "n1 n2 n3";
const REPAIR = "repairWiped n3";
const NEW_ID = "remove n3";
const RENAME = "task rename on n3";
const REFUSED = "refused S3";
const ALL_REFUSED = [REFUSED, REFUSED, REFUSED];
const newRoot = { ...rootDisk, fsUuid: "new" };
const newData = { ...dataDisk, fsUuid: "new" };

const renaming: NonNullable<Judge["renaming"]> = {
  nameOn: ({ name }, seen) => seen.nodes[name]?.newName ?? idOf(seen, name),
  command: () => sh`true`,
  follow: () => {},
};

function verdictOf(
  seen: Observation,
  newIds?: "always" | "onJoin" | "byName",
  more: Partial<Judge> = {},
): string {
  const base = input(target(THREE), seen);
  const ids: Partial<Judge> = newIds === "byName"
    ? { newIds: () => "onJoin", renaming }
    : { newIds: () => newIds };
  return text(classify({ ...base, judge: { ...base.judge, ...ids, ...more } }));
}

const bare: Partial<NodeFacts> = {
  ...empty,
  latch: "none",
  started: "none",
  view: undefined,
  addresses: { all: ["10.0.0.3"], named: [] },
};
const reinstalled = (seen: Observation, facts: Partial<NodeFacts> = {}): Observation =>
  changed(seen, "n3", { ...bare, ...facts }, sick);

// Each event has three verdicts, by when the service gives a member a new id: always, on a join, or only with
// a new name.
const events = [
  { event: "the same file system is empty", found: machine("n3"), verdicts: [REPAIR, NEW_ID, RENAME] },
  {
    event: "the machine has a new root",
    found: machine("n3", [newRoot]),
    verdicts: [REPAIR, NEW_ID, RENAME],
  },
  {
    event: "another machine has the same image",
    found: machine("other"),
    verdicts: [REPAIR, NEW_ID, RENAME],
  },
  {
    event: "the data disk is new",
    disks: [dataDisk],
    found: machine("n3", [newData]),
    // The data directory is the mount point.
    verdicts: [REPAIR, NEW_ID, REFUSED],
  },
  {
    event: "the data directory is a link",
    found: { ...machine("n3"), hasLinkedData: true as const },
    verdicts: [REPAIR, NEW_ID, REFUSED],
  },
  {
    event: "the data disk is not mounted",
    disks: [dataDisk],
    found: machine("other"),
    verdicts: ALL_REFUSED,
  },
  {
    event: "the log disk is not mounted",
    disks: [rootDisk, dataDisk],
    found: machine("n3", [rootDisk, rootDisk]),
    verdicts: ALL_REFUSED,
  },
  { event: "a rescue system runs", found: machine("n3", [newRoot], ["root"]), verdicts: ALL_REFUSED },
  { event: "a mount hides the data", found: machine("n3", [newData]), verdicts: ALL_REFUSED },
  {
    event: "the path is another",
    found: machine("n3", [{ ...rootDisk, dataPath: "/srv" }]),
    verdicts: ALL_REFUSED,
  },
];

for (const { event, disks, found, verdicts } of events) {
  Deno.test(`classify() judges a host without marks by the roster if ${event}`, () => {
    const seen = reinstalled(latched(unrecorded(THREE, disks)), { machine: found });
    assert.deepEqual(
      [verdictOf(seen, "always"), verdictOf(seen, "onJoin"), verdictOf(seen, "byName")],
      verdicts,
    );
    assert.equal(verdictOf(seen), REFUSED);
  });
}

const formed = latched(unrecorded(THREE));

Deno.test("classify() writes a missing roster, and keeps the entry of a voter that it cannot reach", () => {
  assert.equal(verdictOf(unrecorded(THREE)), "repairConfig n2 latch");
  assert.equal(verdictOf(formed), "steady");
  assert.deepEqual(latched(changed(formed, "n3", unreachable, sick)).nodes.n1?.latch, formed.nodes.n1?.latch);
});

Deno.test("classify() refuses a host that no roster has", () => {
  const seen = reinstalled(latched(reinstalled(unrecorded(THREE))));
  assert.equal(verdictOf(seen, "always"), REFUSED);
});

Deno.test("classify() refuses if only one latch records a separate disk", () => {
  const latch = latched(changed(formed, "n3", { machine: machine("n3", [dataDisk]) })).nodes.n2?.latch ??
    "none";
  assert.equal(verdictOf(reinstalled(changed(formed, "n2", { latch })), "always"), REFUSED);
});

Deno.test("classify() does not take the shared id of cloned machines for a proof", () => {
  const clones = latched(changed(formed, "n2", { machine: machine("n3") }));
  assert.equal(
    verdictOf(reinstalled(clones, { addresses: { all: ["10.0.0.9"], named: [] } }), "always"),
    REFUSED,
  );
});

Deno.test("classify() refuses if SSH reaches another machine than the address does", () => {
  const facts = { machine: machine("other"), addresses: { all: ["10.0.0.9"], named: [] } };
  assert.equal(verdictOf(reinstalled(formed, facts), "always"), REFUSED);
});

const resolutions = [
  { to: "another machine", found: {}, verdict: REFUSED },
  { to: "its own address", found: { named: ["10.0.0.9"] }, verdict: REPAIR },
  { to: "loopback", found: { isNameLoopback: true }, verdict: REPAIR },
] as const;

for (const { to, found, verdict } of resolutions) {
  Deno.test(`classify() returns ${verdict} for a new machine that resolves the node's name to ${to}`, () => {
    const addresses = { all: ["10.0.0.9"], named: [], ...found };
    const byAddress = target(THREE);
    const named = (node: HostNode) => node.name === "n3" ? { ...node, address: "n3.example" } : node;
    const byName = { ...byAddress, nodes: byAddress.nodes.map(named), desired: byAddress.desired.map(named) };
    const base = input(byName, reinstalled(formed, { machine: machine("other"), addresses }));
    assert.equal(text(classify({ ...base, judge: { ...base.judge, newIds: () => "always" } })), verdict);
  });
}

Deno.test("classify() repairs no member of unknown health, and none whose unit is masked", () => {
  assert.equal(verdictOf(changed(formed, "n3", bare, { health: "unknown" }), "always"), REFUSED);
  assert.equal(
    verdictOf(reinstalled(formed, { ...masked, machine: machine("other") }), "onJoin"),
    "refused masked",
  );
});

Deno.test("classify() sets a package's default aside, unless it runs in the place of a missing disk", () => {
  const data = { state: "pristine", identity: { clusterId: "c", memberId: "m" }, place } as const;
  const facts = { data, machine: machine("n3") };
  assert.equal(verdictOf(reinstalled(formed, facts), "always"), "retire n3");
  assert.equal(verdictOf(reinstalled(latched(unrecorded(THREE, [dataDisk])), facts), "always"), REFUSED);
});

Deno.test("classify() removes no member for a new id if policy.allow forbids its join", () => {
  const base = input(
    target(THREE, THREE, { allow: ["remove"] }),
    reinstalled(formed, { machine: machine("other") }),
  );
  assert.equal(text(classify({ ...base, judge: { ...base.judge, newIds: () => "onJoin" } })), "refused S23");
});

Deno.test("classify() removes a named member once its host has a later name", () => {
  assert.equal(verdictOf(reinstalled(formed, { newName: `${idOf(formed, "n3")}_gen2` }), "byName"), NEW_ID);
});

const objection = {
  rule: "S22",
  evidence: "it cannot join",
  unblock: "prepare it",
  reason: { kind: "unsupported", what: "join" },
} as const;

Deno.test("classify() keeps a reinstalled member if the plugin would refuse a new one", () => {
  const forbids: Judge["forbids"] = (change) => change.case === "add" ? objection : undefined;
  assert.equal(verdictOf(reinstalled(formed), "byName", { forbids }), "refused S3 S22");
  assert.equal(verdictOf(reinstalled(formed), "onJoin", { forbids }), "refused S3 S22");
});

function adviceOn(seen: Observation, more: Partial<Judge>): { problem: string; ways: readonly string[] } {
  const base = input(target(THREE), seen);
  const { problems, ways } = assess({ ...base, judge: { ...base.judge, ...more } });
  return { problem: problems[0]?.evidence ?? "", ways: ways.map(({ text }) => text) };
}

Deno.test("assess() offers no rebuild for a reinstalled host if a line of the config permits a new id", () => {
  const remedies = [{ do: "set", key: "options.allowPause", value: true }] as const;
  const forbids: Judge["forbids"] = (change) =>
    change.case === "remove" ? { ...objection, unblock: "allow a pause", remedies } : undefined;
  const { problem, ways } = adviceOn(reinstalled(formed), { newIds: () => "onJoin", forbids });
  assert.match(problem, /^n3 was reinstalled/);
  assert.deepEqual(ways, ["allow a pause"]);
});

Deno.test("assess() advises a mount only if the roster records a disk that is missing", () => {
  const onRoot = adviceOn(reinstalled(formed), {});
  assert.match(onRoot.problem, /^n3 was reinstalled/);
  assert.doesNotMatch(onRoot.ways.join(), /mount/);
  const onDisk = adviceOn(
    reinstalled(latched(unrecorded(THREE, [dataDisk])), { machine: machine("n3") }),
    {},
  );
  assert.doesNotMatch(onDisk.problem, /reinstalled/);
  assert.match(onDisk.ways[0] ?? "", /^mount the right disk on n3/);
});

Deno.test("classify() removes a reinstalled member that blocks the preparation of its host", () => {
  const forbids: Judge["forbids"] = (change) =>
    change.case === "repairWiped" ? { ...objection, needsRemovalFirst: true } : undefined;
  assert.equal(verdictOf(reinstalled(formed), "always", { forbids }), "remove n3");
});

Deno.test("classify() repairs a broker only if the recorded disk of its topics is mounted", () => {
  const topics = { dataPath: "/srv/topics", fsId: "7", mount: "/ /srv" };
  const unmounted = { ...topics, mount: "/ /", isUnused: true } as const;
  const broker = (...otherDisks: NonNullable<Machine["otherDisks"]>) => ({
    machine: { ...machine("n3"), otherDisks },
  });
  const recorded = latched(changed(formed, "n3", broker(topics)));
  const afterUnmount = latched(changed(recorded, "n3", broker(unmounted)));
  for (const seen of [recorded, afterUnmount]) {
    assert.equal(verdictOf(reinstalled(seen, broker(topics)), "always"), REPAIR);
    assert.equal(verdictOf(reinstalled(seen, broker(unmounted)), "always"), REFUSED);
    assert.equal(verdictOf(reinstalled(seen, broker()), "always"), REFUSED);
  }
});

Deno.test("classify() formats no topic directory of a wiped broker while its recorded disk is not mounted", () => {
  const topics = { dataPath: "/srv/topics", fsId: "7", mount: "/ /srv" };
  const broker = (disk: NonNullable<Machine["otherDisks"]>[number]) => ({
    machine: { ...machine("n3"), otherDisks: [disk] },
  });
  const recorded = latched(changed(formed, "n3", broker(topics)));
  // The host still has its marks, which prove only the loss of the metadata.
  const wiped = (disk: Partial<typeof topics>): Observation =>
    changed(
      recorded,
      "n3",
      { ...empty, view: undefined, ...broker({ ...topics, ...disk, isUnused: true }) },
      sick,
    );
  assert.equal(verdictOf(wiped({}), "always"), REPAIR);
  assert.equal(verdictOf(wiped({ fsId: "8" }), "always"), REPAIR, "a new disk at the same place");
  assert.equal(verdictOf(wiped({ mount: "/ /" }), "always"), REFUSED);
  assert.equal(verdictOf(wiped({ mount: "/ /", dataPath: "/srv/new" }), "always"), REPAIR, "as advised");

  const interrupted = (seen: Observation): Observation =>
    changed(latched(project(seen, { does: "removes", member: idOf(formed, "n3") })), "n3", bare);
  assert.equal(verdictOf(interrupted(wiped({})), "always"), "add n3");
  assert.equal(verdictOf(interrupted(wiped({ mount: "/ /" })), "always"), REFUSED);
});

Deno.test("classify() renames an untouched host before it joins with the name of a removed member", () => {
  const id = idOf(formed, "n3");
  const named = { renaming: { ...renaming, nameOn: () => id } };
  const removed = latched(project(reinstalled(formed), { does: "removes", member: id }));
  assert.equal(verdictOf(removed, "byName", named), RENAME);
  assert.equal(verdictOf(changed(removed, "n3", { fenced: "yes" }), "byName", named), "add n3");
  assert.notEqual(verdictOf(changed(removed, "n3", { fenced: "unknown" }), "byName", named), "add n3");
});

Deno.test("classify() knows the host on which a member was retired by the placeholder that 0.6.0 recorded", () => {
  const id = idOf(formed, "n3");
  const named = { renaming: { ...renaming, nameOn: () => id } };
  const removed = latched(project(reinstalled(formed), { does: "removes", member: id }));
  const upgraded = changed(removed, "n3", {
    fenced: "yes",
    machine: { ...machine("system"), placeholderId: "n3" },
  });
  assert.equal(verdictOf(upgraded, "byName", named), "add n3");
});

Deno.test("apply records the new id of a machine that 0.6.0 recorded by its placeholder, and changes nothing else", () => {
  const upgraded = changed(formed, "n3", { machine: { ...machine("system"), placeholderId: "n3" } });
  const verdict = classify(input(target(THREE), upgraded));
  assert.ok(verdict.kind === "change" && verdict.change.case === "repairConfig" && verdict.change.latchOnly);
  assert.equal(verdictOf(latched(upgraded), "always"), "steady");
});

Deno.test("classify() renames a new machine although provision has fenced it", () => {
  const id = idOf(formed, "n3");
  const named = { renaming: { ...renaming, nameOn: () => id } };
  const removed = latched(project(reinstalled(formed), { does: "removes", member: id }));
  const provisioned = changed(removed, "n3", { fenced: "yes", machine: machine("other") });
  assert.equal(verdictOf(provisioned, "byName", named), RENAME);
});

Deno.test("assess() says that a member which is removed for a new id joins again", () => {
  const base = input(target(THREE), reinstalled(formed, { machine: machine("other") }));
  const [way] = assess({ ...base, judge: { ...base.judge, newIds: () => "onJoin" } }).ways;
  assert.match(way?.effect ?? "", /remove n3\. Then n3 joins again/);
});
