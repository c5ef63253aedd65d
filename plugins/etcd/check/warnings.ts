/**
 * Warnings about a node's etcd: its version, the binary of its next start, and its settings.
 *
 * @module
 */
import {
  compareVersions,
  minorOf,
  type Notice,
  parseVersion,
  type ServiceView,
  type Version,
  versionText,
} from "quorate";
import { ONE_AT_A_TIME } from "../restart_advice.ts";
import { type EtcdOptions, tlsFor } from "../options.ts";
import { forceNewClusterSource } from "../settings/force_new_cluster.ts";
import { movedDataEvidence } from "../settings/data_dir_moved.ts";
import { LISTEN_CLIENT, LISTEN_PEER } from "../settings/desired_settings.ts";
import {
  configFileOf,
  type EtcdSettings,
  flagged,
  flagOf,
  IN_LATER_FILE,
  shadowed,
} from "../settings/sources.ts";
import { etcdSettings } from "../settings/table.ts";
import { tableNameOf } from "../settings/table_names.ts";
import { layoutProblem } from "../settings/nested_data.ts";
import { etcdFaults } from "../versions/advisories.ts";
import { crlWarnings } from "../versions/crl.ts";
import { ignoredBy, rejectedBy } from "../versions/settings.ts";

/** `installed` is the version of the binary that the next start runs. */
export const etcdNotices = (
  view: ServiceView | undefined,
  installed: string | undefined,
  settings: EtcdSettings | undefined,
  options: EtcdOptions,
  former?: string,
): readonly Notice[] => [
  ...etcdFaults.notices(view),
  ...pendingVersionNotices(view?.version, installed),
  ...rollbackNotices(view, installed, former),
  ...(settings === undefined ? [] : settingNotices(installed ?? view?.version, settings, options)),
];

function effectOfNextStart(running: Version, installed: Version): string {
  if (minorOf(running) === minorOf(installed)) return "runs it";
  if (minorOf(running) < minorOf(installed)) return "is an upgrade of this member";
  return "is a downgrade, which etcd refuses unless the downgrade was enabled first";
}

function pendingVersionNotices(runs: string | undefined, installed: string | undefined): readonly Notice[] {
  const now = parseVersion(runs);
  const next = parseVersion(installed);
  if (now === undefined || next === undefined || compareVersions(now, next) === 0) return [];
  const effect = effectOfNextStart(now, next);
  const both = `etcd ${versionText(now)} is running, but ${versionText(next)} is installed`;
  return [{ code: "version", certainty: "proven", text: `${both}: the next start ${effect}` }];
}

/** Returns a notice for a member that was upgraded and is not healthy. */
function rollbackNotices(
  view: ServiceView | undefined,
  installed: string | undefined,
  former: string | undefined,
): readonly Notice[] {
  const now = parseVersion(installed);
  const old = parseVersion(former);
  if (view === undefined || view.linearizable === "yes") return [];
  if (now === undefined || old === undefined || compareVersions(now, old) <= 0) return [];
  return [{
    code: "version",
    certainty: "proven",
    text: `etcd ${versionText(now)} does not serve. If that lasts longer than policy.joinTimeout while ` +
      `another member runs ${old[0]}.${old[1]}, \`quorate apply\` rolls this member back to ` +
      versionText(old),
  }];
}

/** Why the next start of `program` would fail or do harm. */
export function startFaults(
  program: string | undefined,
  settings: EtcdSettings,
  options: EtcdOptions,
): readonly string[] {
  const { unit, envFile } = options;
  const version = parseVersion(program);
  const forced = forceNewClusterSource(settings, options);
  const mismatch = movedDataEvidence(settings, options);
  const rejected = version === undefined ? [] : rejectedBy(version, settings);
  return [
    forced &&
    `at its next start etcd would remove all other members and serve alone: remove ${forced.setting} from ${forced.file}`,
    mismatch === undefined ? undefined : `at its next start etcd would not find its data: ${mismatch}`,
    ...shadowed(settings).map((key) =>
      `etcd will not start again: ${flagText(unit, settings, key)}, and ${envFile} sets ${key}; ` +
      `remove ${key} from ${envFile}`
    ),
    ...rejected.map(({ setting, evidence, unblock }) =>
      `etcd will not start again with ${setting}: ${evidence}; ${unblock}`
    ),
  ].filter((text) => text !== undefined);
}

function settingNotices(
  program: string | undefined,
  settings: EtcdSettings,
  options: EtcdOptions,
): readonly Notice[] {
  const version = parseVersion(program);
  const layout = layoutProblem(settings, options);
  const ignored = version === undefined ? [] : ignoredBy(version, settings).map((problem) => problem.setting);
  const texts = [
    ...startFaults(program, settings, options),
    layout && `this member cannot be removed: ${layout.evidence}; ${layout.unblock}`,
    ...crlWarnings(program, settings),
    ignored.length === 0 ? undefined : `etcd ${program} ignores ${ignored.join(", ")}`,
    ...unwantedClientCa(settings, options),
    ...overriddenCa(options),
  ];
  return [
    ...texts.filter((text) => text !== undefined).map((text): Notice => ({
      code: "unit",
      certainty: "proven",
      text,
    })),
    ...overriddenByLaterFile(settings, options),
    ...overriddenByFlag(settings, options),
    ...plainPeersByFlag(settings, options).map((text): Notice => ({
      code: "unit",
      certainty: "proven",
      text,
      effect: { does: "restarts" },
    })),
  ];
}

