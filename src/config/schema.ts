/**
 * The form of `quorate.yaml`. What it asks of keys is checked by `unknown_keys.ts`, what it asks of values by valibot.
 *
 * @module
 */
import * as v from "valibot";
import type { Options } from "../playbook/contract/options.ts";
import type { Plugin } from "../playbook/contract/define_plugin.ts";
import { alertsSchema } from "./alerts.ts";
import {
  duration,
  file,
  flag,
  host,
  integer,
  name,
  port,
  promFile,
  text,
  versionText,
  WORD,
} from "./value_types.ts";
import { backupSchema, defragSchema, rebootSchema } from "./backup_defrag_reboot.ts";
import { nodeOptionsSchema, optionsSchema } from "./options.ts";
import { publishSchema } from "./publish.ts";

const VERSION = 1;

const ENDPOINT = /^https?:\/\/(?:[A-Za-z0-9_][A-Za-z0-9_.-]*|\[[0-9A-Fa-f:.]+\])(?::[0-9]{1,5})?\/?$/;

const about = v.description;
const optional = v.exactOptional;

const sshSchema = v.strictObject({
  user: optional(
    v.pipe(
      text("a login name", WORD),
      about("The login name. Default: the one in ssh_config, else your own."),
    ),
  ),
  port: optional(v.pipe(port, about("The TCP port. Default: the one in ssh_config, else 22."))),
  identityFiles: optional(
    v.pipe(
      v.array(file, "a list of files, such as [~/.ssh/id_ed25519]"),
      about(
        "Private key files, tried before the SSH agent. Relative paths start at the config file's folder.",
      ),
    ),
  ),
  knownHosts: optional(
    v.pipe(
      v.array(file, "a list of files, such as [~/.ssh/known_hosts]"),
      about("The known_hosts files to use instead of the user's and the system's default files."),
    ),
  ),
  jump: optional(
    v.pipe(
      text("[user@]host[:port], several joined by commas, or none", WORD),
      about("The jump host. The value `none` turns off a jump host from ssh_config."),
    ),
  ),
  client: optional(
    v.pipe(
      v.picklist(["auto", "built-in", "openssh"], "auto, built-in or openssh"),
      about(
        "The SSH client. Default: auto, which uses the system's `ssh` only where a host needs it.",
      ),
    ),
  ),
  become: optional(
    v.pipe(v.picklist(["sudo", "none"], "sudo or none"), about("How to become root after the login.")),
  ),
  connectTimeout: optional(
    duration("How long the connection and the login may take. Default: 10s.", 1),
  ),
}, "a map with the keys user, port, identityFiles, knownHosts, jump, client, become, connectTimeout");
export type WrittenSsh = v.InferOutput<typeof sshSchema>;

export const nodeSchema = v.strictObject({
  host: v.pipe(host, about("The SSH destination: a name, an address, or a Host from ssh_config.")),
  address: optional(
    v.pipe(host, about("The node's address on the service's network. Default: the value of host.")),
  ),
  labels: optional(
    v.pipe(
      v.record(name, text("text, in quotes where it could be read as a number"), "a map of names to strings"),
      about("Notes about the node, for people and playbooks."),
    ),
    {},
  ),
  ssh: optional(
    v.pipe(sshSchema, about("SSH settings for this node. They override the top-level `ssh:`.")),
    {},
  ),
}, "a map with host, such as { host: 10.0.0.11 }");

