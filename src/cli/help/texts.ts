/**
 * What the help and the man page say of each command.
 *
 * @module
 */

export interface CommandHelp {
  /** The usage that follows `quorate NAME`. */
  readonly usage: string;
  /** A one-line description without a full stop, which is added where it is printed as a sentence. */
  readonly brief: string;
  /** Each example's arguments after `quorate`, and what it does. */
  readonly examples: readonly (readonly [line: string, what: string])[];
}

export const manual = {
  plan: {
    usage: "[-o text|json|yaml|sh] [--detailed-exitcode] [--allow KINDS] [SERVICE...]",
    brief: "Show what apply would change",
    examples: [
      ["plan", "all services"],
      ["plan -v", "with every step and its command"],
      ["plan metadata -o sh > runbook.sh", "the commands of one service, to run by hand"],
      [
        "plan -q --detailed-exitcode",
        "exit codes for scripts: 0 nothing to do, 2 changes, 3 refused, 4 quorum lost",
      ],
    ],
  },
  apply: {
    usage:
      "[-o text|json] [--wait] [--retry] [--allow KINDS] [--plan ID [--record-only|--withdraw]] [--jitter DURATION] [--parallel N] [--deadline DURATION] [SERVICE...]",
    brief: "Make the members match the config, one safe change at a time",
    examples: [
      ["apply", "all services; prints nothing when there is nothing to do"],
      ["apply metadata -v", "one service, with each command"],
      ["apply -o json", "one event per line"],
      ["apply metadata --allow add,remove", "approves work that policy.allow does not list"],
      ["apply metadata --plan 3f9a1c07b2e4", "makes exactly the changes of that plan, now"],
      ["apply metadata --plan 3f9a1c07b2e4 --record-only", "leaves that plan to the scheduler"],
      ["apply --wait", "for scripts: waits for a scheduled run instead of exiting with 5"],
    ],
  },
  watch: {
    usage: "[-o text|json] [--every DURATION] [--listen ADDRESS] [--cron] [SERVICE...]",
    brief: "Keep running, and run apply when a member exits or the config changes",
    examples: [
      ["watch", "all services, until SIGTERM"],
      ["watch --listen 9463", "also serve the status page, /metrics and /healthz on loopback"],
      ["watch --cron", "in a crontab line, without root"],
    ],
  },
  failback: {
    usage: "[-o text|json] [--dry-run] SERVICE",
    brief: "Switch back from spares to the configured members",
    examples: [["failback metadata", "after the dead host has come back"]],
  },
  maintain: {
    usage:
      "NODE|SERVICE [--for DURATION] [--reason TEXT] [--extend] [--done] [--pause] [--resume] [--dry-run] [-o text|json] [-- COMMAND...]",
    brief: "Take a node out of service safely, or pause a service",
    examples: [
      ["maintain n2 --for 4h --reason firmware", "stops its members, if each quorum can spare them"],
      ["maintain n2 --done", "starts the members of n2, and waits until they are healthy"],
      [
        "maintain n2 -- apt-get -y upgrade",
        "stops the members, runs a command on n2, and starts the members again",
      ],
      ["maintain metadata --pause --for 2h --reason restore", "stops no member; Quorate changes nothing"],
      ["maintain metadata --resume", "ends that pause"],
    ],
  },
  reboot: {
    usage: "[--if-needed] [--dry-run] [-o text|json] [NODE...]",
    brief: "Reboot hosts in turn, leaders last",
    examples: [
      ["reboot", "all members and spares; continues an interrupted reboot"],
      ["reboot --if-needed", "only hosts on which an update requires a reboot"],
    ],
  },
  restart: {
    usage: "SERVICE [--dry-run] [-o text|json]",
    brief: "Restart the members in turn, the leader last",
    examples: [["restart metadata", "only while all members are healthy"]],
  },
  "move-leader": {
    usage: "SERVICE [NODE] [--dry-run] [-o text|json]",
    brief: "Transfer leadership to another member",
    examples: [["move-leader metadata n3", "makes n3 the leader"]],
  },
  wait: {
    usage: "[--timeout DURATION] [SERVICE...]",
    brief: "Wait until services match the config and are healthy",
    examples: [[
      "wait metadata --timeout 5m",
      "for scripts: exits with 0 on success, or with 5 after the timeout",
    ]],
  },
  endpoints: {
    usage: "SERVICE [-o FORMAT]",
    brief: "Print the client addresses of a service",
    examples: [
      ["endpoints metadata", "one address a line"],
      ["endpoints metadata -o etcdctl", "the value of --endpoints"],
    ],
  },
  inventory: {
    usage: "SERVICE",
    brief: "Print the members as an Ansible inventory",
    examples: [["inventory metadata > members.yml", "for the next run of your installer"]],
  },
  status: {
    usage: "[-o text|json|yaml|html] [--check] [SERVICE...]",
    brief: "Show members, nodes and problems",
    examples: [
      ["status", "all services"],
      ["status --check", "for monitoring: 3 needs an operator, 4 clients affected, 5 pending"],
      ["status -o html > status.html", "a self-contained status page"],
      ["status metadata -o json", "one service, for a program"],
    ],
  },
  audit: {
    usage: "[--from HOST] [-o text|json|yaml|html] [SERVICE...]",
    brief: "Show what a failure would do, or how to end an outage; read-only",
    examples: [
      ["audit --from db1", "the cluster on db1, without a config; if it is down, the way back"],
      ["audit -v", "all services of the config, with every finding"],
      ["audit -o html > audit.html", "a self-contained report"],
      [
        "audit -o json",
        "exit codes: 0 none of these, 2 unprotected, 1 incomplete, 3 dangerous, 4 quorum lost",
      ],
    ],
  },
  hosts: {
    usage: "[-o text|json|yaml]",
    brief: "Check that every host can be managed",
    examples: [
      ["hosts", "lists each problem with its fix; exits with 3 if a host cannot be managed"],
      ["hosts -o json", "for a program"],
    ],
  },
  snapshots: {
    usage: "[-o text|json|yaml] [SERVICE...]",
    brief: "List the snapshots on this machine, and the backup copies",
    examples: [
      ["snapshots", "age, size, revision and checksum; names damaged files"],
      ["snapshots metadata -o json", "one service, for a program"],
    ],
  },
  backup: {
    usage: "SERVICE [--dry-run] [-o text|json]",
    brief: "Take a backup now, verify it, and copy it",
    examples: [
      ["backup metadata", "it is never deleted automatically"],
      ["backup metadata -v", "with each command"],
    ],
  },
  drill: {
    usage: "[--identity FILE] [--report FILE] [--live] [-o text|json] [SERVICE...]",
    brief: "Test the backups, spares, CA and alerts, and write a report",
    examples: [
      ["drill --identity key.txt", "changes no member; exit codes: 0 passed, 1 failed, 5 not proven"],
      ["drill metadata --live", "also transfers leadership and rebuilds a follower; 3 if that is refused"],
    ],
  },
  defrag: {
    usage: "SERVICE [--dry-run] [-o text|json]",
    brief: "Defragment all members now, one at a time",
    examples: [
      ["defrag metadata --dry-run", "shows the plan"],
      ["defrag metadata", "only while all members are healthy; the leader comes last"],
    ],
  },
  certs: {
    usage:
      "[renew|rotate|client|untrack] [SERVICE...] [PHASE|NAME] [--dry-run] [--clients-ready] [--out DIR] [--without-cn] [-o text|json]",
    brief: "List, renew and issue certificates, or rotate the CA",
    examples: [
      ["certs", "all certificates on the nodes, with their expiry"],
      ["certs renew metadata", "renew now, even if all certificates have expired"],
      ["certs rotate metadata trust", "the first of three phases: trust, reissue, drop"],
      ["certs client metadata app", "write a key and a certificate to ./app"],
      ["certs untrack metadata app", "send no alert when that certificate expires"],
    ],
  },
  ca: {
    usage: "init DIR [--name NAME] [--lifetime DURATION]",
    brief: "Create a certificate authority on this machine",
    examples: [["ca init pki", "then set options.tls.issue to { ca: pki }"]],
  },
  rebuild: {
    usage: "SERVICE NODE [--yes] [--dry-run] [-o text|json]",
    brief: "Replace one member's data with a copy from the others",
    examples: [
      ["rebuild metadata n3 --dry-run", "shows the plan"],
      [
        "rebuild metadata n3",
        "if the other members hold the quorum, renames the data on n3; then n3 rejoins",
      ],
      ["rebuild metadata n4", "if n4 has another cluster's data, shows it, asks at a terminal, and keeps it"],
      ["rebuild metadata n3 --yes", "also confirms what a static Kafka quorum asks for"],
    ],
  },
  recover: {
    usage: "SERVICE [--gone NODE...] [--from NODE] [--dry-run] [--yes-lose-writes] [-o text|json|sh]",
    brief: "Start a new cluster from a surviving disk, after the quorum is lost",
    examples: [
      ["recover metadata --dry-run", "shows the plan, and which writes may be lost"],
      [
        "recover metadata --gone n2 --gone n3",
        "recovers after a confirmation, if n2 and n3 are gone for good",
      ],
    ],
  },
  restore: {
    usage:
      "SERVICE [--snapshot FILE] [--identity FILE] [--gone NODE...] [--from NODE] [--foreign] [--dry-run] " +
      "[--yes-lose-writes] [-o text|json|sh]",
    brief: "Start a new cluster from a snapshot",
    examples: [
      ["restore metadata --dry-run", "the newest snapshot: shows the plan, and what is lost"],
      ["restore metadata --identity key.txt", "the newest snapshot, which may be an encrypted backup copy"],
      ["restore metadata --snapshot /root/snapshot.db", "restores this file, after you confirm the plan"],
    ],
  },
  bootstrap: {
    usage: "SERVICE [--despite BACKUP] [-o text|json]",
    brief: "Start an empty cluster although backups of the service exist",
    examples: [["bootstrap metadata", "names the newest backup, asks for confirmation, and applies"]],
  },
  "accept-rollback": {
    usage: "SERVICE [--dry-run]",
    brief: "Accept older data that you restored by hand",
    examples: [[
      "accept-rollback metadata",
      "ends the alert on all management nodes; old backups expire again",
    ]],
  },
  forget: {
    usage: "SERVICE --cluster-id ID [--yes]",
    brief: "Forget a cluster that you destroyed on purpose",
    examples: [
      [
        "forget metadata --cluster-id cdf818194e3a8c32",
        "asks for confirmation; refuses if the cluster may still exist",
      ],
    ],
  },
  edit: {
    usage: "[FILE]",
    brief: "Edit the config, and see the plan before it takes effect",
    examples: [
      ["edit", "opens a draft in $VISUAL, $EDITOR or vi"],
      ["edit -c /etc/quorate/conf.d payments.yaml", "one file of a folder"],
    ],
  },
  validate: {
    usage: "[--effective]",
    brief: "Check the config without connecting to a host",
    examples: [
      ["validate", "exits with 78 if there is an error"],
      ["validate -c other.yaml", "another file"],
      ["validate --effective", "prints the config with its defaults"],
    ],
  },
  explain: {
    usage: "NODE|RULE|KEY|CASE|TERM [--from HOST] [--node NODE] [-o text|json|yaml|sh] [SERVICE]",
    brief: "Diagnose a node, or explain a rule, a key, a case or a term",
    examples: [
      ["explain n3", "what differs on n3, and what its member logs"],
      ["explain 10.0.0.13 --from 10.0.0.11", "the same without a config"],
      ["explain S19", "a rule named in a refusal, and what to do"],
      ["explain policy.joinTimeout", "a key of the config, with its default"],
      ["explain add --node n4", "the steps that would add n4"],
      ["explain fence", "a term; `explain glossary` prints all"],
    ],
  },
  simulate: {
    usage: "[SERVICE] [--seeds N] [--seed S]",
    brief: "Test the config on simulated hosts that fail at random",
    examples: [
      ["simulate", "1000 runs with the first service"],
      ["simulate metadata --seeds 100000", "more runs, with one service"],
      ["simulate --seed 37", "one run again, with everything that happened"],
    ],
  },
  journal: {
    usage: "[INCIDENT|RUN|SERVICE] [--since TIME] [-n N] [-f] [-o text|json|markdown]",
    brief: "Show incidents, and what earlier runs did",
    examples: [
      ["journal", "the newest incidents, and the runs that changed something or failed"],
      ["journal -o markdown", "the newest incident, for a post-mortem"],
      ["journal 20260131-140502", "one incident, given its id"],
      ["journal 3f9a", "the steps of one run, given the first characters of its id"],
      ["journal metadata -n 1", "the newest incident and run of a service"],
      ["journal --since 7d", "the last week"],
      ["journal --follow", "follows the runs that are in progress"],
    ],
  },
  schedule: {
    usage: "install|show|remove [--every TIME] [--with systemd|cron|watch] [--listen ADDRESS] [--dry-run]",
    brief: "Run apply from a timer, or watch as a service",
    examples: [
      ["schedule install", "every minute; shows the files that it writes"],
      ["schedule install --with watch --listen 9463", "a service with a status page"],
      ["schedule install --every 5m --dry-run", "only shows the files"],
      ["schedule show", "the next run, and how the last one ended"],
      ["schedule remove", "deletes the files that schedule install wrote"],
    ],
  },
  alert: {
    usage: "--test",
    brief: "Send a test alert",
    examples: [["alert --test", "to the webhook and the alert command in the config"]],
  },
  init: {
    usage: "[--from HOST [--option NAME=VALUE] [--unattended]] [--service PLUGIN] [FILE]",
    brief: "Write a config; with --from, that of an existing cluster",
    examples: [
      ["init", "writes ./quorate.yaml"],
      ["init /etc/quorate/quorate.yaml", "writes the config to the root user's default path"],
      ["init --service zookeeper", "for zookeeper instead of etcd"],
      ["init --from root@n1", "for the cluster on n1, even if it is down; changes no host"],
      [
        "init --from root@n1 --unattended",
        "also asks for spares, a target for backups, and a receiver of alerts",
      ],
    ],
  },
  playbook: {
    usage: "NAME",
    brief: "Print a built-in playbook, to read or to change",
    examples: [
      ["playbook etcd", "shows the order of every case"],
      ["playbook zookeeper-static > my.ts", "a file to change, for `playbook: ./my.ts` in the config"],
    ],
  },
  check: {
    usage: "FILE",
    brief: "Check a playbook or a plugin of your own",
    examples: [
      ["check playbook.ts", "runs every case with sample members"],
      ["check -c quorate.yaml playbook.ts", "with the members and options of your service"],
      ["check plugin.ts --on t1,t2,t3,t4", "plays the cases on four empty hosts"],
      ["check plugin.ts --on t1 --answers", "shows what the plugin reads there"],
    ],
  },
  types: {
    usage: "[DIR]",
    brief: "Prepare a folder for writing playbooks in any editor",
    examples: [["types", "this folder"], ["types /etc/quorate", "the folder of the config"]],
  },
  man: {
    usage: "",
    brief: "Print this manual",
    examples: [
      ["man", "shows the manual; prints roff format if the output is piped"],
      ["man > /usr/local/share/man/man1/quorate.1", "for `man quorate`"],
    ],
  },
  schema: {
    usage: "",
    brief: "Print the JSON Schema of the config, for editors",
    examples: [["schema > quorate.schema.json", "for `# yaml-language-server: $schema=quorate.schema.json`"]],
  },
  completion: {
    usage: "bash|zsh|fish",
    brief: "Print a completion script",
    examples: [
      ["completion bash > /etc/bash_completion.d/quorate", "for all users"],
      ["completion zsh > ~/.zfunc/_quorate", "in a folder of $fpath"],
      ["completion fish > ~/.config/fish/completions/quorate.fish", ""],
    ],
  },
} as const satisfies Readonly<Record<string, CommandHelp>>;

export type CommandName = keyof typeof manual;

export const purpose = "Keeps the members of quorum services in line with one config file, over SSH.";
