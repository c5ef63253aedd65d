/** What `apply` and `status` do with a plugin's table of settings, on scripted hosts. */
import assert from "node:assert/strict";
import {
  advise,
  type Change,
  type GivenSettings,
  isOrdered,
  type Joiner,
  type Service,
  settingsLikePeers,
  settingsTable,
} from "../../../mod.ts";
import type { ServiceRun } from "../../../src/engine/outside.ts";
import { checkReadOnly } from "../../../src/engine/decision/read_only_check.ts";
import { outOfSync } from "../../../src/model/problems/assessment.ts";
import type { HostNode, NodeFacts } from "../../../src/model/facts/node.ts";
import type { Policy } from "../../../src/model/facts/observation.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import { assessmentJson } from "../../../src/report/assessment_json.ts";
import { joinsUnlikePeers } from "../../../src/rules/membership/s12_joiner_settings.ts";
import { memoryOf } from "../../../src/state/memory_format.ts";
import { cluster, clusterId, empty, host, input, sick, target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { ends, hosts, World } from "./world.ts";
import { assessVerdict } from "../../../src/classify/assessment/assess.ts";

type Values = Record<string, string>;

const table = settingsTable([
  {
    names: ["quota"],
    kind: "equal",
    default: "2",
    type: "integer",
    why: "the lowest quota stops all writes",
  },
  { names: ["peer.token"], kind: "equal", default: "", why: "peers reject another token" },
  { names: ["guard"], kind: "equal", default: "", yieldsToRepair: true, why: "it protects data" },
  { names: ["heap"], kind: "own", why: "it depends on the host" },
  { names: ["log.*"], kind: "harmless", why: "it only affects the log" },
]);

const nodeTests: NonNullable<Service["nodeTests"]> = [
  { when: "settings", option: "options.env", keys: [], ask: () => "", read: () => ({ untested: "no node" }) },
];

const given = (values: Values = {}, source = "/etc/kv.conf", isFixed = false): GivenSettings =>
  Object.fromEntries(
    Object.entries(values).map(([name, value]) => [name, { value, source, ...isFixed && { isFixed } }]),
  );

/** Three members whose processes load a settings file and the flags of a unit. The flags win, and cannot be written. */
class Hosts extends World {
  config: Values = {};
  /** `ordered`: Quorate changes members, but only for keys that an operator has ordered. */
  configures: "never" | "ordered" | "always" = "never";
  readonly files: Record<string, Values>;
  readonly flags: Record<string, Values> = {};
  /** Settings that a process gets from a place which the plugin does not predict. */
  readonly hidden: Record<string, Values> = {};
  /** The nodes on which the service ignores its quota, until Quorate restarts it. */
  readonly ignoringQuota = new Set<string>();
  readonly unreadable = new Set<string>();
  desired = "n1 n2 n3";
  policy: Partial<Policy> = {};
  readonly aside: Record<string, NodeFacts["aside"]> = {};
  #toWrite: Values = {};

  constructor(shared: Values = {}) {
    super(target("n1 n2 n3", hosts), "n1 n2 n3");
    this.files = { n1: { ...shared }, n2: { ...shared }, n3: { ...shared } };
    this.onRun = (command) => {
      const [word, node = ""] = command.split(" ");
      if (word === "stage" || word === "restart") {
        this.files[node] = { ...this.files[node], ...this.#toWrite };
        this.ignoringQuota.delete(node);
      }
    };
  }

  editByHand(values: Values) {
    for (const node of this.running) Object.assign(this.files[node] ?? {}, values);
  }

  override async check(node: HostNode): Promise<NodeFacts> {
    const facts = { ...await super.check(node), aside: this.aside[node.name] ?? [] };
    if (facts.process !== "yes") return facts;
    if (this.unreadable.has(node.name)) return { ...facts, hasUnreadSettings: true };
    return {
      ...facts,
      running: { ...this.#nextStart(node.name), ...given(this.hidden[node.name], "kv.env") },
    };
  }

  readonly joiner = (node: HostNode): Joiner => ({
    node,
    configured: this.config,
    found: this.#nextStart(node.name),
    hasOwnFile: node.name in this.files,
  });

  override get run(): ServiceRun {
    const { joiner } = this;
    const drift: Service["drift"] = (facts, node, _member, seen) => ({
      settings: Object.fromEntries(
        Object.entries(this.config).filter(([name, value]) =>
          (this.configures === "always" ||
            (this.configures === "ordered" && isOrdered(seen, node.name, name))) &&
          !table.isSame(name, value, facts.running?.[name]?.value)
        ),
      ),
    });
    const steps: Service["steps"] = (change, context) => {
      if (change.case === "repairConfig") this.#toWrite = change.settings;
      if (change.case === "add" || change.case === "replace") {
        this.#toWrite = { ...this.config, ...settingsLikePeers(table, joiner(change.node), context.seen) };
      }
      // The fake service transfers no leadership before a restart.
      return fakeService.steps(change, context)
        .map((step) =>
          step.effect.does === "restarts" ? { ...step, effect: { ...step.effect, elects: true } } : step
        );
    };
    return {
      ...super.run,
      target: target(this.desired, hosts, this.policy),
      service: {
        ...fakeService,
        nodeTests,
        settingsTable: table,
        configured: () => this.config,
        joiner,
        drift,
        steps,
      },
    };
  }

  async addN4(outcome: Parameters<typeof ends>[1] = "converged") {
    this.desired = "n1 n2 n3 n4";
    await ends(this, outcome);
  }

  async assessment() {
    const { input, verdict } = await checkReadOnly(this.run);
    return assessVerdict(input, verdict);
  }

  async warnings() {
    return (await this.assessment()).warnings
      .filter(({ code }) => code === "setting" || code === "notInEffect");
  }

  get refusal() {
    return this.events.findLast((one) => one.event === "refused")?.refusals[0] ??
      assert.fail("nothing was refused");
  }

  #nextStart(node: string) {
    const ignored = { value: "2", source: "the default", apparent: this.files[node]?.quota ?? "" };
    return {
      ...given(this.files[node]),
      ...given(this.flags[node], "kv.service", true),
      ...this.ignoringQuota.has(node) && { quota: ignored },
    };
  }
}

/** A cluster that `apply` has seen in sync with `quota: 4`. */
async function adopted() {
  const world = new Hosts({ quota: "4" });
  world.config = { quota: "4" };
  await ends(world, "steady");
  return world;
}

Deno.test("a joiner gets its peers' values on equal rows, and no other value or secret", async () => {
  const world = new Hosts({
    quota: "8",
    heap: "1g",
    "log.level": "debug",
    extra: "1",
    "peer.token": "(secret)",
  });
  await world.addN4();
  assert.deepEqual(world.files.n4, { quota: "8" });
});

Deno.test("a joiner gets what its peers run with now, if the config is outdated", async () => {
  const world = await adopted();
  world.editByHand({ quota: "8" });
  await world.addN4();
  assert.deepEqual(world.files.n4, { quota: "8" });
});

Deno.test("a joiner follows its peers if the manager has no record of the config", async () => {
  const world = new Hosts({ quota: "8" });
  world.config = { quota: "4" };
  await world.addN4();
  assert.deepEqual(world.files.n4, { quota: "8" });
});

Deno.test("--allow settings gives a joiner no outdated value that its peers will not get", async () => {
  const world = await adopted();
  world.editByHand({ quota: "8" });
  world.policy = { approved: ["add", "settings"] };
  await world.addN4();
  assert.deepEqual(world.files.n4, { quota: "8" });
});

Deno.test("a joiner gets the config's value if Quorate is about to give it to the peers", async () => {
  const world = await adopted();
  world.editByHand({ quota: "8" });
  world.configures = "always";
  const joinersValue = async () =>
    settingsLikePeers(table, world.joiner(host("n4")), (await checkReadOnly(world.run)).seen);
  assert.deepEqual(await joinersValue(), {});
  world.policy = { allow: ["add"] };
  assert.deepEqual(await joinersValue(), { quota: "8" });
});

Deno.test("a joiner follows its peers once Quorate has been told to leave their settings alone", async () => {
  const world = await adopted();
  world.editByHand({ quota: "8" });
  world.configures = "always";
  world.policy = { paused: true };
  await ends(world, "refused");
  world.configures = "never";
  world.policy = {};
  await world.addN4();
  assert.deepEqual(world.files.n4, { quota: "8" });
});

Deno.test("a joiner gets its peers' value although the config lists none of them any more", async () => {
  const world = await adopted();
  world.editByHand({ quota: "8" });
  world.desired = "n4 n5";
  const { seen } = await checkReadOnly(world.run);
  assert.deepEqual(settingsLikePeers(table, world.joiner(host("n4")), seen), { quota: "8" });
});

Deno.test("an outdated value of the config does not decide between peers that have other values", async () => {
  const world = await adopted();
  world.editByHand({ quota: "8" });
  world.files.n2 = { quota: "16" };
  await world.addN4("refused");
  assert.match(world.refusal.unblock, /^set quota .*, or give all members .*`quorate restart`/);
  world.config = { quota: "16" };
  await world.addN4();
  assert.deepEqual(world.files.n4, { quota: "16" });
});

Deno.test("a disagreement is not answered with a restart that would end the quorum", async () => {
  const world = new Hosts({ quota: "8" });
  world.files.n2 = { quota: "4" };
  world.kill("n3");
  world.desired = "n1 n2 n4";
  await ends(world, "refused");
  assert.equal(world.refusal.unblock, "set quota under options.env in the config");
});

Deno.test("a joiner gets the value of an edited config, although its peers differ", async () => {
  const world = await adopted();
  world.config = { quota: "16" };
  await world.addN4();
  assert.deepEqual(world.files.n4, { quota: "16" });
});

Deno.test("a joiner's own value is corrected to the default with which its peers run", async () => {
  const world = new Hosts();
  world.files.n4 = { quota: "1" };
  await world.addN4();
  assert.deepEqual(world.files.n4, { quota: "2" });
});

Deno.test("a join is refused before its first step if the joiner has a value that cannot be corrected", async () => {
  const world = new Hosts({ quota: "8" });
  world.flags.n4 = { quota: "1" };
  await world.addN4("refused");
  assert.deepEqual(world.log, []);
  assert.match(world.refusal.evidence, /^quota is 1 in kv\.service on n4, .* 8 on n1, n2, n3/);
});

Deno.test("a fixed value that the service reads as its peers' value blocks no join", async () => {
  const world = new Hosts({ quota: "8" });
  world.flags.n4 = { quota: "008" };
  await world.addN4();
});

Deno.test("a join is refused if the peers disagree on an equal row, until the config decides", async () => {
  const world = new Hosts({ quota: "8" });
  world.files.n2 = { quota: "4" };
  await world.addN4("refused");
  assert.deepEqual(world.log, []);
  assert.match(world.refusal.evidence, /disagree on quota \(8 on n1, n3; 4 on n2\)/);
  world.config = { quota: "8" };
  await world.addN4();
  assert.deepEqual(world.files.n4, { quota: "8" });
});

Deno.test("a disagreement on other rows, or on a setting without a row, blocks no join", async () => {
  const world = new Hosts();
  world.files.n2 = { heap: "2g", "log.level": "debug", extra: "1" };
  await world.addN4();
});

Deno.test("the member that differs can be replaced", async () => {
  const world = new Hosts({ quota: "8" });
  world.files.n3 = { quota: "4" };
  world.desired = "n1 n2 n4";
  await ends(world, "converged");
  assert.deepEqual(world.files.n4, { quota: "8" });
});

Deno.test("a disagreement blocks no restart of a stopped member", async () => {
  const world = new Hosts({ quota: "8" });
  world.files.n2 = { quota: "4" };
  world.kill("n3");
  await ends(world, "converged");
});

/** A service whose joiner has a flag with another quota than its peers. */
const judgeWithFlag = (hasOwnFile: boolean): Service => ({
  ...fakeService,
  settingsTable: table,
  joiner: (node) => ({ node, configured: {}, found: given({ quota: "1" }, "kv.service", true), hasOwnFile }),
});

const limitOf = (refusal: Refusal | undefined) =>
  refusal?.reason?.kind === "unsupported" ? refusal.reason.what : refusal?.evidence;

Deno.test("the repair of a member that keeps its own settings is never refused for them", () => {
  const objectionTo = (n3: Partial<NodeFacts>, hasOwnFile: boolean) => {
    const config = target("n1 n2 n3");
    const nodes = { n1: { running: given({ quota: "8" }) }, n2: { running: given({ quota: "8" }) }, n3 };
    const seen = cluster(config, "n1 n2 n3", { members: { n3: sick }, nodes });
    const change = {
      case: "repairWiped",
      member: seen.members[2] ?? assert.fail(),
      node: host("n3"),
    } as const;
    return limitOf(joinsUnlikePeers(input(config, seen, { judge: judgeWithFlag(hasOwnFile) }), change));
  };
  assert.equal(objectionTo(empty, true), undefined);
  assert.equal(objectionTo(empty, false), "unequalSetting");
  assert.equal(objectionTo({ ...empty, latch: "none" }, true), "unequalSetting");
});

Deno.test("data that was set aside shows an earlier vote only if it is a former voter's", () => {
  const objectionAfter = (aside: { clusterId: string; memberId: string }) => {
    const config = target("n1 n2 n3");
    const own = cluster(config, "n1 n2").nodes.n1?.latch;
    assert.ok(typeof own === "object");
    const seen = cluster(config, "n1 n2", {
      nodes: {
        n1: {
          running: given({ quota: "8" }),
          latch: {
            ...own,
            history: { clusterId, position: {}, atMs: 0, acceptance: 0, served: [], removed: ["mon-3"] },
            former: ["restored"],
          },
        },
        n3: { ...empty, latch: "none", aside: [{ ...aside, path: "/data.old", at: "20260101T120000Z" }] },
      },
    });
    const change = { case: "add", node: host("n3") } as const;
    return limitOf(joinsUnlikePeers(input(config, seen, { judge: judgeWithFlag(true) }), change));
  };
  assert.equal(objectionAfter({ clusterId, memberId: "mon3" }), undefined);
  assert.equal(objectionAfter({ clusterId: "restored", memberId: "7" }), undefined);
  assert.equal(objectionAfter({ clusterId, memberId: "learner" }), "unequalSetting");
  assert.equal(objectionAfter({ clusterId: "another", memberId: "mon3" }), "unequalSetting");
});

Deno.test("a learner that runs with another value than predicted gets no vote", async () => {
  const world = new Hosts({ quota: "8" });
  world.hidden.n4 = { quota: "1" };
  await world.addN4("unfinished");
  assert.ok(world.log.includes("n4: start n4"));
  assert.ok(!world.log.some((line) => line.includes("promote")), world.log.join("\n"));
  assert.match(world.refusal.evidence, /^quota is 1 in the running process of n4/);
  assert.match(world.refusal.unblock, /set quota to 8 in kv\.env on n4/);
});

Deno.test("a learner that keeps differing is removed after policy.joinTimeout, so that it blocks no join", async () => {
  const world = new Hosts({ quota: "8" });
  world.hidden.n4 = { quota: "1" };
  await world.addN4("unfinished");
  await world.addN4("refused");
  world.now += world.run.target.policy.joinTimeoutMs + 1;
  // The removed learner leaves its data and its settings file, and then joins again.
  world.aside.n4 = [{ clusterId, memberId: world.idOf("n4"), path: "/data.old", at: "20260101T120000Z" }];
  await world.apply();
  assert.match(world.log[0] ?? "", /: remove /);
  assert.ok(world.log.includes("n4: start n4"), world.log.join("\n"));
  assert.ok(!world.log.some((line) => line.includes("promote")));
});

Deno.test("a key of the config that Quorate will not apply is reported, and the service is not in sync", async () => {
  const world = await adopted();
  assert.deepEqual(await world.warnings(), []);
  world.config = { quota: "16" };
  const warnings = await world.warnings();
  assert.deepEqual(warnings.map(({ nodes }) => nodes), [["n1", "n2", "n3"]]);
  assert.match(
    warnings[0]?.evidence ?? "",
    /quota is 16 in the config, but the running member has 4 from \/etc\/kv\.conf/,
  );
  assert.equal(outOfSync({ warnings }), "quota of the config is not in effect");
});

Deno.test("a read-only service is not in sync while a key of the config differs, also in JSON", async () => {
  const world = await adopted();
  const inJson = async () => assessmentJson(await world.assessment()).outOfSync;
  world.configures = "always";
  world.policy = { readOnly: "another tool manages it" };
  assert.equal(await inJson(), undefined);
  world.editByHand({ quota: "8" });
  assert.equal(await inJson(), "quota of the config is not in effect");
});

Deno.test("the service is not in sync if a member's settings cannot be read", async () => {
  const world = await adopted();
  world.unreadable.add("n2");
  assert.equal(outOfSync({ warnings: await world.warnings() }), "the settings are not verified");
});

Deno.test("a warning does not show the value of a secret in the config", async () => {
  const world = new Hosts();
  world.config = { "peer.token": "hunter2" };
  await ends(world, "steady");
  const warnings = await world.warnings();
  assert.equal(warnings.length, 1);
  assert.doesNotMatch(JSON.stringify([warnings, world.memory]), /hunter2/);
});

Deno.test("settings without a row are named", async () => {
  const [warning, ...more] = await new Hosts({ extra: "1", "log.level": "debug" }).warnings();
  assert.deepEqual(more, []);
  assert.match(warning?.evidence ?? "", /does not know.*: extra \(in \/etc\/kv\.conf\)$/);
});

/** The members have another value than the config when Quorate first sees both. */
async function withOlderDifference() {
  const world = new Hosts({ quota: "8" });
  world.config = { quota: "4" };
  world.configures = "ordered";
  await ends(world, "steady");
  return world;
}

const quotas = (world: Hosts) => Object.values(world.files).map(({ quota }) => quota).join();

Deno.test("an older difference is reported with the command that applies it, and restarts nothing", async () => {
  const world = await withOlderDifference();
  await ends(world, "steady");
  assert.match((await world.warnings())[0]?.unblock ?? "", /quorate apply kv --allow settings/);
  assert.ok(memoryOf(JSON.stringify(world.memory))?.configured);
  world.policy = { approved: ["settings"] };
  await ends(world, "converged");
  assert.equal(quotas(world), "4,4,4");
});

Deno.test("an older difference is applied once its own key is edited, but not for another key", async () => {
  const world = await withOlderDifference();
  world.config = { quota: "4", "log.level": "debug" };
  await ends(world, "converged");
  assert.equal(quotas(world), "8,8,8");
  world.config = { quota: "6" };
  await ends(world, "converged");
  assert.equal(quotas(world), "6,6,6");
});

Deno.test("a secret counts as ordered once it is edited, and not because the member has one", async () => {
  const world = new Hosts({ "peer.token": "(secret)" });
  const stateWith = async (secret: string) => {
    world.config = { "peer.token": secret };
    await ends(world, "steady");
    return world.memory.configured?.n1?.["peer.token"]?.state;
  };
  assert.equal(await stateWith("first"), "found");
  assert.equal(await stateWith("second"), "ordered");
});

Deno.test("a key that only seemed to be in effect restarts no member without --allow settings", async () => {
  const world = await adopted();
  world.configures = "ordered";
  for (const node of ["n1", "n2", "n3"]) world.ignoringQuota.add(node);
  await ends(world, "steady");
  assert.equal(world.ignoringQuota.size, 3);
  assert.match((await world.warnings())[0]?.unblock ?? "", /--allow settings/);

  world.policy = { approved: ["settings"] };
  await ends(world, "converged");
  assert.equal(world.ignoringQuota.size, 0);
});

/** What refuses n3's repair and the join of n4, if n1 and n2 run with these settings. */
function refusalsWith(n1: GivenSettings, n2: GivenSettings, own: Partial<Joiner> = {}) {
  const joiner = (node: HostNode): Joiner => ({ node, configured: {}, found: {}, hasOwnFile: false, ...own });
  const judge = { ...fakeService, settingsTable: table, joiner };
  const config = target("n1 n2 n3 n4");
  const seen = cluster(config, "n1 n2 n3", {
    nodes: { n1: { running: n1 }, n2: { running: n2 }, n3: { ...empty, latch: "none" } },
  });
  const member = { ...seen.members[2] ?? assert.fail(), ...sick };
  const isRefused = (change: Change, spares: readonly HostNode[] = []): boolean =>
    joinsUnlikePeers(input({ ...config, spares }, seen, { judge }), change) !== undefined;
  const replace = { case: "replace", member, node: host("n4"), dead: true } as const;
  return {
    repair: isRefused({ case: "repairWiped", member, node: host("n3") }) || isRefused(replace, [host("n4")]),
    newMember: isRefused({ case: "add", node: host("n4") }) && isRefused(replace),
  };
}

Deno.test("a difference that does less harm than a missing voter refuses a new member, but no repair", () => {
  const onlyNewMember = { repair: false, newMember: true };
  const guard = given({ guard: "on" });
  assert.deepEqual(refusalsWith(guard, {}), onlyNewMember);
  assert.deepEqual(refusalsWith(guard, guard, { unwritable: "kv.conf" }), onlyNewMember);
  const ignored = { quota: { value: "2", source: "kv.conf", apparent: "8" } };
  assert.deepEqual(refusalsWith(given({ quota: "8" }), ignored), onlyNewMember);
  const mismatch = { rule: "S12", evidence: "another key", unblock: advise({ correct: "the key" }) } as const;
  assert.deepEqual(refusalsWith({}, {}, { mismatch }), onlyNewMember);
  assert.deepEqual(refusalsWith(given({ quota: "4" }), ignored), { repair: true, newMember: true });
});

Deno.test("a learner gets its vote in spite of such a difference, which is reported afterwards", async () => {
  const world = new Hosts({ guard: "on" });
  world.hidden.n4 = { guard: "off" };
  await world.addN4();
  assert.match((await world.warnings())[0]?.evidence ?? "", /the members disagree on guard/);
});
