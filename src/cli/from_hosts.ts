/**
 * `--from HOST`: finds the cluster that runs there, and the config that would manage it.
 *
 * @module
 */
import { dirname } from "node:path";
import { isIPv6 } from "node:net";
import { isDeepStrictEqual } from "node:util";
import type { Adopter, Adopting, From, Refused } from "../features/adopt/adopt.ts";
import { connections, type HostConnections } from "../features/adopt/connections.ts";
import { readYaml } from "../features/adopt/yaml.ts";
import { type LoadedFiles, parseConfig } from "../config/read.ts";
import { advise } from "../model/advice/advise.ts";
import { loadPluginFile } from "./plugin_file.ts";
import { askOn, nodeChecks } from "../engine/view/node_checks.ts";
import { findOtherQuorum } from "../engine/probes/other_quorums.ts";
import type { Checked } from "../engine/decision/read_only_check.ts";
import { checkForReport } from "../engine/decision/report_check.ts";
import { clock, compose, type Composition } from "../manager/compose.ts";
import { fleetWithSecrets } from "../manager/secrets/delivery.ts";
import { configFormat, plugins } from "../manager/registry.ts";
import type { ServicePlan } from "../model/runs/plan.ts";
import type { Readiness } from "../model/problems/readiness.ts";
import { planService } from "../plan/plan.ts";
import type { Wishes } from "../playbook/contract/adopt.ts";
import { quote } from "../playbook/dsl/render.ts";
import { checkReadiness } from "../features/readiness/readiness.ts";
import { discoveryOf } from "../playbook/checks/remarks.ts";
import { parseHop } from "../ssh/config/endpoint.ts";
import { sshFleet } from "../ssh/fleet.ts";
import { type Cli, EXIT, type GlobalFlags, stateDir, UsageError, viaSsh } from "./cli.ts";
import { firstAnswers, provisionalScreen, reportingSlowHosts } from "./first_answers.ts";
import { examine } from "../manager/examination/examine.ts";

export type FromFlags = GlobalFlags & {
  readonly from?: readonly string[];
  readonly option?: readonly string[];
  readonly service?: string;
};

/** The service of a candidate config, and the last check with it. */
interface Candidate {
  readonly run: Composition;
  readonly checked: Checked;
  readonly readiness?: Readiness | undefined;
}

/** The last check of a search, if it has found the quorum lost. */
interface OutageCheck {
  readonly text: string;
  readonly checked: Checked;
  readonly isPartial: boolean;
  /** When the checks first found no quorum, on the monotonic clock. */
  readonly sinceMs: number;
}

export const connectionsOf = (cli: Cli, flags: GlobalFlags): HostConnections =>
  connections((targets) =>
    sshFleet(targets, {
      triesOnce: true,
      onFallback: viaSsh(cli, flags),
      ...cli.ssh && { surroundings: cli.ssh },
    })
  );

interface SearchOptions {
  readonly fleet: Adopting["fleet"];
  /** The path of the config, for messages and relative paths. */
  readonly file: string;
  /** Whether the checks use what the state directory remembers under the service's name. */
  readonly remembers: boolean;
}

/** What `adopt` needs, and the checks that it has made. */
export interface AdoptionSearch {
  readonly outside: Adopting;
  readonly from: readonly From[];
  readonly wishes: Wishes;
  /** The custom plugin that the generated configs name. */
  readonly named: LoadedFiles | undefined;
  checked(plan: ServicePlan): Candidate;
}

