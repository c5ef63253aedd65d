/**
 * The questions of `quorate init --unattended`, in their order. Nothing is written here, on this machine or on a host.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { Adopting, From } from "../../features/adopt/adopt.ts";
import { checkSpares } from "../../features/adopt/spare_host.ts";
import { openDestination } from "../../features/backup/copy_target.ts";
import { backupsOf } from "../../features/backup/paths_of_service.ts";
import type { Chosen } from "../../config/config.ts";
import type { SetupProblem } from "../../playbook/contract/adopt.ts";
import { isFolder } from "../../features/schedule/machine.ts";
import { isOnShare } from "../../features/schedule/missing_folders.ts";
import { certificatesOf, unreadableCas } from "../../manager/config_review.ts";
import { messageOf } from "../../state/state_error.ts";
import { type Cli, EXIT, stateDir, UsageError } from "../cli.ts";
import { firstGiven, type FlagName, formatOf, isBucket, NONE } from "./flags.ts";
import { BadAnswer, type Interview } from "./interview.ts";

/** A private age key that is not stored yet. */
export interface NewKey {
  readonly path: string;
  readonly text: string;
}

/** How the hosts of spares are named and reached. */
interface Hosts {
  readonly fleet: Adopting["fleet"];
  /** Parses a host as the operator has written it. Throws a usage error if it is invalid. */
  read(text: string): From;
}

/** The folders of Debian's package, and of node_exporter's own examples. */
const TEXTFILE_FOLDERS = ["/var/lib/prometheus/node-exporter", "/var/lib/node_exporter/textfile_collector"];

/** Fills in the choices of the interview, as far as the service supports them. */
export async function askAll(
  interview: Interview,
  hosts: Hosts,
): Promise<{ readonly key: NewKey | undefined; readonly notes: readonly SetupProblem[] }> {
  const { plugin, policy } = interview.config().service;
  const mayChange = policy.readOnly === undefined;
  if (mayChange) await askSpares(interview, hosts);
  if (plugin.backup) await askBackups(interview);
  const key = interview.choices.copyTo && await askEncryption(interview);
  await askAlerts(interview);
  if (mayChange) {
    interview.choices = { ...interview.choices, defrag: plugin.defragments === true };
    await interview.settle({
      flag: "rebootWindow",
      text: "Window for reboots after updates, such as Sun 02:00-05:00 Europe/Berlin",
      fallback: NONE,
      read: ([rebootWindow]) => ({ rebootWindow }),
    });
  }
  await settleCa(interview);
  await askZones(interview);
  await interview.settle({
    flag: "drillEvery",
    text: `Interval of drills, such as 7d${key ? "; the private key then has to stay on this machine" : ""}`,
    fallback: NONE,
    read: ([every]) => ({ drill: { every, identity: key?.path } }),
  });
  const folder = TEXTFILE_FOLDERS.find(isFolder);
  await interview.settle({
    flag: "metrics",
    fallback: folder === undefined ? NONE : `${folder}/quorate.prom`,
    read: ([file]) => ({ metrics: pathOf(interview.cli, file) }),
  });
  return { key, notes: [...notesOn(interview)] };
}

/** Resolves a path. Expands `~`, because no shell has processed an answer from the terminal. */
const pathOf = ({ cwd, env }: Cli, written: string): string =>
  resolve(cwd, written.replace(/^~(?=\/)/, env["HOME"] ?? "~"));

function askSpares(interview: Interview, hosts: Hosts): Promise<void> {
  const { config } = interview.config();
  const parseSpare = (value: string) => {
    const [, host = "", address] = /^([^=]*)(?:=(.*))?$/s.exec(value) ?? [];
    try {
      return { ...hosts.read(host), address };
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      throw new BadAnswer(`cannot read ${value}: write [user@]host[:port]`);
    }
  };
  return interview.settle({
    flag: "spare",
    text: "Spare hosts that replace a dead member, or none",
    isList: true,
    async read(values) {
      const spares = await checkSpares(hosts.fleet, config, values.map(parseSpare));
      if (typeof spares === "string") throw new BadAnswer(spares, EXIT.failed);
      return { spares };
    },
  });
}

