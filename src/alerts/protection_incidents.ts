/**
 * Decides which alerts about protections are due. Each protection has its own incident, apart from that of its service and from
 * the others, so none of them hides or resolves another.
 *
 * @module
 */
import { keyOf } from "../model/refusal.ts";
import type { Protection, ProtectionProblem } from "../model/protection.ts";
import { type Asked, type Channel, NEW_AGAIN_MS, type Owed } from "./incident.ts";
import { joinsOfSpares, type Message, protectionMessage } from "./message.ts";
import { hashOf } from "./problems.ts";
import type { Account } from "./run_summary.ts";

/** Times are ISO 8601 in UTC. */
interface Known {
  readonly since: string;
  readonly sent: readonly Channel[];
  /** Since when it has not been found, while other problems keep the incident open. */
  readonly gone?: string;
}

export interface ProtectionIncident {
  readonly since: string;
  /** By subject. */
  readonly problems: Readonly<Record<string, Known>>;
  /** The channels that know of the incident, and so must get its end. */
  readonly open: readonly Channel[];
  /** The fingerprint of the newest alert. */
  readonly last?: string;
}

/** By the name of the protection. */
export type ProtectionIncidents = Readonly<Record<string, ProtectionIncident>>;

interface Judged {
  /** The service's own alerts, and after them those of its protections. */
  readonly owed: readonly Owed[];
  /** Alerts that the webhook has already got, for a receiver that expects repetitions. */
  readonly reminders: readonly Owed[];
  /** The incidents after these alerts have arrived. */
  after(done: ReadonlySet<Owed>): ProtectionIncidents;
}

/**
 * The run as its service's incident sees it. A service that is in sync is refused if its CA is missing, but that problem belongs
 * to the protection.
 */
export function withoutProtectionProblems(account: Account): Account {
  const { protections = [], refusals, seen, end } = account;
  const own = new Set(protections.flatMap(({ problems = [] }) => problems.map(keyOf)));
  const isRefused = end?.outcome === "refused" || end?.outcome === "unfinished";
  if (!isRefused || !seen?.isInSync || refusals.length === 0 || refusals.some((r) => !own.has(keyOf(r)))) {
    return account;
  }
  return { ...account, refusals: [], end: { ...end, outcome: end.changed > 0 ? "converged" : "steady" } };
}

/** `ofService`: the alerts that are due for the service itself. */
export function judgeProtections(
  before: ProtectionIncidents,
  account: Account,
  asked: Asked,
  ofService: readonly Owed[],
): Judged {
  // An alert about undelivered alerts would arrive only when it is no longer true.
  const judged = (account.protections ?? []).filter(({ name, state }) =>
    name !== "alerts" && state !== "unknown"
  )
    .map((protection) => {
      const known = before[protection.name];
      return {
        name: protection.name,
        ...protection.state === "broken"
          ? whileBroken(known, protection, account, asked, ofService)
          : ending(known, protection, account, asked),
      };
    });
  const own = judged.flatMap(({ owed }) => owed);
  const reportsChanges = ({ channel, message }: Owed): Owed | undefined =>
    message.kind === "change"
      ? own.find((one) => one.channel === channel && one.message.changes.length > 0)
      : undefined;
  return {
    owed: [...new Set([...ofService.map((one) => reportsChanges(one) ?? one), ...own])],
    reminders: judged.flatMap(({ reminders }) => reminders),
    after: (done) =>
      Object.fromEntries([
        ...Object.entries(before).filter(([name]) => judged.every((one) => one.name !== name)),
        ...judged.flatMap(({ name, owed, after }) => {
          const incident = after(owed.filter((one) => done.has(one)));
          return incident === undefined ? [] : [[name, incident] as const];
        }),
      ]),
  };
}

interface One extends Pick<Judged, "owed" | "reminders"> {
  after(delivered: readonly Owed[]): ProtectionIncident | undefined;
}

const channelsOf = (owed: readonly Owed[]): readonly Channel[] => owed.map(({ channel }) => channel);

