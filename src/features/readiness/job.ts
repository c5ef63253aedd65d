/**
 * Runs the readiness checks at the end of a run that leaves its service in sync, if they are due. Otherwise a run only pays for
 * reading their record.
 *
 * @module
 */
import { createHash } from "node:crypto";
import type { Checks } from "../../engine/view/node_checks.ts";
import { viewOf } from "../../engine/view/view.ts";
import type { Happening } from "../../model/runs/event.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { failuresIn } from "../../model/problems/readiness.ts";
import {
  isDue,
  type ReadinessRecord,
  readReadiness,
  type Stamps,
  stillPassed,
  writeReadiness,
} from "./record.ts";
import { awaitsApproval } from "../../model/policy/allowed_work.ts";
import { reasonOf } from "../../state/state_error.ts";
import type { ConfiguredRun, Job, JobPass, Work } from "../job.ts";

/**
 * Wraps `work` so that the readiness checks run before the end of its run, with a warning for each new problem. The
 * service's lock is free by then.
 */
const withReadiness = (work: Work, { dir, version, stop }: JobPass): Work => async (run, emit) => {
  const facts = new Map<string, NodeFacts>();
  const { checks } = run.outside;
  // The facts of the checks that began after the last step.
  let freshFacts = new Map<string, NodeFacts>();
  const check: Checks["check"] = async (service, node, toTheEnd) => {
    const factsAtStart = freshFacts;
    const found = await checks.check(service, node, toTheEnd);
    facts.set(node.name, found);
    factsAtStart.set(node.name, found);
    return found;
  };
  let end: Happening | undefined;
  let isHealthy = false;
  let isInSync = false;
  const code = await work(
    { ...run, outside: { ...run.outside, checks: { ...checks, check } } },
    (happening) => {
      if (happening.event === "observed") {
        isHealthy = happening.state === "held" && happening.quorum.healthy === happening.quorum.voters;
        isInSync = happening.case === "steady";
      }
      if (["stepStarted", "stepDone", "stepFailed"].includes(happening.event)) freshFacts = new Map();
      if (happening.event === "refused") isInSync ||= awaitsApproval(happening.refusals);
      // A service that is in sync can still end as refused, for example if its CA is missing. Its readiness is checked
      // too.
      const outcomes = isInSync ? ["steady", "converged", "refused"] : ["steady", "converged"];
      if (happening.event === "runEnded" && outcomes.includes(happening.outcome)) end = happening;
      else emit(happening);
    },
  );
  if (end === undefined) return code;
  const stamps = stampsOf(run, facts, version);
  const last = readReadiness(dir, run.service.name);
  const nowMs = run.outside.clock.wall();
  // Repeat a failed test regularly, so that it is confirmed before its alert is sent, and its incident ends soon after
  // the fix.
  const isRetried = failuresIn(last).length > 0 &&
    nowMs - (last?.repeatedMs ?? last?.checkedMs ?? 0) >= run.target.policy.alertAfterMs;
  if (isHealthy && !stop.aborted && (isRetried || isDue(last, stamps.stamp, nowMs))) {
    const checking = withKnownFacts(run, freshFacts);
    for (const text of await refresh(checking, dir, stamps, last)) emit({ event: "warned", text });
  }
  emit(end);
  return code;
};

export const readinessJob: Job = { afterRun: withReadiness };

/** Wraps the run so that the first check of each node reuses the facts that the run has just gathered. */
function withKnownFacts(run: ConfiguredRun, facts: ReadonlyMap<string, NodeFacts>): ConfiguredRun {
  const unused = new Map(facts);
  const { checks } = run.outside;
  const check: Checks["check"] = (service, node, toTheEnd) => {
    const known = unused.get(node.name);
    unused.delete(node.name);
    return known?.reached ? Promise.resolve(known) : checks.check(service, node, toTheEnd);
  };
  return { ...run, outside: { ...run.outside, checks: { ...checks, check } } };
}

const hashOf = (value: unknown): string => createHash("sha256").update(JSON.stringify(value)).digest("hex");

/**
 * The hashes that decide whether stored results are still valid. They change with the config, and with a restart, an
 * upgrade or a new setting on a member or a spare.
 */
export function stampsOf(run: ConfiguredRun, facts: ReadonlyMap<string, NodeFacts>, version: string): Stamps {
  const { desired, spares = [] } = run.target;
  const config = [version, writtenMs(run.configPath)];
  const stateOf = ({ name }: HostNode): unknown => {
    const found = facts.get(name);
    return found?.reached
      ? [
        found.unit.load,
        found.unit.mainPid,
        found.installed,
        found.missing,
        found.settings,
        found.data.state,
      ]
      : name;
  };
  const stamp = hashOf([...config, [...desired, ...spares].map(stateOf)]);
  const nodeStamps = Object.fromEntries([
    // A spare's results depend on all nodes, because its tests connect to the members.
    ...spares.map(({ name }) => [name, stamp]),
    ...desired.map((node) => [node.name, hashOf([...config, stateOf(node)])]),
  ]);
  return { stamp, nodeStamps };
}

function writtenMs(path: string): number | undefined {
  try {
    const { isFile, mtime } = Deno.statSync(path);
    return isFile ? mtime?.getTime() : undefined;
  } catch {
    return undefined;
  }
}

/** Runs the checks and stores their results. Returns the warnings. */
async function refresh(
  run: ConfiguredRun,
  dir: string,
  stamps: Stamps,
  last: ReadinessRecord | undefined,
): Promise<readonly string[]> {
  const [{ checkReadiness }, { problemLine, readinessProblems }] = await Promise.all([
    import("./readiness.ts"),
    import("./problems.ts"),
  ]);
  const passed = stillPassed(last, stamps, run.outside.clock.wall());
  const readiness = await checkReadiness(run, await viewOf(run).observe(), passed);
  if (readiness === undefined) return [];
  const times = last && passed.length > 0 && { checkedMs: last.checkedMs, repeatedMs: readiness.checkedMs };
  const known = new Set(readinessProblems(last).map(({ key }) => key));
  const warnings = readinessProblems(readiness).filter(({ key, result }) =>
    result === "fails" && !known.has(key)
  )
    .map(problemLine);
  return await writeReadiness(dir, run.service.name, { ...stamps, ...readiness, ...times }).then(
    () => warnings,
    (
      error,
    ) => [...warnings, `the results of the readiness checks cannot be stored in ${dir}: ${reasonOf(error)}`],
  );
}
