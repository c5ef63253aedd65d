/** Tests how the next run handles an upgrade that was interrupted, or whose config was changed halfway. */
import assert from "node:assert/strict";
import { etcd } from "../../../../plugins/etcd/mod.ts";
import { classify } from "../../../../src/classify/classify.ts";
import type { Policy } from "../../../../src/model/facts/observation.ts";
import { text } from "../../classify/judge.ts";
import { cluster, input, type Over, target } from "../../core_samples.ts";
import { options } from "../options.ts";
import { FORMER } from "../../../../plugins/etcd/upgrade/leftovers.ts";

const { tls: _tls, ctlEnv: _env, ...plain } = options;
const versions = ["3.5.33", "3.6.16", "3.6.17", "3.7.4"];
const archives = Object.fromEntries(versions.map((v) => [v, `${"0".repeat(64)}  /srv/${v}.tar.gz`]));
const base = target("n1 n2 n3");

interface Seen {
  /** The version that each member runs; `-` for one that has crashed. */
  readonly runs: string;
  /** The version that each node has installed. */
  readonly has: string;
  readonly told?: Readonly<Record<string, Readonly<Record<string, string>>>>;
  readonly leader?: string;
  readonly policy?: Partial<Policy>;
}

/**
 * Returns the verdict and the steps of its change. A step that can restore the previous binary ends with `!`.
 */
function next(version: string | undefined, { runs, has, told = {}, leader = "n1", policy }: Seen) {
  const service = etcd.bind({
    name: "kv",
    options: { ...plain, archives },
    nodes: base.nodes,
    ...(version === undefined ? {} : { version }),
  });
  const [running, installed] = [runs.split(" "), has.split(" ")];
  const over: Over = {
    members: Object.fromEntries(
      base.nodes.map(({ name }, index) => [
        name,
        running[index] === "-"
          ? { health: "unhealthy", version: undefined }
          : { version: running[index], leader: name === leader },
      ]),
    ),
    nodes: Object.fromEntries(
      base.nodes.map(({ name }, index) => [name, {
        installed: installed[index],
        settings: {},
        details: told[name],
        ...(running[index] === "-" ? { process: "no" } : {}),
      }]),
    ),
  };
  const seen = cluster(base, "n1 n2 n3", over);
  const of = {
    ...base,
    ...(version === undefined ? {} : { version }),
    policy: { ...base.policy, ...policy },
  };
  const drift = (...[facts, node, member, all]: Parameters<typeof service.drift>) => {
    const { firstStart = {} } = service.drift(facts, node, member, all);
    // Ignore all settings drift except the marker that an upgrade leaves.
    return { settings: {}, firstStart: FORMER in firstStart ? { [FORMER]: firstStart[FORMER] ?? "" } : {} };
  };
  const { forbids, upgrades, exchanged } = service;
  const verdict = classify(
    input(of, seen, {
      judge: {
        drift,
        forbids: forbids.bind(service),
        ...(upgrades && { upgrades: upgrades.bind(service) }),
        ...(exchanged && { exchanged: exchanged.bind(service) }),
      },
    }),
  );
  const steps = verdict.kind !== "change"
    ? []
    : service.steps(verdict.change, { seen, desired: base.desired, backup: true, joinTimeoutMs: 60_000 });
  return { said: text(verdict), ids: steps.map((s) => `${s.id}${s.undo === undefined ? "" : "!"}`), steps };
}

const was = (version: string, more = {}) => ({ former: version, ...more });

Deno.test("a node that has the next program installed is upgraded first, also if its member leads by now", () => {
  const { said } = next("3.6.17", {
    runs: "3.5.33 3.5.33 3.5.33",
    has: "3.5.33 3.6.17 3.5.33",
    told: { n2: was("3.5.33", { age: "9000" }) },
    leader: "n2",
  });
  assert.equal(said, "upgrade n2 to 3.6.17");
});

Deno.test("an installed binary that is no longer wanted is replaced by the running version", () => {
  const given = (version: string | undefined, runs: string, has: string) =>
    next(version, {
      runs: `${runs} ${runs} ${runs}`,
      has: `${has} ${runs} ${runs}`,
      told: { n1: was(runs) },
    });
  for (const version of ["3.5.33", undefined]) {
    assert.ok(given(version, "3.5.33", "3.6.17").ids.includes("take-back:n1"), version);
  }
  assert.ok(given("3.7.4", "3.7.4", "3.6.17").ids.includes("take-back:n1"), "a downgrade that was given up");
  assert.equal(given("3.7", "3.5.33", "3.6.17").said, "upgrade n1 to 3.6.17", "on the way to 3.7");
});

