/**
 * Decides which alerts are due. An incident starts with a run that finds a problem and ends with a run that finds none.
 * Its start, its end and each further problem are reported once, even if runs alternate between problems.
 *
 * @module
 */
import type { Account } from "./run_summary.ts";
import { type Late, withMissed } from "./undelivered.ts";
import { isWell, type Kind, type Message, messageOf, servesAgain } from "./message.ts";
import { hashOf, quorumFingerprint, standingOf, type Trouble, troublesOf } from "./problems.ts";
import { withQuorumReturn } from "./quorum_return.ts";
import { isRecovery, isUpgradePause } from "../report/headline.ts";
import { EXPIRY_TASK } from "../model/maintenance.ts";

export const CHANNELS = ["webhook", "command"] as const;
export type Channel = typeof CHANNELS[number];

/** What is remembered of a service in trouble. */
export interface Incident {
  readonly since: string;
  /** By the fingerprint of a trouble: who was told of it. None: nothing was worth a message yet. */
  readonly told: Readonly<Record<string, readonly Channel[]>>;
  /** The fingerprint of the newest message. */
  readonly last?: string;
  /** Fingerprints are of data. Left out: they are of words, as the first version made them. */
  readonly by?: "data";
  /** When each trouble that may pass by itself was first met; it has been there in each look since. */
  readonly met?: Readonly<Record<string, string>>;
  /** Since when a trouble that was told has not been met, while others go on. */
  readonly gone?: Readonly<Record<string, string>>;
  /** When a run last looked at the service, to an hour. Left out by the first version. */
  readonly looked?: string;
  /** Who was told of its end, once it has ended and others were not reached. */
  readonly ended?: readonly Channel[];
}
type Met = NonNullable<Incident["met"]>;

export interface Owed {
  readonly channel: Channel;
  readonly message: Message;
  /** Fingerprints of all troubles that it tells. */
  readonly tells: readonly string[];
  /** The fingerprint of a problem that it resolves while the incident goes on. */
  readonly resolves?: string;
}

/** The messages that are due, and the incident as it is before they are sent. */
export interface Judged {
  readonly owed: readonly Owed[];
  readonly incident?: Incident;
}

export interface Asked {
  readonly channels: readonly Channel[];
  readonly on: readonly Kind[];
  readonly host: string;
  /** How long what may pass by itself must have lasted. */
  readonly alertAfterMs: number;
  /** Completed routine tasks send a change alert, too. */
  readonly tasks?: boolean | undefined;
  /** Changes of former runs that have not been told. */
  readonly late?: Late;
  /** The fingerprint of a change that was told and is not finished yet: later runs that go on with it are no news. */
  readonly begun?: Readonly<Partial<Record<Channel, string>>>;
}

/** Troubles of one incident that are told apart: one whose words are always new must not fill a disk. */
const MOST = 20;
/**
 * A trouble that comes back later than this is told again, although the incident goes on: a host that nobody repairs for
 * weeks must not hide a lost quorum. It is longer than the longest pause between two tries of a change.
 */
export const NEW_AGAIN_MS = 3_600_000;

/**
 * Trouble after so long without a look is told again: the record may come from a backup, or from before this manager was
 * switched off. It is longer than the longest interval of the timer.
 */
const OUTDATED_MS = 48 * 3_600_000;

/** The alerts of a run: one message a channel at most, and one more if a lost quorum has returned. */
export function judge(
  recorded: Incident | undefined,
  account: Account,
  asked: Asked,
): Judged {
  if (servesAgain(account)) return recovered(recorded, account, asked);
  const missed = asked.channels.filter((channel) =>
    asked.on.includes("recovery") && account.end?.outcome !== "quorumLost" &&
    asked.late?.[channel]?.changes.some(isRecovery)
  );
  // These receivers get the recovery first. An incident that has started since then stays open, and they get it next.
  const ended = recorded?.ended === undefined ? undefined : recorded;
  const retried = recovered(ended, account, { ...asked, channels: missed }).owed;
  const channels = asked.channels.filter((channel) => !missed.includes(channel));
  const now = judgeProblems(recorded, account, { ...asked, channels });
  return { ...now, owed: [...retried, ...now.owed] };
}

