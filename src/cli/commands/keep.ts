/**
 * Commands that keep services as the config says, and show what was kept.
 *
 * @module
 */
import { buildCommand } from "@stricli/core";
import type { GlobalFlags } from "../cli.ts";
import { atLeastOne, globalFlags, oneService, output, services, time, withOutput } from "../flags.ts";
import { docs } from "../help.ts";
import { lazy } from "../lazy.ts";

export type PrintedPlan = GlobalFlags & { readonly output: "text" | "json" | "yaml" | "sh" };
export type PlanFlags = PrintedPlan & { readonly detailedExitcode: boolean };
export const plan = buildCommand({
  func: lazy<PlanFlags, string[]>(() => import("../plan.ts")),
  parameters: {
    flags: {
      output: output(["text", "json", "yaml", "sh"]),
      detailedExitcode: {
        kind: "boolean",
        default: false,
        withNegated: false,
        brief: "Exit with 2 if there are changes to make",
      },
      ...globalFlags,
    },
    aliases: withOutput,
    positional: services,
  },
  docs: docs("plan"),
});

export type ApplyFlags = GlobalFlags & {
  readonly output: "text" | "json";
  /** Milliseconds, as the next. */
  readonly jitter?: number;
  readonly deadline?: number;
  readonly parallel?: number;
  readonly wait?: boolean;
};
export const apply = buildCommand({
  func: lazy<ApplyFlags & { readonly wait: boolean }, string[]>(() => import("../apply.ts")),
  parameters: {
    flags: {
      output: output(["text", "json"]),
      jitter: { ...time, brief: "First wait for a random time of at most this long" },
      parallel: {
        kind: "parsed",
        parse: atLeastOne,
        optional: true,
        placeholder: "N",
        brief: "Run at most N services at a time [default: all]",
      },
      deadline: { ...time, brief: "Start no new step after this time; the next run continues" },
      wait: {
        kind: "boolean",
        default: false,
        withNegated: false,
        brief: "If another run has the service, wait until it ends",
      },
      ...globalFlags,
    },
    aliases: withOutput,
    positional: services,
  },
  docs: docs("apply"),
});

export type StatusFlags = GlobalFlags & { readonly output: "text" | "json" | "yaml" };
export const status = buildCommand({
  func: lazy<StatusFlags, string[]>(() => import("../status.ts")),
  parameters: {
    flags: { output: output(["text", "json", "yaml"]), ...globalFlags },
    aliases: withOutput,
    positional: services,
  },
  docs: docs("status"),
});

export const hosts = buildCommand({
  func: lazy<StatusFlags, []>(() => import("../hosts.ts")),
  parameters: {
    flags: { output: output(["text", "json", "yaml"]), ...globalFlags },
    aliases: withOutput,
  },
  docs: docs("hosts"),
});

export type JournalFlags = GlobalFlags & {
  readonly output: "text" | "json";
  readonly number: number;
  readonly follow: boolean;
};
export const journal = buildCommand({
  func: lazy<JournalFlags, [string | undefined]>(() => import("../journal.ts")),
  parameters: {
    flags: {
      output: output(["text", "json"]),
      number: {
        kind: "parsed",
        parse: atLeastOne,
        default: "10",
        placeholder: "N",
        brief: "Show the newest N runs",
      },
      follow: { kind: "boolean", default: false, withNegated: false, brief: "Keep printing what runs do" },
      ...globalFlags,
    },
    aliases: { ...withOutput, n: "number", f: "follow" },
    positional: {
      kind: "tuple",
      parameters: [{
        ...oneService,
        placeholder: "RUN|SERVICE",
        brief: "The start of a run's id, to see its steps; or a service, to see its runs",
      }],
    },
  },
  docs: docs("journal"),
});