Deno.test("a paused upgrade does not leave the new binary installed on the last member", () => {
  const { ids } = next("3.6.17", {
    runs: "3.6.17 3.6.17 3.5.33",
    has: "3.6.17 3.6.17 3.6.17",
    told: { n3: was("3.5.33") },
    policy: { upgrade: { pause: "before-last" } },
  });
  assert.ok(ids.includes("take-back:n3"), ids.join(" "));
});

Deno.test("a program that did not work on one node does not stay installed on another", () => {
  const { ids } = next("3.6.17", {
    runs: "3.5.33 3.5.33 3.5.33",
    has: "3.5.33 3.6.17 3.5.33",
    told: { n1: { failed: "3.6.17 000000000000" }, n2: was("3.5.33") },
  });
  assert.ok(ids.includes("take-back:n2"), ids.join(" "));
});

Deno.test("a member that is healthy with its new program keeps it, even if the run ended before it was recorded", () => {
  const { ids } = next("3.6.17", {
    runs: "3.5.33 3.6.17 3.5.33",
    has: "3.5.33 3.6.17 3.5.33",
    told: { n2: was("3.5.33", { age: "864000" }) },
    policy: { upgrade: { pause: "before-last" } },
  });
  assert.deepEqual(ids.filter((id) => !id.startsWith("latch")), ["works:n2"]);
});

Deno.test("former programs are deleted later if the last run could not", () => {
  const seen = { runs: "3.6.17 3.6.17 3.6.17", has: "3.6.17 3.6.17 3.6.17" };
  const { ids } = next("3.6.17", { ...seen, told: { n2: was("3.7.4") } });
  assert.deepEqual(ids.filter((id) => !id.startsWith("latch")), ["clean:n2"]);
  assert.equal(next("3.6.17", seen).said, "steady");
  const halfWay = next("3.7", {
    runs: "3.5.33 3.5.12 3.5.12",
    has: "3.5.33 3.5.12 3.5.12",
    told: { n1: was("3.5.12") },
  });
  assert.equal(halfWay.said, "upgrade n2 to 3.5.33", "others still run what this one ran");
});

Deno.test("a member that crashes after a finished downgrade is not upgraded again", () => {
  const crashed = (told: Readonly<Record<string, string>>) =>
    next("3.6.17", { runs: "3.6.17 - 3.6.17", has: "3.6.17 3.6.17 3.6.17", told: { n2: told } }).ids[0];
  assert.equal(crashed(was("3.7.4")), "start:n2");
  assert.equal(crashed(was("3.7.4", { age: "0" })), "start:n2!", "it has never worked with 3.6.17");
});

Deno.test("the last member of a patch upgrade is reverted if it does not start, in this run or the next", () => {
  const first = next("3.6.17", { runs: "3.6.17 3.6.17 3.6.16", has: "3.6.17 3.6.17 3.6.16" });
  assert.ok(first.ids.includes("restart:n3!"), first.ids.join(" "));
  const then = next("3.6.17", {
    runs: "3.6.17 3.6.17 -",
    has: "3.6.17 3.6.17 3.6.17",
    told: { n3: was("3.6.16", { age: "0" }) },
  });
  assert.ok(then.ids.includes("start:n3!"), then.ids.join(" "));
});

Deno.test("an abandoned downgrade to 3.5 is cancelled through a member that supports that", () => {
  const on = { downgrade: "3.5.0" };
  const { steps } = next("3.6.17", {
    runs: "3.5.33 3.6.17 3.6.17",
    has: "3.5.33 3.6.17 3.6.17",
    told: { n2: on, n3: on },
  });
  const cancel = steps.find((s) => s.id.startsWith("cancel"));
  assert.deepEqual(cancel?.on, { on: "node", node: "n2" });
  assert.deepEqual(cancel?.onlyIf, { ask: "setting", node: "n2", key: "downgrade", is: "3.5.0" });
});

Deno.test("no member can join during a downgrade, so it is cancelled first", () => {
  const on = { downgrade: "3.5.0" };
  const service = etcd.bind({ name: "kv", options: plain, nodes: base.nodes });
  const seen = cluster(base, "n1 n2 n3", { nodes: { n2: { details: on }, n3: { details: on } } });
  const [node, member] = [base.nodes[0] ?? assert.fail(), seen.members[0] ?? assert.fail()];
  for (
    const change of [
      { case: "add", node },
      { case: "repairWiped", node, member },
      { case: "replace", node, member, dead: true },
    ] as const
  ) {
    const steps = service.steps(change, { seen, desired: base.desired, backup: true, joinTimeoutMs: 1 });
    assert.equal(steps[0]?.id, "cancel:n2", change.case);
  }
});

