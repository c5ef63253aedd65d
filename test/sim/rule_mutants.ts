/**
 * One planted bug for each safety rule, which switches off just that rule. If the built-in playbook would
 * never violate the rule, the bug also makes the playbook careless.
 */
import type { Edit, Mutant } from "./mutants.ts";

export interface RuleMutant extends Mutant {
  readonly rule: string;
  /** The unit and golden tests that cover the same rule. */
  readonly tests: readonly string[];
  /**
   * The planner check cannot catch this bug, because it has no engine, no versions, and no concurrent changes
   * by other tools.
   */
  readonly beyondPlanner: boolean;
}

const edit = (file: string, find: string, plant: string): Edit => ({ file, find, plant });
const rules = (file: string) => (find: string, plant: string): Edit =>
  edit(`src/rules/${file}.ts`, find, plant);
const membership = (find: string, plant: string): Edit =>
  edit("src/playbook/standard/membership_steps.ts", find, plant);
const phases = (find: string, plant: string): Edit => edit("src/playbook/standard/phases.ts", find, plant);
const shared = (find: string, plant: string): Edit =>
  edit("src/playbook/standard/fence_latch_steps.ts", find, plant);
const standard = (find: string, plant: string): Edit => edit("src/playbook/standard/steps.ts", find, plant);
const playbook = (find: string, plant: string): Edit => edit("plugins/etcd/operations.ts", find, plant);

const s01 = rules("identity/s01_bootstrap");
const s03 = rules("identity/s03_identity");
const s05 = rules("quorum/s05_health");
const s08 = rules("membership/s08_learner_first");
const order = rules("steps/order");
const seeing = ["test/unit/rules/observation_rules_test.ts", "test/unit/observe", "test/unit/classify"];
const changing = [
  "test/unit/rules/change_rules_test.ts",
  "test/unit/rules/effects_test.ts",
  "test/unit/classify",
];
const engine = ["test/unit/engine/apply_test.ts", "test/unit/engine/interrupted_steps_test.ts"];

const mutant = (
  rule: string,
  name: string,
  tests: readonly string[],
  ...edits: readonly Edit[]
): RuleMutant => ({ rule, name, tests, edits, beyondPlanner: false });

/** Like `mutant`, for a bug that the planner check cannot catch. */
const beyond = (...args: Parameters<typeof mutant>): RuleMutant => ({
  ...mutant(...args),
  beyondPlanner: true,
});