const flagText = (unit: string, settings: EtcdSettings, key: string): string =>
  `${unit} passes ${flagOf(key)}=${flagged(settings, key)}`;

/**
 * Warns if `options.env` overrides the trusted CA. `init --from` may write that variable into the config,
 * where it stays after a later change of `options.tls`.
 */
function overriddenCa(options: EtcdOptions): readonly string[] {
  const tls = tlsFor(options, "clients");
  const file = options.env.ETCD_TRUSTED_CA_FILE;
  if (tls === undefined || file === undefined || file === tls.ca) return [];
  if (file === "none" && !tls.clientCertAuth) return [];
  return [
    `etcd does not check clients against options.tls.ca (${tls.ca}), because options.env has ETCD_TRUSTED_CA_FILE: ${file}. ` +
    "Give both keys the same path",
  ];
}

/** A flag overrides the variable, so Quorate cannot turn TLS on for this member's peers. */
function plainPeersByFlag(settings: EtcdSettings, options: EtcdOptions): readonly string[] {
  const urls = flagged(settings, "ETCD_LISTEN_PEER_URLS");
  const enablesTls = options.configureMembers && tlsFor(options, "peers") !== undefined;
  if (!enablesTls || !urls?.startsWith("http:")) return [];
  return [
    `peers connect without TLS, because ${options.unit} passes --listen-peer-urls=${urls}: move that flag into ${options.envFile} ` +
    `as ETCD_LISTEN_PEER_URLS, and restart etcd (${ONE_AT_A_TIME}). The next run then turns TLS on`,
  ];
}

/**
 * The settings of the config that a later environment file overrides. URL lists are compared only by their
 * scheme, because hosts may use other addresses.
 */
function overriddenByLaterFile(settings: EtcdSettings, options: EtcdOptions): readonly Notice[] {
  if (!options.configureMembers || configFileOf(settings) !== undefined) return [];
  const later = (key: string): string | undefined => settings[IN_LATER_FILE + key];
  const isPlain = (key: string, side: "peers" | "clients"): boolean =>
    tlsFor(options, side) !== undefined && later(key)?.includes("https:") === false;
  const isOverridden = (key: string): boolean =>
    !etcdSettings.isSame(tableNameOf(key), later(key) ?? options.env[key], options.env[key]);
  const keys = Object.keys(options.env).filter(isOverridden);
  if (isPlain(LISTEN_PEER, "peers")) keys.push(LISTEN_PEER);
  if (isPlain(LISTEN_CLIENT, "clients")) keys.push(LISTEN_CLIENT);
  return [...new Set(keys)].map((key) =>
    overridden(
      key,
      options,
      `the config's ${key} has no effect, because ${options.unit} reads another file after ${options.envFile} that sets it. ` +
        `Move that line into ${options.envFile}; \`systemctl cat ${options.unit}\` lists the files`,
    )
  );
}

/** The settings of the config that a flag overrides. Quorate edits no flags. */
function overriddenByFlag(settings: EtcdSettings, options: EtcdOptions): readonly Notice[] {
  const { configureMembers, env, unit } = options;
  if (!configureMembers || configFileOf(settings) !== undefined) return [];
  const differing = Object.entries(env).filter(([key, wanted]) =>
    !etcdSettings.isSame(tableNameOf(key), flagged(settings, key) ?? wanted, wanted)
  );
  return differing.map(([key, wanted]) => ({
    ...overridden(
      key,
      options,
      `${flagText(unit, settings, key)}, but the config asks for ${wanted}: remove the flag from the unit ` +
        `and from the files that the unit reads. Then restart etcd (${ONE_AT_A_TIME}). Quorate can then set the variable`,
    ),
    effect: { does: "restarts" },
  }));
}

/** With `notInEffect`, the notice takes the place of the engine's general warning about that setting. */
const overridden = (key: string, { env }: EtcdOptions, text: string): Notice => ({
  ...key in env ? { code: "notInEffect", about: tableNameOf(key) } : { code: "unit" },
  certainty: "proven",
  text,
});

function unwantedClientCa(
  settings: EtcdSettings,
  { configureMembers, env, tls }: EtcdOptions,
): readonly string[] {
  if (!configureMembers || configFileOf(settings) !== undefined) return [];
  const requiresCertificates = tls?.clientCertAuth === false && env.ETCD_TRUSTED_CA_FILE === undefined &&
    (settings.ETCD_TRUSTED_CA_FILE ?? "") !== "";
  return !requiresCertificates ? [] : [
    "ETCD_TRUSTED_CA_FILE is set, so clients need a certificate although the config says clientCertAuth: false. To accept clients without a certificate, set " +
    "ETCD_TRUSTED_CA_FILE: none under options.env. `quorate apply` then restarts the members one at a time",
  ];
}
