/**
 * The schema of `quorate.yaml`. `unknown_keys.ts` checks the keys against it, and valibot the values.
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
  setting,
  text,
  timeWindow,
  versionText,
  WORD,
} from "./value_types.ts";
import { workKinds } from "../model/policy/allowed_work.ts";
import { type PolicySection, sectionEntries } from "./format.ts";
import { inventorySchema, provisionSchema } from "./inventory.ts";
import { nodeOptionsSchema, optionsSchema } from "./options.ts";
import { publishSchema } from "./publish.ts";

const VERSION = 1;

const ENDPOINT = /^https?:\/\/(?:[A-Za-z0-9_][A-Za-z0-9_.-]*|\[[0-9A-Fa-f:.]+\])(?::[0-9]{1,5})?\/?$/;

const about = v.description;
const optional = v.exactOptional;

const sshSchema = v.strictObject({
  user: setting(text("a login name", WORD), "The login name. Default: the one in ssh_config, else your own."),
  port: setting(port, "The TCP port. Default: the one in ssh_config, else 22."),
  identityFiles: setting(
    v.array(file, "a list of files, such as [~/.ssh/id_ed25519]"),
    "Private key files, tried before the SSH agent. Relative paths start at the config file's folder.",
  ),
  knownHosts: setting(
    v.array(file, "a list of files, such as [~/.ssh/known_hosts]"),
    "The known_hosts files to use instead of the user's and the system's default files.",
  ),
  jump: setting(
    text("[user@]host[:port], several joined by commas, or none", WORD),
    "The jump host, as [user@]host[:port]. The value `none` turns off a jump host from ssh_config. A `ProxyCommand` there has no terminal.",
  ),
  client: setting(
    v.picklist(["auto", "built-in", "openssh"], "auto, built-in or openssh"),
    "The SSH client. Default: auto, which uses the system's `ssh` only where a host needs it.",
  ),
  become: setting(v.picklist(["sudo", "none"], "sudo or none"), "How to become root after the login."),
  connectTimeout: optional(duration("How long the connection and the login may take. Default: 10s.", 1)),
}, "a map with the keys user, port, identityFiles, knownHosts, jump, client, become, connectTimeout");
export type WrittenSsh = v.InferOutput<typeof sshSchema>;

export const nodeSchema = v.strictObject({
  host: v.pipe(host, about("The SSH destination: a name, an address, or a Host from ssh_config.")),
  address: setting(host, "The node's address on the service's network. Default: the value of host."),
  labels: setting(
    v.record(name, text("text, in quotes where it could be read as a number"), "a map of names to strings"),
    "Notes about the node. The label `zone` names its failure domain, for the choice of spares and for zone warnings.",
    {},
  ),
  ssh: setting(sshSchema, "SSH settings for this node. They override the top-level `ssh:`.", {}),
}, "a map with host, such as { host: 10.0.0.11 }");

const policySchema = (sections: readonly PolicySection[]) =>
  v.strictObject(
    {
      stabilize: optional(
        duration("How long all members must have been healthy before the next change."),
        "5s",
      ),
      deadAfter: optional(
        duration("How long the service must have been down before `recover` or `restore` starts."),
        "60s",
      ),
      deadline: optional(
        duration("The time limit of one run. The next run continues any unfinished work.", 1),
        "10m",
      ),
      joinTimeout: optional(
        duration(
          "How long a member may take to start, and to load or copy the data. This period may span several runs.",
          1,
        ),
        "30m",
      ),
      ...sectionEntries(sections),
      paused: setting(flag, "Check the service and take backups, but change nothing.", false),
      allow: setting(
        v.array(
          v.picklist(workKinds, `one of ${workKinds.join(", ")}`),
          "a list such as [restart, rejoin], or [] for nothing",
        ),
        "The kinds of work that Quorate may do without approval; docs/unattended.md explains them. Default: all.",
      ),
      window: optional(
        timeWindow(
          "Begin planned changes only in this window, such as `02:00-05:00` (UTC) or `Sat,Sun 02:00-05:00 Europe/Berlin`. These never wait: a repair; edited settings for a member that has failed to start without them; the replacement of a member that was lost before the edit; the rest of a join, a replacement or one member's upgrade; the change that ends an unusual even number of voters; settings while the service refuses writes; and work for a certificate that would expire first. Backups, renewals, defragmentation and reboots have their own schedules. Default: any time.",
        ),
      ),
      readOnly: setting(
        text("the reason, as text; to allow changes, remove this key"),
        "Only check the service and take backups. Set the value to your reason, which Quorate quotes whenever it refuses a change.",
      ),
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
      replaceLimit: setting(
        integer(1, 1_000),
        "With `spares:`: the maximum number of members that spares replace in 24 hours. Each management node keeps its own count, which may include failed replacements and failbacks.",
        2,
      ),
      minMembers: setting(
        integer(1, 2),
        "Let unattended runs shrink the cluster to this many members: 1 or 2. Default: they remove no voter for a list of fewer than three.",
      ),
      moveAll: setting(flag, "Allow a change that replaces every member.", false),
      stopDependents: setting(
        v.union(
          [flag, v.array(text("a unit, such as patroni.service", WORD))],
          "true, or a list of units, such as [patroni.service]",
        ),
        "Dependent systemd units that Quorate may stop permanently when it removes a member. The value true allows Quorate to stop any dependent unit.",
      ),
      removeUnfenced: setting(
        flag,
        "Allow the removal of a member whose host is not in the config. Quorate cannot stop such a member from coming back. An explicit false differs from leaving the key out: it also forbids the replacement of a member whose line was replaced by another. With either value, Quorate fences no host outside the config.",
        false,
      ),
      repairTries: setting(
        integer(1, 1_000_000),
        "After this many failed tries of a change, Quorate tries again only every 10 to 60 minutes (upgrades and tasks: daily).",
        5,
      ),
      restartAfter: setting(
        v.union([v.literal(false), duration("")], "a duration such as 5m, or false"),
        "Restart a member that has run for this long without serving or making progress, if the others hold the quorum. The value false turns that off.",
        "1m",
      ),
      startCheck: setting(
        flag,
        "Before a planned stop, test on the node that the member could start again.",
        true,
      ),
      alertAfter: optional(
        duration(
          "How long hosts must have been unreachable before an alert is sent. A lost quorum is reported immediately.",
        ),
        "5m",
      ),
      upgrade: setting(
        v.strictObject({
          pause: setting(
            v.picklist(["after-first", "before-last"], "after-first or before-last"),
            "Pause an upgrade after the first member, or before the last one. Once the last member is upgraded, the previous version can no longer start. To continue, remove this setting.",
          ),
          downgrade: setting(
            flag,
            "Allow downgrades: `version:` may be lower than the version that the members run.",
          ),
        }, "a map with the keys pause and downgrade"),
        "How Quorate applies the `version:` of the service.",
      ),
    },
    "a map with the keys stabilize, deadAfter, deadline, joinTimeout, backup, defrag, drill, reboot, paused, allow, window, readOnly, removalWindow, replaceAfter, replaceLimit, minMembers, moveAll, stopDependents, removeUnfenced, repairTries, alertAfter, upgrade",
  );
export type WrittenPolicy = v.InferOutput<ReturnType<typeof policySchema>>;

const metricsSchema = v.strictObject({
  textfile: v.pipe(
    promFile,
    about("A file for the textfile collector of node_exporter, replaced after each run."),
  ),
}, "a map with textfile");

const nodeNames = v.array(
  text("the name of a node, in quotes where it could be read as a number"),
  "a list of node names",
);

/** The options of an unknown plugin cannot be validated. */
const UNREAD: v.GenericSchema<unknown, Options> = v.custom<Options>(() => true);

