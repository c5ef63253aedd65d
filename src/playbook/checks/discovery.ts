/**
 * Helpers for every plugin's {@linkcode Discovery}: they find the service's process in the output of `quorate_processes`, and
 * the values that all hosts must have in common.
 *
 * @module
 */
import type { AdviceText, IsStrict } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { oneAtATime } from "../../model/advice/manual_work.ts";
import type { SetupObstacle, SetupProblem, Wishes } from "../contract/adopt.ts";
import type { Asks } from "../contract/plugin.ts";
import { withoutOwnUnit } from "./without_unit.ts";

/** The service to search for. */
export interface Sought {
  /** The name of the service in messages. */
  readonly called: string;
  /** Whether `options.unit` can name a unit. */
  isUnit(unit: string): boolean;
  /** A process without a unit of its own is accepted, with the unit `-`. Report it with `withoutOwnUnit`. */
  readonly acceptsNoUnit?: boolean;
}

/** A process and the systemd unit that runs it. */
export interface Running {
  /** A stopped unit has no process. It gets a placeholder that begins with 0. */
  readonly pid: string;
  readonly unit: string;
}

/** Creates the reasons why the service on this host cannot be adopted. */
export const obstacleOn =
  (host: string) =>
  (evidence: string, unblock: AdviceText): IsStrict extends true ? SetupObstacle
    : SetupProblem => ({
      kind: "stop",
      host,
      evidence,
      unblock,
    });

/** Merges problems that differ only in their host, and names the hosts in the evidence. */
export function forCluster<Found extends SetupProblem>(problems: readonly Found[]): readonly Found[] {
  const groups = Map.groupBy(
    problems,
    ({ kind, evidence, unblock }) => JSON.stringify([kind, evidence, unblock]),
  );
  return [...groups.values()].flatMap((same) => {
    const nodes = [...new Set(same.flatMap(({ host }) => host ?? []))];
    return same.slice(0, 1).map((first) => {
      if (nodes.length === 0) return first;
      const problem = { ...first, nodes, evidence: `${nodes.join(", ")}: ${first.evidence}` };
      Reflect.deleteProperty(problem, "host");
      return problem;
    });
  });
}

/** The lines of an output, without those that have characters that a config cannot contain. */
export const linesOf = (text: string | undefined): readonly string[] =>
  (text ?? "").split("\n").filter((line) => line !== "" && printable(line));
export const printable = (text: string): boolean => !unprintable.test(text);
// deno-lint-ignore no-control-regex -- these are what a value must not have
const unprintable = /[\u0000-\u001f\u007f-\u009f\u061c\u200b-\u200f\u2028-\u202e\u2066-\u2069\ufeff\ufffd]/;