async function askBackups(interview: Interview): Promise<void> {
  const { cli, flags } = interview;
  await interview.settle({ flag: "backupEvery", fallback: "6h", read: ([backupEvery]) => ({ backupEvery }) });
  if (interview.choices.backupEvery === undefined) {
    interview.choices = { ...interview.choices, backupEvery: false };
    return;
  }
  const askOptional = (question: string, fallback: string): string | undefined => {
    const answer = interview.isInteractive ? interview.ask(question, fallback) : fallback;
    return answer === fallback ? undefined : answer;
  };
  const bucket = (url: string) => {
    const file = flags.s3Credentials ??
      interview.ask("File that contains AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    const endpoint = flags.s3Endpoint ?? askOptional("URL of the S3 server", "AWS");
    // Copy AWS_REGION into the config, because scheduled runs do not have this shell's variables.
    const region = flags.s3Region ?? Deno.env.get("AWS_REGION") ?? askOptional("Region", "us-east-1");
    return { url, credentialsFile: pathOf(cli, file), ...endpoint && { endpoint }, ...region && { region } };
  };
  await interview.settle({
    flag: "copyTo",
    text:
      "Off-site target for backups: ssh://USER@HOST/PATH, s3://BUCKET/PREFIX, the path of a mounted share, or none",
    read: (urls) => ({ copyTo: urls.map((url) => isBucket(url) ? bucket(url) : url) }),
    test: (chosen) => listTargets(interview, chosen),
  });
}

/** Lists the copy targets, which proves their login and path. Only the first backup proves that they can be written to. */
async function listTargets({ cli, flags }: Interview, chosen: Chosen): Promise<void> {
  const state = stateDir(cli, flags);
  const backups = backupsOf(chosen, state, cli.ssh);
  if (backups === undefined) return;
  for (const target of backups.policy.copyTo ?? []) {
    const { url } = target;
    if (url.startsWith("/") && !existsSync(url) && await isOnShare(url, state)) continue;
    try {
      await using destination = await openDestination(backups, target);
      await destination.list();
    } catch (error) {
      throw new BadAnswer(`${url} cannot be used: ${messageOf(error)}`, EXIT.failed);
    }
  }
}

async function askEncryption(interview: Interview): Promise<NewKey | undefined> {
  const { cli, flags, file } = interview;
  let key: NewKey | undefined;
  const withNewKey = async (written: string) => {
    const path = pathOf(cli, written);
    if (existsSync(path) || path === pathOf(cli, file)) {
      throw new BadAnswer(`${path} is in use; name a new file for the private key`);
    }
    const { generateIdentity, identityToRecipient } = await import("age-encryption");
    const identity = await generateIdentity();
    const recipient = await identityToRecipient(identity);
    key = { path, text: `# public key: ${recipient}\n${identity}\n` };
    return { encryptTo: [...interview.choices.encryptTo ?? [], recipient] };
  };
  const defaultKeyPath = `~/quorate-${interview.config().service.name}.key`;
  await interview.settle({
    flag: "encryptTo",
    ...flags.newKey === undefined &&
      {
        text: "Encryption of the copies: an age public key, new to generate a key pair, or none",
        fallback: "new",
      },
    isList: true,
    read(values) {
      if (values.join() === "new" && interview.isInteractive) {
        return withNewKey(interview.ask("File for the private key", defaultKeyPath));
      }
      if (values.some((value) => /^AGE-SECRET-KEY-/i.test(value))) {
        throw new BadAnswer("that is a private key; give its public key, which starts with age1");
      }
      return { encryptTo: values };
    },
  });
  await interview.settle({ flag: "newKey", read: ([written]) => withNewKey(written) });
  return key;
}

function askAlerts(interview: Interview): Promise<void> {
  const { cli, flags } = interview;
  return interview.settle({
    flag: "alert",
    text: "Receiver of alerts: the URL of a webhook, the absolute path of a program, or none",
    read(values) {
      const programs = values.filter((value) => value.startsWith("/"));
      const webhooks = values.filter((value) => /^https?:\/\//.test(value) && URL.canParse(value));
      const [webhook] = webhooks;
      if (programs.length + webhooks.length < values.length) {
        throw new BadAnswer("a receiver is an http or https URL, or the absolute path of a program");
      }
      if (programs.length > 1 || webhooks.length > 1) {
        throw new BadAnswer("give at most one webhook and one program");
      }
      const format = webhook && (flags.alertFormat ?? formatOf(webhook));
      const routingKeyFile = format === "pagerduty"
        ? pathOf(
          cli,
          flags.routingKeyFile ?? interview.ask("File that contains the integration key of PagerDuty"),
        )
        : undefined;
      return {
        alerts: { webhook, format, routingKeyFile, command: programs.length > 0 ? programs : undefined },
      };
    },
  });
}

function settleCa(interview: Interview): Promise<void> {
  const { cli } = interview;
  return interview.settle({
    flag: "ca",
    read([folder]) {
      const { config, service } = interview.config();
      if (certificatesOf(config, service) === undefined) {
        throw new BadAnswer(`${service.name} has no certificates that Quorate can renew`);
      }
      return { ca: pathOf(cli, folder) };
    },
    test({ config }) {
      const [unreadable] = unreadableCas(config, cli.cwd);
      return unreadable === undefined
        ? Promise.resolve()
        : Promise.reject(new BadAnswer(unreadable.said.message));
    },
  });
}

function askZones(interview: Interview): Promise<void> {
  const names = interview.config().config.nodes.map(({ name }) => name);
  return interview.settle({
    flag: "zone",
    text: `Zones of ${names.join(", ")}, each as NODE=ZONE`,
    fallback: NONE,
    isList: true,
    read(values) {
      const zones = new Map<string, string>();
      for (const value of values) {
        const [, node = "", zone] = /^([^=]+)=(.+)$/.exec(value) ?? [];
        if (zone === undefined || !names.includes(node)) {
          throw new BadAnswer(
            `cannot read ${value}: write NODE=ZONE, where NODE is one of ${names.join(", ")}`,
          );
        }
        if (zones.has(node)) throw new BadAnswer(`${node} has two zones`);
        zones.set(node, zone);
      }
      const nodesWithoutZone = names.filter((name) => !zones.has(name));
      if (nodesWithoutZone.length > 0) {
        throw new BadAnswer(`give the zone of ${nodesWithoutZone.join(", ")} as well`);
      }
      return { zones: Object.fromEntries(zones) };
    },
  });
}

/** Notes about flags that had no effect, and about choices that protect less than they seem to. */
function* notesOn(interview: Interview): Generator<SetupProblem> {
  const { flags, choices: { copyTo = [], encryptTo, drill, alerts } } = interview;
  const { service } = interview.config();
  const unused: readonly (readonly [isUnused: boolean, names: readonly FlagName[], why: string])[] = [
    [
      service.policy.readOnly !== undefined && !flags.spare?.includes(NONE),
      ["spare"],
      "the service is read-only",
    ],
    [service.policy.readOnly !== undefined, ["rebootWindow"], "the service is read-only"],
    [copyTo.length === 0 && !flags.copyTo?.includes(NONE), ["copyTo"], "no backups are taken"],
    [copyTo.length === 0, ["newKey", "encryptTo"], "only copies are encrypted, and there are none"],
    [
      copyTo.every((value) => typeof value === "string"),
      ["s3Credentials", "s3Endpoint", "s3Region"],
      "no copy goes to S3",
    ],
    [alerts?.webhook === undefined, ["alertFormat"], "there is no webhook"],
    [alerts?.routingKeyFile === undefined, ["routingKeyFile"], "the format is not pagerduty"],
  ];
  for (const [isUnused, names, why] of unused) {
    const flag = isUnused ? firstGiven(flags, names) : undefined;
    if (flag !== undefined) {
      yield { kind: "note", evidence: `${flag} was ignored, because ${why}`, unblock: "review the config" };
    }
  }
  for (const target of copyTo) {
    const host = typeof target === "string" ? URL.parse(target)?.hostname.replace(/^\[|\]$/g, "") : undefined;
    const member = service.members.find((node) => node.host === host || node.address === host);
    if (member === undefined) continue;
    yield {
      kind: "note",
      evidence:
        `the copies on ${member.name} are lost together with the cluster, because that host is a member`,
      unblock: "add a target at another site to policy.backup.copyTo",
    };
  }
  if (drill !== undefined && drill.identity === undefined && encryptTo !== undefined) {
    yield {
      kind: "note",
      evidence: "scheduled drills cannot decrypt the copies",
      unblock: "set policy.drill.identity to the file with the private key",
    };
  }
}
