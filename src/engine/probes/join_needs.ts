/**
 * Tests everything that a node needs to join, before Quorate writes anything to it (S12). The readiness checks run the
 * same tests on spares. A test without an answer does not block the join, because the steps will find any remaining
 * problem.
 *
 * @module
 */
import { fitted } from "../../classify/advice/host_state.ts";
import { numbered, numberedAdvice } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn, type Observation, stepContext } from "../../model/facts/observation.ts";
import { concerns, eachOf, plain, type Refusal, withMore } from "../../model/problems/refusal.ts";
import { stepsFor } from "../../plan/requests.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import type { Need, Service } from "../../playbook/contract/plugin.ts";
import { sh } from "../../playbook/dsl/command.ts";
import { isActing, type Step } from "../../playbook/dsl/step.ts";
import { needsNetwork } from "../../rules/quorum/s28_network.ts";
import type { ServiceRun } from "../outside.ts";
import { tryNeeds } from "./need_tests.ts";
import { testsFor } from "../../playbook/contract/node_tests.ts";
import { releaseNeeds } from "../../plan/joiner_release.ts";
import { preparedBy } from "../../rules/plugin_objection.ts";

/** The requirements for a joining node: those of every service, and those that the plugin adds. */
export const joinNeeds = (service: Service, node: HostNode, seen: Observation): readonly Need[] => [
  {
    id: "marks",
    neededFor: ["replace", "repair"],
    atBootstrap: true,
    test: sh`quorate_needs_writable /var/lib/quorate/${service.name}`,
  },
  {
    id: "room",
    neededFor: ["replace", "repair"],
    atBootstrap: true,
    test: sh`quorate_needs_room ${placedOn(service, node).dataDir} 0 1024 /dev/null`,
  },
  ...releaseNeeds(service, node, seen),
  ...testsFor(service, "join", node, seen).flat(),
];

const isNeededBy = ({ case: kind }: Change) => ({ neededFor, atBootstrap }: Need): boolean =>
  kind === "bootstrap"
    ? atBootstrap === true
    : neededFor.includes(kind === "add" || kind === "replace" ? "replace" : "repair");

/** One refusal that lists everything the node lacks for this change. */
async function lackingOn(
  run: ServiceRun,
  change: Change,
  seen: Observation,
  node: HostNode,
): Promise<Refusal | undefined> {
  const facts = seen.nodes[node.name];
  // Skip the tests on simulated hosts, which cannot answer them, and on a node that is unreachable or has no root
  // login, which the rules report.
  if (run.outside.ask === undefined || !facts?.reached || facts.notRoot) return undefined;
  const needs = joinNeeds(run.service, node, seen).filter(isNeededBy(change));
  const failed = (await tryNeeds(run, seen, node, needs)).flatMap(({ result: one, refusal }) =>
    one.result === "fails" ? [{ ...one, refusal }] : []
  );
  const distinct = [...new Map(failed.map((one) => [one.evidence, one])).values()];

  const specific = distinct.flatMap(({ refusal }) => refusal?.preconditions ?? [])
    .filter(({ kind }) => kind !== "serviceWorks");
  const preconditions = [{ kind: "serviceWorks", node: node.name }, ...specific] as const;
  return distinct.length === 0 ? undefined : {
    rule: "S12",
    evidence: `${node.name} is not ready to join: ${numbered(distinct.map(({ evidence }) => evidence))}`,
    unblock: fitted(seen, numberedAdvice(distinct.map(({ unblock }) => unblock)), preconditions),
    reason: { kind: "unsupported", what: "needs", node: node.name },
    preconditions,
  };
}

/** The refusal for the first node in this change that does not meet its requirements. */
export async function lackingFor(
  run: ServiceRun,
  change: Change,
  seen: Observation,
): Promise<Refusal | undefined> {
  const found = await Promise.all(preparedBy(change, seen).map((node) => lackingOn(run, change, seen, node)));
  return found.find((one) => one !== undefined);
}

/**
 * The step before which a joining node's requirements are tested, if custom steps of the playbook come first. Those
 * steps may supply what the node lacks. Undefined if there are no such steps.
 */
export function afterOwnSteps(steps: readonly Step[]): Step | undefined {
  const start = steps.findIndex(({ effect }) => needsNetwork(effect));
  const last = steps.findLastIndex(({ custom, action }, at) => at < start && custom && isActing(action));
  return last < 0 ? undefined : steps[last + 1];
}

/** The change with which this desired node will join the cluster. Undefined if it will not join. */
function joinOf({ target }: ServiceRun, seen: Observation, node: HostNode): Change | undefined {
  if (seen.state === "never-formed") return { case: "bootstrap", nodes: target.desired, token: "" };
  if (seen.state !== "held") return undefined;
  const member = memberOn(seen, node.name);
  const state = seen.nodes[node.name]?.data.state;
  if (member === undefined) return { case: "add", node };
  return member.role === "voter" && (state === "empty" || state === "blank" || state === "damaged")
    ? { case: "repairWiped", member, node }
    : undefined;
}

/**
 * By node: the unmet requirements of the desired nodes that will join. It omits nodes for which custom steps may supply
 * what is missing.
 */
export async function lackingNodes(
  run: ServiceRun,
  seen: Observation,
): Promise<Readonly<Record<string, Refusal>>> {
  const { service, target } = run;
  if (target.policy.readOnly !== undefined) return {};
  const found = await Promise.all(target.desired.map(async (node) => {
    const change = joinOf(run, seen, node);
    const refusal = change && await lackingOn(run, change, seen, node);
    if (change === undefined || refusal === undefined) return [];
    const steps = stepsFor(service, target, change, stepContext(target, seen));
    return afterOwnSteps(steps) === undefined ? [[node.name, refusal] as const] : [];
  }));
  return Object.fromEntries(found.flat());
}

/**
 * Completes the refusals for a joining node, because the rules report only the first obstacle. It adds the plugin's
 * objection, for example to a version, and the unmet requirements of all joining nodes. `lacking` is the result of
 * `lackingNodes`, if the caller has it.
 */
export async function withAllMissing(
  run: ServiceRun,
  seen: Observation,
  refusals: readonly Refusal[],
  lacking?: Readonly<Record<string, Refusal>>,
): Promise<readonly Refusal[]> {
  const joining = run.target.desired.filter((node) => joinOf(run, seen, node) !== undefined);
  const named = joining.filter(({ name }) => refusals.some((one) => concerns(one, name)));
  if (named.length === 0) return refusals;
  const objections = named.flatMap((node) => {
    const change = joinOf(run, seen, node);
    // If the binary is missing, the plugin could only object that its version is unknown, which adds nothing.
    if (change === undefined || seen.nodes[node.name]?.installed === undefined) return [];
    return eachOf(run.service.forbids(change, seen)).map(plain)
      .filter(({ reason }) => reason?.kind === "unsupported" && reason.node === node.name);
  });
  return withMore(refusals, [...objections, ...Object.values(lacking ?? await lackingNodes(run, seen))]);
}
