/**
 * Decides which service the named hosts have, and whether its release is supported.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { stoppedUnitsOf } from "../../playbook/checks/discovery.ts";
import type { SetupObstacle, SetupProblem, Wishes } from "../../playbook/contract/adopt.ts";
import type { Asks } from "../../playbook/contract/plugin.ts";
import type { Adopter, Refused } from "./types.ts";
import type { Search } from "./peers.ts";
import type { Probed, ProbedHost } from "./probe.ts";

/** The one plugin whose service runs on these hosts. If none runs, an enabled or failed unit counts, and then any unit. */
export function whichService(plugins: readonly Adopter[], hosts: readonly Probed[]): Adopter | SetupObstacle {
  const having = (has: (asks: Asks, plugin: Adopter) => boolean) =>
    plugins.filter((plugin) => hosts.some(({ answers }) => has(answers.get(plugin.name) ?? {}, plugin)));
  const running = having((asks, { adopt }) => adopt.runs(asks));
  const found = [
    running,
    having((asks) => stoppedUnitsOf(asks).some(({ isWanted }) => isWanted)),
    having((asks) => stoppedUnitsOf(asks).length > 0),
  ].find((those) => those.length > 0) ?? [];
  const [one, ...others] = plugins.length === 1 ? plugins : found;
  const where = hosts.map((h) => h.name).join(" and ");
  const names = (those: readonly Adopter[], word: string) => those.map((p) => p.name).join(` ${word} `);
  if (one === undefined) {
    return {
      kind: "stop",
      evidence: `${where}: no ${names(plugins, "and no")} runs there`,
      unblock: advise(
        { note: "no unit starts one either" },
        ":",
        { choose: "the host of another member", with: "--from" },
        { if: "it has a custom plugin", addFlags: "--service FILE" },
      ),
    };
  }
  return others.length === 0 ? one : {
    kind: "stop",
    evidence: `${where}: ${names(found, "and")} ${found === running ? "run" : "are installed"} there`,
    unblock: advise(
      { choose: "one", with: `--service ${names(found, "or --service")}` },
      { note: "each service can have its own config" },
    ),
  };
}

/** Notes about other services on these hosts. The operator may have meant one that is down, and not the one that runs. */
export function otherServices(
  plugins: readonly Adopter[],
  chosen: Adopter,
  hosts: readonly Probed[],
  wishes: Wishes,
): readonly SetupProblem[] {
  if (wishes.unit !== undefined) return [];
  const running = hosts.filter(({ answers }) => chosen.adopt.runs(answers.get(chosen.name) ?? {}));
  return running.flatMap((host) => plugins.flatMap(({ name }) => stoppedUnitNotes(host, name)));
}

function stoppedUnitNotes({ name, answers }: Probed, plugin: string): readonly SetupProblem[] {
  const units = stoppedUnitsOf(answers.get(plugin) ?? {}).filter(({ isWanted }) => isWanted);
  return units.map(({ unit }) => ({
    kind: "note",
    evidence: `${name} also has ${unit}, which is not running, and which this config leaves out`,
    unblock: `to check that service instead, add --service ${plugin} --option unit=${unit}`,
  }));
}

/**
 * Reports unsupported releases. They are checked first, because an old release would fail later checks with misleading
 * errors.
 */
export function unsupportedReleases(
  { plugin, wishes }: Search,
  hosts: readonly ProbedHost[],
): Refused | undefined {
  const remarks = hosts.flatMap(({ name, asks }): readonly SetupObstacle[] => {
    const problem = asks && plugin.adopt.unsupportedRelease?.(asks, wishes);
    return problem === undefined ? [] : [{ kind: "stop", host: name, ...problem }];
  });
  return remarks.length === 0 ? undefined : { kind: "unkeepable", remarks };
}
