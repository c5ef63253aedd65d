/**
 * All commands: what each takes is in `commands/`, what each does is imported only when it runs.
 *
 * @module
 */
import { type Application, buildApplication, buildRouteMap, help, text_en, version } from "@stricli/core";
import { alert } from "./commands/alert.ts";
import { completion, edit, init, man, schedule, schema, validate } from "./commands/config.ts";
import type { Cli } from "./cli.ts";
import { apply, hosts, journal, plan, status } from "./commands/keep.ts";
import { forget, recover, restore, snapshots } from "./commands/lost.ts";
import { check, explain, simulate, types } from "./commands/playbooks.ts";
import { rebuild } from "./commands/rebuild.ts";
import { rootShown, shown } from "./help.ts";
import { purpose } from "./manual.ts";
import { misuse, noCommand } from "./misuse.ts";
import { versionText } from "./version.ts";

const routes = rootShown(buildRouteMap({
  routes: {
    plan: shown("plan", plan),
    apply: shown("apply", apply),
    status: shown("status", status),
    hosts: shown("hosts", hosts),
    snapshots: shown("snapshots", snapshots),
    rebuild: shown("rebuild", rebuild),
    recover: shown("recover", recover),
    restore: shown("restore", restore),
    forget: shown("forget", forget),
    edit: shown("edit", edit),
    validate: shown("validate", validate),
    explain: shown("explain", explain),
    simulate: shown("simulate", simulate),
    journal: shown("journal", journal),
    schedule: shown("schedule", schedule),
    alert: shown("alert", alert),
    init: shown("init", init),
    check: shown("check", check),
    types: shown("types", types),
    man: shown("man", man),
    schema: shown("schema", schema),
    completion: shown("completion", completion),
  },
  docs: { brief: purpose },
}));

const formatting = {
  caseStyle: "convert-camel-to-kebab",
  useAliasInUsageLine: false,
  onlyRequiredInUsageLine: true,
} as const;

export const app: Application<Cli> = buildApplication(routes, {
  name: "quorate",
  scanner: {
    caseStyle: "allow-kebab-for-camel",
    allowArgumentEscapeSequence: true,
    // As many edits as a slip of the fingers makes; the default would take any word for a typo of any other.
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