/** The schema of a service. Without a plugin, its options are not validated. `written`: the value of `plugin:`. */
export const serviceSchema = (
  sections: readonly PolicySection[],
  plugin: Plugin | undefined,
  written = plugin?.name,
) =>
  v.strictObject({
    plugin: v.pipe(
      written === undefined ? text("the name of a plugin") : v.literal(written, written),
      about("The kind of service: the name of a plugin, or the path of your own plugin file."),
    ),
    members: v.pipe(
      nodeNames,
      v.minLength(1, "a list of at least one node name"),
      about("The nodes that should be members; usually 3 or 5."),
    ),
    existing: setting(
      flag,
      "The cluster exists, so never bootstrap it, even if no host has a trace of it. `init --from` sets this.",
      false,
    ),
    confirmedCopy: setting(
      text("the name that `quorate status` prints"),
      "The cluster is a copy of another one, and this config's `publish:`, hooks and backup targets are meant for the copy. `status` prints the value. Default: none.",
    ),
    spares: setting(nodeNames, "Nodes that replace a dead member automatically. Default: none."),
    version: setting(
      versionText,
      'The version that all members should run: "3.6" in quotes is any 3.6, and 3.6.17 only that one. Default: what they run.',
    ),
    options: setting(
      plugin === undefined ? UNREAD : optionsSchema(plugin.options),
      plugin === undefined ? "The plugin's options." : `The options of ${plugin.name}.`,
      {},
    ),
    nodeOptions: setting(
      v.record(
        name,
        plugin === undefined ? UNREAD : nodeOptionsSchema(plugin.options),
        "a map of node names to options",
      ),
      "Options that differ on single nodes, by node. In a path or a name, `{node}` stands for the node's name.",
    ),
    policy: setting(policySchema(sections), "Safety limits, timeouts and scheduled maintenance.", {}),
    publish: optional(publishSchema),
    inventory: optional(inventorySchema),
    provision: optional(provisionSchema),
    playbook: setting(
      text("a file such as ./playbook.ts", /^[^\s-].*\.ts$/),
      "Your own playbook, a TypeScript file; relative paths start at the config file's folder.",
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
  ca: setting(
    file,
    "The CA certificate for https connections to etcd, in PEM format. Default: the system's CAs.",
  ),
  cert: setting(file, "The client certificate for etcd, a file on the management node."),
  key: setting(file, "The private key of the client certificate."),
  prefix: setting(
    text("a prefix such as /quorate/lock/"),
    "The prefix of the keys in etcd. Two fleets with the same service names need different prefixes.",
    "/quorate/lock/",
  ),
}, "a map with the keys etcd, ttl, ca, cert, key, prefix");
export type WrittenLock = v.InferOutput<typeof lockSchema>;

/** The schema of the whole file, with these schemas for each node and each service. */
export const fileSchema = <N extends v.GenericSchema, S extends v.GenericSchema>(node: N, service: S) =>
  v.strictObject({
    version: v.pipe(v.literal(VERSION, `${VERSION}`), about("The version of the config format.")),
    ssh: setting(sshSchema, "How to reach the nodes. A node can have its own settings.", {}),
    lock: setting(lockSchema, "Leases in etcd that let several management nodes share the work."),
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
    metrics: setting(metricsSchema, "Metrics for Prometheus."),
    alerts: setting(alertsSchema, "Alerts about changes, and about the start and the end of an incident."),
  }, "a map with the keys version, nodes, services, ssh, lock, metrics and alerts");
