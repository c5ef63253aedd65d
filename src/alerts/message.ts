/**
 * Builds the alert message for a run.
 *
 * @module
 */
import type { Failure, Outcome } from "../model/event.ts";
import { gistOf, type Refusal, RULED_OUT } from "../model/refusal.ts";
import type { Account } from "./run_summary.ts";

export type Kind = "change" | "refusal" | "failure" | "quorumLost" | "recovery";

/** The document that a webhook and a command are given. */
export interface Message {
  readonly schemaVersion: 1;
  /** `test`: a person asked for it, and nothing has happened. */
  readonly kind: Kind | "test";
  readonly service: string;
  /** Left out where it is about one: the names of all services, `service` first. */
  readonly services?: readonly string[];
  readonly outcome: Outcome;
  /** The whole in one line; chat programs show a field of this name. */
  readonly text: string;
  /** The same for what is the same trouble; of a recovery, that of the newest trouble. */
  readonly fingerprint: string;
  /** When the incident began; ISO 8601 in UTC, as `time`. */
  readonly since?: string;
  readonly time: string;
  readonly run: string;
  /** The management node. */
  readonly host: string;
  readonly changes: Account["changes"];
  readonly refusals: readonly Refusal[];
  readonly failure?: Failure;
}

/** Whether all is as desired. */
export const isWell = ({ end }: Pick<Account, "end">): boolean =>
  end?.outcome === "steady" || end?.outcome === "converged";

/** A message of this kind about a run that has ended. `standing`: trouble that did not decide how it ended. */
export function messageOf(
  kind: Kind,
  account: Account,
  more: { readonly host: string; readonly fingerprint: string; readonly since?: string },
  standing: readonly Refusal[] = [],
): Message {
  const { service, run, time, changes, failure, end } = account;
  const refusals = [...account.refusals, ...standing];
  const outcome = end?.outcome ?? "failed";
  return {
    schemaVersion: 1,
    kind,
    service,
    outcome,
    text: `quorate on ${more.host}: ${service}: ${textOf(kind, account, standing, more.since)}`,
    ...more,
    time,
    run,
    changes,
    refusals,
    ...(failure === undefined ? {} : { failure }),
  };
}

/** One message in place of the same one about each service. */
export function joined(messages: readonly [Message, ...Message[]]): Message {
  const [first, ...others] = messages;
  if (others.length === 0) return first;
  const names = others.map((m) => m.service);
  return {
    ...first,
    services: [first.service, ...names],
    text: `${first.text} — the same for ${names.join(", ")}`,
  };
}

/** Commands stand in lines of their own. */
const inOneLine = (text: string): string => text.replaceAll(":\n", ": ").replaceAll("\n", "; ");

const whyOf = (r: Refusal): string => `${r.rule}: ${r.evidence}; now: ${inOneLine(r.unblock)}`;

function textOf(
  kind: Kind,
  account: Account,
  standing: readonly Refusal[],
  since: string | undefined,
): string {
  const { changes, done, refusals, failure, end } = account;
  const namesOf = (some: Account["changes"]): string => some.map((c) => `${c.case} ${c.subject}`).join(", ");
  const did = namesOf(done);
  const ended = refusals.length > 0
    ? refusals.map(whyOf)
    : kind === "refusal"
    ? []
    : failure !== undefined
    ? [`${failure.what} (step ${failure.step} on ${failure.on}); now: ${failure.next}`]
    : [end?.why ?? ""];
  const why = [...ended, ...standing.map(whyOf), ...(did === "" ? [] : [`changed before: ${did}`])].join(
    " — ",
  );
  switch (kind) {
    case "change":
      return `changed${since === undefined ? "" : ` since ${since}`}${
        isWell(account) ? "" : ", not finished yet"
      }: ${namesOf(changes)}`;
    case "recovery":
      return `well again${did === "" ? "" : ` after ${did}`}`;
    case "failure":
      return `failed: ${why}`;
    case "quorumLost":
      return `the quorum is lost: ${why}`;
    case "refusal": {
      const gist = gistOf([...refusals, ...standing]);
      return `${gist !== RULED_OUT ? gist : refusals.length === 0 ? "needs a person" : "refused"}: ${why}`;
    }
  }
}

/** The alert that `quorate alert --test` sends. A program that reads only `text` takes it for any other alert. */
export const testMessage = (services: readonly string[], host: string, time: string): Message => ({
  schemaVersion: 1,
  kind: "test",
  service: services[0] ?? "",
  outcome: "steady",
  text: `quorate on ${host}: this is a test; alerts of ${services.join(", ")} come this way`,
  fingerprint: "test",
  time,
  run: "test",
  host,
  changes: [],
  refusals: [],
});
