/**
 * Tests all that a node needs to join, before the first write to it (S12). The readiness checks run the same tests on
 * spares. A test without an answer holds up no join: the steps find the rest.
 *
 * @module
 */
import { concerns, preparedBy, withMore } from "../../classify/missing_needs.ts";
import type { Change } from "../../model/change.ts";
import type { HostNode } from "../../model/node.ts";
import { memberOn, type Observation, stepContext } from "../../model/observation.ts";
import { eachOf, plain, type Refusal } from "../../model/refusal.ts";
import { stepsFor } from "../../plan/requests.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import type { Need, Service } from "../../playbook/contract/plugin.ts";
import { sh } from "../../playbook/dsl/command.ts";
import { isActing, type Step } from "../../playbook/dsl/step.ts";
import { needsNetwork } from "../../rules/s28_network.ts";
import type { ServiceRun } from "../outside.ts";
import { tryNeeds } from "./need_tests.ts";
import { testsFor } from "../../playbook/contract/node_tests.ts";
import { releaseNeeds } from "../../plan/joiner_release.ts";

/** What every node needs to join, and what its plugin adds. */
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

/** One refusal with all that the node lacks for this change. */
async function lackingOn(
  run: ServiceRun,
  change: Change,
  seen: Observation,
  node: HostNode,
): Promise<Refusal | undefined> {
  const facts = seen.nodes[node.name];
  // Simulated hosts have no answers, and the rules report a node that cannot be tested.
  if (run.outside.ask === undefined || !facts?.reached || facts.notRoot) return undefined;
  const needs = joinNeeds(run.service, node, seen).filter(isNeededBy(change));
  const failed = (await tryNeeds(run, seen, node, needs)).flatMap(({ result: one, refusal }) =>
    one.result === "fails" ? [{ ...one, refusal }] : []
  );
  const distinct = [...new Map(failed.map((one) => [one.evidence, one])).values()];
  const listed = (part: "evidence" | "unblock"): string =>
    distinct.map((one, at) => `${distinct.length > 1 ? `(${at + 1}) ` : ""}${one[part]}`).join("; ");
  const specific = distinct.flatMap(({ refusal }) => refusal?.preconditions ?? [])
    .filter(({ kind }) => kind !== "serviceWorks");
  return distinct.length === 0 ? undefined : {
    rule: "S12",
    evidence: `${node.name} is not ready to join: ${listed("evidence")}`,
    unblock: listed("unblock"),
    reason: { kind: "unsupported", what: "needs", node: node.name },
    preconditions: [{ kind: "serviceWorks", node: node.name }, ...specific],
  };
}

/** The refusal of the first node of this change that lacks something. */
export async function lackingFor(
  run: ServiceRun,
  change: Change,
  seen: Observation,
): Promise<Refusal | undefined> {
  const found = await Promise.all(preparedBy(change, seen).map((node) => lackingOn(run, change, seen, node)));
  return found.find((one) => one !== undefined);
}

/** The operator's own steps may supply what a node lacks. Returns the step after them, before which the needs are tested instead. */
export function afterOwnSteps(steps: readonly Step[]): Step | undefined {
  const start = steps.findIndex(({ effect }) => needsNetwork(effect));
  const last = steps.findLastIndex(({ custom, action }, at) => at < start && custom && isActing(action));
  return last < 0 ? undefined : steps[last + 1];
}

/** The change in which a desired node is going to join, if it is. */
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

/** By node: what the desired nodes that are going to join lack, unless the operator's own steps may supply it. */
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
 * The rules stop at the first obstacle. If that concerns a joining node, this adds the rest: the plugin's objection,
 * for example to a release, and the failed needs of all such nodes. `lacking`: the result of `lackingNodes`, if it is known.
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
    // Without the binary, the plugin can only object that its release is unknown.
    if (change === undefined || seen.nodes[node.name]?.installed === undefined) return [];
    return eachOf(run.service.forbids(change, seen)).map(plain)
      .filter(({ reason }) => reason?.kind === "unsupported" && reason.node === node.name);
  });
  return withMore(refusals, [...objections, ...Object.values(lacking ?? await lackingNodes(run, seen))]);
}