const policySchema = v.strictObject(
  {
    stabilize: optional(
      duration("How long all members must have been healthy before the next change."),
      "5s",
    ),
    deadAfter: optional(
      duration(
        "How long the service must have been down before `recover` or `restore` starts.",
      ),
      "60s",
    ),
    deadline: optional(
      duration("The time limit of one run. The next run continues any unfinished work.", 1),
      "10m",
    ),
    joinTimeout: optional(
      duration(
        "How long a member may take to start and copy the data. This period may span several runs.",
        1,
      ),
      "30m",
    ),
    backup: optional(backupSchema, {}),
    defrag: optional(defragSchema),
    reboot: optional(rebootSchema),
    paused: optional(v.pipe(flag, about("Check the service, but change nothing.")), false),
    readOnly: optional(v.pipe(
      text("the reason, as text"),
      about(
        "Only check the service and take backups. Set the value to your reason, which Quorate quotes whenever it refuses a change.",
      ),
    )),
    removalWindow: optional(
      duration(
        "Within a period of this length, Quorate removes fewer than half of the voters, counted across all runs.",
      ),
      "1m",
    ),
    replaceAfter: optional(
      duration("With `spares:`: how long a member must be down before a spare replaces it.", 1_000),
      "10m",
    ),
    replaceLimit: optional(
      v.pipe(
        integer(1, 1_000),
        about("With `spares:`: the maximum number of members that spares replace in 24 hours."),
      ),
      2,
    ),
    moveAll: optional(v.pipe(flag, about("Allow a change that replaces every member.")), false),
    stopDependents: optional(
      v.pipe(
        v.union(
          [flag, v.array(text("a unit, such as patroni.service", WORD))],
          "true, or a list of units, such as [patroni.service]",
        ),
        about(
          "Dependent systemd units that Quorate may stop permanently when it removes a member. The value true allows Quorate to stop any dependent unit.",
        ),
      ),
    ),
    removeUnfenced: optional(
      v.pipe(
        flag,
        about(
          "Allow the removal of a member whose host is not in the config. Quorate cannot stop such a member from coming back.",
        ),
      ),
      false,
    ),
    repairTries: optional(
      v.pipe(
        integer(1, 1_000_000),
        about(
          "After this many failed tries of a change, Quorate reports it, and tries again only every 10 to 60 minutes (upgrades and tasks: daily).",
        ),
      ),
      5,
    ),
    restartAfter: optional(
      v.pipe(
        v.union([v.literal(false), duration("")], "a duration such as 5m, or false"),
        about(
          "Restart a member that has run for this long without serving or making progress, if the others hold the quorum. The value false turns that off.",
        ),
      ),
      "1m",
    ),
    startCheck: optional(
      v.pipe(flag, about("Before a planned stop, test on the node that the member could start again.")),
      true,
    ),
    alertAfter: optional(
      duration(
        "How long hosts must have been unreachable before an alert is sent. A lost quorum is reported immediately.",
      ),
      "5m",
    ),
    upgrade: optional(v.pipe(
      v.strictObject({
        pause: optional(
          v.pipe(
            v.literal("before-last", "before-last"),
            about(
              "Pause an upgrade before the last member. Once that member is upgraded, the previous version can no longer start. To continue, remove this setting.",
            ),
          ),
        ),
        downgrade: optional(
          v.pipe(
            flag,
            about("Allow downgrades: `version:` may be lower than the version that the members run."),
          ),
        ),
      }, "a map with the keys pause and downgrade"),
      about("How Quorate applies the `version:` of the service."),
    )),
  },
  "a map with the keys stabilize, deadAfter, deadline, joinTimeout, backup, defrag, reboot, paused, readOnly, removalWindow, replaceAfter, replaceLimit, moveAll, stopDependents, removeUnfenced, repairTries, alertAfter, upgrade",
);
export type WrittenPolicy = v.InferOutput<typeof policySchema>;

const metricsSchema = v.strictObject({
  textfile: v.pipe(
    promFile,
    about("A file for the textfile collector of node_exporter, replaced after each run."),
  ),
}, "a map with textfile");

/** Options of a plugin that is not there: nobody can tell what is wrong with them. */
const UNREAD: v.GenericSchema<unknown, Options> = v.custom<Options>(() => true);

