/**
 * The subject of an author's test: a plugin, optionally with another playbook, on sample nodes.
 *
 * @module
 */
import { millis } from "../../model/text/duration.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Target } from "../../model/facts/observation.ts";
import {
  isOptions,
  type Options,
  type OptionsSpec,
  type OptionValue,
} from "../../playbook/contract/options.ts";
import type { Plugin } from "../../playbook/contract/define_plugin.ts";
import { type Cases, isCases } from "../../playbook/dsl/playbook.ts";
import type { Service } from "../../playbook/contract/plugin.ts";

export interface Subject {
  readonly plugin: Plugin;
  /** The default is the plugin's own playbook. */
  readonly playbook?: Cases<never>;
  /** Names of the desired members, in config order. @default n1, n2, n3 */
  readonly members?: readonly string[];
  /** Names of the other hosts. @default n4 */
  readonly spares?: readonly string[];
  /** The service's parsed `options:`, with durations in milliseconds. Omitted options have their defaults. */
  readonly options?: Options;
  /** Whether a snapshot comes before a change of members. @default true */
  readonly backup?: boolean;
}

/** Binds a subject for the engine. Throws TypeError if the playbook is invalid, or a required option is missing. */
export function bound(of: Subject): { readonly service: Service; readonly target: Target } {
  const { plugin, playbook, members = ["n1", "n2", "n3"], spares = ["n4"], backup = true } = of;
  if (playbook !== undefined && !isCases(playbook)) {
    throw new TypeError("Cannot test a playbook that does not define all cases");
  }
  const nodes = [...members, ...spares].map((name): HostNode => ({
    name,
    host: name,
    address: name,
    labels: {},
  }));
  const options = withDefaults(plugin.options, of.options ?? {});
  return {
    service: plugin.bind({ name: "service", options, nodes }, playbook),
    target: {
      service: "service",
      desired: nodes.slice(0, members.length),
      nodes,
      policy: {
        stabilizeMs: 1_000,
        deadAfterMs: 60_000,
        deadlineMs: 3_600_000,
        joinTimeoutMs: 600_000,
        backup: backup ? { keep: 1 } : false,
        paused: false,
        moveAll: false,
        removeUnfenced: false,
        repairTries: 3,
        alertAfterMs: 300_000,
      },
    },
  };
}

export function withDefaults(spec: OptionsSpec, given: Options): Options {
  const filled = Object.entries(spec).flatMap(
    ([name, option]): readonly (readonly [string, OptionValue])[] => {
      const value = given[name];
      if (option.kind === "group") {
        return isOptions(value) ? [[name, withDefaults(option.options, value)]] : [];
      }
      if (value !== undefined) return [[name, value]];
      if (option.default === undefined) return [];
      return [[name, option.kind === "duration" ? millis(option.default) ?? NaN : option.default]];
    },
  );
  return Object.fromEntries(filled);
}
