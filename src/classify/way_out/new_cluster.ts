/**
 * The rungs `recover` and `restore`. They are tried with the rules of those commands, as if every host that does not answer were gone.
 *
 * @module
 */
import type { Beginning, Change } from "../../model/change.ts";
import type { NodeFacts } from "../../model/node.ts";
import type { Observation } from "../../model/observation.ts";
import type { Precondition } from "../../model/precondition.ts";
import { distinct, eachOf, plain, preconditionsOf, type Refusal } from "../../model/refusal.ts";
import { quorate } from "../../model/remedy.ts";
import type { ClosedWay, Way } from "../../model/way.ts";
import type { Consequences, RecoverySource, Service, Surveyed } from "../../playbook/contract/plugin.ts";
import { memberDatabases, restoreArgs } from "../../rules/recovery/s19_member_database.ts";
import { cannotBeginOn } from "../../rules/recovery/s19_new_cluster.ts";
import { mayBeBehind, type NewestSnapshot } from "../../rules/recovery/s19_newer_snapshot.ts";
import { judgeRecovery, type Recovery } from "../../rules/recovery/s19_recover_newest_disk.ts";
import { recoverFrom } from "../../rules/recovery/s19_recover_not_needed.ts";
import { judgeRestore } from "../../rules/recovery/s19_restore.ts";
import { toDeclareGone, unaccounted, votersOf } from "../../rules/recovery/s19_split_brain.ts";
import { isAhead, survivorsOf } from "../../rules/recovery/s19_survivors.ts";
import { withStoredMembers } from "../../rules/recovery/s19_stored_member_list.ts";
import { startsOf, testByStartText, toTestByStart } from "../../rules/recovery/s19_suspected_damage.ts";
import { readOnly } from "../../rules/s23_paused.ts";
import { type Input, isDesired, lacks } from "../input.ts";
import { some } from "./start.ts";
import { OTHER_HISTORIES } from "./loss.ts";
import { behindOf, droppedData } from "../../rules/recovery/s19_lost_writes.ts";

/** What is known about the copies of the data, beyond the node checks. */
export interface Copies {
  /** The survey of the disks. Left out: they are not ranked, and `recover` chooses among them. */
  readonly surveyed?: Readonly<Record<string, Surveyed>>;
  /** Whether a snapshot is stored. Left out: unknown. */
  readonly hasSnapshot?: boolean;
  /** The newest snapshot. Left out: it is not compared with the disks. */
  readonly snapshot?: NewestSnapshot | undefined;
}

/** `recover` from each copy, the newest first. */
export function recoveries(i: Input, copies: Copies): readonly (Way | ClosedWay)[] {
  const { target, seen, memory: known } = i;
  if (lacks(i.judge, "survey")) return [];
  const surveyed = copies.surveyed ?? presumed(seen), gone = toDeclareGone(unaccountedFor(i, surveyed, true));
  const attempt = (from?: string): Way | ClosedWay => {
    const wishes = { gone, known, ...from !== undefined && { from } };
    const begins = judgeRecovery(target, seen, surveyed, wishes, i.judge.withoutData);
    const closed = { rung: "recover", ...from !== undefined && { node: from } } as const;
    if (!("kind" in begins)) return { ...closed, objections: begins };
    const decided = begins.kind === "decided";
    const objections = objectionsTo(i, { ...begins, case: "recover", token: "", decided });
    const consequences = decided ? {} : consequencesOf(i.judge, {
      case: "recover",
      node: begins.node,
      behind: behindOf(begins, surveyed),
      seen,
      surveyed,
    });
    if (consequences.objection !== undefined) {
      return { ...closed, objections: [...eachOf(consequences.objection).map(plain), ...objections] };
    }
    return once(objections, withDrops(recovery(i, begins, copies.surveyed && from, copies), consequences)) ??
      { ...closed, objections };
  };
  const first = attempt(), { current, replaced } = survivorsOf(target, seen, surveyed, known);
  const named = (current.length > 0 ? current : replaced).map(({ node }) => node.name)
    .filter((node) => node !== first.node).map(attempt);
  if (copies.surveyed !== undefined) return [first, ...named];
  // Only the command reads the disks. It names the newest one if it needs `--from`.
  return [[first, ...named].find((one) => "text" in one) ?? first];
}

const consequencesOf = (
  judge: Input["judge"] & Pick<Service, "consequences">,
  source: RecoverySource,
): Consequences => judge.consequences?.(source) ?? {};

const withDrops = (way: Way, consequences: Consequences): Way => ({
  ...way,
  loses: [way.loses, ...droppedData(consequences)].join(", and "),
});