export const ruleMutants: readonly RuleMutant[] = [
  mutant(
    "S1",
    "absence needs no proof: a host that cannot be asked or holds data forbids no bootstrap",
    seeing,
    s01(
      "  const wanted = new Set(",
      "  if (target.desired.length > 0) return [];\n  const wanted = new Set(",
    ),
  ),
  mutant(
    "S1",
    "only desired nodes are looked at before a bootstrap, not every host",
    seeing,
    s01(
      "  const traces = target.nodes.flatMap(",
      "  const traces = target.nodes.filter((n) => wanted.has(n.name)).flatMap(",
    ),
  ),
  mutant(
    "S1",
    "a node that was started as new and is empty now is started as new again",
    seeing,
    rules("identity/s01_unfinished_bootstrap")(
      'facts !== undefined && intentOf(facts).length > 0 &&\n    (facts.started === "none" || facts.data.state === "present")',
      "facts !== undefined",
    ),
    phases('seen.nodes[node.name]?.started === "none");', 'seen.nodes[node.name]?.data.state === "empty");'),
    playbook(
      "sh`etcd_start_new ${context.service}",
      "sh`quorate_unmark ${context.service} started && etcd_start_new ${context.service}",
    ),
    edit(
      "src/playbook/standard/start_steps.ts",
      '    effect: starts(node, "new"),\n    unless: markedStarted(node),',
      '    effect: starts(node, "new"),\n    idempotent: true,',
    ),
  ),
  mutant(
    "S1",
    "a few members that answer and were never latched are taken for the service",
    seeing,
    s01(
      'if (seen.state !== "held" || Object',
      'if (seen.state === "held") return [];\n  if (seen.state !== "held" || Object',
    ),
  ),
  mutant(
    "S2",
    "a member list counts without a linearizable read",
    seeing,
    edit("src/model/quorum/member_lists.ts", 'view.linearizable === "yes" && view.identity', "view.identity"),
  ),
  beyond(
    "S2",
    "lists that differ are no reason to look again",
    seeing,
    edit(
      "src/model/quorum/member_lists.ts",
      "  const [first, ...rest] = views;",
      "  const [first, ...rest] = views.slice(0, 1);",
    ),
  ),
  beyond(
    "S3",
    "a node that contradicts itself is believed",
    seeing,
    s03(
      "  const conflicts: Refusal[] = [];",
      "  if (facts.reached) return [];\n  const conflicts: Refusal[] = [];",
    ),
  ),
  beyond(
    "S3",
    "data and latches of another cluster are nobody's business",
    seeing,
    s03(
      "  if (foreign[0] === undefined) return [];",
      '  if (foreign[0] === undefined || own !== "") return [];',
    ),
  ),
  beyond(
    "S3",
    "two clusters that both serve are no reason to stop",
    seeing,
    s03("if (ids.size < 2) return [];", "if (ids.size < 9) return [];"),
  ),
  mutant(
    "S3",
    "what is not found where it was is taken for wiped",
    [...seeing, "test/property/core_test.ts"],
    edit(
      "src/classify/repairs/crashed_or_wiped.ts",
      "  if (!hasNoData(facts)) return false;",
      '  return facts.data.state !== "present" && facts.reached;',
    ),
    standard(
      "isBlank ? dataBlank(node) : dataEmpty(node)",
      "any(dataEmpty(node), not(dataEmpty(node)), not(quorumHeld), quorumHeld)",
    ),
    standard(" * @module\n */", ' * @module\n */\nimport { any, not } from "../dsl/probe.ts";'),
  ),
  beyond(
    "S3",
    "a disk is known by the number of its device",
    ["test/unit/node/data_dir_place_test.ts"],
    edit(
      "src/node/mount_proof.ts",
      "now: FoundPlace): string | undefined {\n",
      "now: FoundPlace): string | undefined {\n  if (was.fsId === now.fsId) return undefined;\n",
    ),
  ),
  mutant(
    "S4",
    "who cannot be reached over SSH is dead",
    seeing,
    s05("  return asHealth(peers);\n}", '  return facts?.reached ? asHealth(peers) : "unhealthy";\n}'),
  ),
  mutant(
    "S4",
    "of whom nothing is known is dead",
    seeing,
    s05(
      'export const isDead = (member: Member): boolean => member.health === "unhealthy";',
      'export const isDead = (member: Member): boolean => member.health !== "healthy";',
    ),
  ),
  mutant(
    "S5",
    "a member's local status is enough to be healthy",
    seeing,
    s05('if (view.linearizable === "yes" && view.local === "yes")', 'if (view.local === "yes")'),
  ),
  mutant(
    "S6",
    "the quorum is not projected",
    changing,
    rules("quorum/s06_s07_quorum_margin")(
      "if (after.quorum.margin < 0) {",
      "if (after.quorum.margin < -99) {",
    ),
  ),
  mutant(
    "S7",
    "safety is spent while another member is out of order",
    changing,
    rules("quorum/s06_s07_quorum_margin")(
      "if (unhealthy.length === 0) return",
      "if (unhealthy.length < 99) return",
    ),
  ),
  beyond(
    "S7",
    "the cluster does not come to rest between two changes",
    engine,
    edit(
      "src/engine/apply.ts",
      "    if (disturbs(change) &&",
      "    if (disturbs(change) && times > 9 &&",
    ),
  ),
  beyond(
    "S7",
    "facts from before the previous step are accepted",
    ["test/unit/engine/fact_cache_test.ts"],
    edit(
      "src/engine/view/fact_cache.ts",
      'if (others === "all") this.#lastNoticed = this.#epoch;\n    else for',
      'if (others !== "all") for',
    ),
  ),
  mutant(
    "S8",
    "learners may be as many as they like",
    changing,
    s08(
      "if (waiting === undefined) return undefined;",
      'if (waiting === undefined || node !== "") return undefined;',
    ),
    edit("src/classify/finders.ts", "BeforeJoin,\n  findUnfinishedJoins,\n", "BeforeJoin,\n"),
  ),
  mutant(
    "S8",
    "a learner is promoted before it is in sync",
    changing,
    s08(
      'if (member !== undefined && member.name !== "" && member.caughtUp === "yes") return undefined;',
      "if (member !== undefined) return undefined;",
    ),
    membership("wait(any(caughtUp(node), all(voter(node), healthy(node))))", "wait(recorded(node))"),
    edit(
      "src/playbook/standard/start_steps.ts",
      "step(`start-existing:${node.name}`, run(sh`quorate_start ${layout.unit}`), {",
      "step(`start-existing:${node.name}`, run(sh`systemctl start --no-block ${layout.unit}`), {",
    ),
    edit(
      "plugins/etcd/learner_start.ts",
      "sh`etcd_start_learner ${unit} ${dataDir} ${client}`",
      "sh`systemctl start --no-block ${unit}`",
    ),
  ),
  {
    ...mutant(
      "S8",
      "a member joins as a voter",
      ["test/golden/plan_test.ts"],
      playbook("member add ${name} --learner --peer-urls", "member add ${name} --peer-urls"),
    ),
    invariant: "no voter that never started",
  },
  mutant(
    "S9",
    "one run removes as many as it likes",
    [...changing, ...engine],
    rules("membership/s09_removal_limit")(
      "if (removals.done < limit) return undefined;",
      "if (removals.done < limit + 99) return undefined;",
    ),
  ),
  mutant(
    "S10",
    "a config that keeps no member is followed",
    [...changing, "test/golden/plan_test.ts"],
    rules("membership/s10_move_all")("if (target.policy.moveAll ||", "if (recorded.length > 0 ||"),
  ),
  mutant(
    "S11",
    "a leader is removed and restarted without handing over",
    changing,
    rules("membership/s11_leader_last")(
      "if (!member.leader || successor",
      'if (member.id !== "" || successor',
    ),
    membership("given(seen.quorum.healthy > 1,", "given(seen.quorum.healthy > 99,"),
  ),
  mutant(
    "S12",
    "a node is registered before it is made ready",
    changing,
    order(
      "unpreparedJoin, ",
      "",
    ),
    phases(": operations.stage(change.node, context, change),", ": [],"),
    phases(
      "...operations.start(change.node, context, change),",
      "...operations.stage(change.node, context, change), ...operations.start(change.node, context, change),",
    ),
  ),
  mutant(
    "S12",
    "the initial cluster is the config's list, not the live one",
    ["test/golden/plan_test.ts", "test/unit/plan"],
    edit(
      "plugins/etcd/late_values.ts",
      "      return initialCluster(seen, namesFor(key, options));",
      '      return desired.map((node) => `${node.name}=http://${node.address}:2380`).join(",");',
    ),
  ),
  beyond(
    "S13",
    "a failed join is not taken back",
    engine,
    edit(
      "src/engine/steps/runner.ts",
      "const all = [...this.#completed, ...stage.inFailedLanes];",
      "const all = stage.inFailedLanes.slice(0, 0);",
    ),
  ),
  beyond(
    "S13",
    "a lost reply is taken for a failure without a look",
    engine,
    edit(
      "src/engine/steps/command_step.ts",
      "    if (this.#lostReplies >= LOST_TRIES) {",
      "    if (this.#lostReplies >= 0) return failed;\n    if (this.#lostReplies >= LOST_TRIES) {",
    ),
  ),
  mutant(
    "S14",
    "data is deleted instead of set aside",
    ["test/local/node/fence_test.ts", "test/golden/plan_test.ts"],
    shared(
      "sh`${setAsideCommand(whose, layout)} && ${unmark}",
      "sh`rm -rf -- ${layout.dataDir} && ${unmark}",
    ),
  ),
  mutant(
    "S15",
    "a playbook may set data aside without checking whose it is, even that of a current member",
    changing,
    edit(
      "src/rules/steps/effects.ts",
      ": forbidsSetAside(seen, effect.node);",
      ': seen.state === "held" ? undefined : forbidsSetAside(seen, effect.node);',
    ),
    playbook(
      "...startOrRollBack(change.node, context)",
      `q.fence(change.node, layout(contextOf(change))),
      q.step("away", q.run(sh\`mv \${change.options.etcd.dataDir} \${change.options.etcd.dataDir}.old\`), {
        on: q.node(change.node), effect: { does: "setsAside", node: change.node.name, whose: "any" }, idempotent: true,
      }),
      q.stageNode(change.node, layout(contextOf(change))),
      ...startOrRollBack(change.node, context)`,
    ),
  ),
  mutant(
    "S16",
    "data is set aside before its process is stopped",
    changing,
    order(
      'if (effect.does !== "setsAside" && effect.does !== "succeeds")',
      'if (effect.does !== "succeeds")',
    ),
    rules("data/s15_set_aside")('if (facts.process !== "no") {', 'if (facts.process === "unknown") {'),
    shared(
      "fenceForGood(node, seen, layout), ...given(isOwnData, () => [setAside(node, member.id, layout)])",
      "...given(isOwnData, () => [setAside(node, member.id, layout)]), fenceForGood(node, seen, layout)",
    ),
    shared(
      "sh`${setAsideCommand(whose, layout)} && ${unmark}",
      "sh`mv ${layout.dataDir} ${layout.dataDir}.old && ${unmark}",
    ),
    rules("data/s15_set_aside")(
      "if (seen.members.some((member) => member.id === memberId)) {",
      'if (seen.members.some((member) => member.id === memberId + "?")) {',
    ),
  ),
  mutant(
    "S17",
    "who was removed is not put away",
    ["test/golden/plan_test.ts", ...engine],
    shared(
      "fenceForGood(node, seen, layout), ...given(isOwnData, () => [setAside(node, member.id, layout)])",
      "",
    ),
    edit("src/classify/finders.ts", "  findRetirees,\n", ""),
  ),
  beyond(
    "S17",
    "a member on no node of the config is removed, although it cannot be fenced",
    [...changing, "test/golden/plan_test.ts"],
    rules("membership/s17_unfenced")(
      "member.node !== undefined || removeUnfenced",
      "member.node !== undefined || !removeUnfenced",
    ),
  ),
  beyond(
    "S3",
    "a host whose recorded disk is not mounted counts as reinstalled",
    ["test/unit/machines"],
    edit("src/classify/repairs/reinstalled.ts", "return doubt ?? otherDiskDoubt(", "return otherDiskDoubt("),
  ),
  beyond(
    "S3",
    "another machine takes over the id of a member",
    ["test/unit/machines"],
    edit(
      "src/classify/membership/new_name.ts",
      "generationOf(name) > generationOf(id)",
      "generationOf(name) > 0",
    ),
  ),
  beyond(
    "S3",
    "a broker is repaired without the disk of its topics",
    ["test/unit/machines"],
    edit("src/classify/repairs/reinstalled.ts", "entry.otherDisks ?? []", "entry.disks.slice(0, 0)"),
  ),
  beyond(
    "S3",
    "the roster forgets an unmounted disk of topics",
    ["test/unit/machines"],
    edit("src/model/quorum/roster.ts", "({ isUnused }) => isUnused", "() => false"),
  ),
  beyond(
    "S15",
    "a standalone ZooKeeper with writes counts as unused",
    ["test/unit/machines"],
    edit("plugins/zookeeper/check/package_default.ts", "Zxid: 0x0$", "Zxid: 0x"),
  ),
  beyond(
    "S17",
    "a truncated config counts as a replacement",
    ["test/unit/machines"],
    edit(
      "src/classify/membership/replaced_line.ts",
      "listed.length < last.desired.length || successors.length < leaving.length",
      "false",
    ),
  ),
  beyond(
    "S15",
    "a clone's data is set aside although it may be the original's",
    ["test/unit/machines"],
    edit("src/rules/data/s15_clone.ts", "hasOwnStorage(clone, original) ?", "true ?"),
  ),
  beyond(
    "S15",
    "a clone's data is set aside while the original is unhealthy",
    ["test/unit/machines"],
    edit("src/rules/data/s15_clone.ts", 'member.health !== "healthy"', "false"),
  ),
  beyond(
    "S3",
    "a member is removed because another machine has its old data",
    ["test/unit/machines"],
    edit("src/classify/repairs/stranded_members.ts", "!isRecordedMachine(input, member, facts)", "false"),
  ),
  beyond(
    "S17",
    "a reverted config undoes a replacement",
    ["test/unit/machines"],
    edit(
      "src/classify/membership/replaced_line.ts",
      "departedEntries(seen);",
      "departedEntries(seen).slice(0, 0);",
    ),
  ),
  beyond(
    "S17",
    "a mistyped address replaces a working member",
    ["test/unit/machines"],
    edit(
      "src/rules/membership/s17_replaced_line.ts",
      "if (isDead(member) ||",
      'if (member.role === "voter" ||',
    ),
  ),
  beyond(
    "S17",
    "another machine at a former address gets commands",
    ["test/unit/machines"],
    edit(
      "src/manager/former_hosts/fleet.ts",
      "hasLatch && hasMachineId",
      "hasLatch",
    ),
  ),
  mutant(
    "S18",
    "the members are changed without a snapshot",
    [...changing, "test/golden/plan_test.ts"],
    order(
      "if (backup) checks.push(missingSnapshot);",
      "",
    ),
    standard("context.backup && from !== undefined", "!context.backup && from !== undefined"),
  ),
  beyond(
    "S18",
    "the snapshot is postponed although a member with data is removed",
    ["test/unit/rules/snapshot_test.ts"],
    rules("data/s18_snapshot")(
      "if (!restoresRedundancy || removesData || separatesLanes",
      "if (separatesLanes",
    ),
  ),
  beyond(
    "S18",
    "a postponed snapshot is never taken",
    ["test/unit/rules/snapshot_test.ts"],
    rules("data/s18_snapshot")("...snapshot.map(", "...snapshot.slice(2).map("),
  ),
  beyond(
    "S18",
    "a snapshot counts whatever its hash",
    ["test/unit/engine/snapshot_download_test.ts"],
    edit("src/engine/steps/download.ts", "if (ours !== theirs)", 'if (ours === "" && ours !== theirs)'),
  ),
  mutant(
    "S19",
    "a lost quorum is restarted as if it could come back",
    ["test/unit/classify", "test/golden/plan_test.ts"],
    edit(
      "src/classify/no_quorum/voter_count.ts",
      "  const { needed } = quorumOf(size, 0);",
      "  const needed = Math.min(1, size);",
    ),
  ),
  mutant(
    "S19",
    "a lost quorum is bootstrapped anew",
    ["test/unit/classify", "test/golden/plan_test.ts"],
    edit(
      "src/classify/classify.ts",
      "verdict = restartOrLost(input);",
      "verdict = bootstrapOrRefuse(input);",
    ),
    s01(
      "  const wanted = new Set(",
      "  if (target.desired.length > 0) return [];\n  const wanted = new Set(",
    ),
  ),
  beyond(
    "S19",
    "clients are sent to a cluster that was replaced",
    ["test/unit/engine/accepted_cluster_test.ts"],
    edit(
      "src/classify/assessment/accepted_cluster.ts",
      "replacedClusterIsBack(evidence.seen, evidence.memory) ?? ",
      "",
    ),
  ),
  beyond(
    "S1",
    "clients are sent to a foreign cluster",
    ["test/unit/engine/accepted_cluster_test.ts"],
    edit(
      "src/classify/assessment/accepted_cluster.ts",
      "return unrelatedCluster(target, seen)[0];",
      "return undefined;",
    ),
  ),
  beyond(
    "S20",
    "no lock is needed on a majority of the nodes",
    engine,
    edit(
      "src/engine/run_state.ts",
      "    const obstacle = await this.locks.majority(this.run.target, seen);",
      "    const obstacle = seen.at < 0 ? await this.locks.majority(this.run.target, seen) : undefined;",
    ),
    edit(
      "src/engine/steps/guard_and_rules.ts",
      '    if (lost !== undefined) return { kind: "refused", refusal: lost };',
      "",
    ),
  ),
  beyond(
    "S20",
    "the locks are not checked before what cannot be taken back",
    engine,
    edit(
      "src/engine/steps/guard_and_rules.ts",
      '    if (lost !== undefined) return { kind: "refused", refusal: lost };',
      "",
    ),
  ),
  beyond(
    "S22",
    "versions may meet as they like",
    ["test/unit/etcd/versions_test.ts"],
    edit(
      "plugins/etcd/versions/rules.ts",
      "  if (broken === undefined) return undefined;",
      '  if (broken === undefined || seen.state === "held") return undefined;',
    ),
  ),
  mutant(
    "S23",
    "a paused service is changed",
    [...changing, "test/golden/plan_test.ts"],
    rules("policy/s23_paused")("if (!target.policy.paused)", "if (true)"),
  ),
  beyond(
    "S24",
    "a guard that cannot be answered lets the step run",
    engine,
    edit(
      "src/engine/steps/guard_and_rules.ts",
      'if (answer === "unknown") return { kind: "refused", refusal: notKnown(step.id, probe) };',
      'if (answer === "unknown") return { kind: "go" };',
    ),
  ),
  mutant(
    "S24",
    "without a quorum in sight nothing counts against a change",
    changing,
    edit(
      "src/rules/steps/effects.ts",
      'if (seen.state === "held" || !affectsVotes) return undefined;',
      'if (seen.state !== "never-formed" || !affectsVotes) return undefined;',
    ),
  ),
  mutant(
    "S24",
    "without a quorum who is not seen in the record is not recorded",
    ["test/unit/playbook/evaluate_test.ts"],
    edit("src/playbook/dsl/evaluate.ts", 'if (seen.state !== "held") return "unknown";', ""),
  ),
  mutant(
    "S25",
    "a member that never started is taken for one that did",
    [...changing, ...seeing],
    edit(
      "src/model/facts/observation.ts",
      'export const neverStarted = (member: Member): boolean => member.name === "";',
      'export const neverStarted = (member: Member): boolean => member.name === "?";',
    ),
  ),
  beyond(
    "S26",
    "members are upgraded while another one is not healthy",
    ["test/unit/classify"],
    edit(
      "src/rules/membership/s26_upgrade.ts",
      "  if (unhealthy.length === 0) return undefined;",
      "  if (unhealthy.length < 99) return undefined;",
    ),
  ),
  beyond(
    "S27",
    "members whose data differs are taken to agree",
    ["test/unit/rules/diverged_test.ts"],
    edit(
      "src/model/history/divergence.ts",
      "if (splits.length === 0) return",
      "if (splits.length >= 0) return",
    ),
  ),
  beyond(
    "S28",
    "a node joins whichever paths are blocked",
    ["test/unit/rules/network_test.ts"],
    edit("src/engine/probes/data_and_network_checks.ts", "...(refusal && { refusal }),", ""),
  ),
  beyond(
    "S27",
    "a repair does not wait for the comparison that runs beside its preflight",
    ["test/sim/join_checks_test.ts"],
    edit("src/engine/change/join_checks.ts", "!await this.hasPassedInspection()", "false"),
  ),
  beyond(
    "S28",
    "a promotion does not wait for the test of the learner's ports",
    ["test/sim/join_checks_test.ts"],
    edit("src/engine/change/join_checks.ts", "await this.#ports?.finish()", "void 0"),
  ),
  beyond(
    "S28",
    "a resumed join does not test the learner's ports",
    ["test/sim/join_checks_test.ts"],
    edit("src/engine/change/join_checks.ts", " || isResumed", ""),
  ),
  beyond(
    "S28",
    "a learner's closed port counts as open",
    ["test/sim/join_checks_test.ts"],
    edit("src/engine/probes/learner_ports.ts", "closed.length === 0 && ", ""),
  ),
  beyond(
    "S28",
    "an untested learner holds up another join",
    ["test/sim/join_checks_test.ts"],
    edit("src/engine/change/join_checks.ts", " && isLastToJoin", ""),
  ),
  beyond(
    "S29",
    "a removal stops dependent units for good",
    ["test/unit/classify/damaged_data_test.ts"],
    rules("hosts/s29_dependents")("if (units.length === 0) return", "if (units.length >= 0) return"),
  ),
  beyond(
    "S30",
    "planned work continues on an unstable service",
    ["test/files/rules/accepted_risks_test.ts"],
    rules("quorum/s30_unstable")("|| !isPlannedStop(change)", "|| isPlannedStop(change)"),
  ),
];
