/**
 * `quorate explain NODE` prints the whole diagnosis of a member, from a config or with `--from`.
 *
 * @module
 */
import type { ServiceRun } from "../engine/outside.ts";
import { adopt } from "../features/adopt/adopt.ts";
import { withoutCache } from "../features/audit/tool_cache.ts";
import { compose, type Composition } from "../manager/compose.ts";
import { statesCause } from "../model/problems/causes.ts";
import { findCause } from "../model/problems/diagnosis.ts";
import { nodesOf } from "../model/problems/problem.ts";
import type { HostNode } from "../model/facts/node.ts";
import { memberOn, type Observation } from "../model/facts/observation.ts";
import { withCaution } from "../model/advice/manual_work.ts";
import { remarkLines } from "../features/adopt/report.ts";
import { diagnosisText, guessesOf } from "../report/diagnosis_text.ts";
import { blank, type Line } from "../report/lines.ts";
import { pathMatrixText } from "../report/path_matrix.ts";
import { ratesText } from "../report/rates_text.ts";
import { assessmentJson } from "../report/assessment_json.ts";
import { screenBody, type ScreenOptions } from "../report/first_screen.ts";
import { screenOptions } from "./screen_options.ts";
import { asApplyWould } from "../manager/own_cluster.ts";
import { type Cli, errorLine, EXIT, printDocument, say, stateDir, UsageError, viaSsh } from "./cli.ts";
import { selectServices } from "./config.ts";
import { firstAnswers } from "./first_answers.ts";
import { connectionsOf, type FromFlags, refusalCodes, searchOf } from "./from_hosts.ts";
import { checkForReport } from "../engine/decision/report_check.ts";
import type { Scope } from "../manager/examination/evidence.ts";
import { examine } from "../manager/examination/examine.ts";

type NodeFlags = FromFlags & { readonly output: string };

const nodeIn = ({ target }: ServiceRun, name: string): HostNode | undefined =>
  target.nodes.find((node) => node.name === name) ??
    target.nodes.find(({ host, address }) => host === name || address === name);

/** Explains the node for the named service, or else for each service that has or wants a member there. */
export async function explainNode(
  cli: Cli,
  flags: NodeFlags,
  name: string,
  service?: string,
): Promise<number> {
  const read = await selectServices(cli, flags, service === undefined ? [] : [service], false);
  const dir = stateDir(cli, flags);
  await using composed = compose(read.services, dir, cli, viaSsh(cli, flags), {
    onSlowHosts: firstAnswers(cli, flags),
  });
  const runs = await Promise.all(composed.runs().map(asApplyWould));
  const checked = await Promise.all(
    runs.map(async (run) => {
      const node = nodeIn(run, name);
      return node === undefined ? [] : [{ run, node, checked: await checkForReport(run, Infinity) }];
    }),
  );
  const members = checked.flat().filter(({ run, node, checked: { seen } }) =>
    memberOn(seen, node.name) !== undefined || run.target.desired.some((one) => one.name === node.name)
  );
  const chosen = members.length > 0 ? members : checked.flat();
  if (chosen.length === 0) throw new UsageError(`the config of ${service} has no node ${name}`);
  return await report(
    cli,
    flags,
    await Promise.all(
      chosen.map((one) => explanationOf(one.run, one.node, { checked: one.checked, dir })),
    ),
    screenOptions(flags, cli.out),
  );
}

