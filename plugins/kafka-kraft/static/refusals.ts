/**
 * The changes that a static quorum does not allow, or only after an operator's confirmation (S22).
 *
 * @module
 */
import {
  type AdviceStep,
  type AdviceText,
  advise,
  allObjections,
  type Change,
  type ChangeOf,
  type Member,
  memberText,
  type Objection,
  type Observation,
  type Problem,
  type Remedy,
  voters,
} from "quorate";
import { combinedOn } from "../broker/broker.ts";
import { detailsOf } from "../details.ts";
import { endpointOf, type KafkaKraftOptions, nodeIdIn } from "../options.ts";
import { toolIn } from "../tools.ts";
import { isStatic, staticIdOf } from "./ids.ts";
import { voterList } from "./voter_list.ts";

/** Versions such as `3.9.1` and `4.0.0`, which cannot convert a quorum. */
const RELEASE_BEFORE_4_1 = /^(3\.|4\.0\.)/;

export const staticRefusal = (evidence: string, unblock: AdviceText): Objection => ({
  rule: "S22",
  evidence,
  unblock,
  reason: { kind: "unsupported", what: "staticQuorum" },
  preconditions: [{ kind: "changedByHand", what: "staticQuorum" }],
  isLimit: true,
});

/** An objection about one node, with the remedy that resolves it. */
const withRemedy = (node: string, evidence: string, unblock: AdviceText, remedy: Remedy): Objection => ({
  rule: "S22",
  evidence: `the quorum is static, ${evidence}`,
  unblock,
  reason: { kind: "unsupported", what: "staticQuorum", node },
  remedies: [remedy],
});

/** kraft.version=1 needs metadata.version 3.9-IV0. */
const MIN_METADATA_LEVEL = 21;

/** What has to be upgraded before the quorum can become dynamic. */
export function tooOldToConvert(
  seen: Observation,
  options: KafkaKraftOptions,
): Problem & { readonly unblock: AdviceText } | undefined {
  const old = voters(seen).find((member) => RELEASE_BEFORE_4_1.test(member.version ?? ""));
  if (old !== undefined) {
    return {
      evidence: `${memberText(old)} runs Kafka ${old.version}`,
      unblock: advise({ upgrade: "to 4.1 or later", with: "`version:`" }),
    };
  }
  const leader = seen.nodes[seen.members.find((member) => member.leader)?.node ?? ""];
  const { metadataLevel = MIN_METADATA_LEVEL, confluent, featuresVia } = detailsOf(leader);
  const tool = toolIn({ home: options.home, confluent }, "features");
  return metadataLevel >= MIN_METADATA_LEVEL ? undefined : {
    evidence: "metadata.version is below 3.9",
    unblock: advise({
      once: "all brokers run Kafka 3.9 or later",
      shell: `${tool} ${featuresVia} upgrade --feature metadata.version=${MIN_METADATA_LEVEL}`,
      on: leader?.node,
    }),
  };
}

function conversionAdvice(seen: Observation, options: KafkaKraftOptions): AdviceText {
  const old = tooOldToConvert(seen, options);
  const convert: AdviceStep = options.convertStaticQuorum
    ? { note: "`quorate apply` makes the quorum dynamic" }
    : { set: "`convertStaticQuorum: true` under `options:`", which: "cannot be undone" };
  return old === undefined
    ? advise(convert, ".", { note: "that needs every voter healthy" })
    : advise({ note: `the cluster is too old: ${old.evidence}` }, "first", old.unblock, "then", convert);
}

type Repair = ChangeOf<"repairWiped" | "rebuild"> | ChangeOf<"replace"> & { readonly dead: true };

const isRepair = (change: Change): change is Repair =>
  change.case === "repairWiped" || change.case === "rebuild" || (change.case === "replace" && change.dead);

