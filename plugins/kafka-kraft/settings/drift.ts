/**
 * Finds the properties of a member that differ from `settings` in the config.
 *
 * @module
 */
import { type Drift, type Member, type NodeFacts, type Observation, quote, type Settings } from "quorate";
import { autoJoinAtLatch } from "../auto_join/steps.ts";
import { detailsOf } from "../details.ts";
import { type KafkaKraftOptions, nodeIdIn } from "../options.ts";
import { SERVERS } from "./bootstrap_servers.ts";
import { isStatic } from "../static/ids.ts";
import { outdatedList } from "../static/voter_list.ts";

export const NODE_ID = "node.id";

/**
 * The node id on the disk of a latched member, if its properties have a different id. That happens if an
 * installer numbers the hosts by their position.
 */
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
  const reportUnfinished = '[ ! -e "/var/lib/quorate/$service/former-settings" ] || tell restartDue yes\n';
  if (keys === "") return reportUnfinished;
  const readKeys = `[ ! -e ${file} ] || ask managed 0 kafka_lines_of ${file} ${keys}\n`;
  return reportUnfinished + readKeys;
}

/** Kafka reads the file only when it starts. After an interrupted change, the file does not show what is in effect. */
export function controllerDrift(
  facts: NodeFacts,
  member: Member,
  seen: Observation,
  options: KafkaKraftOptions,
): Drift {
  const current = facts.settings;
  if (current === undefined) return { settings: {} };
  const { restartDue } = detailsOf(facts);
  const differing = Object.entries(options.settings).filter(([key, value]) =>
    restartDue || current[key] !== value
  );
  if (isStatic(seen)) differing.push(...Object.entries(outdatedList(facts, seen)));
  const needsOnlyRestart = restartDue && differing.length === 0;
  return {
    settings: needsOnlyRestart ? { restart: "due" } : Object.fromEntries(differing),
    firstStart: {
      // A latch is not renewed for this setting alone, because a start script may write the file again at each start.
      ...facts.latch === "none" && autoJoinAtLatch({ name: facts.node }, seen),
      ...driftWithoutRestart(facts, member, options),
    },
  };
}

/** What can be corrected without a restart: an unfinished upgrade, a wrong node.id, and bootstrap servers after a conversion. */
function driftWithoutRestart(facts: NodeFacts, { health }: Member, options: KafkaKraftOptions): Settings {
  if (health !== "healthy") return identityDrift(facts);
  const { view, settings = {} } = facts;
  const { former: formerRelease, staticQuorum } = detailsOf(facts);
  if (formerRelease !== undefined && view?.version !== undefined) return { release: view.version };

  // A follower that cannot reach the leader does not know whether the quorum is static.
  const isConverted = options.convertStaticQuorum && !staticQuorum && view?.members !== undefined;
  const hasOnlyStaticList = Boolean(settings["controller.quorum.voters"]) && !(SERVERS in settings);
  return { ...identityDrift(facts), ...isConverted && hasOnlyStaticList && { [SERVERS]: "the voters" } };
}
