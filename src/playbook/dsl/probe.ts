/**
 * A probe is a read-only question. The newest observation answers it, or a command on a node does. The answer is yes, no or
 * unknown, and unknown stops the change (S24).
 *
 * @module
 */
import type { Command, Subject } from "./command.ts";
import { renderCommand } from "./render.ts";
import { type Where, whereText } from "./where.ts";

/** What can be asked about one subject. */
export type FactName =
  | "recorded" // it is in the member list, by the node's proven identity or by id
  | "started" // it is in the member list, and has started at least once (S25)
  | "voter"
  | "learner"
  | "leader"
  | "healthy" // as S5 defines it
  | "caughtUp" // a learner that is in sync in this observation
  | "running" // the unit is active and answers, or a process of the service is alive
  | "up" // a process of the service is alive, and its unit has finished starting
  | "dataEmpty" // the latched directory is proven to have no data
  | "dataBlank" // the directory has only a member's ids, because the member was started on a wiped disk
  | "dataPristine" // a package's default that was never written to
  | "latched" // the node's latch names the member that it is now
  | "intended" // the node has the intent of an unfinished bootstrap
  | "markedStarted" // the node was marked before its first start as `new`
  | "enabled"
  | "fenced"; // Quorate fenced it, and no process is left

export type Probe =
  | { readonly ask: "fact"; readonly fact: FactName; readonly of: Subject }
  /** A value of the service's configuration on a node. */
  | { readonly ask: "setting"; readonly node: string; readonly key: string; readonly is: string }
  /**
   * The service holds its quorum. With `writes`, a majority of the voters must also be healthy. Each of them proves that
   * with a write (S5), unless `untested` is set. With `without`, the member on that node must be stopped, and no evidence may
   * come from a quorum that still counts it.
   */
  | { readonly ask: "quorum"; readonly writes?: true; readonly untested?: true; readonly without?: string }
  /** All of `well` are healthy voters, and there is a leader. Each member whose id is in `before` is healthy, or was removed. */
  | { readonly ask: "settled"; readonly well: readonly Subject[]; readonly before: readonly string[] }
  /** Exit code 0 is yes, 1 is no, anything else (a time-out, a lost connection) is unknown. `text` says what yes means. */
  | { readonly ask: "command"; readonly command: Command; readonly on: Where; readonly text?: string }
  | { readonly ask: "not"; readonly probe: Probe }
  | { readonly ask: "all" | "any"; readonly probes: readonly Probe[] };

const fact = (name: FactName) => (of: { readonly name: string } | Subject): Probe => ({
  ask: "fact",
  fact: name,
  of: subject(of),
});

/** Converts a node to a subject. A subject is returned unchanged. */
export const subject = (of: { readonly name: string } | Subject): Subject =>
  "node" in of || "member" in of ? of : { node: of.name };
/** A member by its id. */
export const member = (id: string): Subject => ({ member: id });

export const recorded = fact("recorded");
export const started = fact("started");
export const voter = fact("voter");
export const learner = fact("learner");
export const leader = fact("leader");
export const healthy = fact("healthy");
export const caughtUp = fact("caughtUp");
export const running = fact("running");
export const up = fact("up");
export const dataEmpty = fact("dataEmpty");
export const dataBlank = fact("dataBlank");
export const dataPristine = fact("dataPristine");
export const latched = fact("latched");
export const intended = fact("intended");
export const markedStarted = fact("markedStarted");
export const enabled = fact("enabled");
export const fenced = fact("fenced");
export const quorumHeld: Probe = { ask: "quorum" };
/** The strongest available evidence that a service works: a committed write, or else a healthy majority. */
export const majorityWorks = ({ testsWrites }: { readonly testsWrites?: true }): Probe => ({
  ask: "quorum",
  writes: true,
  ...!testsWrites && { untested: true },
});
/** The evidence that confirms the stop of the member on this node. */
export const quorumWithout = (node: { readonly name: string }): Probe => ({
  ask: "quorum",
  writes: true,
  without: node.name,
});
export const setting = (node: { readonly name: string }, key: string, is: string): Probe => ({
  ask: "setting",
  node: node.name,
  key,
  is,
});
export const settled = (
  well: readonly ({ readonly name: string } | Subject)[],
  before: readonly { readonly id: string }[] = [],
): Probe => ({ ask: "settled", well: well.map(subject), before: before.map((member) => member.id) });
/**
 * Makes a probe from a command that changes nothing. Exit code 0 is yes, 1 is no, and any other result is unknown.
 *
 * @example
 * ```ts
 * import { answers, management, not, sh } from "quorate";
 *
 * not(answers(sh`test -e /run/drained`, management));
 * ```
 */
