/**
 * The common part of the commands that pass requests: connections, output and signals.
 *
 * @module
 */
import { resolve } from "node:path";
import type { Chosen } from "../config/config.ts";
import type { HostNode } from "../model/node.ts";
import type { Request } from "../model/request.ts";
import type { Requester } from "../maintenance/host.ts";
import { compose, type Composition } from "../manager/compose.ts";
import { requesterOf } from "../manager/requests.ts";
import { Manager } from "../manager/manager.ts";
import { type Cli, EXIT, type GlobalFlags, misused, say, stateDir, viaSsh } from "./cli.ts";
import { type Configs, noSuch, selectServices } from "./config.ts";
import { globalFlags, output, toggle } from "./flags.ts";
import { reporter } from "./reporter.ts";
import { stopSignals } from "./process/signals.ts";
import { VERSION } from "./version.ts";
import { changeWatch } from "./wait_for_other_run.ts";

export type RequestFlags = GlobalFlags & { readonly output: "text" | "json"; readonly dryRun: boolean };
export const requestFlags = {
  output: output(["text", "json"]),
  dryRun: toggle("Only show the plan"),
  ...globalFlags,
} as const;

/** Returns the exit code of `work`. The operator sees the result, so no alert is sent. */
export async function withManager(
  cli: Cli,
  flags: RequestFlags,
  services: readonly Chosen[],
  work: (manager: Manager, stop: AbortSignal, output: Pick<Requester, "note" | "warn">) => Promise<number>,
): Promise<number> {
  const dir = stateDir(cli, flags);
  await using composed = compose(services, dir, cli, viaSsh(cli, flags));
  const report = reporter(cli, flags);
  const warn = (text: string): void => report.say([[["yellow", `quorate: ${text}`]]]);
  const stop = stopSignals(cli.signals, warn);
  const { onEvent } = report;
  const manager = new Manager(composed, {
    dir,
    version: VERSION,
    configs: [],
    torn: false,
    onEvent,
    warn: report.warn,
  });
  try {
    return await work(manager, stop.signal, {
      note: (text) => flags.quiet || report.say([[text]]),
      warn,
    });
  } finally {
    report.close();
    stop.close();
  }
}

/** The same for any number of requests. */
export function withRequester(
  cli: Cli,
  flags: RequestFlags,
  services: readonly Chosen[],
  work: (requester: Requester<Composition>) => Promise<number>,
): Promise<number> {
  const watches = services.map(({ config }) => changeWatch(resolve(cli.cwd, config.path)));
  const isOutdated = (): boolean => watches.some((hasChanged) => hasChanged());
  return withManager(
    cli,
    flags,
    services,
    (manager, stop, output) => work(requesterOf(manager, stop, output, isOutdated)),
  );
}

/** Carries one request out on one service, or shows its plan. Returns the exit code. */
export async function performOrShow(
  cli: Cli,
  flags: RequestFlags,
  one: Chosen,
  request: Request,
): Promise<number> {
  if (flags.dryRun) return await (await import("./commands/plan.ts")).showPlans(cli, flags, [one], request);
  return await withRequester(cli, flags, [one], (requester) => requester.perform(one.service.name, request));
}

/** All services, or the exit code. A config file with errors may have a service on the same host, so it stops the command. */
export async function allServices(
  cli: Cli,
  flags: GlobalFlags,
): Promise<Configs & { readonly services: readonly Chosen[] } | number> {
  const read = await selectServices(cli, flags, [], false);
  return typeof read !== "number" && read.broken > 0 ? EXIT.config : read;
}

/** The host of this name, or the exit code. */
export function hostNamed(cli: Cli, flags: GlobalFlags, read: Configs, name: string): HostNode | number {
  const nodes = read.configs.flatMap((config) => config.nodes);
  const [first, ...others] = nodes.filter((n) => n.name === name);
  if (first === undefined) return misused(cli, flags, noSuch("node", name, nodes.map((n) => n.name), read));
  const other = others.find(({ host }) => host !== first.host);
  return other === undefined ? first : misused(
    cli,
    flags,
    `node ${name} has the host ${first.host} in one config but ${other.host} in another; choose a config with --config`,
  );
}

/** Reports that the plugin of the service does not offer this. */
export function notOffered(cli: Cli, flags: GlobalFlags, { service }: Chosen, what: string): number {
  say(cli, flags, [[
    ["red", "quorate: "],
    `${service.name}: the plugin ${service.plugin.name} has no ${what}`,
  ]]);
  return EXIT.usage;
}

/** "ops@mgmt" */
export const operatorOf = ({ env }: Cli): string =>
  `${env["SUDO_USER"] || env["USER"] || env["LOGNAME"] || `uid${Deno.uid()}`}@${Deno.hostname()}`;

export const newToken = (): string => crypto.getRandomValues(new Uint8Array(8)).toHex();

/** A positional argument that is a node. */
export const nodeArgument = {
  parse: String,
  placeholder: "NODE",
  brief: "A node of the config",
  async proposeCompletions(this: Cli, partial: string): Promise<readonly string[]> {
    return partial.startsWith("-") ? [] : (await this.names()).nodes;
  },
} as const;
