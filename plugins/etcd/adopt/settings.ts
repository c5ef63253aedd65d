/**
 * Compares the settings of existing members with each other, and with those that Quorate would write.
 *
 * @module
 */
import { type HostNode, mayBeSecret, type SetupProblem, type WrittenOptions } from "quorate";
import { type EtcdOptions, peerUrl } from "../options.ts";
import { etcdOptions } from "../options_spec.ts";
import { etcdDrift } from "../settings/drift.ts";
import { hasTrait } from "../settings/table.ts";
import type { HostWithEtcd } from "./discovery.ts";
import type { MemberHost } from "./host_options.ts";
import type { Tls } from "./tls.ts";

const ALLOWED_KEY = new RegExp(etcdOptions.env.keys);

/** `options.env`: the settings that all members share, so that new members get them too. */
export function sharedSettings(hosts: readonly HostWithEtcd[]): Pick<Tls, "env" | "problems"> {
  const valuesOf = (key: string): readonly string[] => hosts.map(({ etcd }) => etcd.settings[key] ?? "");
  // ETCD_AUTH_TOKEN holds only the kind of the tokens, and the paths of their keys.
  const isSecret = (key: string): boolean =>
    key !== "ETCD_AUTH_TOKEN" && valuesOf(key).some((value) => mayBeSecret(key, value));
  const isShared = (key: string): boolean => new Set(valuesOf(key)).size === 1 && valuesOf(key)[0] !== "";

  const allKeys = new Set(hosts.flatMap(({ etcd }) => Object.keys(etcd.settings)));
  const keys = [...allKeys].filter((key) => ALLOWED_KEY.test(key) && !hasTrait(key, "notAdopted")).sort();
  const publicKeys = keys.filter((key) => !isSecret(key));
  return {
    env: Object.fromEntries(publicKeys.filter(isShared).map((key) => [key, valuesOf(key)[0] ?? ""])),
    problems: [
      ...omissionNotes(publicKeys.filter((key) => !isShared(key)), "differ between members"),
      ...omissionNotes(keys.filter(isSecret), "may be secret"),
    ],
  };
}

const omissionNotes = (keys: readonly string[], why: string): readonly SetupProblem[] =>
  keys.length === 0 ? [] : [{
    kind: "note",
    evidence: `these settings are not in this config, because they ${why}: ${keys.join(", ")}`,
    actionable: false,
    unblock: "if new members need one of these settings, put it under options.env",
  }];

/** The options as the plugin will read them. */
export const optionsOf = (
  written: WrittenOptions,
  tls: EtcdOptions["tls"],
  { autoTls }: Tls,
  env: Readonly<Record<string, string>>,
): EtcdOptions => ({
  unit: String(written.unit),
  dataDir: String(written.dataDir),
  envFile: String(written.envFile),
  clientPort: Number(written.clientPort ?? etcdOptions.clientPort.default),
  peerPort: Number(written.peerPort ?? etcdOptions.peerPort.default),
  user: "",
  binary: "",
  configureMembers: true,
  env,
  ...(autoTls === undefined ? {} : { autoTls }),
  ...(tls === undefined ? {} : { tls }),
});

/** Returns a note that lists the settings which differ from these options. Adoption leaves them unchanged. */
export function driftOf(
  hosts: readonly MemberHost[],
  optionsOn: (host: MemberHost) => EtcdOptions,
): readonly SetupProblem[] {
  const differing = hosts.flatMap((host) => {
    const { name, etcd, peer, member } = host;
    const options = optionsOn(host);
    if (etcd === undefined || peer === undefined) return [];
    const node: HostNode = { name, host: peer.host, address: peer.host, labels: {} };
    const drift = etcdDrift(options, { settings: etcd.checkedSettings }, node, {
      peerUrls: member?.peerUrls ?? [peerUrl(node, options)],
    });
    const urls = drift.peerUrl === undefined ? [] : ["the peer URLs in the member list"];
    return [...Object.keys(drift.settings), ...urls].map((setting) => ({ setting, name }));
  });
  if (differing.length === 0) return [];
  const differences = [...Map.groupBy(differing, (entry) => entry.setting)].map(([setting, entries]) =>
    `${setting} on ${entries.map((entry) => entry.name).join(", ")}`
  );
  return [{
    kind: "note",
    evidence:
      "some settings of the members differ from this config, so Quorate leaves those settings unchanged (configureMembers: " +
      `false): ${differences.join("; ")}`,
    actionable: false,
    unblock: "if Quorate should change them, set configureMembers: true, and look at `quorate plan` first",
  }];
}