/** An absolute path other than `/`, as options require. */
export const isPath = (text: string | undefined): text is string =>
  text !== undefined && /^\/(?!\/*$)/.test(text) && printable(text);

interface Process extends Running {
  readonly where: string;
}

/** The processes that the answer `processes` names. */
export const processesOf = (asks: Asks): readonly Process[] =>
  linesOf(asks.processes?.out).flatMap((line) => {
    const [, pid, where, unit] = /^(\d+) (host|user|container) (\S+)$/.exec(line) ?? [];
    return pid === undefined || where === undefined || unit === undefined ? [] : [{ pid, where, unit }];
  });

/** A unit of the service that has no process. */
interface StoppedUnit extends Process {
  /** It is enabled, or has failed. */
  readonly isWanted: boolean;
}

/** The units that the answer `stopped` names (`quorate_find_stopped`). */
export const stoppedUnitsOf = (asks: Asks): readonly StoppedUnit[] =>
  linesOf(asks.stopped?.out).flatMap((line) => {
    const [, pid, where, unit, rank] = /^(0\d+) (host|container) (\S+) (wanted|idle)$/.exec(line) ?? [];
    return pid === undefined || where === undefined || unit === undefined ||
        processesOf(asks).some((p) => p.unit === unit)
      ? []
      : [{ pid, where, unit, isWanted: rank === "wanted" }];
  });

/**
 * The stopped units that may be the service's: the one that the operator has named, or else, on a host without a process,
 * those that are enabled or have failed.
 */
function stoppedCandidates(asks: Asks, { unit }: Wishes): readonly StoppedUnit[] {
  const all = stoppedUnitsOf(asks);
  const wanted = all.filter((one) => one.isWanted);
  if (unit !== undefined) return all.filter((one) => one.unit === unit || one.unit === `${unit}.service`);
  if (processesOf(asks).length > 0) return [];
  return wanted.length > 0 ? wanted : all;
}

/** The process that a system-wide unit runs or would run, or the reason why none can be adopted. */
export function findProcess(
  host: string,
  asks: Asks,
  { called, isUnit, acceptsNoUnit }: Sought,
  wishes: Wishes,
): Running | SetupProblem {
  const stop = obstacleOn(host);
  const [stopped, ...rivals] = stoppedCandidates(asks, wishes);
  if (stopped !== undefined && rivals.length > 0) {
    return stop(
      `${called} is stopped, and several units could run it: ${
        [stopped, ...rivals].map((p) => p.unit).join(", ")
      }`,
      advise({ choose: "one", with: "--option unit=…" }),
    );
  }
  if (stopped?.where === "container") {
    return stop(
      `the container of ${stopped.unit} is stopped, so its paths on the host cannot be read`,
      advise(
        { shell: `systemctl start --no-block ${stopped.unit}`, on: "a host that has its data" },
        "and",
        { choose: "that host", with: "--from" },
        ".",
        { note: "it needs no quorum" },
      ),
    );
  }
  if (stopped !== undefined && isUnit(stopped.unit)) return stopped;
  const processes = processesOf(asks);
  const own = processes.filter((p) => p.where === "host");
  if (own.length === 0 && processes.some((p) => p.where === "container")) {
    return stop(
      `${called} runs in a container that was not created by a systemd unit. The container runtime may start the container at any time, so ` +
        "Quorate cannot keep it stopped (S16, S17)",
      advise(
        { to: `run ${called} from a systemd unit`, manual: ["installers.md", "Give a container a unit"] },
        { workOn: oneAtATime() },
        "then",
        { again: true },
      ),
    );
  }
  if (own.length === 0 && processes.length > 0) {
    return stop(
      `${called} runs under a per-user systemd instance`,
      advise(
        { give: ["the service", "a system-wide unit"] },
        { workOn: oneAtATime() },
        "then",
        { again: true },
      ),
    );
  }
  // The operator's `unit` only chooses among the service's processes. It does not prove that this unit runs the service.
  const isChoice = wishes.unit !== undefined && own.some((p) => p.unit !== "-");
  const named = !isChoice ? own : own.filter((p) => p.unit === wishes.unit);
  const [one, ...others] = named;
  if (one === undefined) {
    return own.length === 0
      ? stop(
        `no ${called} runs there, and no unit starts one`,
        advise({ choose: "the host of another member", with: "--from" }),
      )
      : stop(
        `${wishes.unit} runs no ${called}; ${own.map((p) => p.unit).join(", ")} does`,
        advise({ choose: "that unit", with: "--option unit=…" }),
      );
  }
  if (others.length > 0) {
    return stop(
      `more than one ${called} runs there: ${named.map((p) => p.unit).join(", ")}`,
      advise(
        { choose: "one", with: "--option unit=…" },
        { note: "a config can have one service for each unit" },
      ),
    );
  }
  if (one.unit === "-") {
    const unit = `${called.toLowerCase().replaceAll(/\W+/g, "-")}.service`;
    const [problem] = acceptsNoUnit ? [] : withoutOwnUnit(called, [{ host, asks, pid: one.pid, unit }]);
    return problem === undefined ? one : { ...problem, kind: "stop" };
  }
  if (!isUnit(one.unit)) {
    return stop(
      `its unit is called ${one.unit}, which is not a valid value for options.unit`,
      advise({ give: ["it", "another name"] }),
    );
  }
  return one;
}

/**
 * A value that must be the same on all hosts, because the config has it once. Undefined if no host reports it. If the hosts
 * differ, `stop` is called with their values.
 */
export function sameOn<H extends { readonly name: string }, T extends string | number>(
  hosts: readonly H[],
  of: (host: H) => T | undefined,
  stop: (values: string) => void,
): T | undefined {
  const known = hosts.flatMap((host) => {
    const value = of(host);
    return value === undefined ? [] : [{ name: host.name, value }];
  });
  if (new Set(known.map((k) => k.value)).size > 1) stop(known.map((k) => `${k.name} ${k.value}`).join(", "));
  return known[0]?.value;
}

/** A loopback or wildcard address, which another host cannot connect to. */
export const isNowhere = (host: string): boolean =>
  /^(localhost|127\..*|0\.0\.0\.0|::1?|(0:){7}[01])$/.test(host);
