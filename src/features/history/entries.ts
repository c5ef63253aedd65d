/**
 * Puts the records of the history into words.
 *
 * @module
 */
import { duration } from "../../model/text/duration.ts";
import { disturbanceText } from "../../model/facts/stability.ts";
import { stateText, votersText } from "../../report/format.ts";
import { originText } from "./origin.ts";
import type { CheckRecord, HistoryRecord, MemberState } from "./record.ts";
import type { TimelineEntry } from "./types.ts";

type Untimed = Omit<TimelineEntry, "atMs">;

/** Formats a time in UTC, such as "2026-01-31 14:05:02". */
export const timeText = (ms: number): string => new Date(ms).toISOString().slice(0, 19).replace("T", " ");

/** Formats a duration like `duration`, but in days if it is two days or longer. */
export const lengthText = (ms: number): string =>
  ms < 2 * 86_400_000 ? duration(ms) : `${Math.round(ms / 86_400_000)} days`;

/** The evidence of the spans in which Quorate did not check. */
export const UNCHECKED = "Quorate did not check";

export const isFaulty = ({ health }: MemberState): boolean =>
  health === "unhealthy" || health === "unreachable" || health === "maintenance";

const HEALTH: Readonly<Record<MemberState["health"], string>> = {
  healthy: "is healthy",
  unhealthy: "is unhealthy",
  unreachable: "is unreachable",
  noQuorum: "runs without a quorum",
  maintenance: "is in maintenance",
  unknown: "is in an unknown state",
};

export const healthText = ({ name, health, evidence }: MemberState): string =>
  `${name} ${HEALTH[health]}${evidence === undefined ? "" : `: ${evidence}`}`;

export function entryOf(record: Exclude<HistoryRecord, CheckRecord>): Untimed {
  if (record.kind === "diagnosis") {
    return { kind: "member", member: record.member, text: `diagnosis of ${record.member}: ${record.text}` };
  }
  if (record.kind === "error") {
    return { kind: "member", member: record.member, text: `${record.member} has failed: ${record.text}` };
  }
  if (record.kind === "disturbance") {
    const { what: kind, count, member, how, since, until } = record;
    const period = since === until ? "" : ` since ${timeText(Date.parse(since))}`;
    return {
      kind,
      ...member && { member },
      text: disturbanceText({ kind, count, node: member, how }) + period,
    };
  }
  const { run } = record;
  switch (record.kind) {
    case "config": {
      const savedMs = Date.parse(record.saved ?? "");
      const isEarlier = Date.parse(record.time) - savedMs > 5_000;
      const when = isEarlier ? ` (the file was saved at ${timeText(savedMs)})` : "";
      return { kind: "config", run, text: `the config was edited${when}: ${record.changes.join("; ")}` };
    }
    case "refusal":
      return {
        kind: "refusal",
        run,
        text: `Quorate ${record.waits ? "waits" : "did not act"}: ${record.text}`,
      };
    case "changeStarted": {
      const { member, title } = record;
      return { kind: "change", run, ...member && { member }, text: `${originText(record)} began: ${title}` };
    }
    case "changeEnded": {
      const { member, title, problem, failed, ms, backup } = record;
      const result = problem === undefined
        ? `done in ${duration(ms)}`
        : `${failed ? "failed" : "stopped"} after ${duration(ms)}: ${problem}`;
      const text = `${title}: ${result}`;
      return {
        kind: backup ? "backup" : "change",
        run,
        ...member && { member },
        ...failed && { failed },
        text,
      };
    }
  }
}

/**
 * The timeline entries for what differs between two checks. `leader` is the last known leader. `isUntouched` tells
 * whether Quorate has begun no change on a member since it failed.
 */
