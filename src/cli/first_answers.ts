/**
 * Prints what is known while a command still waits for a slow host or for an election. It goes to standard error, so the
 * result on standard output is always that of the complete check.
 *
 * @module
 */
import type { Outside } from "../engine/outside.ts";
import type { Adopting } from "../features/adopt/adopt.ts";
import { diagnosesOf } from "../features/diagnosis/unhealthy.ts";
import type { Observation } from "../model/facts/observation.ts";
import { sectionLines } from "../report/first_screen.ts";
import { stateText } from "../report/format.ts";
import { blank, type Line } from "../report/lines.ts";
import { quotationsOf } from "../report/log_section.ts";
import { type Cli, type GlobalFlags, say } from "./cli.ts";
import { screenOptions } from "./screen_options.ts";

type Listener = NonNullable<Outside["onSlowHosts"]>;

/**
 * Summarizes the answers so far. The health of a member on a slow host is unknown, so a quorum that is not visible yet
 * is not reported as lost.
 */
export function firstAnswer({ service, state, members }: Observation, slow: readonly string[]): Line {
  const answered = members.filter(({ node }) => node !== undefined && !slow.includes(node));
  const nodesWith = (health: string): string =>
    answered.filter((m) => m.health === health).map((m) => `${m.node}${m.leader ? " (leader)" : ""}`).sort()
      .join(
        ", ",
      );
  const parts = [
    state === "held" ? stateText(state) : "no quorum seen so far",
    ...["healthy", "unhealthy"]
      .filter((health) => nodesWith(health) !== "")
      .map((health) => `${health}: ${nodesWith(health)}`),
    `still checking: ${slow.join(", ")}`,
  ];
  return [["bold", `${service}: `], parts.join("; ")];
}

/** Prints one line for each service, unless the command was asked for data or silence. */
export function firstAnswers(cli: Cli, flags: GlobalFlags & { readonly output?: string }): Listener {
  const printed = new Set<string>();
  return (seen, slow) => {
    if ((flags.output ?? "text") !== "text" || flags.quiet || printed.has(seen.service)) return;
    printed.add(seen.service);
    say(cli, flags, [firstAnswer(seen, slow)]);
  };
}

/** Prints the errors of members that have no leader, once for each service. */
export function provisionalScreen(
  cli: Cli,
  flags: GlobalFlags & { readonly output?: string },
): NonNullable<Outside["onElectionWait"]> {
  const printed = new Set<string>();
  return async (run, seen, limitMs) => {
    if ((flags.output ?? "text") !== "text" || flags.quiet || printed.has(seen.service)) return;
    printed.add(seen.service);
    const running = run.target.nodes.filter(({ name }) => seen.nodes[name]?.process === "yes");
    const state = `no leader on ${running.map(({ name }) => name).join(", ")}`;
    const wait = `Waiting up to ${Math.ceil(limitMs / 1000)} s for an election.`;
    say(cli, flags, [[["bold", `${seen.service}: `], ["yellow", "provisional"], `: ${state}. ${wait}`]]);
    const quotations = quotationsOf(await diagnosesOf(run, seen, undefined, running), []);
    const log = sectionLines({ label: "Log", paragraphs: [], quotations }, screenOptions(flags, cli.err));
    say(cli, flags, [...log, blank]);
  };
}

/**
 * A host counts as slow after this fixed time, because during the search for members there is no majority to compare it
 * with.
 */
const SLOW_LOGIN_MS = 1_500;

/** Reports each host whose first script is slow. */
export function reportingSlowHosts(
  fleetOf: Adopting["fleet"],
  onSlow: (host: string) => void,
): Adopting["fleet"] {
  const asked = new Set<string>();
  return (targets) => {
    const fleet = fleetOf(targets);
    return {
      ...fleet,
      run(node, script, options) {
        const host = targets.find(({ name }) => name === node)?.host ?? node;
        const timer = asked.has(host) ? undefined : setTimeout(() => onSlow(host), SLOW_LOGIN_MS);
        asked.add(host);
        return fleet.run(node, script, options).finally(() => clearTimeout(timer));
      },
    };
  };
}
