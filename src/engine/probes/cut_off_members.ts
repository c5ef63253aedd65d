/**
 * Tests the network of a member before its rebuild is advised (S28). The usual test covers only voters that serve, but a blocked
 * port may be the reason why a member does not.
 *
 * @module
 */
import type { Verdict } from "../../model/runs/change.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type { ServiceRun } from "../outside.ts";
import { checkNetwork } from "./data_and_network_checks.ts";

/**
 * Tests the network of the unhealthy members whose data the verdict advises to discard. Returns the observation with
 * their blocked paths, or undefined if no path is blocked.
 */
export async function withCutOffMembers(
  run: ServiceRun,
  seen: Observation,
  verdict: Verdict,
): Promise<Observation | undefined> {
  if (verdict.kind !== "refused" || seen.state !== "held") return undefined;
  const toRebuild = verdict.refusals.flatMap((refusal) => refusal.remedies ?? [])
    .flatMap((remedy) =>
      remedy.do === "quorate" && remedy.args[0] === "rebuild" ? remedy.args.slice(2, 3) : []
    );
  const suspects = run.target.nodes.filter(({ name }) =>
    toRebuild.includes(name) && seen.nodes[name]?.data.state === "present" &&
    memberOn(seen, name)?.health !== "healthy"
  );
  if (suspects.length === 0) return undefined;
  const { all = [], refusal } = await checkNetwork(run, seen, suspects, false);
  const own = all.filter(({ from, to }) => suspects.some(({ name }) => name === from || name === to));
  return refusal && { ...seen, blocked: [...seen.blocked ?? [], ...own] };
}
