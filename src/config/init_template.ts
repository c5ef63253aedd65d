/**
 * The config that `quorate init` writes.
 *
 * @module
 */
import type { OptionSpec, OptionsSpec } from "../playbook/contract/options.ts";
import type { Plugin } from "../playbook/contract/define_plugin.ts";

/** A commented config with three nodes and one service; what is commented out are the defaults. Needs a plugin. */
export function sampleConfig([plugin]: readonly Plugin[], pluginFile?: string): string {
  if (plugin === undefined) throw new RangeError("Cannot write a sample config without a plugin");
  return `# Quorate keeps the members of quorum services in line with this file.
# \`quorate validate\` checks it, \`quorate plan\` shows what would change, \`quorate apply\` changes it.
version: 1

# How to reach every node. What is left out here comes from ssh_config.
ssh:
  user: root
  # port: 22
  # identityFiles: [~/.ssh/id_ed25519]
  # knownHosts: [~/.ssh/known_hosts]
  # jump: bastion.example.org    # [user@]host[:port] to go through
  # become: sudo                 # how to become root, if you log in as another user
  # connectTimeout: 10s

# Every host that may hold a member. Names are yours.
nodes:
  n1: { host: 10.0.0.11 }
  n2: { host: 10.0.0.12 }
  n3:
    host: 10.0.0.13              # where SSH goes
    # address: 10.9.0.13         # for the service, if it has a network of its own
    # labels: { rack: a }
    # ssh: { port: 2222 }        # only what differs from ssh: above

services:
  ${`${plugin.name}:`.padEnd(30)} # the name is yours; no other service may have it
    plugin: ${pluginFile === undefined ? plugin.name : JSON.stringify(pluginFile)}
    # The desired members. Edit this list, and \`quorate apply\` does the rest.
    members: [n1, n2, n3]
${optionLines(plugin.options)}
    policy:
${maintenanceLines(plugin)}
${POLICY_HINTS}

${ALERT_HINTS}`;
}

const POLICY_HINTS = `\
      # stabilize: 5s            # how long members must be healthy before the next change
      # deadline: 10m            # how long one run may take; the next run continues
      # joinTimeout: 30m         # how long a new member may take to catch up
      # paused: false            # true: check, but change nothing
      # moveAll: false           # true: allow a change that keeps none of the present members
      # repairTries: 5           # failed tries of a repair before it is reported, and retried rarely
      # alertAfter: 5m           # how long a host must be unreachable before an alert is sent`;

const ALERT_HINTS = `\
# An alert is sent when a problem begins, and one when it ends. \`quorate explain alerts\` shows every key.
# metrics: { textfile: /var/lib/prometheus/node-exporter/quorate.prom }
# alerts:
#   webhook: https://hooks.example.org/services/XXXX
#   command: [/usr/local/bin/notify]
#   on: [change, refusal, failure, quorumLost, recovery]
`;

const maintenanceLines = ({ backup, defragments }: Plugin): string =>
  [
    "backup:",
    "  keep: 10                 # snapshots before changes",
    ...(backup === undefined ? [] : [
      "  every: 6h                # each backup is restored on a follower as a test",
      "  # copyTo: [/mnt/backups, ssh://backup.example.org/srv/quorate, s3://bucket/prefix]",
    ]),
    ...(defragments
      ? ["defrag: { compact: true }  # compact: discard old revisions when the database is full"]
      : []),
  ].map((line) => `      ${line}`).join("\n");

const sampleOf = (option: OptionSpec): unknown => option.kind === "map" ? option.sample : undefined;
const isWritten = (option: OptionSpec): boolean => option.required === true || sampleOf(option) !== undefined;

/** Required options stand as they must be written; the others, with their defaults, are commented out. */
function optionLines(spec: OptionsSpec): string {
  const required = Object.values(spec).some(isWritten);
  const lines = [
    "options:",
    ...Object.entries(spec).flatMap(([name, option]) =>
      linesOf(name, option, "  ").map((line) => isWritten(option) ? line : `# ${line}`)
    ),
  ];
  return lines.map((line) => `    ${required || line.startsWith("#") ? line : `# ${line}`}`).join("\n");
}

function linesOf(name: string, option: OptionSpec, indent: string): readonly string[] {
  const line = `${indent}${name}:${option.kind === "group" ? "" : ` ${JSON.stringify(exampleOf(option))}`}`;
  const below = option.kind === "group"
    ? Object.entries(option.options).flatMap(([inner, one]) =>
      // Of alternatives only the first is shown, so that the sample is valid with every line.
      option.oneOf?.includes(one.needs ?? inner, 1) ? [] : linesOf(inner, one, `${indent}  `)
    )
    : [];
  return [`${line.replace(PLAIN, "$1").padEnd(38)} # ${option.doc}`, ...below];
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
