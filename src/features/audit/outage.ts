/**
 * Describes a cluster that is down: the cause, the copies of its data, and the way back. The way is computed by the rules
 * (`src/classify/way_out`); this file adds no advice.
 *
 * @module
 */
import type { Copies } from "../../classify/way_out/new_cluster.ts";
import { ownErrorOf } from "../../classify/way_out/own_errors.ts";
import { wayOut } from "../../classify/way_out/way_out.ts";
import { measurePaths } from "../../engine/facts/path_matrix.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import { inputOf } from "../../engine/read_only_check.ts";
import { survey } from "../../engine/recovery_proposal.ts";
import type { Audit, DataCopy, Outage, WayBack } from "../../model/audit.ts";
import { stoppedIn, type Verdict } from "../../model/change.ts";
import type { NodeFacts } from "../../model/node.ts";
import type { Observation } from "../../model/observation.ts";
import type { CheckResult } from "../../model/plan.ts";
import type { Way } from "../../model/way.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { alarms } from "../../rules/reports/refused_writes_and_alarms.ts";
import { mayBeBehind, type NewestSnapshot } from "../../playbook/survey/newer_snapshot.ts";
import { cannotRun } from "../../rules/recovery/s19_member_can_start.ts";
import { isAhead, survivorsOf } from "../../playbook/survey/survivors.ts";
import { diagnosesOf, withPaths } from "../diagnosis/unhealthy.ts";
import { divergedOnDisk } from "../../rules/s27_stored_histories.ts";

/** Whether the service is not known to accept writes, although it has existed. */
export const isDown = ({ target }: ServiceRun, seen: Observation): boolean =>
  seen.state === "never-formed"
    ? target.policy.existing === true
    : seen.state !== "held" || alarms(seen).length > 0;

/** `init`: the command that writes the config, if there is none. `dir` is the state directory, if there is one. */
export async function outageOf(
  run: ServiceRun,
  { seen, memory, verdict }: CheckResult,
  { init, dir, snapshot }: { readonly init?: string; readonly dir?: string } & Pick<Copies, "snapshot">,
): Promise<Outage> {
  const [surveyed, diagnoses] = await Promise.all([survey(run, seen), evidenceOf(run, seen, dir)]);
  const copies = { surveyed, snapshot, ...init !== undefined && { hasSnapshot: false } };
  const { ways } = wayOut(inputOf(run, seen, memory, false), verdict, copies);
  return {
    problems: problemsIn(run, seen, verdict),
    diagnoses,
    copies: copiesOf(run, seen, surveyed, snapshot),
    ways: ways.map((way) => wayBack(run, way, init)),
  };
}

async function evidenceOf(run: ServiceRun, seen: Observation, dir?: string): Promise<Outage["diagnoses"]> {
  const reached = run.target.desired.filter(({ name }) => seen.nodes[name]?.reached);
  const isRunning = reached.filter(({ name }) => seen.nodes[name]?.process === "yes").length > 1;
  const [diagnoses, paths] = await Promise.all([
    diagnosesOf(run, seen, dir, seen.state === "held" ? undefined : reached),
    isRunning ? measurePaths(run, seen) : undefined,
  ]);
  return withPaths(diagnoses, paths, seen);
}

/** The ways back with a config that has just been written, as `audit` has them. An earlier config may have stored a snapshot. */
export async function waysAfterInit(
  run: ServiceRun,
  { seen, memory, verdict }: CheckResult,
  snapshot: Copies["snapshot"],
): Promise<Omit<Outage, "copies">> {
  const [surveyed, diagnoses] = await Promise.all([survey(run, seen), evidenceOf(run, seen)]);
  const copies = { surveyed, snapshot, hasSnapshot: snapshot !== undefined };
  const { ways } = wayOut(inputOf(run, seen, memory, false), verdict, copies);
  return {
    problems: problemsIn(run, seen, verdict),
    diagnoses,
    ways: ways.map((way) => wayBack(run, way, undefined)),
  };
}

/** What is broken. A pending restart has no refusal that would say so. */
export function problemsIn(
  { target }: Pick<ServiceRun, "target">,
  seen: Observation,
  verdict: Verdict,
): readonly string[] {
  if (verdict.kind === "change" && verdict.change.case === "restart") {
    const started = stoppedIn(verdict.change);
    const states = Map.groupBy(started, (node) => ownErrorOf(seen.nodes[node]) ? "has failed" : "is stopped");
    return [
      [
        ...[...states].map(([state, nodes]) => `the service ${state} on ${nodes.join(", ")}`),
        ...target.desired.filter(({ name }) => !started.includes(name)).flatMap((n) =>
          cannotRun(seen, n) ?? []
        ),
      ].join("; "),
    ];
  }
  const refusals = "refusals" in verdict ? verdict.refusals : "refusal" in verdict ? [verdict.refusal] : [];
  // S1 says only why Quorate does not start them.
  const failed = refusals.some(({ rule }) => rule === "S1")
    ? target.desired.map(({ name }) => name).filter((node) => ownErrorOf(seen.nodes[node]) !== undefined)
    : [];
  return [
    ...failed.length > 0 ? [`the service has failed on ${failed.join(", ")}`] : [],
    ...refusals.map(({ evidence }) => evidence),
  ];
}

