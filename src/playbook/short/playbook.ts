/**
 * The playbook of the short form: the standard table, with `recover` and `restore` where the plugin has their commands.
 *
 * @module
 */
import type { ServiceLayout } from "../contract/service_layout.ts";
import type { CaseContext, Cases } from "../dsl/playbook.ts";
import type { Step } from "../dsl/step.ts";
import { type ChangeOf, defaultOperations, type Operations, type StepIds } from "../standard/operations.ts";
import { type StandardPhases, standardPhases } from "../standard/phases.ts";
import { standardTable } from "../standard/playbook.ts";
import { recoveryPhases } from "../standard/recovery.ts";
import { type PlanContext, planContext } from "../standard/steps.ts";
import { defineTable } from "../standard/table.ts";
import { firstStartOperations, founderOf, waitForFounder } from "./first_start.ts";
import { layoutOf } from "./identity.ts";
import { latchBeforeStop, membershipOperations } from "./membership.ts";
import { withPeerSettings } from "./peer_settings.ts";
import { missingFunctions, newCluster, recordIdsBeforeFence, snapshotOperation } from "./recovery.ts";
import type { BaseOptions, RaftFacts, Spec } from "./spec.ts";

type Context = PlanContext<BaseOptions>;
type Phases = StandardPhases<Context, StepIds>;

function operationsOf(spec: Spec): Operations<RaftFacts, Context> {
  const base = {
    context: (facts: CaseContext<RaftFacts>): Context => planContext(facts, facts.options.options),
    layout: (context: Context): ServiceLayout => layoutOf(spec, context),
    snapshot: snapshotOperation(spec),
    ...membershipOperations(spec),
  };
  const defaults = defaultOperations<Context>(base);
  const own = { ...base, ...firstStartOperations(spec, defaults) };
  return { ...own, ...spec.override?.operations?.({ ...defaults, ...own }) };
}

/** Learners can only join a running cluster. So the founder forms a cluster of one, and the case `add` brings in the others. */
function forFounderOnly(phases: Phases): Phases {
  function alone<Of extends object>(change: Of, context: Context): Of {
    if (!isBootstrap(change) || context.seen.state === "held") return change;
    return { ...change, nodes: change.nodes.filter(({ name }) => name === founderOf(context)?.name) };
  }
  return {
    ...phases,
    startNew: (change, context) => phases.startNew(alone(change, context), context),
    waitHealthy: (change, context) => phases.waitHealthy(alone(change, context), context),
    enable: (change, context) => phases.enable(alone(change, context), context),
    latch: (change, context) => phases.latch(alone(change, context), context),
  };
}

const isBootstrap = (change: object): change is ChangeOf<"bootstrap"> =>
  "case" in change && change.case === "bootstrap";

/**
 * The phase `startNew` for a service whose other members join the founder. In a resumed bootstrap, the founder's quorum may
 * need the members that have already joined, so they start with it.
 */
function startFounderFirst(spec: Spec, phases: Phases): Phases["startNew"] {
  return function startNew(change, context) {
    const start = (nodes: typeof change.nodes) => phases.startNew({ ...change, nodes }, context);
    const founder = change.nodes.find(({ name }) => name === founderOf(context)?.name);
    const joiners = change.nodes.filter((node) =>
      node !== founder && context.seen.nodes[node.name]?.started === "none"
    );
    if (spec.createsTogether || !founder || joiners.length === 0) return start(change.nodes);
    const earlier = change.nodes.filter((node) => !joiners.includes(node));
    return [...start(earlier), waitForFounder(spec, founder, context), ...start(joiners)];
  };
}

function rebuildRow(spec: Spec, operations: Operations<RaftFacts, Context>, phases: Phases) {
  const latchIfMissing = (change: ChangeOf<"rebuild">, context: Context) => {
    const withIds = latchBeforeStop(spec, change.member, context);
    return withIds.length > 0 ? withIds : phases.latchIfMissing(change, context);
  };
  /** Refuses the rebuild if the repair that follows would be refused, so that no data is set aside in that case. */
  const mayRejoin = (_: ChangeOf<"rebuild">, context: Context) =>
    operations.snapshot(context).filter(({ action }) => action.do === "refuse");
  const row = [phases.transfer, latchIfMissing, phases.fence, phases.setAside];
  return spec.backup ? row : [mayRejoin, ...row];
}

/** The rows `recover` and `restore`, as far as the plugin has their commands. */
function recoveryRows(spec: Spec, { layout }: Operations<RaftFacts, Context>) {
  const { upload, fenceAll: fenceNodes, prepareData, activate, startAlone } = recoveryPhases(
    layout,
    (change: ChangeOf<"recover" | "restore">, context: Context) => newCluster(spec, change, context),
  );
  const fenceAll = (change: ChangeOf<"recover" | "restore">, context: Context): readonly Step[] => [
    ...recordIdsBeforeFence(spec, change, context),
    ...fenceNodes(change, context),
  ];
  const missing = missingFunctions(spec);
  return {
    ...missing.recover.length === 0 && { recover: [fenceAll, prepareData, activate, startAlone] },
    ...missing.restore.length === 0 && { restore: [upload, fenceAll, prepareData, activate, startAlone] },
  };
}

export function playbookOf(spec: Spec): Cases<RaftFacts> {
  const operations = operationsOf(spec);
  const phases = withPeerSettings(spec, standardPhases<RaftFacts, Context, unknown>(operations));
  const growsFromOne = spec.promote && !spec.createsTogether;
  const ownPhases: Phases = growsFromOne
    ? forFounderOnly(phases)
    : { ...phases, startNew: startFounderFirst(spec, phases) };
  const { task, ...table } = standardTable(ownPhases, operations);
  const derived: Cases<RaftFacts> = defineTable<RaftFacts, Context>({ operations })({
    ...table,
    ...operations.transfer && { task },
    rebuild: rebuildRow(spec, operations, phases),
    ...recoveryRows(spec, operations),
  });
  return { ...derived, ...spec.override?.playbook?.(derived) };
}
