/**
 * The checks that a schema cannot express: names that must exist, hosts that must differ, and risky settings.
 *
 * @module
 */
import type { HostNode } from "../model/facts/node.ts";
import type { Policy } from "../model/facts/observation.ts";
import { quorumOf } from "../model/quorum/quorum.ts";
import type { Plugin } from "../playbook/contract/define_plugin.ts";
import type { NodeConfig, ServiceConfig } from "./config.ts";
import { isMap } from "./unknown_keys.ts";
import { nearest } from "../model/advice/did_you_mean.ts";
import type { WrittenLock } from "./schema.ts";
import { badKey, badValue, type ConfigFinding, type Place, type Said } from "./source_positions.ts";

/** Reports an unknown plugin. */
export function* pluginProblem(
  plugin: unknown,
  plugins: readonly Plugin[],
  place: Place,
): Generator<ConfigFinding> {
  const names = plugins.map((p) => p.name);
  if (typeof plugin !== "string" || names.includes(plugin) || isFile(plugin)) return;
  yield {
    place,
    said: {
      message: `there is no plugin "${plugin}"`,
      expected: `${
        names.length === 1 ? names[0] : `one of ${names.join(", ")}`
      }, or a file such as ./my-service.ts`,
      didYouMean: nearest(plugin, names),
    },
  };
}

/** Reports a `version:` for a service that Quorate cannot upgrade. */
export function* upgradeProblem(
  { plugin: { name, upgrades }, playbook }: Pick<ServiceConfig, "plugin" | "playbook">,
  place: Place,
): Generator<ConfigFinding> {
  const lacksCase = playbook !== undefined && playbook.cases.upgrade === undefined;
  if (upgrades === true && !lacksCase) return;
  const message = upgrades === true
    ? "the playbook does not define the upgrade case"
    : `the plugin ${name} cannot upgrade members`;
  yield {
    place,
    on: "key",
    said: {
      message,
      expected: "no version:",
      hint: "upgrade the members by other means; Quorate accepts any version that they run",
    },
  };
}

/** Reports an invalid etcd or incomplete credentials under `lock:`. */
export function* lockProblems({ etcd, cert, key }: WrittenLock, services: unknown): Generator<ConfigFinding> {
  const place = ["lock", "etcd"];
  const all = isMap(services) ? services : {};
  if (typeof etcd === "string") {
    const names = Object.keys(all);
    const service = all[etcd];
    if (service === undefined) {
      yield {
        place,
        said: {
          message: `${etcd} is not under services:`,
          expected: "the name of an etcd service in this file, or a list of URLs",
          didYouMean: nearest(etcd, names),
        },
      };
    } else if (isMap(service) && service.plugin !== "etcd") {
      yield badValue(place, `${etcd} is no etcd`, "an etcd service, or a list of URLs");
    } else if (!compacts(service)) {
      yield {
        severity: "warning",
        place,
        said: {
          message:
            `${etcd} never deletes old revisions, and the leases add two revisions per service in each run`,
          hint:
            'options: { env: { ETCD_AUTO_COMPACTION_RETENTION: "1" } } on that service keeps only the revisions of the last hour',
        },
      };
    }
  } else {
    for (const [i, url] of etcd.entries()) {
      if (URL.canParse(url)) continue;
      yield badValue([...place, i], `${url} is no URL`, "one such as https://10.0.0.1:2379");
    }
    if (new Set(etcd.map((url) => url.startsWith("https:"))).size > 1) {
      yield badValue(place, "these URLs mix http and https", "all of one kind");
    }
  }
  if ((cert === undefined) !== (key === undefined)) {
    const [there, missing] = cert === undefined ? ["key", "cert"] : ["cert", "key"];
    yield badKey(["lock", there], `${there} needs ${missing} as well`, "both or none");
  }
}

/** Whether an etcd service of the config compacts its history automatically. */
const compacts = (service: unknown): boolean =>
  isMap(service) && isMap(service.options) && isMap(service.options.env) &&
  service.options.env.ETCD_AUTO_COMPACTION_RETENTION !== undefined;

/** Whether `plugin:` or `playbook:` names a file rather than a built-in. */
export const isFile = (name: string): boolean => name.endsWith(".ts");

/** Each suggestion compares a name with all nodes, so one file gets at most this many suggestions. */
const SUGGESTIONS = 10;

/** Returns a function that makes the error for a member that is not among these nodes. */
export function unknownNodeIn(nodes: ReadonlySet<string>): (name: string) => Said {
  const expected = `one of ${[...nodes].slice(0, 12).join(", ")}${nodes.size > 12 ? ", …" : ""}`;
  let suggested = 0;
  return (name) => ({
    message: `${name} is not under nodes:`,
    expected,
    didYouMean: suggested++ < SUGGESTIONS ? nearest(name, nodes) : undefined,
  });
}