/** A plain `recover` would be refused, because enough members have their data. */
export function isRecoveryNeedless({ target, seen, memory: known }: Input, copies: Copies): boolean {
  const begins = judgeRecovery(target, seen, copies.surveyed ?? presumed(seen), { gone: [], known });
  return !("kind" in begins) && begins.some(({ reason }) => reason?.kind === "enoughData");
}

/** `recover` from a host that does not answer, or from a disk that cannot be read, if no other disk is usable. */
export function awaitedCopy(i: Input, copies: Copies): readonly Way[] {
  const { target, seen, memory: known } = i;
  if (lacks(i.judge, "survey") || readOnly(target) !== undefined) return [];
  const surveyed = copies.surveyed ?? presumed(seen), open = unaccountedFor(i, surveyed, true);
  const gone = toDeclareGone(open), voters = votersOf(withStoredMembers(target, seen, surveyed, known));
  const nodes = gone.filter((node) => voters.includes(node) || isDesired(i, node));
  if (nodes.length === 0) return [];
  const begins = judgeRecovery(target, seen, surveyed, { gone, known });
  if ("kind" in begins || begins.every(({ reason }) => reason?.kind !== "noData")) return [];
  const steps = nodes.map((node): readonly [string, Precondition] => {
    const f = seen.nodes[node];
    if (f === undefined) {
      return [`put ${node} under \`nodes:\` again`, { kind: "configured", key: `nodes.${node}` }];
    }
    if (!f.reached) return [`bring ${node} back`, { kind: "hostUp", node }];
    return f.data.unreadable || f.data.state !== "unknown"
      ? [`make the data on ${node} readable`, { kind: "readable", node, what: "data" }]
      : [`mount the data disk of ${node}`, { kind: "dataMounted", node }];
  });
  const args = recoverFrom(target.service, undefined, gone.filter((node) => !nodes.includes(node)));
  return [{
    rung: "recover",
    source: "awaited",
    loses: "any write that this disk lacks",
    preconditions: steps.map(([, precondition]) => precondition),
    remedies: [quorate(...args)],
    text: `${steps.map(([text]) => text).join(" or ")}, and start a new cluster from that disk: \`quorate ${
      args.join(" ")
    }\``,
  }];
}

/** `recover` from a disk whose damage is not proven, if no other disk is usable. A start by this run has tested it already. */
export function suspectedCopy(i: Input, copies: Copies): readonly Way[] {
  const { target, seen, memory: known } = i;
  const suspects = toTestByStart(seen, known.former).filter(({ node }) => !i.startedInVain?.includes(node));
  if (suspects.length === 0 || lacks(i.judge, "survey") || readOnly(target) !== undefined) return [];
  const surveyed = copies.surveyed ?? presumed(seen), gone = toDeclareGone(unaccountedFor(i, surveyed, true));
  const begins = judgeRecovery(target, seen, surveyed, { gone, known });
  if ("kind" in begins || begins.every(({ reason }) => reason?.kind !== "noData")) return [];
  return [{
    rung: "recover",
    source: "awaited",
    loses: "any write that this disk lacks",
    preconditions: suspects.map(({ node }) => ({ kind: "serviceWorks", node })),
    remedies: startsOf(suspects),
    text: `${
      testByStartText(suspects)
    }. If its process keeps running, start a new cluster from that disk: \`quorate ${
      recoverFrom(target.service, undefined, gone).join(" ")
    }\``,
  }];
}

/** The way once these objections are lifted: a missing setting is no reason to lose more data. Undefined if one of them is a limit. */
function once(objections: readonly Refusal[], way: Way): Way | undefined {
  const preconditions = objections.flatMap(preconditionsOf);
  if (preconditions.some(({ kind }) => kind === "changedByHand")) return undefined;
  const remedies = objections.flatMap((r) => r.remedies ?? []);
  return objections.length === 0 ? way : {
    ...way,
    preconditions,
    remedies: [...remedies, ...way.remedies],
    text: `${way.text}. But ${objections.map((r) => `${r.evidence}: ${r.unblock}`).join("; and ")}`,
  };
}