/** Whether nothing is left to do, except to continue an upgrade that the config has paused. */
const isSettled = (account: Account): boolean =>
  isWell(account) ||
  (account.end?.outcome !== "failed" && account.refusals.length > 0 &&
    account.refusals.every(isUpgradePause));

function judgeProblems(recorded: Incident | undefined, account: Account, asked: Asked): Judged {
  const troubles = troublesOf(account);
  const age = Date.parse(account.time) - Date.parse(recorded?.looked ?? account.time);
  const met = metBy(recorded, troubles, account);
  // What an open incident has told goes on, however short the look that missed it was.
  const told = recorded === undefined || recorded.ended !== undefined ? {} : recorded.told;
  const isDue = ({ fingerprint, patient }: Trouble): boolean =>
    !patient || told[fingerprint] !== undefined ||
    Date.parse(account.time) - Date.parse(met[fingerprint] ?? account.time) >= asked.alertAfterMs;
  const due = troubles.filter(isDue);
  const before = due.length > 0 && age > OUTDATED_MS ? undefined : recorded;
  const isOver = due.length === 0 && isSettled(account);
  const judged = due.length > 0
    ? inTrouble(before, account, { troubles, due, met }, asked)
    : isOver
    ? ending(before, account, met, asked)
    // Neither well nor in trouble that is due: another manager is at work, a change goes on, or a blip.
    : { owed: [], ...left(before, met) };
  const { owed, incident } = isOver ? judged : withQuorumReturn(judged, recorded, account, due, asked);
  const others = asked.channels.filter((c) => owed.every((one) => one.channel !== c));
  const endsIncident = isOver && newestOf(before) !== undefined;
  const news = { ...asked, tasks: asked.tasks === true || endsIncident };
  return {
    owed: [...owed, ...others.flatMap((channel) => changed(channel, account, news, due.length > 0))],
    ...(incident === undefined ? {} : { incident: { ...incident, ...lookedAt(before, account, age) } }),
  };
}

/**
 * `recover` and `restore` end the incident of the lost cluster, and every receiver hears of it. What is still wrong with the new
 * cluster starts another incident at the next run.
 */
function recovered(
  before: Incident | undefined,
  account: Account,
  asked: Asked,
): Judged {
  const { channels, on, host, late } = asked;
  if (!on.includes("recovery")) {
    return { owed: channels.flatMap((channel) => changed(channel, account, asked, true)) };
  }
  const fingerprint = newestOf(before) ?? quorumFingerprint(account.service);
  const about = { host, fingerprint, ...(before && { since: before.since }) };
  return {
    owed: channels.map((channel) => ({
      channel,
      message: messageOf("recovery", withMissed(account, late?.[channel]), about),
      tells: [],
    })),
    ...(before && { incident: { ...before, ended: [], met: {} } }),
  };
}

/** The current problem of a run, whether or not it was sent before: for a receiver that expects repetitions. */
export function reminder(
  incident: Incident | undefined,
  account: Account,
  asked: Asked,
): Message | undefined {
  if (incident === undefined || incident.ended !== undefined) return undefined;
  const sent = troublesOf(account).filter((t) =>
    asked.on.includes(t.kind) && incident.told[t.fingerprint]?.includes("webhook")
  );
  const [worst] = sent;
  if (worst === undefined) return undefined;
  const about = { host: asked.host, fingerprint: worst.fingerprint, since: incident.since };
  return messageOf(worst.kind, account, about, standingOf(sent, account));
}

/** Written once an hour, and not with each run. */
const lookedAt = (
  before: Incident | undefined,
  { seen, time }: Account,
  age: number,
): Pick<Incident, "looked"> =>
  before?.looked !== undefined &&
    (seen === undefined || (age >= 0 && age < NEW_AGAIN_MS) || age > OUTDATED_MS)
    ? { looked: before.looked }
    : { looked: time };