export const answers = (command: Command, on: Where): Probe => ({ ask: "command", command, on });
export const not = (probe: Probe): Probe => ({ ask: "not", probe });
export const all = (...probes: readonly Probe[]): Probe => ({ ask: "all", probes });
export const any = (...probes: readonly Probe[]): Probe => ({ ask: "any", probes });

/**
 * The guard of a test start: the node's member is in the member list, and has data. An entry alone proves nothing about the
 * host, because an operator may have added it.
 */
export const joinedWithData = (node: { readonly name: string }): Probe =>
  all(recorded(node), not(dataEmpty(node)), not(dataPristine(node)));

/** A probe in words, for plans and journals. With `members`, a member is named by its node instead of its id. */
export function probeText(probe: Probe, members: readonly NamedMember[] = []): string {
  const text = (inner: Probe): string => probeText(inner, members);
  switch (probe.ask) {
    case "fact":
      return `${subjectText(probe.of, members)} ${words[probe.fact][0]}`;
    case "setting":
      return `${probe.key} on ${probe.node} is ${probe.is}`;
    case "quorum":
      if (probe.without !== undefined) return `the others hold the quorum without ${probe.without}`;
      if (probe.untested) return "a majority is healthy";
      return probe.writes ? "a write commits" : "the quorum is held";
    case "settled": {
      if (probe.well.length === 0) return "no other member became unhealthy";
      const names = probe.well.map((awaited) => subjectText(awaited, members)).join(", ");
      const verb = probe.well.length === 1 ? "is" : "are";
      return `${names} ${verb} healthy, and no other member became unhealthy`;
    }
    case "command": {
      if (probe.text !== undefined) return probe.text;
      const command = renderCommand(
        probe.command,
        (late) => late.late === "derived" ? `<${late.key}>` : "<id>",
      );
      return `\`${command}\` succeeds ${probe.on.on === "management" ? "" : "on "}${whereText(probe.on)}`;
    }
    case "not":
      return negatedText(probe.probe, members);
    case "all": {
      const needsBrackets = (part: Probe): boolean => part.ask === "any" && part.probes.length > 1;
      return probe.probes.map((part) => needsBrackets(part) ? `(${text(part)})` : text(part)).join(" and ");
    }
    case "any":
      return probe.probes.map(text).join(" or ");
  }
}

interface NamedMember {
  readonly id: string;
  readonly node: string | undefined;
}

const subjectText = (of: Subject, members: readonly NamedMember[]): string =>
  "node" in of ? of.node : members.find((member) => member.id === of.member)?.node ?? `member ${of.member}`;

function negatedText(probe: Probe, members: readonly NamedMember[]): string {
  switch (probe.ask) {
    case "fact":
      return `${subjectText(probe.of, members)} ${words[probe.fact][1]}`;
    case "setting":
      return `${probe.key} on ${probe.node} is not ${probe.is}`;
    case "quorum":
      if (probe.without !== undefined) return `the others hold no quorum without ${probe.without}`;
      if (probe.untested) return "no majority is healthy";
      return probe.writes ? "no write commits" : "the quorum is not held";
    case "not":
      return probeText(probe.probe, members);
    case "all":
      return probeText(any(...probe.probes.map(not)), members);
    case "any":
      return probeText(all(...probe.probes.map(not)), members);
    default:
      return `not (${probeText(probe, members)})`;
  }
}

const is = (what: string): readonly [string, string] => [`is ${what}`, `is not ${what}`];

/** Each fact as a predicate, and its negation. */
const words: Readonly<Record<FactName, readonly [string, string]>> = {
  recorded: is("in the member list"),
  started: ["has started before", "has never started"],
  voter: is("a voter"),
  learner: is("a learner"),
  leader: is("the leader"),
  healthy: is("healthy"),
  caughtUp: is("in sync"),
  running: is("running"),
  up: is("up"),
  dataEmpty: ["has an empty data directory", "has no empty data directory"],
  dataBlank: ["has a member id without data", "has no member id without data"],
  dataPristine: ["has only the package's default data", "does not have the package's default data"],
  latched: ["has a current identity record", "has no current identity record"],
  intended: ["has the bootstrap intent", "has no bootstrap intent"],
  markedStarted: is("marked as started"),
  enabled: is("enabled"),
  fenced: is("fenced"),
};
