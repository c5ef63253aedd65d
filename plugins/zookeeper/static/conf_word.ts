/**
 * Allows the four-letter word `conf` before the members of a static ensemble change. Only that word shows which list a
 * server uses, and ZooKeeper reads the allowed words only at its start.
 *
 * Each server that rejects the word is restarted once, as for any other setting. It then runs with the recorded list. The
 * change of the members is first judged in that future state, so that no server is restarted for a change that would be
 * refused. It is judged again with the reported lists before it begins.
 *
 * @module
 */
import {
  advise,
  type Change,
  type Member,
  type NeededSettings,
  type NodeFacts,
  type Observation,
  type Refusal,
  voters,
} from "quorate";
import { detailsOf } from "../details.ts";
import { allowsConf, withConf, WORDS } from "../manual_advice.ts";
import { isStatic, type ZooKeeperOptions } from "../options.ts";
import { hasNoneToSpare } from "../restart_advice.ts";
import { firstSettings, wordsByFlag } from "../settings/drift.ts";
import { valueOn } from "../settings/given.ts";
import { growsAgain, listText } from "./server_list.ts";

const changesList = (change: Change): boolean =>
  change.case === "add" || change.case === "replace" ||
  (change.case === "remove" && change.member.role === "voter");

const factsOf = (seen: Observation, member: Member): NodeFacts | undefined => seen.nodes[member.node ?? ""];

/** Whether zoo.cfg has the word already, and Quorate has not written it. The server may then not read that file at all. */
export function ignoresItsWords(facts: NodeFacts | undefined): boolean {
  const { rejectsConf, restartDue } = detailsOf(facts);
  return rejectsConf === true && !restartDue && allowsConf(facts?.settings?.[WORDS]);
}

/** The voters that Quorate restarts to allow `conf` before this change. */
function votersToRestart(options: ZooKeeperOptions, change: Change, seen: Observation): readonly Member[] {
  if (!isStatic(options) || !options.configureMembers || !changesList(change)) return [];
  // The rules permit no restart of a single server, except after a recovery.
  if (voters(seen).length === 1 && !growsAgain(seen)) return [];
  const rejecting = voters(seen).filter((member) =>
    member.health === "healthy" && detailsOf(factsOf(seen, member)).rejectsConf
  );
  return rejecting.some((member) => ignoresItsWords(factsOf(seen, member))) ? [] : rejecting;
}

/** The words that the server allows now, and `conf`. A line in zoo.cfg overrides a flag of Java, so it gets the flag's words. */
function wordsFor(options: ZooKeeperOptions, facts: NodeFacts | undefined): string {
  const isConfigured = options.settings[WORDS] !== undefined;
  const own = valueOn(facts, WORDS) ?? wordsByFlag(options);
  return withConf([isConfigured || own === undefined ? firstSettings(options)[WORDS] : own]);
}

const mayPause = (options: ZooKeeperOptions, seen: Observation): boolean =>
  growsAgain(seen) || (options.allowPause === true && hasNoneToSpare(seen));

export function confNeededBy(
  options: ZooKeeperOptions,
  change: Change,
  seen: Observation,
): readonly NeededSettings[] {
  const repairs = voters(seen).some(({ health, maintenance }) => health === "unhealthy" && !maintenance);
  return votersToRestart(options, change, seen).map((member) => ({
    member,
    settings: { [WORDS]: wordsFor(options, factsOf(seen, member)) },
    why: "the members can change only if every server allows the four-letter word `conf`",
    ...mayPause(options, seen) && { mayStop: true },
    ...repairs && { repairs },
  }));
}

/** The observation after the restarts that `confNeededBy` asks for. */
export function withConfAllowed(options: ZooKeeperOptions, change: Change, seen: Observation): Observation {
  const restarted = votersToRestart(options, change, seen).flatMap((member) => factsOf(seen, member) ?? []);
  const running = listText(seen.members);
  const nodes = restarted.map((facts) => [facts.node, { ...facts, details: { ...facts.details, running } }]);
  return nodes.length === 0 ? seen : { ...seen, nodes: { ...seen.nodes, ...Object.fromEntries(nodes) } };
}

/** Refuses the change if the restarts for `conf` would stop the service, and the config does not allow that (S6). */
export function confRestartsForbid(
  options: ZooKeeperOptions,
  change: Change,
  seen: Observation,
): Refusal | undefined {
  const members = votersToRestart(options, change, seen);
  const [first] = members;
  if (first === undefined || !hasNoneToSpare(seen) || mayPause(options, seen)) return undefined;
  const names = members.map(({ node }) => node).join(", ");
  return {
    rule: "S6",
    evidence: `${names} must be restarted to allow the four-letter word conf, but the quorum needs every ` +
      "running server",
    unblock: advise({ repair: "the server that is down, if there is one" }),
    reason: { kind: "unsupported", what: "confNotAllowed", node: first.node },
    preconditions: [{ kind: "configured", key: "options.allowPause" }],
  };
}
