/**
 * Since ZooKeeper 3.10, a server's line can have its TLS port after a second semicolon. Quorate writes lines without it, and
 * the server would then stop serving TLS clients.
 *
 * @module
 */
import { advise, type Change, type Observation, type Refusal } from "quorate";
import { detailsOf } from "../details.ts";
import { isStatic, type ZooKeeperOptions } from "../options.ts";

export const hasTlsPort = (serverLine: string): boolean => /;[^;]*;\s*\S/.test(serverLine);

export const LISTED_TLS_PORT = {
  evidence: "its server.N line has a TLS port, which Quorate would omit when it writes the list of servers",
  unblock: advise(
    { workOn: "one member at a time, while all others serve" },
    ":",
    { unset: ["the TLS port", "its server.N line (with `reconfig` in a dynamic ensemble)"] },
    ",",
    { set: "secureClientPort", in: "its zoo.cfg" },
    "and",
    { restart: "it" },
  ),
} as const;

/** Refuses a change that would write a list without the TLS ports (S22). */
export function listedTlsPortForbids(
  options: ZooKeeperOptions,
  change: Change,
  seen: Observation,
): Refusal | undefined {
  const startsNewEnsemble = change.case === "restore" || (change.case === "recover" && !change.decided);
  if (startsNewEnsemble) return recoveryForbids(options, seen);
  const joins = change.case === "add" || change.case === "replace";
  const changesFiles = change.case === "remove" || (change.case === "repairConfig" && !change.latchOnly);
  const writesList = joins || (isStatic(options) && changesFiles);
  if (!writesList) return undefined;
  const node = seen.members.find(({ health, node = "" }) =>
    health === "healthy" && detailsOf(seen.nodes[node]).tlsPortInList
  )?.node;
  if (node === undefined) return undefined;
  return {
    rule: "S22",
    evidence: `${node}: ${LISTED_TLS_PORT.evidence}`,
    unblock: LISTED_TLS_PORT.unblock,
    effect: { does: "restarts" },
    reason: { kind: "unsupported", what: "tlsPortInList", node },
    preconditions: [{ kind: "changedByHand", what: "tlsPortInList", node }],
  };
}

/** A recovery writes a new list, and the settings of the config. So the TLS port only has to be among those. */
function recoveryForbids(options: ZooKeeperOptions, seen: Observation): Refusal | undefined {
  if (options.clientTls || options.settings.secureClientPort !== undefined) return undefined;
  const node = Object.values(seen.nodes).find((facts) => detailsOf(facts).tlsPortInList)?.node;
  if (node === undefined) return undefined;
  return {
    rule: "S22",
    evidence: `${node}: ${LISTED_TLS_PORT.evidence}`,
    unblock: advise({ set: "secureClientPort to that port under options.settings" }, "and", { again: true }),
    reason: { kind: "unsupported", what: "tlsPortInList", node },
    preconditions: [{ kind: "configured", key: "options.settings.secureClientPort" }],
  };
}
