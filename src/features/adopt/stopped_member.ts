/**
 * Finds the options of members that are not running. They come from the member's unit, or from the other members if
 * that unit cannot be used.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { ONLY_ON_OWN_DATA } from "../../model/advice/manual_work.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { isNowhere, stoppedUnitsOf } from "../../playbook/checks/discovery.ts";
import type {
  Discovered,
  Discovery,
  FoundHost,
  SetupObstacle,
  SetupProblem,
  Wishes,
} from "../../playbook/contract/adopt.ts";
import { asObstacle } from "../../playbook/checks/remarks.ts";
import type { ProbedHost } from "./probe.ts";
import { readYaml } from "./yaml.ts";

/**
 * The smallest set of stopped hosts whose own settings must be ignored to write a config, each with its problems. A
 * reinstalled host has no unit, or the default settings of its package, and must not block the adoption of the others.
 */
export function guessedHosts(
  adopt: Discovery,
  hosts: readonly ProbedHost[],
  wishes: Wishes,
): ReadonlyMap<ProbedHost, readonly SetupObstacle[]> {
  const stopped = hosts.filter(({ isStopped }) => isStopped);
  if (stopped.length === 0) return new Map();
  const read = (found: readonly FoundHost[]): Discovered => adopt.read(found, wishes, readYaml);
  const stopsOn = ({ name, asks, member }: ProbedHost): readonly SetupObstacle[] =>
    stopsAmong(read([{ name, asks, member }]).problems);
  const hasPackageDefaults = ({ name, asks }: ProbedHost): boolean =>
    isNowhere(read([{ name, asks, member: undefined }]).addresses[0] ?? "");
  const hasConfigWithout = (ignored: readonly ProbedHost[]): boolean => {
    const discovered = read(
      hosts.map((host) => ({
        name: host.name,
        asks: ignored.includes(host) ? undefined : host.asks,
        member: host.member,
      })),
    );
    return discovered.options.length > 0 && stopsAmong(discovered.problems).length === 0;
  };

  const withDefaults = stopped.filter(hasPackageDefaults);
  const unusable = stopped.filter((host) => withDefaults.includes(host) || stopsOn(host).length > 0);
  const unusableAndOneMore = stopped.map((host) => [...unusable, host]);
  const guessed = [withDefaults, [], unusable, ...unusableAndOneMore, stopped].find(hasConfigWithout) ?? [];
  return new Map(guessed.map((host) => [host, stopsOn(host)]));
}

/** Why no config can be written. */
export function obstaclesAmong(problems: readonly SetupProblem[]): readonly SetupObstacle[] {
  const stops = stopsAmong(problems);
  return stops.length > 0 ? stops : problems.map(asObstacle);
}

export const stopsAmong = (problems: readonly SetupProblem[]): readonly SetupObstacle[] =>
  problems.filter((problem): problem is SetupObstacle => problem.kind === "stop");

export const stoppedNote = (node: string): SetupProblem => ({
  kind: "note",
  evidence:
    `the member on ${node} is not running, and its set-up there is missing or unusable. The config gives it the options of the other members`,
  unblock:
    `before any change, check that ${node} has no data of this service in another directory. If it has, the config and that host must name the same directory`,
});

/**
 * Refuses a guess for a host whose own unit could not be read, unless that is the unit in the config. Otherwise Quorate
 * would look for the member's data in the wrong place, and consider it lost.
 */
export function otherUnit(
  node: string,
  { asks = {} }: ProbedHost,
  reasons: readonly SetupObstacle[],
  seen: Observation,
): readonly SetupObstacle[] {
  const facts = seen.nodes[node];
  const units = stoppedUnitsOf(asks);
  if (!facts?.reached || (facts.unit.load === "loaded" && facts.unit.enabled !== "disabled")) return [];
  // The guess is safe if the host has no unit, or only the one in the config. `apply` does not start that unit while it
  // is disabled.
  if (units.length === 0 || (units.length === 1 && facts.unit.load === "loaded")) return [];
  return [...reasons, {
    kind: "stop",
    evidence:
      `the member on ${node} is not running, and the unit that the other members use is not enabled there. ` +
      `Its data may belong to ${units.map(({ unit }) => unit).join(" or ")}`,
    unblock: advise(
      { start: "the member", on: node, with: "its own unit" },
      "or",
      { enable: "that unit if it is the same" },
      "then",
      { again: "init" },
      ONLY_ON_OWN_DATA,
    ),
  }];
}
