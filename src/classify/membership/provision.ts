/**
 * Finds the nodes that the config's `provision` command has to prepare. That is a change of its own before the join, because the
 * steps of a join depend on what the command installs.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import { caseKey } from "../../model/runs/change_key.ts";
import { hostnameOf } from "../../model/network/inventory.ts";
import { holdsPlannedWork } from "../../model/policy/deferral.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { type Member, memberOn } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { PROVISION } from "../../model/runs/request.ts";
import { SEE_STATUS } from "../../model/advice/usual_advice.ts";
import { full, heldByPerson } from "../../rules/hosts/node_fit.ts";
import { RETRY } from "../../rules/steps/retry_backoff.ts";
import { isDead } from "../../rules/quorum/s05_health.ts";
import { backoff, due, type Finding, hostNode, type Input, refused } from "../input.ts";
import { installerId, inventoryOf } from "./inventory.ts";
import { memberOrNone, requestedTask } from "../upkeep/requests.ts";
import { serviceObjection } from "../../rules/plugin_objection.ts";
import { joinExclusionOf } from "../../model/runs/exclusions.ts";

/**
 * The pause after a successful `provision` command. Without it, a command that does not supply what the node lacks
 * would run again in every scheduled run.
 */
const PAUSE_MS = 3_600_000;

const keyOf = (node: HostNode): string => caseKey("task", `${PROVISION} on ${node.name}`);

/**
 * Whether the `provision` command has prepared this node recently. Its fence must still be there, because a host
 * without it was reinstalled since.
 */
export function wasProvisioned({ memory, seen, wallMs }: Input, node: HostNode): boolean {
  const facts = seen.nodes[node.name];
  return facts?.fenced === "yes" && !facts.provisioning &&
    Math.abs(wallMs - (memory.done?.[keyOf(node)] ?? -Infinity)) < PAUSE_MS;
}

/**
 * Why the `provision` command has to run on a joining node, or undefined if it does not. It never runs on a node that
 * has data or a process of the service, except a package's default. `failedTest`: what the node's tests have found in
 * this run.
 */
export function provisionReason(
  input: Input,
  node: HostNode,
  failedTest = joinExclusionOf(input, node.name),
): string | undefined {
  const facts = input.seen.nodes[node.name];
  if (input.judge.provision === undefined || !facts?.reached || facts.notRoot || facts.disk?.readOnly) {
    return undefined;
  }
  const isUnused = facts.data.state === "pristine" ||
    (facts.process === "no" &&
      (facts.data.state === "empty" || (facts.provisioning && facts.data.state === "blank")));
  if (
    !isUnused || (heldByPerson(node, facts, "masked") ?? full(node, facts)) || wasProvisioned(input, node)
  ) return undefined;
  if (facts.provisioning) return `the last provision command for ${node.name} did not finish`;
  if (facts.missing.length > 0) return `${node.name} lacks ${facts.missing.join(", ")}`;
  if (facts.unit.load === "not-found" && facts.fenced !== "yes") {
    return `${node.name} lacks the service's unit`;
  }
  return failedTest === undefined || holdsPlannedWork(failedTest) ? undefined : failedTest.evidence;
}

/** The refusal if the `provision` command has failed too recently to be tried again. */
export const provisionFailed = (input: Input, node: HostNode): Refusal | undefined =>
  backoff(input, keyOf(node));

/** Adds to a node's refusal that the `provision` command has run, but has not helped. */
export const despiteProvision = (
  input: Input,
  node: HostNode,
  refusal: Refusal | undefined,
): Refusal | undefined =>
  refusal === undefined || holdsPlannedWork(refusal) || input.judge.provision === undefined ||
    !wasProvisioned(input, node)
    ? refusal
    : {
      ...refusal,
      evidence: `${refusal.evidence}, although the provision command has succeeded`,
      unblock: advise(
        refusal.unblock,
        "alternatively",
        { correct: "the provision command" },
        "and",
        { run: "quorate apply --retry" },
      ),
      remedies: [refusal.remedies?.[0] ?? RETRY, ...refusal.remedies?.slice(1) ?? []],
    };

/** The change that provisions this node, if it is due. `replaced`: the member whose place the node is going to take. */
export function findProvision(
  input: Input,
  node: HostNode,
  replaced?: Member,
  failedTest?: Refusal,
): Finding | undefined {
  const { judge, seen, target } = input;
  const why = provisionReason(input, node, failedTest);
  if (why === undefined || judge.provision === undefined) return undefined;
  const failed = provisionFailed(input, node);
  if (failed !== undefined) return refused(failed);
  const own = memberOn(seen, node.name);
  const format = judge.provision.inventory;
  const oldNode = hostNode(input, replaced?.node);
  const join: Change = replaced === undefined
    ? { case: "add", node }
    : { case: "replace", member: replaced, node, dead: isDead(replaced), ...oldNode && { oldNode } };
  const objection = own === undefined ? serviceObjection(input, join) : undefined;
  // Do not provision the node if S6 refuses its join, because installing software cannot make that join safe for the
  // quorum.
  if (objection?.rule === "S6") return refused(objection);
  const id = own === undefined ? idToJoin(input, node, replaced) : installerId(judge, own);
  if (id === undefined) {
    return refused(
      objection ?? noInventory(node, "its id is not known yet", SEE_STATUS),
    );
  }
  const staying = seen.members.filter((member) => member !== replaced);
  const inventory = inventoryOf({ service: judge, target, format }, staying, { node, id });
  if (typeof inventory !== "string") {
    return refused(noInventory(node, inventory.flaw, advise({ correct: "that" })));
  }
  const work = { id, hostname: hostnameOf(format, { node, id }), replaces: replaced?.node, inventory };
  return due(requestedTask(PROVISION, memberOrNone(seen, node), node, why, { do: PROVISION, ...work }));
}

const idToJoin = (
  { judge: { installerIds }, seen }: Input,
  node: HostNode,
  replaced: Member | undefined,
): string | undefined => installerIds === undefined ? node.name : installerIds.toJoin(node, seen, replaced);

const noInventory = ({ name }: HostNode, why: string, unblock: AdviceText): Refusal => ({
  rule: "config",
  evidence:
    `the provision command cannot run for ${name}, because Quorate cannot write its inventory: ${why}`,
  unblock,
  reason: { kind: "unsupported", what: "needs", node: name },
  preconditions: [{ kind: "configured", key: "inventory" }],
});
