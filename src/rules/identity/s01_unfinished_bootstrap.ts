/**
 * S1: an unfinished bootstrap continues only with its original members, and only if no acknowledged write can be lost.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { decide } from "../../model/advice/decision.ts";
import type { HostNode, Intent, NodeFacts } from "../../model/facts/node.ts";
import type { Observation, Target } from "../../model/facts/observation.ts";
import { dataAside, markAside } from "../../model/advice/procedures.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { bootstrapDecision, bootstrapRefusal, FORMER_CLUSTER, isStarted } from "./s01_bootstrap.ts";

interface Resumption {
  /**
   * The nodes that the bootstrap may start. A node that has never started starts as `new`, and the others start on
   * their own data.
   */
  readonly startable: readonly HostNode[];
  readonly token: string | undefined;
  readonly refusals: readonly Refusal[];
}

/**
 * Chooses the nodes with which an unfinished bootstrap continues. Two kinds of node may have lost acknowledged writes, and are left
 * out: one that was started and is empty now, and one that lacks its intent although another node was started. The other nodes
 * continue if they are a majority, because every acknowledged write is on a majority too.
 */
export function resumeBootstrap(target: Target, seen: Observation): Resumption {
  const desired = target.desired.map((node) => ({ node, facts: seen.nodes[node.name] }));
  // Ignore the intent on a node that is not desired and has never started, because it is left over from an abandoned
  // attempt.
  const intents = target.nodes
    .filter((node) =>
      target.desired.some((wanted) => wanted.name === node.name) || isStarted(seen.nodes[node.name])
    )
    .flatMap((node) => intentOf(seen.nodes[node.name]));
  const tokens = [...new Set(intents.map((intent) => intent.token))];
  const anyStarted = target.nodes.some((node) => isStarted(seen.nodes[node.name]));
  const refuse = (refusal: Refusal): Resumption => ({ startable: [], token: undefined, refusals: [refusal] });
  if (!anyStarted) return { startable: target.desired, token: tokens[0], refusals: [] };
  if (tokens.length > 1) {
    return refuse({
      ...bootstrapRefusal(
        { kind: "twoBootstraps", tokens },
        `two unfinished bootstraps were found (tokens ${tokens.join(", ")})`,
        advise(
          { note: "each of two management nodes began a bootstrap" },
          { choose: "which one to continue" },
          "and",
          markAside(target.service, ["each node of the other"]),
        ),
      ),
      preconditions: [{ kind: "changedByHand", what: "twoBootstraps" }],
    });
  }
  // An abandoned attempt may have the same token. So the intents of the started nodes say which members the cluster has.
  const begun = target.nodes.map((node) => seen.nodes[node.name]).filter(isStarted).flatMap(intentOf);
  const mismatch = (begun.length > 0 ? begun : [intents[0]])
    .map((intent) => changedBootstrapMembers(target, intent)).find((refusal) => refusal !== undefined);
  if (mismatch !== undefined) return refuse(mismatch);
  const startable = desired.filter(({ facts }) =>
    facts !== undefined && intentOf(facts).length > 0 &&
    (facts.started === "none" || facts.data.state === "present")
  ).map(({ node }) => node);
  const { needed } = quorumOf(desired.length, 0);
  // Do not count data as wiped if only a logged error suggests damage, because it may be intact. `tracesOn` refuses in
  // that case, and advises a start.
  const wiped = desired.filter(({ node, facts }) => !startable.includes(node) && !facts?.data.suspected).map((
    { node },
  ) => node.name);
  if (desired.length - wiped.length >= needed) return { startable, token: tokens[0], refusals: [] };
  const holders = desired.filter(({ facts }) => isStarted(facts) && facts?.data.state === "present").map((
    { node },
  ) => node.name);
  const all = desired.flatMap(({ facts }) => facts ?? []);
  return refuse(bootstrapDecision(
    { kind: "bootstrapLostData", nodes: wiped },
    `an unfinished bootstrap started the service on ${wiped.join(", ")}, but there is no ` +
      "usable data now. The member has not stored any yet, the data has been lost, or the " +
      "member was removed. Starting again could lose acknowledged writes",
    decide(
      advise({ findOut: "whether clients have written to the cluster" }),
      FORMER_CLUSTER,
      // If members were removed since the bootstrap, the quorum is smaller than the intent says.
      [
        "they have",
        holders.length === 0 ? advise({ bringBack: "the disks" }) : advise({
          start: "the service",
          on: holders.join(", "),
          which: "helps if they are a majority of the remaining members",
        }),
      ],
      [
        "nothing was written yet",
        advise(dataAside(all), "andThen", markAside(target.service, ["each of them"])),
      ],
    ),
  ));
}

/**
 * Refuses if the config's members have changed during an unfinished bootstrap, because another member list would give
 * another cluster id.
 */
export function changedBootstrapMembers(target: Target, intent: Intent | undefined): Refusal | undefined {
  const wanted = target.desired.map(({ name }) => name).sort();
  const begun = (intent?.members ?? []).toSorted();
  if (wanted.join() === begun.join()) return undefined;
  return {
    rule: "S1",
    evidence: `a bootstrap with ${begun.join()} has started, and the config now lists ${wanted.join()}`,
    unblock: advise(
      { set: `members: back to [${begun.join()}]` },
      "and",
      { run: "quorate apply", which: "finishes the bootstrap" },
      { note: "the members can change after that" },
    ),
    reason: { kind: "otherBootstrap", begun, wanted },
    remedies: [{ do: "set", key: "members", value: begun }],
  };
}

const intentOf = (facts: NodeFacts | undefined): readonly Intent[] =>
  facts === undefined || typeof facts.intent === "string" ? [] : [facts.intent];
