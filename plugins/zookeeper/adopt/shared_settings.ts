/**
 * The keys of zoo.cfg and the flags of Java that all servers share. The config has them, so that new servers get them too.
 *
 * @module
 */
import { mayBeSecret, type SetupProblem, type Wishes } from "quorate";
import { PLAIN } from "../options.ts";
import { zookeeperOptions } from "../options_spec.ts";
import { SAMPLE } from "../settings/drift.ts";
import { OWN_FLAGS } from "../settings/first_start.ts";
import { FORCE_SNAPSHOTS } from "../settings/forced_snapshots.ts";
import { type FoundServer, onlyByTls } from "./server.ts";

const ALLOWED_KEY = new RegExp(zookeeperOptions.settings.keys);
/** These keys need files on the host, so new servers get them only if clients have no other port. */
const CLIENT_TLS_KEY = /^(ssl\.(?!quorum\.)|secureClientPort|client\.portUnification$)/;

const hint = (evidence: string, unblock: string): SetupProblem => ({
  kind: "note",
  evidence,
  unblock,
  actionable: false,
});

/** `options.settings`, with notes on what it leaves out. */
export function sharedSettings(
  servers: readonly FoundServer[],
  wishes: Wishes,
): { readonly settings: FoundServer["settings"]; readonly notes: readonly SetupProblem[] } {
  const keys = new Set(servers.flatMap(({ settings }) => Object.keys(settings)));
  // If clients can connect only over TLS, the option `clientPort` already has the secure port.
  if (servers.some(onlyByTls)) keys.delete("secureClientPort");
  const allowed = [...keys].filter((key) => ALLOWED_KEY.test(key)).sort();
  const byReason = Map.groupBy(allowed, (key) => whyLeftOut(key, servers));
  const shared = (byReason.get(undefined) ?? [])
    .map((key) => [key, servers[0]?.settings[key] ?? ""] as const)
    .filter(([key, value]) => SAMPLE[key] !== value);

  const notes: SetupProblem[] = [];
  if (shared.length > 0 && wishes.configureMembers !== "false") {
    notes.push(hint(
      "`settings` has what all servers share in zoo.cfg. Nodes that join get the same. If somebody changes one of these " +
        "in zoo.cfg, the next apply changes it back and restarts that server",
      "change settings in this config, not in zoo.cfg. To leave the settings of existing members unchanged, set configureMembers: false",
    ));
  }
  for (const [reason, omitted] of byReason) {
    if (reason === undefined) continue;
    notes.push(hint(
      `these settings are not in this config, because they ${reason}: ${omitted.join(", ")}`,
      "if new servers need one of these settings, write it into their zoo.cfg, or put it under options.settings",
    ));
  }
  return { settings: Object.fromEntries(shared), notes: [...notes, ...secretFlagNotes(servers)] };
}

function whyLeftOut(key: string, servers: readonly FoundServer[]): string | undefined {
  const values = servers.map(({ settings }) => settings[key]);
  const isOfHost = CLIENT_TLS_KEY.test(key) && !servers.some(onlyByTls);
  if (isOfHost || values.some((value = "") => mayBeSecret(key, value))) {
    return "are secret or specific to one host";
  }
  if (new Set(values).size > 1) return "differ between servers";
  if (values.every((value) => value && PLAIN.test(value))) return undefined;
  return "have a value that is empty, or has spaces or other characters that options.settings does not allow";
}

/** `options.jvm`. */
export function sharedFlags(servers: readonly FoundServer[]): string {
  const shared = servers[0]?.flags.filter((flag) => servers.every(({ flags }) => flags.includes(flag))) ?? [];
  return shared.filter((flag) => ![...OWN_FLAGS, FORCE_SNAPSHOTS].includes(flag) && !isSecretFlag(flag)).join(
    " ",
  );
}

function secretFlagNotes(servers: readonly FoundServer[]): readonly SetupProblem[] {
  const secret = servers.flatMap(({ flags }) => flags).filter(isSecretFlag);
  if (secret.length === 0) return [];
  const names = [...new Set(secret.map((flag) => flag.split("=")[0]))].join(", ");
  return [
    hint(
      `these flags of Java are not in this config, because they may be secret: ${names}`,
      "if new servers need one of these flags, put it into their unit",
    ),
  ];
}

function isSecretFlag(flag: string): boolean {
  const [name = "", ...value] = flag.split("=");
  return value.length > 0 && mayBeSecret(name, value.join("="));
}
