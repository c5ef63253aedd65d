/**
 * Adoption for the short form. The probe finds the unit and the data directory; the ordinary check then reads the member list.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { outputOf } from "../checks/answers.ts";
import { findProcess, isNowhere, linesOf, obstacleOn, processesOf, sameOn } from "../checks/discovery.ts";
import type { Discovered, Discovery, FoundHost, SetupProblem, Wishes } from "../contract/adopt.ts";
import { withoutOwnUnit } from "../checks/without_unit.ts";
import { launchVariables } from "../contract/launch.ts";
import type { Asks } from "../contract/plugin.ts";
import { quote } from "../dsl/render.ts";
import { socketOf } from "./endpoints.ts";
import probeShell from "./probe.sh" with { type: "text" };
import type { Spec } from "./spec.ts";

export const UNIT_PATTERN = "^[A-Za-z0-9:_.@-]+\\.service$";

/** What a host shows of its member. */
interface Setup {
  readonly unit?: string;
  /** Set if the member has no unit of its own. */
  readonly withoutUnit?: { readonly host: string; readonly asks: Asks; readonly pid: string };
  readonly dataDir?: string | undefined;
  readonly port?: number | undefined;
  readonly address?: string | undefined;
  readonly problem?: SetupProblem;
}

/** The deepest matching directory is chosen, because a file name such as `log` also exists in /var. */
const dataDirOf = (asks: Asks, pid: string): string | undefined =>
  linesOf(asks[`data.${pid}`]?.out).toSorted((a, b) => b.length - a.length)[0];

/** Another service may run the same binary. So a process counts only in the expected unit, or with the service's data open. */
const ownProcesses = (spec: Spec, asks: Asks, given: Wishes): ReturnType<typeof processesOf> =>
  processesOf(asks).filter(({ pid, unit }) =>
    unit === (given.unit ?? spec.unit) || dataDirOf(asks, pid) !== undefined
  );

function setupOn(spec: Spec, host: string, asks: Asks, given: Wishes): Setup {
  const own = ownProcesses(spec, asks, given);
  if (own.length === 0) {
    if (given.unit !== undefined || outputOf(asks["default-unit"])?.trim() === "loaded") return {};
    const evidence =
      `no ${spec.process} runs on a directory with ${spec.data.file}, and there is no ${spec.unit}`;
    const unblock = advise({
      choose: "its unit with --option unit=…, or the host of another member with --from",
    });
    return { problem: obstacleOn(host)(evidence, unblock) };
  }
  // A unit may have several processes of one name, such as a monitor and its child.
  const lines = [...Map.groupBy(own, ({ where, unit }) => `${where} ${unit}`)].map(([place, processes]) => {
    const main = processes.find(({ pid }) => dataDirOf(asks, pid)) ?? processes[0];
    return `${main?.pid} ${place}`;
  });
  const sought = {
    called: spec.process,
    acceptsNoUnit: true,
    isUnit: (unit: string): boolean => new RegExp(UNIT_PATTERN).test(unit),
  };
  const found = findProcess(host, { processes: { code: 0, out: lines.join("\n"), err: "" } }, sought, given);
  if ("kind" in found) return { problem: found };
  const dataDir = dataDirOf(asks, found.pid);
  const address = listeningAddress(asks, found.pid, given.port ?? String(spec.port));
  const isDefault = dataDir !== undefined && dataDir === outputOf(asks["default-dir"])?.trim();
  const runner = found.unit === "-" ? { withoutUnit: { host, asks, pid: found.pid } } : { unit: found.unit };
  return { ...runner, dataDir: isDefault ? spec.data.dir : dataDir, address };
}

/** The address at which a process listens on this port, if that is one that other hosts can use. */
function listeningAddress(asks: Asks, pid: string, port: string): string | undefined {
  for (const line of linesOf(asks[`listeners.${pid}`]?.out)) {
    const [address = "any", itsPort] = line.split(" ");
    if (itsPort === port && address !== "any" && !isNowhere(address)) return address;
  }
  return undefined;
}

const differingOption = (name: string, values: string): SetupProblem => ({
  kind: "stop",
  evidence: `the members differ in options.${name}: ${values}`,
  unblock: advise(
    { set: "the same value", on: "all members" },
    "or",
    { choose: "one that works on all", with: `--option ${name}=…` },
  ),
});

function read(spec: Spec, found: readonly FoundHost[], given: Wishes): Discovered {
  const hosts = found.map(({ name, asks, member }): Setup & { readonly name: string } => ({
    name,
    ...asks && setupOn(spec, name, asks, given),
    ...member && socketOf(member),
  }));
  const problems = hosts.flatMap(({ problem }) => problem ?? []);
  const defaults = { unit: spec.unit, dataDir: spec.data.dir, port: spec.port };
  const options: [string, string | number][] = [];
  for (const name of ["unit", "dataDir", "port"] as const) {
    if (given[name] !== undefined) continue;
    const value = sameOn(
      hosts,
      (host) => host[name],
      (values) => problems.push(differingOption(name, values)),
    );
    if (value !== undefined && value !== defaults[name]) options.push([name, value]);
  }
  const addresses = hosts.map(({ address }) => address);
  if (problems.length > 0) return { addresses, options: [], problems };
  const unit = hosts.flatMap((host) => host.unit ?? [])[0] ?? spec.unit;
  const unitless = hosts.flatMap(({ withoutUnit }) =>
    withoutUnit ? { ...withoutUnit, unit, envFile: spec.envFile } : []
  );
  return { addresses, options: [Object.fromEntries(options)], problems: withoutOwnUnit(spec.name, unitless) };
}

export const discoveryOf = (spec: Spec): Discovery => ({
  probe: `${probeShell}\nraft_shares_dir=${spec.data.sharesDir ? "yes" : "''"}\n` +
    launchVariables({ plugin: spec.name, process: spec.process }) +
    `raft_probe ${[spec.process, spec.unit, spec.data.file, spec.data.dir].map(quote).join(" ")}`,
  runs: (asks) => ownProcesses(spec, asks, {}).length > 0,
  unread: advise(
    { correct: "`status` or `parse` in the plugin" },
    "or",
    { set: "the option that they need", with: "--option" },
  ),
  needsAnswer: true,
  read: (found, given) => read(spec, found, given),
});
