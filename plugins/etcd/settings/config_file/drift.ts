/**
 * Finds the keys of `options.env` that differ in a member's config file.
 *
 * An operator may have edited the file since `init` copied its values into the config. So a key is applied only if it is ordered
 * (src/rules/policy/settings_to_apply.ts), and the core reports the others. The member's URLs and its TLS files are not
 * compared.
 *
 * @module
 */
import {
  type Drift,
  type HostNode,
  isOrdered,
  type NodeFacts,
  type Observation,
  parseVersion,
  type Settings,
} from "quorate";
import type { EtcdOptions } from "../../options.ts";
import { ownSettings } from "../desired_settings.ts";
import { CONFIG_READ } from "../sources.ts";
import { etcdSettings } from "../table.ts";
import { asVariables, byTableName, orderedBy } from "../table_names.ts";
import { appliedValues } from "./defaults.ts";
import { editableConfigFile, missingInFile } from "./edit.ts";
import { configValues } from "./read.ts";

/**
 * The variables that the config orders on this node, and that its file lacks. Each feature gate counts separately, so one that
 * an operator has added to the file earlier stays. `program` is the version that reads the file.
 */
export function orderedChanges(
  options: EtcdOptions,
  facts: NodeFacts | undefined,
  node: HostNode,
  seen: Observation,
  program: string | undefined,
): Settings {
  const version = parseVersion(program);
  const inFile = configValues(facts?.settings ?? {});
  const present = byTableName(appliedValues(facts?.settings ?? {}, program), version);
  // The check hides the secrets of the process, but keeps those of the file that the config has too.
  const valueOf = (name: string): string | undefined => present[name] ?? facts?.running?.[name]?.value;
  const configured = Object.entries(ownSettings(options, node)).filter(([key]) => key in options.env);
  const changes = Object.entries(orderedBy(Object.fromEntries(configured))).filter(([name, value]) =>
    isOrdered(seen, node.name, name) &&
    !etcdSettings.isSame(name, value, valueOf(name))
  );
  return missingInFile(asVariables(Object.fromEntries(changes), version, inFile), facts, program);
}

export function configFileDrift(
  options: EtcdOptions,
  facts: NodeFacts,
  node: HostNode,
  seen: Observation,
): Drift {
  const present = facts.settings ?? {};
  const isManaged = options.configureMembers && present[CONFIG_READ] !== undefined &&
    editableConfigFile(present, options) !== undefined;
  const program = facts.view?.version ?? facts.installed;
  return {
    settings: isManaged ? orderedChanges(options, facts, node, seen, program) : {},
    found: appliedValues(present, program),
  };
}