export function staticForbids(
  change: Change,
  seen: Observation,
  options: KafkaKraftOptions,
): Objection | undefined {
  if (!isStatic(seen)) return undefined;
  if (isRepair(change)) {
    return allObjections([...possibleCandidates(change, seen), unfitSuccessor(change, seen, options)]);
  }
  if (change.case === "retire") {
    return ambiguousVoterDisk(change, seen) ?? duplicateBroker(change, seen, options);
  }
  if (change.case !== "add" && change.case !== "remove" && change.case !== "replace") return undefined;
  const forCapacity = advise(
    { note: "a broker that only adds capacity needs no vote" },
    ":",
    { removeMember: "it" },
  );
  const refusal = staticRefusal(
    "the quorum is static, so Kafka cannot change its voters",
    change.case === "add"
      ? advise(conversionAdvice(seen, options), forCapacity)
      : advise(conversionAdvice(seen, options), "alternatively", asLostHost(change, seen, options)),
  );
  const onlyLacksOption = !options.convertStaticQuorum && tooOldToConvert(seen, options) === undefined;
  if (!onlyLacksOption) return refusal;
  return {
    ...refusal,
    preconditions: [],
    remedies: [{ do: "set", key: "options.convertStaticQuorum", value: true }],
  };
}

/**
 * The advice for replacing a static voter as a lost host: a new node takes over its id, while the others hold
 * the quorum.
 */
function asLostHost(
  change: ChangeOf<"remove" | "replace">,
  seen: Observation,
  options: KafkaKraftOptions,
): AdviceText | undefined {
  if (change.case !== "replace" || change.oldNode === undefined || seen.quorum.margin < 1) return undefined;
  const { node, oldNode } = change;
  // A broker may have the only replica of a partition.
  if (combinedOn(oldNode, seen)) return undefined;
  // The voter must not be given up for a repair that would then be refused.
  const repair = { ...change, dead: true } as const;
  const isRepairable = unhealthyOthers(repair, seen).length === 0 && voterList(seen) !== undefined;
  if (!isRepairable || !seen.nodes[node.name]?.reached) return undefined;
  return advise(
    otherIdInConfig(repair, options) && { unset: [node.name, "`options.ids`"] },
    "and",
    { powerOff: `${oldNode.name} for good, while all other voters are healthy` },
    ".",
    { note: `\`quorate apply\` then checks ${node.name}, and says how it takes over that node.id` },
  );
}

const unhealthyOthers = ({ member }: Repair, seen: Observation): readonly Member[] =>
  voters(seen).filter((m) => m.id !== member.id && m.health !== "healthy");

/** A running voter that does not follow the leader may be a candidate, and may hold a vote that the repaired voter has forgotten. */
const possibleCandidates = (change: Repair, seen: Observation): readonly Objection[] =>
  unhealthyOthers(change, seen).flatMap(({ node = "" }) =>
    !seen.nodes[node]?.reached || seen.nodes[node].process === "no" ? [] : withRemedy(
      node,
      `and ${node} runs without following the leader, so ${change.node.name} could vote twice in one election`,
      advise("first", { repair: "the controller", on: node }, "or", { stop: "it" }),
      { do: "unit", node, verb: "stop" },
    )
  );

function unfitSuccessor(
  change: Repair,
  seen: Observation,
  options: KafkaKraftOptions,
): Objection | undefined {
  if (change.case === "rebuild") return undefined;
  const oldNode = change.case === "replace" ? change.oldNode : undefined;
  const changesHost = oldNode !== undefined && oldNode.name !== change.node.name;
  return allObjections([
    otherIdInConfig(change, options),
    changesHost ? duplicateBroker({ node: oldNode }, seen, options) : undefined,
    unreadableList(seen, options),
  ]);
}

function otherIdInConfig(
  { node: { name }, member }: Repair,
  { ids }: KafkaKraftOptions,
): Objection | undefined {
  const id = nodeIdIn(member.id);
  if (!Object.hasOwn(ids, name) || ids[name] === id) return undefined;
  return withRemedy(
    name,
    `so ${name} needs the node.id of ${memberText(member)}, but the config says ${ids[name]}`,
    advise({ unset: [name, "`ids` under `options:`"] }, { note: `it then gets the id ${id}` }),
    { do: "set", key: `options.ids.${name}`, value: id },
  );
}