Deno.test("a downgrade is not cancelled if an operator began it, or if an older binary cannot be reverted", () => {
  const [node, member] = [
    base.nodes[2] ?? assert.fail(),
    cluster(base, "n1 n2 n3").members[2] ?? assert.fail(),
  ];
  const refused = (version: string | undefined, n1: string, former?: string) => {
    const service = etcd.bind({
      name: "kv",
      options: plain,
      nodes: base.nodes,
      ...(version === undefined ? {} : { version }),
    });
    const details = { downgrade: "3.5.0", ...(former === undefined ? {} : { former: former }) };
    const seen = cluster(base, "n1 n2 n3", {
      members: { n1: { version: "3.6.17" }, n2: { version: "3.6.17" } },
      nodes: { n1: { installed: n1, details }, n2: { installed: "3.6.17" }, n3: { installed: "3.6.17" } },
    });
    return service.forbids({ case: "repairWiped", node, member }, seen);
  };
  const no = { kind: "unsupported", what: "downgradeUnderWay", version: "3.5.0" };
  assert.deepEqual(refused(undefined, "3.6.17")?.reason, no);
  assert.match(refused(undefined, "3.6.17")?.unblock ?? "", /`version:` to "3\.5",/);
  assert.deepEqual(refused("3.5.33", "3.5.33")?.reason, no);
  assert.equal(refused("3.5.33", "3.5.33", "3.6.17"), undefined);
});

Deno.test("a downgrade is enabled and cancelled with a capable etcdctl, and leaves no older binary installed", () => {
  const begun = { installed: "3.5.33", details: { downgrade: "3.5.0", former: "3.6.17" } };
  const seen = (n1: typeof begun | { readonly installed: string }) =>
    cluster(base, "n1 n2 n3", {
      members: Object.fromEntries(base.nodes.map(({ name }) => [name, { version: "3.6.17" }])),
      nodes: { n1, n2: { installed: "3.6.17" }, n3: { installed: "3.6.17" } },
    });
  const service = etcd.bind({ name: "kv", options: { ...plain, archives }, nodes: base.nodes });
  const context = { desired: base.desired, backup: true, joinTimeoutMs: 1 };
  const [node, member] = [base.nodes[0] ?? assert.fail(), seen(begun).members[0] ?? assert.fail()];
  const wiped = {
    case: "repairWiped",
    member: seen(begun).members[2] ?? assert.fail(),
    node: base.nodes[2] ?? assert.fail(),
  } as const;
  assert.deepEqual(
    service.steps(wiped, { ...context, seen: seen(begun) }).slice(0, 3).map((s) => s.id),
    ["take-back:n1", "cancel:n1", "wait-cancelled"],
  );
  const down = { case: "downgrade", node, member, from: "3.6.17", to: "3.5.33" } as const;
  const on = (installed: string) =>
    service.steps(down, { ...context, seen: seen({ installed }) }).find((s) => s.id === "go-back:n1")?.on;
  assert.deepEqual(on("3.6.17"), { on: "node", node: "n1" });
  assert.deepEqual(on("3.5.33"), { on: "node", node: "n2" });
});

Deno.test("a downgrade waits until the one before it has ended", () => {
  const { steps } = next("3.5.33", {
    runs: "3.6.17 3.6.17 3.6.17",
    has: "3.6.17 3.6.17 3.6.17",
    policy: { upgrade: { downgrade: true } },
  });
  const { when = "" } = steps.find((s) => s.id.startsWith("go-back"))?.retry ?? {};
  for (const said of ["invalid downgrade target version", "cluster has a downgrade job in progress"]) {
    assert.ok(`Error: etcdserver: ${said}`.includes(when) && when !== "", said);
  }
});

Deno.test("a node is checked again after its upgrade mark is written, so the mark is written once", () => {
  const { steps } = next("3.6.17", { runs: "3.5.33 3.5.33 3.5.33", has: "3.5.33 3.5.33 3.5.33" });
  assert.equal(steps.at(-1)?.id, "works:n2");
  assert.equal(steps.at(-1)?.effect.does, "configures");
});