/** Explains a node of the cluster that `--from` finds. If that cluster cannot be adopted, a provisional config is used. */
export async function explainFrom(cli: Cli, flags: NodeFlags, name: string): Promise<number> {
  await using connections = connectionsOf(cli, flags);
  await using hosts = withoutCache(connections.fleet);
  const search = await searchOf(cli, flags, { fleet: hosts.fleet, file: "quorate.yaml", remembers: false });
  const outside = { ...search.outside, readiness: () => Promise.resolve(undefined) };
  const found = await adopt(outside, search.from, search.wishes);
  const plan = found.kind === "config" ? found.plan : found.provisional?.plan;
  if (plan !== undefined) {
    const { run, checked } = search.checked(plan);
    const node = nodeIn(run, name);
    if (node !== undefined) {
      return await report(cli, flags, [await explanationOf(run, node, { checked })]);
    }
  }
  if (found.kind === "config") {
    throw new UsageError(
      `this cluster has no node ${name}; its nodes are ${Object.keys(found.plan.seen.nodes).join(", ")}`,
    );
  }
  say(cli, flags, [
    errorLine(`the cluster of ${name} was not found; pass a host whose member runs as --from`),
    ...found.remarks.map(withCaution).flatMap(remarkLines),
  ]);
  return refusalCodes[found.kind];
}

async function explanationOf(run: Composition, node: HostNode, scope: Pick<Scope, "checked" | "dir">) {
  const { seen, assessment, evidence, diagnoses } = await examine(run, {
    ...scope,
    depth: "report",
    shows: ["paths"],
    nodes: [node],
    isThorough: true,
  });
  const [diagnosis = { node: node.name, findings: [], peers: [], gaps: [] }] = diagnoses;
  const paths = evidence.requirements?.paths;
  const { name, plugin } = run.service;
  const health = memberOn(seen, node.name)?.health ?? null;
  // Do not advise the command that is running. The other options are only alternatives to it.
  const ways = assessment.ways[0]?.instruction === findCause(node.name) ? [] : assessment.ways;
  const isExplained = [...assessment.causes ?? [], ...assessment.problems.filter(statesCause)]
    .flatMap(nodesOf).includes(node.name);
  return {
    guesses: isExplained ? [] : guessesOf(diagnosis),
    headline: health === null ? unlistedText(seen, node.name) : HEALTH[health],
    screen: { seen, assessment: { ...assessment, ways } },
    service: { name, plugin, health, diagnosis, ...paths && { paths } },
  };
}

const PROCESS = { yes: "runs", no: "is not running", unknown: "is in an unknown state" } as const;

/**
 * The message for a node that is not a known member. Without a quorum, the disks may list a member that no running
 * member reports.
 */
export const unlistedText = ({ state, nodes }: Observation, node: string): string =>
  state === "held"
    ? "is not in the cluster's member list"
    : `${PROCESS[nodes[node]?.process ?? "unknown"]}, and no quorum was found`;

const HEALTH = {
  healthy: ["green", "is healthy"],
  unhealthy: ["red", "is unhealthy"],
  unknown: ["yellow", "is of unknown health"],
} as const;

async function report(
  cli: Cli,
  flags: NodeFlags,
  explanations: readonly Awaited<ReturnType<typeof explanationOf>>[],
  options?: ScreenOptions,
): Promise<number> {
  const services = explanations.map(({ service, screen }) => ({
    ...service,
    ...options &&
      { assessment: assessmentJson(screen.assessment, { ...options, explained: service.diagnosis.node }) },
  }));
  const text = () =>
    explanations.flatMap((
      { headline, guesses, screen, service: { name, plugin, diagnosis, paths } },
      at,
    ): readonly Line[] => [
      ...at === 0 ? [] : [blank],
      [
        ["bold", `${name} (${plugin}): `],
        `${diagnosis.node} `,
        headline,
      ],
      ...guesses.map((guess): Line => [["yellow", `  ${guess}`]]),
      ...diagnosisText(diagnosis),
      ...diagnosis.rates === undefined ? [] : [blank, ...ratesText(diagnosis.node, diagnosis.rates)],
      ...paths === undefined ? [] : [blank, ...pathMatrixText(paths)],
      ...options && screen.assessment.problems.length > 0
        ? screenBody(screen, { ...options, explained: diagnosis.node })
        : [],
    ]);
  await printDocument(cli, flags, { schemaVersion: 1, checked: new Date().toISOString(), services }, text);
  return services.some(({ diagnosis: { findings, gaps } }) => findings.length === 0 && gaps.length > 0)
    ? EXIT.failed
    : EXIT.ok;
}