function unreadableList(seen: Observation, { config }: KafkaKraftOptions): Objection | undefined {
  if (voterList(seen) !== undefined) return undefined;
  return staticRefusal(
    `the quorum is static, and the leader's controller.quorum.voters cannot be read from ${config}`,
    advise({ reach: "the leader's host" }, "or", { add: ["that key", "its file"] }),
  );
}

/**
 * Refuses to retire a node if two disks have the id of a voter, and nothing shows which disk counts. The
 * running one may be the voter.
 */
function ambiguousVoterDisk(
  { node: { name } }: ChangeOf<"retire">,
  seen: Observation,
): Objection | undefined {
  const facts = seen.nodes[name];
  const disk = facts?.data.identity;
  if (typeof disk !== "object" || facts?.process === "no") return undefined;
  // `completeId` leaves a member without its directory id if several disks could be its own.
  const isAmbiguous = seen.members.some((member) => member.id === staticIdOf(disk.memberId));
  if (!isAmbiguous) return undefined;
  return withRemedy(
    name,
    `and both ${name} and another node have the data of voter ${nodeIdIn(disk.memberId)}`,
    advise(
      { findOut: "which host has the older data" },
      { if: `it is ${name}`, stop: "the controller there" },
    ),
    { do: "unit", node: name, verb: "stop" },
  );
}

/**
 * Refuses the repair while a broker has the voter's id. Quorate never fences a broker, and in a static quorum
 * it would vote under the same id as its successor.
 */
function duplicateBroker(
  { node }: Pick<Repair, "node">,
  seen: Observation,
  options: KafkaKraftOptions,
): Objection | undefined {
  const facts = seen.nodes[node.name];
  if (!facts?.reached || !combinedOn(node, seen)) return undefined;
  if (facts.process === "no" && facts.unit.enabled !== "enabled") return undefined;
  const command = `systemctl disable --now ${options.unit}`;
  return withRemedy(
    node.name,
    `and the broker on ${node.name} could vote under the same node.id as its successor`,
    advise({ shell: command, on: node.name }),
    { do: "run", node: node.name, command },
  );
}

/** The last objection to a repair. It says what the operator has to confirm. `audit` also shows it for healthy voters. */
export function unconfirmedRepair(
  change: Change,
  seen: Observation,
  options: KafkaKraftOptions,
): Objection | undefined {
  if (!isStatic(seen) || !isRepair(change)) return undefined;
  const { member, node } = change;
  const isReplace = change.case === "replace";
  // The advice code asks whether any node could replace a member, and passes the member's own node as a
  // placeholder.
  if (isReplace && node.name === member.node) return undefined;

  const id = nodeIdIn(member.id);
  const loss = isReplace
    ? `${memberText(member)} is lost for good`
    : `the data on ${node.name} is gone or unusable`;
  const conditions = conditionsToConfirm(change, seen, options).join(", and ");
  const args = ["rebuild", seen.service, node.name, "--yes"];
  return {
    ...staticRefusal(
      `the quorum is static, so a repair lets ${node.name} vote as ${id} with an empty log. That needs an operator's confirmation`,
      advise(
        { if: loss, run: args },
        ".",
        { note: `these conditions must hold before that command: ${conditions}` },
      ),
    ),
    preconditions: [],
    remedies: [{ do: "quorate", args }],
    untilConfirmed: true,
  };
}

/** The conditions that Quorate cannot check itself, and that the operator must confirm. */
function conditionsToConfirm(
  change: Repair,
  seen: Observation,
  options: KafkaKraftOptions,
): readonly string[] {
  const id = nodeIdIn(change.member.id);
  const poweredOff = unhealthyOthers(change, seen)
    .filter(({ node = "" }) => !seen.nodes[node]?.reached)
    .map((voter) => `${memberText(voter)} must be powered off`);
  if (change.case !== "replace") {
    return [`no other host may have a copy of voter ${id} that could start`, ...poweredOff];
  }
  const entry = `${id}@${endpointOf(change.node, options)}`;
  return [
    `the former host of voter ${id} must never start Kafka again`,
    `every broker that is not under \`members:\` needs ${entry} in controller.quorum.voters, and a restart, ` +
    "or it loses the quorum when that voter leads; Quorate then changes and restarts the other controllers",
    ...poweredOff,
  ];
}