/** Sets up the search for a cluster from the command's flags. Throws a {@linkcode UsageError} for invalid flags. */
export async function searchOf(
  cli: Cli,
  flags: FromFlags,
  { fleet: fleetOf, file, remembers }: SearchOptions,
): Promise<AdoptionSearch> {
  const from = [...new Set(flags.from)].map(readFrom);
  const wishes = Object.fromEntries((flags.option ?? []).map(readOption));
  const custom = await loadPluginFile(cli, flags, flags.service, file);
  if (custom !== undefined && custom.plugin.adopt === undefined) {
    throw new UsageError(
      `--from cannot use the plugin ${custom.plugin.name}: it has no \`adopt\`. Add that, or write the config by hand`,
    );
  }
  const wanted = custom ? [custom.plugin] : plugins.filter(({ name }) => name === (flags.service ?? name));
  for (const plugin of wanted) await plugin.load?.();
  const adopters = wanted.flatMap(({ name, adopt }): readonly Adopter[] =>
    adopt === undefined ? [] : [{ name, adopt: discoveryOf(adopt), ...custom && { file: custom.written } }]
  );
  if (adopters.length === 0) {
    throw new UsageError(
      `there is no plugin ${flags.service}: --service takes ${plugins.map(({ name }) => name).join(" or ")}`,
    );
  }
  const checks = new Map<Checked["seen"], Candidate>();
  let outage: OutageCheck | undefined;
  const onSlowHosts = firstAnswers(cli, flags);
  const onElectionWait = provisionalScreen(cli, flags);
  const fleet = reportingSlowHosts((targets) => fleetWithSecrets(fleetOf(targets), dirname(file)), (host) => {
    const seen = [...checks.keys()].at(-1);
    if (seen !== undefined) onSlowHosts(seen, [host]);
  });
  const plan: Adopting["plan"] = async (text, isPartial = false) => {
    const { config, problems } = parseConfig(text, file, configFormat, custom?.named);
    if (config === undefined) return invalid(problems);
    await using composed = compose(
      config.services.map((service) => ({ config, service })),
      stateDir(cli, flags),
      cli,
    );
    const [own] = composed.runs();
    const shared = fleet(config.nodes);
    if (own === undefined) throw new Error("the generated config has no service");
    const store = remembers
      ? own.outside.store
      : { ...own.outside.store, readMemory: () => Promise.resolve({ attempts: {} }) };
    const ask = askOn.bind(undefined, shared);
    // A search checks several configs, so the members that only the settings name are asked once, at its end.
    const { namedMembers: _named, ...withoutNamedMembers } = own.service;
    const run = {
      ...own,
      service: withoutNamedMembers,
      outside: {
        ...own.outside,
        store,
        fleet: shared,
        ask,
        checks: nodeChecks(shared, clock),
        onSlowHosts,
        onElectionWait,
      },
    };
    const previous = outage;
    // Reuse the last check if only the formatting of the config differs. A caller that wants a new check passes exactly
    // the same text again.
    const isRepeat = previous?.isPartial === false && previous.text !== text &&
      isSameConfig(previous.text, text);
    // Dropping `rareFunctions` turns off the short check, which is only enough for healthy members.
    const { rareFunctions: _rare, ...service } = run.service;
    const hasWaited = previous?.isPartial === false &&
      Object.keys(previous.checked.seen.nodes).length === config.nodes.length;
    const lostMs = hasWaited ? Infinity : clock.now() - (previous?.sinceMs ?? clock.now());
    const checked = isRepeat ? previous.checked : await checkForReport(
      previous === undefined ? run : { ...run, service },
      isPartial ? Infinity : lostMs,
    );
    const sinceMs = previous?.sinceMs ?? checked.seen.at;
    outage = checked.seen.state === "lost" ? { text, checked, isPartial, sinceMs } : undefined;
    checks.set(checked.seen, { run: { ...run, service: own.service }, checked });
    const { assessment } = await examine(run, { depth: "check", checked });
    return planService(run.service, run.target, { ...checked, assessment });
  };
  const readiness: Adopting["readiness"] = async (_text, seen) => {
    const stored = checks.get(seen);
    const readiness = stored && await checkReadiness(stored.run, seen);
    if (stored !== undefined) checks.set(seen, { ...stored, readiness });
    return readiness;
  };
  const checked = ({ seen }: Pick<ServicePlan, "seen">): Candidate => {
    const found = checks.get(seen);
    if (found === undefined) throw new RangeError("Cannot find the check of a plan that was made elsewhere");
    return found;
  };
  const survey: Adopting["survey"] = async (seen) => {
    const { service, target, outside } = checked({ seen }).run;
    const disks = target.nodes.filter((node) => seen.nodes[node.name]?.reached).map(async (node) => {
      const disk = await outside.checks.survey(service, node, []);
      return disk === undefined ? [] : [[node.name, disk] as const];
    });
    return Object.fromEntries((await Promise.all(disks)).flat());
  };
  const otherQuorum: Adopting["otherQuorum"] = (seen) => findOtherQuorum(checked({ seen }).run, seen);
  return {
    outside: { plugins: adopters, fleet, plan, survey, readiness, otherQuorum },
    from,
    wishes,
    checked,
    named: custom?.named,
  };
}

/** Whether two configs are equal, apart from comments and the order of the hosts. */
function isSameConfig(first: string, second: string): boolean {
  const withSortedMembers = (text: string): unknown =>
    readYaml(text.replace(/(?<=^ +members: \[).*(?=\])/m, (names) => names.split(", ").sort().join(", ")));
  return isDeepStrictEqual(withSortedMembers(first), withSortedMembers(second));
}

const invalid = (problems: ReturnType<typeof parseConfig>["problems"]): Refused => ({
  kind: "unkeepable",
  remarks: problems.filter((problem) => problem.severity === "error").map((problem) => ({
    kind: "stop",
    evidence: `the generated config would not be valid: ${problem.message}`,
    unblock: advise(
      { note: `the config expects ${problem.expected ?? problem.hint ?? "something else"}` },
      ":",
      { correct: "the setting", on: "the hosts" },
      "or",
      { set: "a value", with: "--option" },
    ),
  })),
});

export const refusalCodes = {
  unkeepable: EXIT.config,
  unreached: EXIT.failed,
} as const;

/** The flags that repeat this search. */
export const searchFlags = (flags: FromFlags): string =>
  (["from", "option", "service"] as const).flatMap((flag) =>
    [flags[flag] ?? []].flat().map((value) => `--${flag} ${quote(value)}`)
  ).join(" ");

/** Reads one `--from`. An IPv6 address needs brackets only where a port follows. */
export function readFrom(text: string): From {
  const at = text.lastIndexOf("@") + 1;
  const hop = parseHop(isIPv6(text.slice(at)) ? `${text.slice(0, at)}[${text.slice(at)}]` : text);
  if (hop !== undefined) return { text, ...hop };
  throw new UsageError(
    `cannot read --from ${text}: write [user@]host[:port], and an IPv6 address with a port as [2001:db8::11]:22`,
  );
}

function readOption(text: string): readonly [name: string, value: string] {
  const [, name, value = ""] = /^([A-Za-z][A-Za-z0-9.]*)=(.+)$/.exec(text) ?? [];
  if (name === undefined) throw new UsageError(`cannot read --option ${text}: write NAME=VALUE`);
  return [name, value];
}