export function differences(
  before: CheckRecord | undefined,
  now: CheckRecord,
  leader: string | undefined,
  isUntouched: (member: string) => boolean,
): readonly Untimed[] {
  const isFirst = before === undefined || before.members.length === 0;
  const former = new Map(before?.members.map((member) => [member.name, member]));
  const about = (member: string, text: string): Untimed => ({ kind: "member", member, text });
  const members = now.members.flatMap((member): readonly Untimed[] => {
    const previous = former.get(member.name);
    const { name } = member;
    const entries: Untimed[] = [];
    if (member.boot !== undefined && previous?.boot !== undefined && member.boot !== previous.boot) {
      entries.push({ kind: "boot", member: name, text: `the host ${name} has rebooted` });
    }
    const texts = previous === undefined
      ? arrivalOf(member, isFirst)
      : changesOf(previous, member, isUntouched(name));
    if (!isFirst && member.role === "leader" && member.health === "healthy" && name !== leader) {
      texts.push(`${name} is the leader`);
    }
    return [...entries, ...texts.map((text) => about(name, text))];
  });
  const removed = [...former.keys()].filter((name) => now.members.every((member) => member.name !== name));
  const quorum = isFirst && now.state === "held"
    ? `first check of the cluster (${now.members.map(({ name }) => name).join(", ")}): ${quorumText(now)}`
    : quorumChange(before, now);
  return [
    ...removed.map((name) => about(name, `${name} is no longer a member`)),
    ...members,
    ...quorum === undefined
      ? []
      : [{ kind: "quorum", text: quorum, ...now.state === "lost" && { failed: true as const } } as const],
    ...stabilityChange(before, now),
  ];
}

function stabilityChange(before: CheckRecord | undefined, { unstable }: CheckRecord): readonly Untimed[] {
  if ((before?.unstable === undefined) === (unstable === undefined)) return [];
  return [{ kind: "quorum", text: unstable ?? "the service is stable again" }];
}

const roleOf = ({ role }: MemberState): string | undefined => role === "leader" ? "voter" : role;

/** The entry for a member that appears in the history. At the first check it has not joined, but was already there. */
function arrivalOf(member: MemberState, isFirstCheck: boolean): string[] {
  if (!isFirstCheck) return [`${member.name} has joined as ${roleOf(member) ?? "member"}`];
  return isFaulty(member) ? [healthText(member)] : [];
}

function changesOf(previous: MemberState, now: MemberState, isUntouched: boolean): string[] {
  const { name, health, version } = now;
  const texts: string[] = [];
  if (now.masked !== previous.masked) {
    texts.push(`the unit on ${name} was ${now.masked ? "masked" : "unmasked"}`);
  }
  const isRestarted = previous.process !== undefined && now.process !== previous.process &&
    now.boot === previous.boot;
  if (isRestarted && !isFaulty(previous)) {
    texts.push(`the process of ${name} has restarted since the check before`);
  }
  if (health !== previous.health && isFaulty(now)) {
    texts.push(healthText(previous.role === "leader" ? { ...now, name: `${name}, the leader,` } : now));
  } else if (health !== previous.health && isFaulty(previous) && previous.role !== "learner") {
    const byOthers = isUntouched && previous.health !== "maintenance" && health !== "unknown";
    texts.push(`${healthText(now)}${byOthers ? "; Quorate did not start or repair it" : ""}`);
  }
  if (roleOf(previous) && roleOf(now) && roleOf(previous) !== roleOf(now)) {
    texts.push(`${name} is now a ${roleOf(now)}`);
  }
  if (previous.version && version !== previous.version) {
    texts.push(`${name} runs version ${version}, before ${previous.version}`);
  }
  return texts;
}

export const quorumText = ({ state, quorum }: CheckRecord): string =>
  quorum === undefined ? stateText(state) : votersText(quorum);

function quorumChange(before: CheckRecord | undefined, now: CheckRecord): string | undefined {
  const { state, evidence } = now;
  if (state === "held") {
    if (before?.state === "lost") return `the quorum is back: ${quorumText(now)}`;
    return before && quorumText(before) === quorumText(now) ? undefined : `quorum held: ${quorumText(now)}`;
  }
  if (state === before?.state) return undefined;
  if (state === "never-formed") return "no host has a cluster";
  return `${state === "lost" ? "QUORUM LOST" : "quorum unknown"}${
    evidence === undefined ? "" : `: ${evidence}`
  }`;
}