function recovery(
  { target, seen }: Input,
  begins: Recovery,
  from: string | undefined,
  { surveyed, snapshot }: Copies,
): Way {
  const isRanked = surveyed !== undefined;
  const { node: { name: node }, gone } = begins, args = recoverFrom(target.service, from, gone);
  const way = { rung: "recover", preconditions: [], remedies: [quorate(...args)] } as const;
  const command = `\`quorate ${args.join(" ")}\``;
  if (begins.kind === "decided") {
    const text = isRanked
      ? `finish the interrupted recovery on ${node}: ${command}`
      : `a recovery on ${node} was interrupted, or that node lost its data after the recovery: see ${command}`;
    return { ...way, node, text, loses: "any write that the disk of the interrupted recovery lacked" };
  }
  const own = begins.survivors.find((s) => s.node.name === node);
  const isCompared = (voter: string): boolean =>
    begins.survivors.some((s) => s.node.name === voter && !(isRanked && own && isAhead(s.log, own.log)));
  const voters = begins.voters.length > 0 ? begins.voters : target.desired.map((n) => n.name);
  const others = voters.filter((voter) => !isCompared(voter));
  const loses = [
    ...begins.later ? ["all writes since the earlier recovery"] : [],
    ...begins.diverged ? [OTHER_HISTORIES] : [],
    ...others.length > 0 ? [`any write that reached only ${some(1, others)}`] : [],
    ...laterIn(snapshot, seen.nodes[node], surveyed?.[node]),
    ...own?.gap ? [`the damaged end of the log (${own.gap})`] : [],
  ].join(", and ");
  return {
    ...way,
    ...isRanked && { node },
    source: "disk",
    // The ends of the logs are estimates until the service has loaded the data.
    loses: loses || "any write that this disk lacks",
    text: `start a new cluster from ${isRanked ? `the disk of ${node}` : "the newest disk"}: ${command}`,
  };
}

/** `restore` from each database that no member can start on, and from the newest snapshot. */
export function restores(i: Input, copies: Copies): readonly (Way | ClosedWay)[] {
  const { target, seen } = i;
  if (lacks(i.judge, "cannotRestore")) return [];
  const surveyed = copies.surveyed ?? presumed(seen),
    gone = toDeclareGone(unaccountedFor(i, surveyed, false));
  const begins = judgeRestore(target, seen, surveyed, { gone, known: i.memory });
  if (!("kind" in begins)) return [{ rung: "restore", objections: begins }];
  const consequences = consequencesOf(i.judge, {
    case: "restore",
    node: begins.node,
    behind: { ageMs: 0 },
    seen,
    surveyed,
  });
  const objections = [
    ...objectionsTo(i, { ...begins, case: "restore", token: "", decided: false, snapshot: ANY_SNAPSHOT }),
    ...eachOf(consequences.objection).map(plain),
  ];
  if (objections.length > 0) return [{ rung: "restore", objections }];
  const from = (source: string, loses: string, file?: string): Way => {
    const args = restoreArgs(target.service, gone, file);
    const text = `start a new cluster from ${source}: \`quorate ${args.join(" ")}\``;
    return withDrops(
      { rung: "restore", preconditions: [], remedies: [quorate(...args)], loses, text },
      consequences,
    );
  };
  const snapshot: Way = {
    ...from("the newest snapshot", "all writes since that snapshot"),
    source: "snapshot",
  };
  return [
    ...memberDatabases(seen, surveyed, gone).map(({ node, revision, file }): Way => ({
      ...from(
        `the database on ${node}`,
        [
          `all writes after revision ${revision}`,
          ...laterIn(copies.snapshot, seen.nodes[node], surveyed[node]),
        ].join(", and "),
        file,
      ),
      node,
      source: "database",
    })),
    copies.hasSnapshot !== false ? snapshot : {
      ...snapshot,
      preconditions: [{ kind: "snapshot" }],
      text: `find a snapshot, and pass it to \`quorate restore ${target.service}\` with --snapshot`,
    },
  ];
}

const laterIn = (
  snapshot: Copies["snapshot"],
  f: NodeFacts | undefined,
  disk: Surveyed | undefined,
): readonly string[] =>
  snapshot && mayBeBehind(snapshot, f, disk)
    ? [`possibly the later writes in snapshot ${snapshot.name}`]
    : [];

const ANY_SNAPSHOT = { path: "", sha256: "" } as const;

function objectionsTo(
  { target, seen, judge }: Input,
  change: Extract<Change, Beginning>,
): readonly Refusal[] {
  return distinct([
    readOnly(target),
    ...eachOf(judge.forbids(change, seen)),
    ...cannotBeginOn(change.node, seen),
  ]).map(
    plain,
  )
    // The command first issues the certificates that Quorate manages.
    .filter(({ reason }) => reason?.kind !== "unsupported" || reason.what !== "certificate");
}

/** The objections to the hosts whose data is unknown. The rules would ask the operator to declare them gone. */
const unaccountedFor = (
  { target, seen, memory }: Input,
  surveyed: Readonly<Record<string, Surveyed>>,
  needsLogs: boolean,
): readonly Refusal[] =>
  unaccounted(target, withStoredMembers(target, seen, surveyed, memory), surveyed, [], needsLogs);

/** Without a survey, data that the node check has identified counts as readable. */
const presumed = ({ nodes }: Observation): Readonly<Record<string, Surveyed>> =>
  Object.fromEntries(
    Object.values(nodes).filter((f) => f.reached).map((f) => [
      f.node,
      { log: f.data.state === "present" ? f.logEnd ?? { term: 0n, index: 0n } : "none", answering: [] },
    ]),
  );
