/**
 * Converts between the `Adopt` of a plugin, which reports remarks, and a `Discovery`, which reports problems.
 *
 * @module
 */
import { asAdvice } from "../../model/advice/advice_text.ts";
import { withCaution } from "../../model/advice/manual_work.ts";
import { findProcess, forCluster, obstacleOn, type Running, type Sought } from "./discovery.ts";
import type { Adopt, Discovery, Remark, SetupObstacle, SetupProblem, Wishes } from "../contract/adopt.ts";
import type { Asks } from "../contract/plugin.ts";

/**
 * A remark has fewer fields than a problem. So each `Adopt` remembers the `Discovery` that it was made from, and
 * `discoveryOf` returns that one.
 */
const originals = new WeakMap<Adopt, Discovery>();

export const problemOfRemark = ({ kind, what, now }: Remark): SetupProblem => ({
  kind,
  evidence: what,
  unblock: asAdvice(now),
});

/** A custom plugin that proposes no options may give the reason in any kind of problem. */
export const asObstacle = (problem: SetupProblem): SetupObstacle => ({
  ...problem,
  kind: "stop",
  unblock: asAdvice(problem.unblock),
});

const remarkOf = ({ kind, host, evidence, unblock, effect }: SetupProblem): Remark => ({
  kind,
  what: host === undefined ? evidence : `${host}: ${evidence}`,
  now: withCaution({ unblock, effect }).unblock,
});

/** The `adopt` of a plugin that finds existing clusters with this discovery. */
export function adoptWith(discovery: Discovery): Adopt {
  const adopt: Adopt = {
    ...discovery,
    unsupportedRelease(asks, wishes) {
      const problem = discovery.unsupportedRelease?.(asks, wishes);
      return problem && { what: problem.evidence, now: problem.unblock };
    },
    read(found, wishes, yaml) {
      const { problems, ...config } = discovery.read(found, wishes, yaml);
      const options = problems.some(({ kind }) => kind === "stop") ? [] : config.options;
      return { ...config, options, remarks: forCluster(problems).map(remarkOf) };
    },
  };
  originals.set(adopt, discovery);
  return adopt;
}

/** The discovery of any plugin. */
export const discoveryOf = (adopt: Adopt): Discovery =>
  originals.get(adopt) ?? {
    ...adopt,
    runs: (asks) => adopt.runs(asks),
    unsupportedRelease(asks, wishes) {
      const remark = adopt.unsupportedRelease?.(asks, wishes);
      return remark && { evidence: remark.what, unblock: asAdvice(remark.now) };
    },
    read(found, wishes, yaml) {
      const { remarks, ...config } = adopt.read(found, wishes, yaml);
      return { ...config, problems: remarks.map(problemOfRemark) };
    },
  };

/** Creates a remark that ends the adoption. */
export type Stop = (what: string, now: string) => Remark;

/** `obstacleOn` for a plugin that reports remarks. */
export const stopOn = (host: string): Stop => (what, now) => remarkOf(obstacleOn(host)(what, asAdvice(now)));

/** `findProcess` for a plugin that reports remarks. */
export function runningOn(host: string, asks: Asks, sought: Sought, wishes: Wishes): Running | Remark {
  const found = findProcess(host, asks, sought, wishes);
  return "kind" in found ? remarkOf(found) : found;
}
