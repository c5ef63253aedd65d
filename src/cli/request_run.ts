/**
 * The common part of the commands that pass requests: connections, output and signals.
 *
 * @module
 */
import { resolve } from "node:path";
import type { Chosen } from "../config/config.ts";
import { cutOffRefusal } from "../model/policy/cut_off_config.ts";
import type { HostNode } from "../model/facts/node.ts";
import type { Request } from "../model/runs/request.ts";
import { operator } from "../features/history/origin.ts";
import type { Requester } from "../features/requester.ts";
import type { AcceptingOperator } from "../manager/accepted_risks.ts";
import { compose, type Composition } from "../manager/compose.ts";
import { requesterOf } from "../manager/requests.ts";
import type { Manager } from "../manager/manager.ts";
import { type AcceptFlag, acceptFlag, operatorFor } from "./accept_flag.ts";
import {
  type Cli,
  EXIT,
  Exit,
  type GlobalFlags,
  misused,
  stateDir,
  UsageError,
  viaSsh,
  warningLine,
} from "./cli.ts";
import { type Configs, noSuch, type Selection, selectServices } from "./config.ts";
import { output, toggle } from "./flags.ts";
import type { RunFlags } from "./reporter.ts";
import { managerOf, openSession } from "./session.ts";
import { changeWatch } from "../state/file_stamp.ts";

export type RequestFlags = RunFlags & { readonly dryRun: boolean };
/** The flags of a request that may stop or remove a member. */
export type RiskyFlags = RequestFlags & AcceptFlag;
export const requestFlags = {
  output: output(["text", "json"]),
  dryRun: toggle("Only show the plan"),
} as const;
export const riskyFlags = { ...requestFlags, accept: acceptFlag } as const;

/** Runs `work` with a manager, and returns its exit code. The operator sees the result, so no alert is sent. */
export async function withManager(
  cli: Cli,
  flags: RiskyFlags,
  services: readonly Chosen[],
  work: (
    manager: Manager,
    stop: AbortSignal,
    output: Pick<Requester, "note" | "warn">,
    operator?: AcceptingOperator,
  ) => Promise<number>,
): Promise<number> {
  const dir = stateDir(cli, flags);
  await using composed = compose(services, dir, cli, viaSsh(cli, flags));
  using session = openSession(cli, flags);
  const { report, stop } = session;
  return await work(managerOf(composed, dir, report), stop.signal, {
    note: (text) => flags.quiet || report.say([[text]]),
    warn: (text) => report.say([warningLine(text)]),
  }, operatorFor(cli, flags, report, services));
}

/** Like `withManager`, but gives `work` a requester that can perform any number of requests. */
export function withRequester(
  cli: Cli,
  flags: RequestFlags,
  services: readonly Chosen[],
  work: (requester: Requester<Composition>) => Promise<number>,
): Promise<number> {
  const isOutdated = changeWatch(services.map(({ config }) => resolve(cli.cwd, config.path)));
  return withManager(
    cli,
    flags,
    services,
    (manager, stop, output, operator) => work(requesterOf(manager, stop, output, isOutdated, operator)),
  );
}

/** Carries one request out on one service, or shows its plan. Returns the exit code. */
export async function performOrShow(
  cli: Cli,
  flags: RequestFlags,
  chosen: Chosen,
  request: Request,
): Promise<number> {
  if (flags.dryRun) {
    return await (await import("./commands/plan.ts")).showPlans(cli, flags, [chosen], request);
  }
  return await withRequester(
    cli,
    flags,
    [chosen],
    (requester) => requester.perform(chosen.service.name, request),
  );
}

/** Selects all services. Exits if a config file has errors, or has lost a service, which may be on the same host. */
export async function allServices(cli: Cli, flags: GlobalFlags): Promise<Selection> {
  const selection = await selectServices(cli, flags, [], false);
  if (selection.broken > 0) throw new Exit(EXIT.config);
  for (const { service: { name, policy: { cutOff } } } of selection.services) {
    if (!cutOff?.lostServices?.length) continue;
    const { evidence, unblock } = cutOffRefusal(cutOff, name);
    throw new Exit(EXIT.config, `${evidence}. Fix: ${unblock}`);
  }
  return selection;
}

/** The host of this name. Throws a usage error unless there is exactly one. */
export function hostNamed(selection: Configs, name: string): HostNode {
  const nodes = selection.configs.flatMap((config) => config.nodes);
  const [first, ...others] = nodes.filter((n) => n.name === name);
  if (first === undefined) throw new UsageError(noSuch("node", name, nodes.map((n) => n.name), selection));
  const other = others.find(({ host }) => host !== first.host);
  if (other === undefined) return first;
  throw new UsageError(
    `node ${name} has the host ${first.host} in one config but ${other.host} in another; choose a config with --config`,
  );
}

/** Reports that the service's plugin does not support this command. */
export function notOffered(
  cli: Cli,
  flags: GlobalFlags,
  { service }: Chosen,
  what: string,
  field: string,
): number {
  const help = service.own === undefined ? "" : `, because it defines no \`${field}\``;
  return misused(cli, flags, `${service.name}: the plugin ${service.plugin.name} has no ${what}${help}`);
}

/** The operator's name, such as "ops@mgmt". */
export const operatorOf = ({ env }: Cli): string => operator((name) => env[name]);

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