function whileBroken(
  before: ProtectionIncident | undefined,
  protection: Extract<Protection, { readonly state: "broken" }>,
  account: Account,
  { channels, on, host, alertAfterMs }: Asked,
  ofService: readonly Owed[],
): One {
  const { service, time } = account, { name, problems } = protection;
  const ageOf = (then: string): number => Date.parse(time) - Date.parse(then);
  const known = new Map<string, Known>();
  for (const [subject, { gone, ...one }] of Object.entries(before?.problems ?? {})) {
    const isForgotten = gone !== undefined && Math.abs(ageOf(gone)) >= NEW_AGAIN_MS;
    if (isForgotten) continue;
    // After the clock was set back, the wait starts again.
    if (problems.some((p) => p.subject === subject)) {
      known.set(subject, ageOf(one.since) < 0 ? { ...one, since: time } : one);
    } else if (one.sent.length > 0) known.set(subject, { ...one, gone: gone ?? time });
  }
  for (const { subject } of problems) if (!known.has(subject)) known.set(subject, { since: time, sent: [] });

  const since = before?.open.length
    ? before.since
    : [...known.values()].map((one) => one.since).sort()[0] ?? time;
  const alert = (channel: Channel, { subject }: ProtectionProblem, changes: Message["changes"]): Owed => {
    const fingerprint = hashOf([service, ["protection", name, subject]]);
    return {
      channel,
      message: protectionMessage(protection, account, { host, fingerprint, since }, changes),
      tells: [],
    };
  };
  const hasLasted = ({ subject, mayPass }: ProtectionProblem): boolean =>
    !mayPass || ageOf(known.get(subject)?.since ?? time) >= alertAfterMs;
  const isSent = (channel: Channel) => ({ subject }: ProtectionProblem): boolean =>
    known.get(subject)?.sent.includes(channel) === true;
  const owed = (on.includes("refusal") ? channels : []).flatMap((channel) => {
    // The replacement that uses the last spare is one event, so it is one message, and that is sent at once.
    const { changes = [] } = ofService.find((one) =>
      one.channel === channel && one.message.kind === "change"
    )?.message ?? {};
    const replaces = (all: Message["changes"]): boolean =>
      name === "spares" && joinsOfSpares(account, all).length > 0;
    const isUrgent = replaces([...changes, ...account.done]);
    const news = problems.find((one) => !isSent(channel)(one) && (isUrgent || hasLasted(one)));
    return news === undefined ? [] : [alert(channel, news, replaces(changes) ? changes : [])];
  });
  const repeated = channelsOf(owed).includes("webhook") ? undefined : problems.find(isSent("webhook"));
  return {
    owed,
    reminders: repeated === undefined ? [] : [alert("webhook", repeated, [])],
    after(delivered) {
      const last = delivered.at(-1)?.message.fingerprint ?? before?.last;
      const plus = (all: readonly Channel[]) => [...new Set([...all, ...channelsOf(delivered)])];
      // An alert lists all problems, also those that are not due yet.
      const entries = [...known].map((
        [subject, one],
      ) => [subject, one.gone ? one : { ...one, sent: plus(one.sent) }]);
      return {
        since,
        problems: Object.fromEntries(entries),
        open: plus(before?.open ?? []),
        ...last && { last },
      };
    },
  };
}

function ending(
  before: ProtectionIncident | undefined,
  protection: Protection,
  account: Account,
  { channels, on, host }: Asked,
): One {
  const waiting = on.includes("recovery") ? channels.filter((channel) => before?.open.includes(channel)) : [];
  const about = { host, fingerprint: before?.last ?? "", since: before?.since ?? account.time };
  return {
    owed: waiting.map((channel) => ({
      channel,
      message: protectionMessage(protection, account, about),
      tells: [],
    })),
    reminders: [],
    after(delivered) {
      const open = waiting.filter((channel) => !channelsOf(delivered).includes(channel));
      return before === undefined || open.length === 0 ? undefined : { ...before, problems: {}, open };
    },
  };
}
