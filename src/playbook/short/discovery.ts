/**
 * Adoption for the short form. The probe finds the unit and the data directory; the ordinary check then reads the member list.
 *
 * @module
 */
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

/** The deepest candidate counts, because a name such as `log` also exists in /var. */
const dataDirOf = (asks: Asks, pid: string): string | undefined =>
  linesOf(asks[`data.${pid}`]?.out).toSorted((a, b) => b.length - a.length)[0];

/** Another service may run the same binary. So a process counts only in the expected unit, or with the service's data open. */
const ownProcesses = (spec: Spec, asks: Asks, wishes: Wishes): ReturnType<typeof processesOf> =>
  processesOf(asks).filter(({ pid, unit }) =>
    unit === (wishes.unit ?? spec.unit) || dataDirOf(asks, pid) !== undefined
  );

function setupOn(spec: Spec, host: string, asks: Asks, wishes: Wishes): Setup {
  const own = ownProcesses(spec, asks, wishes);
  if (own.length === 0) {
    if (wishes.unit !== undefined || outputOf(asks["default-unit"])?.trim() === "loaded") return {};
    const evidence =
      `no ${spec.process} runs on a directory with ${spec.data.file}, and there is no ${spec.unit}`;
    const unblock = "name its unit with --option unit=…, or the host of another member with --from";
    return { problem: obstacleOn(host)(evidence, unblock) };
  }
  // A unit may have several processes of one name, such as a monitor and its child.
  const lines = [...Map.groupBy(own, ({ where, unit }) => `${where} ${unit}`)]
    .map(([place, same]) => `${(same.find(({ pid }) => dataDirOf(asks, pid)) ?? same[0])?.pid} ${place}`);
  const sought = {
    called: spec.process,
    acceptsNoUnit: true,
    isUnit: (unit: string): boolean => new RegExp(UNIT_PATTERN).test(unit),
  };
  const found = findProcess(host, { processes: { code: 0, out: lines.join("\n"), err: "" } }, sought, wishes);
  if ("kind" in found) return { problem: found };
  const dataDir = dataDirOf(asks, found.pid);
  const address = linesOf(asks[`listeners.${found.pid}`]?.out).map((line) => line.split(" "))
    .find(([at = "any", port]) =>
      port === (wishes.port ?? String(spec.port)) && at !== "any" && !isNowhere(at)
    )?.[0];
  const isDefault = dataDir !== undefined && dataDir === outputOf(asks["default-dir"])?.trim();
  const runner = found.unit === "-" ? { withoutUnit: { host, asks, pid: found.pid } } : { unit: found.unit };
  return { ...runner, dataDir: isDefault ? spec.data.dir : dataDir, address };
}

function read(spec: Spec, found: readonly FoundHost[], wishes: Wishes): Discovered {
  const hosts = found.map(({ name, asks, member }): Setup & { readonly name: string } => ({
    name,
    ...asks && setupOn(spec, name, asks, wishes),
    ...member && socketOf(member),
  }));
  const problems = hosts.flatMap(({ problem }) => problem ?? []);
  const defaults = { unit: spec.unit, dataDir: spec.data.dir, port: spec.port };
  const options = (["unit", "dataDir", "port"] as const).filter((name) => wishes[name] === undefined).flatMap(
    (name) => {
      const value = sameOn(hosts, (host) => host[name], (values) =>
        problems.push({
          kind: "stop",
          evidence: `the members differ in options.${name}: ${values}`,
          unblock: `make it the same on all members, or name one that works on all with --option ${name}=…`,
        }));
      return value === undefined || value === defaults[name] ? [] : [[name, value] as const];
    },
  );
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
  unread: "correct `status` or `parse` in the plugin, or pass the option that they need with --option",
  needsAnswer: true,
  read: (found, wishes) => read(spec, found, wishes),
});
