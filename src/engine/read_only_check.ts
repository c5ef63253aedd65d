/**
 * Checks a service without locks or changes: what `plan`, `status` and `hosts` start from.
 *
 * @module
 */
import { classify } from "../classify/classify.ts";
import type { Input } from "../classify/input.ts";
import { withLacking } from "../classify/missing_needs.ts";
import { tasksBeside } from "../classify/tasks.ts";
import type { BlockedPath } from "../model/network.ts";
import type { Notice } from "../model/node.ts";
import { memberOn, type Memory, type Observation, voters } from "../model/observation.ts";
import type { CheckResult } from "../model/plan.ts";
import { flappingNotices, withFlapping } from "../rules/quorum/s06_recent_outage.ts";
import { needsComparison } from "../rules/s27_diverged.ts";
import { joinersOf, mayOpenPorts } from "../rules/s28_network.ts";
import { backupsForbid, backupStatusOf } from "./facts/backups_check.ts";
import { withCutOffMembers } from "./facts/cut_off_members.ts";
import {
  checkNetwork,
  compareData,
  isInDoubt,
  together,
  withIdentity,
} from "./facts/data_and_network_checks.ts";
import { lackingNodes, withAllMissing } from "./facts/join_needs.ts";
import { refuseWherever, testSettings } from "./facts/settings_preflight.ts";
import type { ServiceRun } from "./outside.ts";
import { readReturns } from "./shared_returns.ts";
import { FailedPreflights } from "./steps/failed_preflight.ts";
import { viewOf } from "./facts/view.ts";
import { withSpares } from "../classify/spares/desired.ts";
import { stepsFor } from "../plan/requests.ts";
import { changedSettingsNotices } from "../rules/reports/changed_settings.ts";
import { zoneNotices } from "../rules/reports/zones.ts";
import { holdText } from "../model/maintenance.ts";

/** What classify is asked. */
export const inputOf = (
  { service, target, outside, request }: ServiceRun,
  seen: Observation,
  memory: Memory,
  patient: boolean,
  removals = { done: 0, votersAtStart: voters(seen).length },
): Input => ({
  target,
  seen,
  memory,
  judge: service,
  tasks: tasksBeside(request, service),
  wallMs: outside.clock.wall(),
  token: outside.token(),
  removals,
  patient,
  request,
});

/** One check of all nodes and of the network between the voters, with the inspections that the next change needs. */
export async function checkReadOnly(run: ServiceRun): Promise<CheckResult> {
  const result = await checkService(run), backups = await backupStatusOf(run, result.verdict);
  if (backups === undefined) return result;
  const problems = backups.problems.map((r): Notice => ({
    code: "backup",
    text: `${r.evidence}. ${r.unblock}`,
  }));
  const notices = [...result.seen.notices ?? [], ...problems];
  return { ...result, seen: { ...result.seen, backups, notices } };
}

async function checkService(run: ServiceRun): Promise<CheckResult> {
  const view = viewOf(run);
  const [checked, stored] = await Promise.all([view.observe(), run.outside.store.readMemory()]);
  // Restarts the counts of downtime that `apply` would restart.
  const { memory, warnings } = run.target.spares === undefined
    ? { memory: stored, warnings: [] }
    : await readReturns(run, checked, stored, stored);
  const wallMs = run.outside.clock.wall();
  const spared = withSpares(inputOf(run, checked, memory, false));
  const first = classify(spared.input);
  const change = first.kind === "change" ? first.change : undefined;
  const joiners = change === undefined ? [] : joinersOf(change);
  const comparing = isInDoubt(checked, memory) || (change !== undefined && needsComparison(change, checked));
  const joining = { ...run, target: spared.input.target };
  const [lacking, data, network] = await Promise.all([
    lackingNodes(joining, checked),
    comparing ? compareData(run, view, checked).then(withIdentity) : {},
    checked.state === "held" || joiners.length > 0
      ? checkNetwork(joining, checked, joiners, false)
      : undefined,
  ]);
  const context = { seen: checked, desired: spared.input.target.desired, backup: false, joinTimeoutMs: 0 };
  const isEarly = change !== undefined && network?.refusal !== undefined &&
    mayOpenPorts(stepsFor(run.service, run.target, change, context));
  const refusal = isEarly ? undefined : network?.refusal;
  const warning =
    `${network?.refusal?.evidence}. \`apply\` checks this again after the steps of your playbook`;
  const found = together(
    together(data, network ?? {}),
    isEarly ? { notices: [{ code: "network", text: warning }] } : {},
  );
  const seen = Object.keys(found).length === 0 ? checked : view.include(found);
  const unable = new FailedPreflights();
  if (change !== undefined && refusal !== undefined) {
    unable.refuse(change, joiners.map((n) => n.name).join(), refusal);
  }
  const backedUp = change && await backupsForbid(run, change, checked);
  if (change !== undefined && backedUp !== undefined) unable.refuse(change, "", backedUp);
  const tested = change && await testSettings(run, change, checked);
  if (change !== undefined && tested?.refusal !== undefined) {
    refuseWherever(unable, run, change, tested.refusal);
  }
  const input = inputOf(run, seen, memory, false);
  const { input: final, notices: ofSpares, explained } = withSpares(
    { ...input, judge: withLacking(unable.judge(input.judge), lacking) },
  );
  const usual = classify(final), cut = await withCutOffMembers(joining, final.seen, usual);
  const verdict = explained(cut === undefined ? usual : classify({ ...final, seen: cut }));
  const notices = [
    ...Object.values(seen.nodes).flatMap(({ node, hold }) =>
      hold === undefined ? [] : [{ code: "maintenance", text: holdText(node, hold) } as const]
    ),
    ...flappingNotices(final),
    ...changedSettingsNotices(memory, seen, wallMs),
    ...tested?.warning === undefined ? [] : [{ code: "tool", text: tested.warning } as const],
    ...ofSpares,
    ...warnings.map((text) => ({ code: "spare", text } as const)),
    ...zoneNotices(final.target, seen),
  ];
  const shown = withFlapping({ ...final, seen: cut?.blocked ? { ...seen, blocked: cut.blocked } : seen });
  return {
    seen: notices.length === 0 ? shown : { ...shown, notices: [...notices, ...seen.notices ?? []] },
    memory,
    wallMs,
    ...network?.tested && { testedPaths: network.tested },
    target: final.target,
    ...Object.keys(lacking).length > 0 && { lacking },
    verdict: verdict.kind === "refused"
      ? { ...verdict, refusals: await withAllMissing(joining, seen, verdict.refusals, lacking) }
      : verdict,
  };
}

/** One check of all nodes, and the blocked paths between the voters and the desired nodes that have not joined yet. */
export async function lookAtHosts(
  run: ServiceRun,
): Promise<{ readonly seen: Observation; readonly blocked: readonly BlockedPath[] }> {
  const seen = await viewOf(run).observe();
  const joiners = run.target.desired.filter((n) =>
    seen.nodes[n.name]?.reached === true && memberOn(seen, n.name) === undefined
  );
  return { seen, blocked: (await checkNetwork(run, seen, joiners, false)).all ?? [] };
}