/** The usable copies first, the newest of them first. */
export function copiesOf(
  { target }: Pick<ServiceRun, "target">,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  snapshot?: NewestSnapshot,
): readonly DataCopy[] {
  const { current } = survivorsOf(target, seen, surveyed), [best] = current;
  // Logs of different clusters cannot be compared.
  const isOneCluster = current.every(({ clusterId }) => clusterId === best?.clusterId);
  // Nor can different histories, or logs that may still be growing.
  const isRanked = isOneCluster && divergedOnDisk(seen, Object.keys(seen.nodes)) === undefined &&
    (seen.state !== "unknown" || seen.unseen?.every((node) => !seen.nodes[node]?.reached) === true);
  const newer = (node: string): readonly string[] =>
    snapshot && mayBeBehind(snapshot, seen.nodes[node], surveyed[node])
      ? [`may be behind snapshot ${snapshot.name}`]
      : [];
  const usable = current.map(({ node, log, gap, clusterId }): DataCopy => ({
    node: node.name,
    state: !isRanked || best === undefined ? "unknown" : isAhead(best.log, log) ? "older" : "newest",
    text: [
      ...newer(node.name),
      log.called ?? `term ${log.term}, index ${log.index}`,
      ...isOneCluster ? [] : [`cluster ${clusterId}`],
      ...gap ? [gap] : [],
    ]
      .join("; "),
  }));
  const others = Object.values(seen.nodes).filter(({ node }) => usable.every((copy) => copy.node !== node));
  return [...usable, ...others.map((f) => ({ node: f.node, ...unusable(f, surveyed[f.node]) }))];
}

function unusable({ reached, trouble, data }: NodeFacts, disk: Surveyed | undefined): Omit<DataCopy, "node"> {
  if (!reached) return { state: "unknown", text: `unreachable: ${trouble?.detail ?? "no answer"}` };
  switch (data.state) {
    case "empty":
    case "pristine":
      return { state: "none", text: `no data in ${data.place?.dataPath ?? "its directory"}` };
    case "blank":
      return { state: "none", text: `only the member's ids in ${data.place?.dataPath ?? "its directory"}` };
    case "damaged":
      return { state: "damaged", text: data.why ?? "" };
    default:
      return { state: "unknown", text: data.why ?? disk?.why ?? "its log cannot be ranked" };
  }
}

/** `recover` and `restore` ask before they change anything, so their commands need no dry run. */
export function wayBack(
  { target: { service } }: Pick<ServiceRun, "target">,
  { rung, text, loses, preconditions, remedies, restoresView }: Way,
  init: string | undefined,
): WayBack {
  const options = remedies.flatMap((r) =>
    r.do === "set" && r.key.startsWith("options.") && typeof r.value !== "object"
      ? ` --option ${quote(`${r.key.slice("options.".length)}=${r.value}`)}`
      : []
  );
  const [args = ["apply", service]] = remedies.flatMap((r) => r.do === "quorate" ? [r.args] : []);
  const words = args.filter((word) => word !== "--dry-run").map(quote);
  return {
    rung,
    // Without a config, `explain` finds the cluster as `init` does.
    text: init === undefined ? text : text.replaceAll(
      /`quorate explain (?!S\d)([^\s`]+)`/g,
      (_, node) => `\`quorate explain ${node}${init.replace(/^quorate init/, "")}\``,
    ),
    ...loses !== null && { loses },
    preconditions,
    commands: restoresView
      ? [init?.replace(/^quorate init/, "quorate audit") ?? `quorate status ${service}`]
      : [...init === undefined ? [] : [init + options.join("")], `quorate ${words.join(" ")}`],
  };
}

/** Adds these arguments to the commands of each way, so that a pasted `recover` cannot use the config of another cluster. */
export function withArguments<A extends Pick<Audit, "outage">>(audit: A, args: readonly string[]): A {
  if (audit.outage === undefined) return audit;
  const ways = audit.outage.ways.map((way) => ({
    ...way,
    commands: way.commands.map((command) => [command, ...args.map(quote)].join(" ")),
  }));
  return { ...audit, outage: { ...audit.outage, ways } };
}
