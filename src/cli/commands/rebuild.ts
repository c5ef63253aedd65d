/**
 * `quorate rebuild SERVICE NODE`: its flags.
 *
 * @module
 */
import { buildCommand } from "@stricli/core";
import type { Cli, GlobalFlags } from "../cli.ts";
import { globalFlags, oneService, output, withOutput } from "../flags.ts";
import { docs } from "../help.ts";
import { lazy } from "../lazy.ts";

export type RebuildFlags = GlobalFlags & { readonly output: "text" | "json"; readonly dryRun: boolean };
export const rebuild = buildCommand({
  func: lazy<RebuildFlags, [string, string]>(() => import("../rebuild.ts")),
  parameters: {
    flags: {
      output: output(["text", "json"]),
      dryRun: { kind: "boolean", default: false, withNegated: false, brief: "Only show the steps" },
      ...globalFlags,
    },
    aliases: withOutput,
    positional: {
      kind: "tuple",
      parameters: [{ ...oneService, optional: false, brief: "A service of the config" }, {
        parse: (input: string) => input,
        placeholder: "NODE",
        brief: "The node whose member gets a new copy of the data",
        async proposeCompletions(this: Cli) {
          return (await this.names()).nodes;
        },
      }],
    },
  },
  docs: docs("rebuild"),
});
