/**
 * The config that `quorate init` writes.
 *
 * @module
 */
import { END_LINE } from "../model/policy/cut_off_config.ts";
import type { OptionSpec, OptionsSpec } from "../playbook/contract/options.ts";
import type { Plugin } from "../playbook/contract/define_plugin.ts";

/** A config with three nodes and one service. Needs a plugin. */
export function sampleConfig([plugin]: readonly Plugin[], pluginFile?: string): string {
  if (plugin === undefined) throw new RangeError("Cannot write a sample config without a plugin");
  return `# Quorate keeps the members of quorum services in line with this file.
# \`quorate validate\` checks it, \`quorate plan\` shows what would change, \`quorate apply\` changes it.
# \`quorate explain KEY\` describes a key, such as ssh, policy, alerts or options.
version: 1

# How to reach every node. What is left out here comes from ssh_config.
ssh:
  user: root
  # become: sudo                 # if you log in as another user

# Every host that may hold a member. Names are yours.
nodes:
  n1: { host: 10.0.0.11 }
  n2: { host: 10.0.0.12 }
  n3: { host: 10.0.0.13 }

services:
  ${`${plugin.name}:`.padEnd(30)} # the name is yours; no other service may have it
    plugin: ${pluginFile === undefined ? plugin.name : JSON.stringify(pluginFile)}
    # The desired members. Edit this list, and \`quorate apply\` does the rest.
    members: [n1, n2, n3]
${optionsText(plugin.options)}    policy:
${maintenanceLines(plugin)}

# alerts:
#   webhook: https://hooks.example.org/services/XXXX

${END_LINE}
`;
}

const maintenanceLines = ({ backup }: Plugin): string =>
  [
    "backup:",
    "  keep: 10                 # snapshots before changes",
    ...(backup === undefined ? [] : [
      "  every: 6h                # each backup is restored on a follower as a test",
      "  # copyTo: [/mnt/backups, ssh://backup.example.org/srv/quorate, s3://bucket/prefix]",
    ]),
  ].map((line) => `      ${line}`).join("\n");

const sampleOf = (option: OptionSpec): unknown => option.kind === "map" ? option.sample : undefined;
const isWritten = (option: OptionSpec): boolean => option.required === true || sampleOf(option) !== undefined;

/** Only the options that the operator has to set. */
function optionsText(spec: OptionsSpec): string {
  const lines = Object.entries(spec).flatMap(([name, option]) =>
    isWritten(option) ? linesOf(name, option, "      ") : []
  );
  return lines.length === 0 ? "" : `    options:\n${lines.join("\n")}\n`;
}

function linesOf(name: string, option: OptionSpec, indent: string): readonly string[] {
  const line = `${indent}${name}:${option.kind === "group" ? "" : ` ${JSON.stringify(exampleOf(option))}`}`;
  const below = option.kind === "group"
    ? Object.entries(option.options).flatMap(([inner, one]) =>
      isWritten(one) || option.oneOf?.[0] === inner ? linesOf(inner, one, `${indent}  `) : []
    )
    : [];
  return [`${indent}# ${option.doc}`, line.replace(PLAIN, "$1"), ...below];
}

/** A quoted word that needs no quotes. */
const PLAIN = /"([A-Za-z/][A-Za-z0-9/._-]*|[0-9]+[a-z]+)"$/;

function exampleOf(option: Exclude<OptionSpec, { readonly kind: "group" }>): unknown {
  if (option.default !== undefined) return sampleOf(option) ?? option.default;
  switch (option.kind) {
    case "string":
      return option.example ?? "text";
    case "path":
      return option.example ?? "/path/on/the/node";
    case "integer":
      return option.min ?? 1;
    case "boolean":
      return true;
    case "duration":
      return option.example ?? "5s";
    case "list":
      return ["text"];
    case "map":
      return {};
  }
}
