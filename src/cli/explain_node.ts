/**
 * `quorate explain NODE` prints the whole diagnosis of a member, from a config or with `--from`.
 *
 * @module
 */
import { viewOf } from "../engine/facts/view.ts";
import type { ServiceRun } from "../engine/outside.ts";
import { adopt } from "../features/adopt/adopt.ts";
import { withoutCache } from "../features/audit/tool_cache.ts";
import { testRequirements, withRequirements } from "../features/diagnosis/requirements/mod.ts";
import { ratesOf, withRates } from "../features/diagnosis/slow.ts";
import { EXPLAIN_LIMIT_MS } from "../features/diagnosis/time_limit.ts";
import { diagnosesOf } from "../features/diagnosis/unhealthy.ts";
import { compose } from "../manager/compose.ts";
import type { HostNode } from "../model/node.ts";
import { memberOn, type Observation } from "../model/observation.ts";
import { withCaution } from "../model/manual_work.ts";
import { remarkLines } from "../features/adopt/report.ts";
import { diagnosisText } from "../report/diagnosis_text.ts";
import { blank, type Line } from "../report/lines.ts";
import { pathMatrixText } from "../report/path_matrix.ts";
import { ratesText } from "../report/rates_text.ts";
import { type Cli, errorLine, EXIT, printDocument, say, stateDir, UsageError, viaSsh } from "./cli.ts";
import { selectServices } from "./config.ts";
import { firstAnswers } from "./first_answers.ts";
import { connectionsOf, type FromFlags, refusalCodes, searchOf } from "./from_hosts.ts";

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
  const checked = await Promise.all(
    composed.runs().map(async (run) => {
      const node = nodeIn(run, name);
      return node === undefined ? [] : [{ run, node, seen: await viewOf(run).observe() }];
    }),
  );
  const members = checked.flat().filter(({ run, node, seen }) =>
    memberOn(seen, node.name) !== undefined || run.target.desired.some((one) => one.name === node.name)
  );
  const chosen = members.length > 0 ? members : checked.flat();
  if (chosen.length === 0) throw new UsageError(`the config of ${service} has no node ${name}`);
  return await report(
    cli,
    flags,
    await Promise.all(
      chosen.map((one) => explanationOf(one.run, one.seen, one.node, one.run.stateDir ?? dir)),
    ),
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
    const { run } = search.checked(plan);
    const node = nodeIn(run, name);
    if (node !== undefined) {
      return await report(cli, flags, [await explanationOf(run, plan.seen, node, undefined)]);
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

async function explanationOf(run: ServiceRun, seen: Observation, node: HostNode, dir: string | undefined) {
  const [diagnoses, requirements, rates] = await Promise.all([
    diagnosesOf(run, seen, dir, [node], EXPLAIN_LIMIT_MS),
    testRequirements(run, seen, { allPaths: true }),
    seen.nodes[node.name]?.process === "yes" ? ratesOf(run, seen) : new Map(),
  ]);
  const [diagnosis = { node: node.name, findings: [], peers: [], gaps: [] }] = withRates(
    withRequirements(diagnoses, requirements, seen),
    rates,
    seen,
  );
  const { paths } = requirements;
  const { name, plugin } = run.service;
  const health = memberOn(seen, node.name)?.health ?? null;
  return {
    headline: health === null ? unlistedText(seen, node.name) : HEALTH[health],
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
): Promise<number> {
  const services = explanations.map(({ service }) => service);
  const text = () =>
    explanations.flatMap(({ headline, service: { name, plugin, diagnosis, paths } }, at): readonly Line[] => [
      ...at === 0 ? [] : [blank],
      [
        ["bold", `${name} (${plugin}): `],
        `${diagnosis.node} `,
        headline,
      ],
      ...diagnosisText(diagnosis),
      ...diagnosis.rates === undefined ? [] : [blank, ...ratesText(diagnosis.node, diagnosis.rates)],
      ...paths === undefined ? [] : [blank, ...pathMatrixText(paths)],
    ]);
  await printDocument(cli, flags, { schemaVersion: 1, checked: new Date().toISOString(), services }, text);
  return services.some(({ diagnosis: { findings, gaps } }) => findings.length === 0 && gaps.length > 0)
    ? EXIT.failed
    : EXIT.ok;
}