/** The message about changes for a channel that gets no other. A try that fails again and again in an incident is no news. */
function changed(
  channel: Channel,
  account: Account,
  { on, host, late, begun, tasks }: Asked,
  inTrouble: boolean,
): readonly Owed[] {
  const missed = late?.[channel];
  const whole = withMissed(account, missed);
  const isNews = (change: Account["changes"][number]): boolean =>
    tasks === true || change.case !== "task" || change.subject.startsWith(`${EXPIRY_TASK} `);
  const pause = account.refusals.find(isUpgradePause)?.reason;
  const goesOn = account.end?.outcome === "unfinished" && !inTrouble && pause === undefined;
  const changes = (goesOn ? whole.changes : whole.done).filter(isNews);
  if ((changes.length === 0 && pause === undefined) || !on.includes("change")) return [];
  const fingerprint = hashOf(
    pause === undefined ? [account.service, account.end?.outcome, changes.at(-1)] : [account.service, pause],
  );
  if (fingerprint === begun?.[channel] && !whole.done.some(isNews)) return [];
  const about = { host, fingerprint, ...(missed === undefined ? {} : { since: missed.since }) };
  // The journal has no run that changed nothing.
  const run = account.changes.length === 0 ? missed?.run ?? account.run : account.run;
  return [{ channel, message: messageOf("change", { ...whole, changes, run }, about), tells: [] }];
}

/** The end of an incident, for those who know of it. */
function ending(
  before: Incident | undefined,
  account: Account,
  met: Met,
  { channels, on, host, late }: Asked,
): Judged {
  const knew = new Set(Object.values(before?.told ?? {}).flat());
  const untold = channels.filter((c) =>
    on.includes("recovery") && knew.has(c) && !before?.ended?.includes(c)
  );
  if (before === undefined || untold.length === 0) return { owed: [], ...left(undefined, met) };
  const about = { host, fingerprint: newestOf(before) ?? "", since: before.since };
  return {
    owed: untold.map((channel) => ({
      channel,
      message: messageOf("recovery", withMissed(account, late?.[channel]), about),
      tells: [],
    })),
    incident: { ...before, ended: before.ended ?? [], met },
  };
}

/** A message tells all that is wrong at its time, also what is not due yet: hosts are seldom lost in the same minute. */
function inTrouble(
  before: Incident | undefined,
  account: Account,
  { troubles, due, met }: {
    readonly troubles: readonly Trouble[];
    readonly due: readonly Trouble[];
    readonly met: Met;
  },
  { channels, on, host, late }: Asked,
): { readonly owed: readonly Owed[]; readonly incident: Incident } {
  const began = due.map((t) => met[t.fingerprint] ?? account.time).sort()[0] ?? account.time;
  // Trouble after an end that not everybody was told of is another incident.
  const open: Incident = before === undefined || before.ended !== undefined || newestOf(before) === undefined
    ? { since: began, told: {}, by: "data" }
    : withoutGone(continued(before, due), troubles, account);
  const room = MOST - Object.keys(open.told).length;
  const fresh = due.filter((t) => open.told[t.fingerprint] === undefined)
    .filter((t, i) => t.kind === "quorumLost" || i < room);
  const told: Incident["told"] = {
    ...open.told,
    ...Object.fromEntries(fresh.map((t) => [t.fingerprint, []])),
  };
  const owed = channels.flatMap((channel): readonly Owed[] => {
    const news = due.filter((t) => on.includes(t.kind) && told[t.fingerprint]?.includes(channel) === false);
    const [worst] = news;
    if (worst === undefined) return [];
    const all = troubles.filter((t) => on.includes(t.kind));
    const standing = standingOf(all, account);
    const about = { host, fingerprint: worst.fingerprint, since: open.since };
    const message = messageOf(worst.kind, withMissed(account, late?.[channel]), about, standing);
    return [{ channel, message, tells: all.flatMap((t) => [t.fingerprint, ...t.covers]) }];
  });
  return { owed, incident: { ...open, told, ...some(met) } };
}

/** Forgets what was told of trouble that ended long ago. Only a run that looked at all there is proves that it has ended. */
function withoutGone(open: Incident, troubles: readonly Trouble[], account: Account): Incident {
  const { gone: recorded = {}, ...rest } = open;
  const { seen, time, end } = account;
  const before = Object.fromEntries(Object.entries(recorded).filter(([, since]) => !isAhead(since, time)));
  const looked = seen !== undefined && seen.state !== "unknown" &&
    (isWell(account) || end?.outcome === "refused");
  const here = new Set(troubles.flatMap((t) => [t.fingerprint, ...t.covers]));
  const isOver = (fingerprint: string): boolean =>
    Date.parse(time) - Date.parse(before[fingerprint] ?? time) >= NEW_AGAIN_MS;
  const told = Object.entries(open.told).filter(([fingerprint]) => !isOver(fingerprint));
  const gone = told.flatMap(([fingerprint]) => {
    const since = before[fingerprint] ?? (looked ? time : undefined);
    return here.has(fingerprint) || since === undefined ? [] : [[fingerprint, since] as const];
  });
  return {
    ...rest,
    told: Object.fromEntries(told),
    ...(gone.length === 0 ? {} : { gone: Object.fromEntries(gone) }),
  };
}