/** Reports members that are not nodes, or are listed twice. For a list of spares, `taken` is the list of members. */
export function* memberProblems(
  members: unknown,
  nodes: ReadonlySet<string>,
  unknownNode: (name: string) => Said,
  place: Place,
  taken: unknown = [],
): Generator<ConfigFinding> {
  if (!Array.isArray(members)) return;
  const seen = new Set<string>();
  const voters = new Set<unknown>(Array.isArray(taken) ? taken : []);
  for (const [i, member] of members.entries()) {
    if (typeof member !== "string") continue;
    if (voters.has(member)) {
      yield badValue(
        [...place, i],
        `${member} is both a member and a spare`,
        "a node that is not under members:",
      );
    } else if (seen.has(member)) {
      yield badValue([...place, i], `${member} is named twice`, "each node once");
    } else if (!nodes.has(member)) {
      yield { place: [...place, i], said: unknownNode(member) };
    }
    seen.add(member);
  }
}

/** Reports two nodes on one machine, whose failure would cost two votes. */
export function* sameHosts(nodes: readonly NodeConfig[]): Generator<ConfigFinding> {
  const hosts = new Map<string, string>();
  const addresses = new Map<string, string>();
  for (const { name, host, address, ssh } of nodes) {
    const login = `${host.toLowerCase()} port ${ssh.port ?? 22}`;
    const sameHost = hosts.get(login);
    const sameAddress = addresses.get(address.toLowerCase());
    if (sameHost !== undefined) {
      yield badValue(
        ["nodes", name, "host"],
        `${sameHost} and ${name} are the same host: ${login}`,
        "a different host, or at least a different ssh port",
      );
    } else if (sameAddress !== undefined) {
      yield badValue(
        ["nodes", name, address === host ? "host" : "address"],
        `${sameAddress} and ${name} have the same address: ${address}`,
        "a separate address for each node on the service's network",
      );
    }
    if (sameHost === undefined) hosts.set(login, name);
    if (sameAddress === undefined) addresses.set(address.toLowerCase(), name);
  }
}

/** Loopback and wildcard addresses, at which every host reaches itself. */
const LOOPBACK = /^(?:localhost\.?|127\.[\d.]+|::1|0\.0\.0\.0|::)$/i;

/**
 * Reports a member with a loopback address, such as a management node that is listed as localhost. The other members would
 * reach themselves there. It is allowed if all members are on one host.
 */
export function* ownAddresses(
  services: readonly { readonly members: readonly HostNode[] }[],
): Generator<ConfigFinding> {
  const reported = new Set<string>();
  for (const { members } of services) {
    const own = members.filter(({ address }) => LOOPBACK.test(address));
    if (own.length === members.length) continue;
    for (const { name, host, address } of own.filter((node) => !reported.has(node.name))) {
      reported.add(name);
      yield badValue(
        ["nodes", name, address === host ? "host" : "address"],
        `at ${address}, every other member would reach itself instead of ${name}`,
        `an address of ${name} on the service's network, set with the key host or address`,
      );
    }
  }
}

/** The warnings of `validate` and `plan` about the size and the policy of a service. */
export function* warnings(
  name: string,
  size: number,
  policy: Policy,
  place: Place,
): Generator<ConfigFinding> {
  const warn = (at: Place, message: string, hint: string): ConfigFinding => ({
    severity: "warning",
    place: [...place, ...at],
    said: { message, hint },
  });
  if (size < 3) {
    yield warn(
      ["members"],
      `${name} loses its quorum if any one member fails`,
      "three members tolerate one failure",
    );
  } else if (size % 2 === 0) {
    yield warn(
      ["members"],
      `${size} members survive the loss of ${quorumOf(size, size).margin}, the same as a cluster of ${
        size - 1
      }`,
      "an odd number is usual",
    );
  }
  if (policy.stabilizeMs === 0) {
    yield warn(["policy", "stabilize"], "changes follow each other without a pause", "5s is the default");
  }
  if (policy.stabilizeMs >= policy.deadlineMs) {
    yield warn(
      ["policy", "stabilize"],
      "each run would end before it can confirm that a change is stable",
      "stabilize has to be shorter than deadline",
    );
  }
  if (policy.backup === false) {
    yield warn(
      ["policy", "backup"],
      `no snapshot is taken before a change to the service ${name}`,
      "remove the backup setting to get snapshots",
    );
  }
}
