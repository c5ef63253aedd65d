/**
 * Derives the config that manages existing controllers without changing them.
 *
 * @module
 */
import * as q from "quorate";
import type { Adopt, Discovered, FoundHost, SetupProblem, Wishes } from "quorate";
import checkShell from "../check/check.sh" with { type: "text" };
import { launch } from "../launch.ts";
import { nodeIdIn } from "../options.ts";
import { kafkaKraftOptions as spec } from "../options_spec.ts";
import { keysShell } from "../settings/table.ts";
import { controllerOn, hostIn, sought } from "./discovery.ts";
import installationShell from "./installation.sh" with { type: "text" };
import probeShell from "./probe.sh" with { type: "text" };

export const adoptControllers: Adopt = q.adoptWith({
  probe: [
    q.launchVariables({ process: "java", launch }, probeShell),
    keysShell,
    checkShell,
    installationShell,
    probeShell,
  ].join("\n"),
  runs: (asks) => q.processesOf(asks).length > 0,
  unsupportedRelease(asks, wishes) {
    const one = q.findProcess("", asks, sought, wishes);
    const jar = "kind" in one ? undefined : q.outputOf(asks[`jar.${one.pid}`]);
    // Confluent Platform 7.8 is Kafka 3.8.
    const old = /kafka-clients-(3\.[0-8]\.\d+|7\.[0-8]\.\d+(?=-c))/.exec(jar ?? "")?.[1];
    return old === undefined ? undefined : {
      evidence: `release ${old} cannot answer Quorate's requests`,
      unblock: q.advise({ upgrade: "to Kafka 3.9 or Confluent Platform 7.9 first" }),
    };
  },
  unread: q.advise(
    { fix: "the reported error" },
    ".",
    { note: "Quorate asks each controller on its controller listener" },
  ),
  read,
});

const OPTIONS = ["unit", "config", "dataDir", "home", "user", "listener", "port"] as const;

const noBackups = (home: string): SetupProblem => ({
  kind: "note",
  evidence: "Quorate takes no backups of Kafka's metadata, because Kafka has no supported way to restore one",
  unblock:
    `keep what you need to create it again: the output of \`kafka-topics --describe\`, \`kafka-configs --describe\` and \`kafka-acls --list\`. These tools are in ${home}/bin`,
});

function read(found: readonly FoundHost[], wishes: Wishes): Discovered {
  const stops: SetupProblem[] = [];
  const hosts = found.map(({ name, asks, member }) => {
    const result = asks && controllerOn(name, asks, wishes);
    if (result !== undefined) stops.push(..."kind" in result ? [result] : result.stops);
    const controller = result === undefined || "kind" in result ? undefined : result;
    const id = member === undefined ? controller?.id : nodeIdIn(member.id);
    return { ...controller, name, id, address: hostIn(member?.peerUrls[0]) ?? controller?.address };
  });
  const options = OPTIONS.flatMap((key) => {
    const value = wishes[key] ??
      q.sameOn(hosts, (host) => host.options?.[key], (values) => stops.push(differingOption(key, values)));
    return value === undefined || value === spec[key].default ? [] : [[key, value] as const];
  });
  const ids = hosts.flatMap(({ name, id }) => id?.match(spec.ids.values) ? [[name, id] as const] : []);
  const home = hosts.find((host) => host.options)?.options?.home ?? spec.home.default;
  const unit = hosts.flatMap((host) => host.options?.unit ?? [])[0] ?? spec.unit.default;
  const limits = q.withoutOwnUnit(
    "Kafka",
    hosts.flatMap(({ withoutUnit }) => withoutUnit ? { ...withoutUnit, unit } : []),
  );
  const isKnown = hosts.some((host) => host.options !== undefined);
  return {
    addresses: hosts.map((host) => host.address),
    options: isKnown ? [{ ...Object.fromEntries(options), ids: Object.fromEntries(ids) }] : [],
    problems: isKnown && stops.length === 0
      ? [...limits, ...hosts.flatMap((host) => host.notes ?? []), noBackups(home)]
      : stops,
    peers: [...new Set(hosts.flatMap((host) => host.peers ?? []))],
  };
}

function differingOption(key: string, values: string): SetupProblem {
  const orLink = (key === "config" || key === "home") &&
    q.advise({ give: ["them", "a link at one path"] }, "and", { addFlags: `--option ${key}=PATH` });
  return {
    kind: "stop",
    evidence: `the hosts differ in \`${key}\`: ${values}`,
    unblock: q.advise({ give: ["all hosts", "the same value"] }, "or", orLink),
  };
}
