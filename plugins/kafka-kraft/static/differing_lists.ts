/**
 * In a static quorum, each controller counts a majority by its own controller.quorum.voters. Kafka never compares the lists,
 * and a controller follows a leader whatever its list says. So a wrong list has no effect until the next election.
 *
 * Quorate does not correct the list of a voter that has data, because the leader's list may be the wrong one.
 *
 * @module
 */
import {
  advise,
  type Change,
  type NodeFacts,
  type Notice,
  type Objection,
  type Observation,
  voters,
} from "quorate";
import { listIn } from "../broker/broker.ts";
import type { DescribedQuorum } from "../check/answers.ts";
import { detailsOf } from "../details.ts";
import { type KafkaKraftOptions, nodeIdIn } from "../options.ts";
import { isStatic } from "./ids.ts";
import { VOTERS } from "./voter_list.ts";

type Ids = readonly string[];

const sorted = (ids: Ids): Ids => [...new Set(ids.map(Number))].sort((one, other) => one - other).map(String);
const idsIn = (list: string | undefined): Ids =>
  sorted(listIn(list).map((entry) => entry.split("@")[0] ?? ""));
const areEqual = (one: Ids, other: Ids): boolean => one.join() === other.join();

/** The node ids in a controller's list. Undefined if it has none. A broker's list decides no election. */
export function listedVotersIn(settings: NodeFacts["settings"]): Ids | undefined {
  const ids = idsIn(settings?.[VOTERS]);
  return ids.length > 0 && listIn(settings?.["process.roles"]).includes("controller") ? ids : undefined;
}

/** Whether the list has exactly the node ids of the voters. */
export const namesAllVoters = (list: string, seen: Observation): boolean =>
  areEqual(idsIn(list), sorted(voters(seen).map(({ id }) => nodeIdIn(id))));

const FIX = advise({ give: ["all controllers", `the same voters in ${VOTERS}`] });

export function otherListThanLeader(
  listed: Ids | undefined,
  quorum: DescribedQuorum | undefined,
  { config }: KafkaKraftOptions,
): readonly Notice[] {
  if (listed === undefined || quorum === undefined) return [];
  const ofLeader = sorted(quorum.voters.map(({ id }) => nodeIdIn(id)));
  if (areEqual(listed, ofLeader)) return [];
  const harm = canSplit(listed, ofLeader) ? "may split the cluster" : "may fail";
  const text = `${config} lists the voters ${listed.join(", ")}, but the leader counts ${
    ofLeader.join(", ")
  }, so the next election ${harm}. To fix it: ${FIX}, and run \`quorate restart SERVICE\``;
  return [{ code: "coldStart", certainty: "proven", text }];
}

/** Whether a majority of one list and a majority of the other can have no voter in common. */
function canSplit(one: Ids, other: Ids): boolean {
  const shared = one.filter((id) => other.includes(id)).length;
  const neededOfShared = ({ length }: Ids): number => Math.floor(length / 2) + 1 - (length - shared);
  return Math.max(0, neededOfShared(one)) + Math.max(0, neededOfShared(other)) <= shared;
}

interface NodeList {
  readonly node: string;
  readonly ids: Ids;
}

/** The lists of the controllers with data. A voter without data gets the leader's list before it starts. */
function listsIn(seen: Observation): readonly NodeList[] {
  if (seen.state === "held" && !isStatic(seen)) return [];
  return Object.values(seen.nodes).flatMap((facts) => {
    const { state, identity } = facts.data;
    const ids = detailsOf(facts).listedVoters;
    if (ids === undefined || state !== "present" || typeof identity !== "object") return [];
    return identity.clusterId === (seen.clusterId ?? identity.clusterId) ? [{ node: facts.node, ids }] : [];
  });
}

/** The list that most controllers have. Of two that are equally common, it is the longer one. */
function usualList(lists: readonly NodeList[]): NodeList | undefined {
  const count = ({ ids }: NodeList): number => lists.filter((list) => areEqual(list.ids, ids)).length;
  return lists.toSorted((one, other) => count(other) - count(one) || other.ids.length - one.ids.length)[0];
}

/** Whether the unusual list on one node makes this change unsafe. */
function isEndangered(change: Change, unusual: NodeList, usual: NodeList): boolean {
  switch (change.case) {
    // A start only adds a voter, unless that voter could elect a second leader.
    case "restart":
      return change.nodes.some(({ name }) => name === unusual.node) && canSplit(unusual.ids, usual.ids);
    case "repairCrashed":
      return change.node.name === unusual.node && canSplit(unusual.ids, usual.ids);
    // The rules allow the other changes by counting one majority, which does not hold for two lists.
    case "rebuild":
    case "replace":
      return change.member.node !== unusual.node;
    case "repairConfig":
      return !change.latchOnly;
    case "task":
      if (change.requested?.do === "stop") return change.node.name !== unusual.node;
      // A conversion makes the leader's list permanent.
      return change.disturbs || change.task === "convert-quorum";
    default:
      return ["upgrade", "downgrade", "repairWiped"].includes(change.case);
  }
}

export function differingLists(
  change: Change,
  seen: Observation,
  { config }: KafkaKraftOptions,
): Objection | undefined {
  const lists = listsIn(seen);
  const usual = usualList(lists);
  if (usual === undefined) return undefined;
  const unusual = lists.find((list) => !areEqual(list.ids, usual.ids) && isEndangered(change, list, usual));
  if (unusual === undefined) return undefined;
  const { node } = unusual;
  const harm = canSplit(unusual.ids, usual.ids) ? "could give two leaders" : "could fail";
  const isRunning = seen.nodes[node]?.process !== "no";
  return {
    rule: "S22",
    evidence: `${VOTERS} has the voters ${unusual.ids.join(", ")} on ${node}, but ${
      usual.ids.join(", ")
    } elsewhere, so an election ${harm}`,
    unblock: advise(FIX, isRunning && { note: `the controller on ${node} needs a restart` }),
    ...isRunning && { effect: { does: "restarts", nodes: [node] } },
    reason: { kind: "unsupported", what: "staticQuorum", node },
    preconditions: [{ kind: "hostSetting", node, setting: VOTERS, file: config }],
  };
}