/** What was written before the clock was set back: it counts from now on, or it would never have lasted long enough. */
const isAhead = (since: string, time: string): boolean => Date.parse(since) > Date.parse(time);

/**
 * Since when each trouble that may pass by itself has been there. A run that saw nothing of the service says nothing about
 * its hosts.
 */
function metBy(
  before: Incident | undefined,
  troubles: readonly Trouble[],
  { seen, time, end }: Account,
): Met {
  const blind = seen === undefined || seen.state === "unknown" || end?.isInterim === true;
  const since = (fingerprint: string): string => {
    const known = before?.met?.[fingerprint];
    return known !== undefined && !isAhead(known, time) ? known : time;
  };
  return {
    ...(blind ? before?.met : {}),
    ...Object.fromEntries(
      troubles.filter((t) => t.patient).map((t) => [t.fingerprint, since(t.fingerprint)]),
    ),
  };
}

const some = (met: Met): { readonly met?: Met } => Object.keys(met).length === 0 ? {} : { met };

/** What is remembered where nothing is told. */
function left(before: Incident | undefined, met: Met): { readonly incident?: Incident } {
  const { met: _former, ...rest } = before ?? { since: "", told: {}, by: "data" };
  const [first] = Object.values(met).sort();
  if (before !== undefined) return { incident: { ...rest, ...some(met) } };
  return first === undefined ? {} : { incident: { ...rest, since: first, met } };
}

/** The fingerprint that receivers know an incident by; undefined where there is none. */
const newestOf = (incident: Incident | undefined): string | undefined =>
  incident?.last ?? Object.keys(incident?.told ?? {}).at(-1);

/**
 * An incident that was open when fingerprints were still of words. What is met first is taken for what was told last, so
 * that nobody is told twice because of an upgrade; a lost quorum is told all the same. The former fingerprint stays the
 * last one: receivers know the incident by it.
 */
function continued(open: Incident, due: readonly Trouble[]): Incident {
  const last = Object.values(open.told).at(-1);
  if (open.by === "data" || last === undefined) return { ...open, by: "data" };
  const same = due.filter((t) => t.kind !== "quorumLost").map((t) => [t.fingerprint, last]);
  const newest = newestOf(open);
  return {
    ...open,
    by: "data",
    told: { ...Object.fromEntries(same), ...open.told },
    ...(newest === undefined ? {} : { last: newest }),
  };
}

/** The incident once these were told; undefined once it is over for everybody and nothing else is waited for. */
export function after(
  incident: Incident | undefined,
  owed: readonly Owed[],
  done: readonly Owed[],
): Incident | undefined {
  if (incident === undefined) return undefined;
  const unresolved = Object.entries(incident.told).map(([fingerprint, channels]) =>
    [
      fingerprint,
      channels.filter((c) => !done.some((one) => one.channel === c && one.resolves === fingerprint)),
    ] as const
  );
  const told = done.flatMap(({ channel, tells }) => tells.map((t) => [t, channel] as const)).reduce<
    Incident["told"]
  >(
    (sum, [fingerprint, channel]) => ({
      ...sum,
      [fingerprint]: [...new Set([...sum[fingerprint] ?? [], channel])],
    }),
    Object.fromEntries(unresolved),
  );
  const newest = done.findLast((one) => one.tells.length > 0)?.message.fingerprint;
  if (incident.ended === undefined) {
    return { ...incident, told, ...(newest === undefined ? {} : { last: newest }) };
  }
  const isEnd = (one: Owed): boolean => one.message.kind === "recovery";
  const ended = [...incident.ended, ...done.filter(isEnd).map((one) => one.channel)];
  const all = owed.filter(isEnd).every((one) => ended.includes(one.channel));
  return all ? left(undefined, incident.met ?? {}).incident : { ...incident, ended };
}
