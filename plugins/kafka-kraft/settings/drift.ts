/**
 * Finds the properties of a member that differ from `settings` in the config.
 *
 * @module
 */
import { type Drift, type Member, type NodeFacts, type Observation, quote, type Settings } from "quorate";
import { detailsOf } from "../details.ts";
import { type KafkaKraftOptions, nodeIdIn } from "../options.ts";
import { SERVERS } from "./bootstrap_servers.ts";
import { isStatic } from "../static/ids.ts";
import { outdatedList } from "../static/voter_list.ts";

export const NODE_ID = "node.id";

/** The id on the disk of a latched member, if its properties have another one. An installer may number the hosts by their position. */
export function identityDrift(facts: NodeFacts | undefined): Settings {
  const { latch, data, settings } = facts ?? {};
  const disk = data?.identity;
  if (typeof latch !== "object" || typeof disk !== "object" || data?.state !== "present") return {};
  const id = nodeIdIn(disk.memberId);
  const isOwn = id === nodeIdIn(latch.memberId);
  return isOwn && (settings?.[NODE_ID] ?? id) !== id ? { [NODE_ID]: id } : {};
}

/** The part of the node check that reads these properties, and the mark of an unfinished change. */
export function settingsCheck({ config, settings }: KafkaKraftOptions): string {
  const file = quote(config);
  const keys = Object.keys(settings).map(quote).join(" ");
  return `[ ! -e "/var/lib/quorate/$service/former-settings" ] || tell restartDue yes\n` +
    (keys === "" ? "" : `[ ! -e ${file} ] || ask managed 0 kafka_lines_of ${file} ${keys}\n`);
}

/** Kafka reads the file only when it starts. After an interrupted change, the file does not show what is in effect. */
export function controllerDrift(
  facts: NodeFacts,
  { health }: Member,
  seen: Observation,
  options: KafkaKraftOptions,
): Drift {
  const there = facts.settings;
  const version = facts.view?.version;
  const { restartDue, former, staticQuorum } = detailsOf(facts);
  if (there === undefined) return { settings: {} };
  const differing = [
    ...Object.entries(options.settings).filter(([key, value]) => restartDue || there[key] !== value),
    ...isStatic(seen) ? Object.entries(outdatedList(facts, seen)) : [],
  ];
  const isHealthy = health === "healthy";
  // A follower that cannot reach the leader does not know whether the quorum is static.
  const isConverted = isHealthy && options.convertStaticQuorum && !staticQuorum &&
    facts.view?.members !== undefined;
  return {
    settings: restartDue && differing.length === 0 ? { restart: "due" } : Object.fromEntries(differing),
    // These need no restart: the end of an unfinished upgrade, the id, and the end of a conversion.
    firstStart: isHealthy && former !== undefined && version !== undefined ? { release: version } : {
      ...identityDrift(facts),
      ...isConverted && there["controller.quorum.voters"] && !(SERVERS in there) &&
        { [SERVERS]: "the voters" },
    },
  };
}