/** A service of a plugin; of an unknown one, everything but its options. `written`: how the config names it. */
export const serviceSchema = (plugin: Plugin | undefined, written = plugin?.name) =>
  v.strictObject({
    plugin: v.pipe(
      written === undefined ? text("the name of a plugin") : v.literal(written, written),
      about("The kind of service: the name of a plugin, or the path of your own plugin file."),
    ),
    members: v.pipe(
      v.array(
        text("the name of a node, in quotes where it could be read as a number"),
        "a list of node names",
      ),
      v.minLength(1, "a list of at least one node name"),
      about("The nodes that should be members; usually 3 or 5."),
    ),
    spares: optional(v.pipe(
      v.array(
        text("the name of a node, in quotes where it could be read as a number"),
        "a list of node names",
      ),
      about("Nodes that replace a dead member automatically. Default: none."),
    )),
    version: optional(
      v.pipe(
        versionText,
        about(
          'The version that all members should run: "3.6" in quotes is any 3.6, and 3.6.17 only that one. Default: what they run.',
        ),
      ),
    ),
    options: optional(
      v.pipe(
        plugin === undefined ? UNREAD : optionsSchema(plugin.options),
        about(plugin === undefined ? "The plugin's options." : `The options of ${plugin.name}.`),
      ),
      {},
    ),
    nodeOptions: optional(v.pipe(
      v.record(
        name,
        plugin === undefined ? UNREAD : nodeOptionsSchema(plugin.options),
        "a map of node names to options",
      ),
      about(
        "Options that differ on single nodes, by node. In a path or a name, `{node}` stands for the node's name.",
      ),
    )),
    policy: optional(v.pipe(policySchema, about("Safety limits, timeouts and scheduled maintenance.")), {}),
    publish: optional(publishSchema),
    playbook: optional(
      v.pipe(
        text("a file such as ./playbook.ts", /^[^\s-].*\.ts$/),
        about("Your own playbook, a TypeScript file; relative paths start at the config file's folder."),
      ),
    ),
  }, "a map with the keys plugin and members");

const lockSchema = v.strictObject({
  etcd: v.pipe(
    v.union([
      name,
      v.pipe(
        v.array(
          text("a URL such as https://10.0.0.1:2379", ENDPOINT),
          "the name of an etcd service of this file, or a list of URLs",
        ),
        v.minLength(1, "a list of at least one URL"),
      ),
    ], "the name of an etcd service of this file, or a list of URLs"),
    about(
      "The etcd cluster that stores the leases: the name of an etcd service in this file, or a list of URLs.",
    ),
  ),
  ttl: optional(
    duration(
      "If a management node does not renew its lease for this long, the other management nodes take over its services.",
      5_000,
    ),
    "30s",
  ),
  ca: optional(
    v.pipe(
      file,
      about("The CA certificate for https connections to etcd, in PEM format. Default: the system's CAs."),
    ),
  ),
  cert: optional(v.pipe(file, about("The client certificate for etcd, a file on the management node."))),
  key: optional(v.pipe(file, about("The private key of the client certificate."))),
  prefix: optional(
    v.pipe(
      text("a prefix such as /quorate/lock/"),
      about(
        "The prefix of the keys in etcd. Two fleets with the same service names need different prefixes.",
      ),
    ),
    "/quorate/lock/",
  ),
}, "a map with the keys etcd, ttl, ca, cert, key, prefix");
export type WrittenLock = v.InferOutput<typeof lockSchema>;

/** The file, its nodes and services read by the given schemas. */
export const fileSchema = <N extends v.GenericSchema, S extends v.GenericSchema>(node: N, service: S) =>
  v.strictObject({
    version: v.pipe(v.literal(VERSION, `${VERSION}`), about("The version of the config format.")),
    ssh: optional(v.pipe(sshSchema, about("How to reach the nodes. A node can have its own settings.")), {}),
    lock: optional(
      v.pipe(
        lockSchema,
        about("Leases in etcd that let several management nodes share the work."),
      ),
    ),
    nodes: v.pipe(
      v.record(name, node, "a map of nodes by name"),
      v.minEntries(1, "a map of nodes by name, with at least one node"),
      about("All hosts that may run a member, by name."),
    ),
    services: v.pipe(
      v.record(name, service, "a map of services by name"),
      v.minEntries(1, "a map of services by name, with at least one service"),
      about("The services to manage, by name."),
    ),
    metrics: optional(v.pipe(metricsSchema, about("Metrics for Prometheus."))),
    alerts: optional(
      v.pipe(
        alertsSchema,
        about("Alerts about changes, and about the start and the end of an incident."),
      ),
    ),
  }, "a map with the keys version, nodes, services, ssh, lock, metrics and alerts");
