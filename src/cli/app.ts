/**
 * The list of commands. Each is one file in `commands/`, which is imported only if the command line names it.
 *
 * @module
 */
import {
  type Application,
  buildApplication,
  buildCommand,
  buildRouteMap,
  type Command,
  help,
  type RouteMap,
  text_en,
  version,
} from "@stricli/core";
import type { Cli } from "./cli.ts";
import { rootShown } from "./help/layout.ts";
import { type CommandName, manual, purpose } from "./help/texts.ts";
import { misuse, noCommand } from "./help/usage_errors.ts";
import { versionText } from "./version.ts";

const commands: Readonly<Record<CommandName, () => Promise<{ readonly default: Command<Cli> }>>> = {
  plan: () => import("./commands/plan.ts"),
  apply: () => import("./commands/apply.ts"),
  watch: () => import("./commands/watch.ts"),
  failback: () => import("./commands/failback.ts"),
  maintain: () => import("./commands/maintain.ts"),
  reboot: () => import("./commands/reboot.ts"),
  restart: () => import("./commands/restart.ts"),
  "move-leader": () => import("./commands/move_leader.ts"),
  wait: () => import("./commands/wait.ts"),
  endpoints: () => import("./commands/endpoints.ts"),
  inventory: () => import("./commands/inventory.ts"),
  status: () => import("./commands/status.ts"),
  audit: () => import("./commands/audit.ts"),
  hosts: () => import("./commands/hosts.ts"),
  snapshots: () => import("./commands/snapshots.ts"),
  backup: () => import("./commands/backup.ts"),
  drill: () => import("./commands/drill.ts"),
  defrag: () => import("./commands/defrag.ts"),
  certs: () => import("./commands/certs.ts"),
  ca: () => import("./commands/ca.ts"),
  rebuild: () => import("./commands/rebuild.ts"),
  recover: () => import("./commands/recover.ts"),
  restore: () => import("./commands/restore.ts"),
  bootstrap: () => import("./commands/bootstrap.ts"),
  "accept-rollback": () => import("./commands/accept_rollback.ts"),
  forget: () => import("./commands/forget.ts"),
  edit: () => import("./commands/edit.ts"),
  validate: () => import("./commands/validate.ts"),
  explain: () => import("./commands/explain.ts"),
  simulate: () => import("./commands/simulate.ts"),
  journal: () => import("./commands/journal.ts"),
  schedule: () => import("./commands/schedule.ts"),
  alert: () => import("./commands/alert.ts"),
  init: () => import("./commands/init.ts"),
  playbook: () => import("./commands/playbook.ts"),
  check: () => import("./commands/check.ts"),
  types: () => import("./commands/types.ts"),
  man: () => import("./commands/man.ts"),
  schema: () => import("./commands/schema.ts"),
  completion: () => import("./commands/completion.ts"),
};

export const isName = (name: string): name is CommandName => Object.hasOwn(commands, name);

/** Builds the command-line parser. With `only`, just that command is loaded, and the others are only listed. */
export async function appFor(only?: string): Promise<Application<Cli>> {
  const routes = await Promise.all(
    Object.keys(commands).filter(isName).map(async (name) =>
      [
        name,
        only === undefined || only === name ? (await commands[name]()).default : listed(name),
      ] as const
    ),
  );
  return application(
    rootShown(buildRouteMap({ routes: Object.fromEntries(routes), docs: { brief: purpose } })),
  );
}

const listed = (name: CommandName): Command<Cli> =>
  buildCommand({
    func: () => new TypeError(`Cannot run ${name}: it was not loaded`),
    parameters: {},
    docs: { brief: manual[name].brief },
  });

const formatting = {
  caseStyle: "convert-camel-to-kebab",
  useAliasInUsageLine: false,
  onlyRequiredInUsageLine: true,
} as const;

const application = (routes: RouteMap<Cli>): Application<Cli> =>
  buildApplication(routes, {
    name: "quorate",
    scanner: {
      caseStyle: "allow-kebab-for-camel",
      allowArgumentEscapeSequence: true,
      // Limit the edit distance of a typo. With the default, any word would count as a typo of any other.
      distanceOptions: {
        threshold: 3,
        weights: { insertion: 1, deletion: 3, substitution: 2, transposition: 0 },
      },
    },
    documentation: { disableAnsiColor: true },
    localization: {
      text: {
        ...text_en,
        exceptionWhileParsingArguments: (error) =>
          `quorate: ${misuse(error instanceof Error ? error.message : String(error))}`,
        noCommandRegisteredForInput: ({ input, corrections }) => `quorate: ${noCommand(input, corrections)}`,
      },
    },
  }, {
    help: help({ brief: "Print help and exit", defaultForRouteMap: true, formatting, complete: true }),
    version: version({
      brief: "Print the version and exit",
      alias: false,
      info: { currentVersion: versionText() },
      complete: true,
    }),
  });
