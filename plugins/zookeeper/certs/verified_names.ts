/**
 * Which names a server requires in the certificates of the other servers. That depends on its release and its settings.
 *
 * - Outside FIPS mode, `ZKTrustManager` accepts a peer's IP address or its host name. For an incoming connection, only a
 *   reverse DNS lookup gives that name, and 3.10 makes none by default.
 * - FIPS mode is the default since 3.9.0. Up to 3.9.5, it verifies no name.
 * - Since 3.9.6, FIPS mode uses Java's own verification (`SSLContextAndOptions`). That needs the listed host for an outgoing
 *   connection, and the IP address for an incoming one.
 *
 * A server opens the connection to the leader itself. So a join proves the outgoing direction, but not the incoming
 * one, which an election needs. Quorate does not test reverse DNS in advance.
 *
 * @module
 */
import { below, type NodeFacts, parseVersion, type Settings } from "quorate";
import type { ZooKeeperOptions } from "../options.ts";
import { valueOn } from "../settings/given.ts";
import { flagValue } from "../settings/java_flags.ts";

/** An omitted direction is not verified. */
export interface VerifiedNames {
  /** `host`: the name or address in the list of servers. */
  readonly outgoing?: "host" | "ip-or-name";
  /** `ip`: as an alternative name. `ip-or-cn`: a certificate without alternative names may have it as its common name. */
  readonly incoming?: "ip" | "ip-or-cn" | "ip-or-name";
}

/** Looks up a setting of one server. */
export type SettingOf = (key: string) => string | undefined;

/** The settings of a node after these changes. zoo.cfg overrides the flags of Java. A stopped server counts as having those of the options. */
export function settingsOn(
  facts: Pick<NodeFacts, "running" | "settings" | "details"> | undefined,
  { jvm }: Pick<ZooKeeperOptions, "jvm">,
  changes: Settings = {},
): SettingOf {
  const flags = facts?.running === undefined ? jvm.split(" ") : [];
  return (key) => changes[key] ?? valueOn(facts, key) ?? flagValue(flags, key);
}

/** What a server that uses TLS verifies. Undefined if its release is unknown. */
export function verifiedNames(release: string | undefined, settingOf: SettingOf): VerifiedNames | undefined {
  const version = parseVersion(release);
  if (version === undefined) return undefined;
  const isOn = (key: string, byDefault: boolean): boolean =>
    (settingOf(key) ?? String(byDefault)).toLowerCase() === "true";
  if (!isOn("ssl.quorum.hostnameVerification", true)) return {};

  const isFips = !below(version, [3, 8, 2]) && isOn("fips-mode", !below(version, [3, 9, 0]));
  if (isFips && below(version, [3, 9, 6])) return {};
  const outgoing = isFips ? "host" : "ip-or-name";

  const asksForCertificate = settingOf("ssl.quorum.clientAuth")?.toLowerCase() !== "none";
  const verifiesClients = below(version, [3, 9, 4]) || isOn("ssl.quorum.clientHostnameVerification", true);
  if (!asksForCertificate || !verifiesClients) return { outgoing };
  if (isFips) return { outgoing, incoming: "ip" };

  const hasLookupSetting = !below(version, version[1] === 8 ? [3, 8, 6] : [3, 9, 5]);
  const looksUp = !hasLookupSetting || isOn("ssl.quorum.allowReverseDnsLookup", below(version, [3, 10, 0]));
  return { outgoing, incoming: looksUp ? "ip-or-name" : "ip-or-cn" };
}
