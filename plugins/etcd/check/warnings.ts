/**
 * Warnings about a node's etcd: its version, the binary of its next start, and its settings.
 *
 * @module
 */
import { compareVersions, minorOf, type Notice, parseVersion, type ServiceView, versionText } from "quorate";
import { ONE_AT_A_TIME } from "../restart_advice.ts";
import { type EtcdOptions, tlsFor } from "../options.ts";
import { aloneBy } from "../settings/force_new_cluster.ts";
import { movesBy } from "../settings/data_dir_moved.ts";
import { LISTEN_CLIENT, LISTEN_PEER } from "../settings/desired_settings.ts";
import {
  configFileOf,
  type EtcdSettings,
  flagged,
  flagOf,
  IN_LATER_FILE,
  shadowed,
} from "../settings/sources.ts";
import { layoutProblem } from "../settings/nested_data.ts";
import { etcdFaults } from "../versions/advisories.ts";
import { crlWarnings } from "../versions/crl.ts";
import { ignoredBy, rejectedBy } from "../versions/settings.ts";

/** `installed`: the program that the next start runs. */
export const etcdNotices = (
  view: ServiceView | undefined,
  installed: string | undefined,
  told: EtcdSettings | undefined,
  options: EtcdOptions,
  former?: string,
): readonly Notice[] => [
  ...etcdFaults.notices(view),
  ...exchangeNotices(view?.version, installed),
  ...formerNotices(view, installed, former),
  ...(told === undefined ? [] : settingNotices(installed ?? view?.version, told, options)),
];

function exchangeNotices(runs: string | undefined, installed: string | undefined): readonly Notice[] {
  const [now, next] = [parseVersion(runs), parseVersion(installed)];
  if (now === undefined || next === undefined || compareVersions(now, next) === 0) return [];
  const what = minorOf(now) === minorOf(next)
    ? "runs it"
    : minorOf(now) < minorOf(next)
    ? "is an upgrade of this member"
    : "is a downgrade, which etcd refuses unless the downgrade was enabled first";
  const both = `etcd ${versionText(now)} is running, but ${versionText(next)} is installed`;
  return [{ code: "version", certainty: "proven", text: `${both}: the next start ${what}` }];
}

/** A member that was upgraded and is not healthy. */
function formerNotices(
  view: ServiceView | undefined,
  installed: string | undefined,
  former: string | undefined,
): readonly Notice[] {
  const [now, old] = [parseVersion(installed), parseVersion(former)];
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
  told: EtcdSettings,
  options: EtcdOptions,
): readonly string[] {
  const { unit, envFile } = options;
  const version = parseVersion(program);
  const alone = aloneBy(told, options);
  const moves = movesBy(told, options);
  const ends = version === undefined ? [] : rejectedBy(version, told);
  return [
    alone &&
    `at its next start etcd would remove all other members and serve alone: remove ${alone.setting} from ${alone.file}`,
    moves === undefined ? undefined : `at its next start etcd would not find its data: ${moves}`,
    ...shadowed(told).map((key) =>
      `etcd will not start again: ${passes(unit, told, key)}, and ${envFile} sets ${key}; ` +
      `remove ${key} from ${envFile}`
    ),
    ...ends.map(({ setting, evidence, unblock }) =>
      `etcd will not start again with ${setting}: ${evidence}; ${unblock}`
    ),
  ].filter((text) => text !== undefined);
}

function settingNotices(
  program: string | undefined,
  told: EtcdSettings,
  options: EtcdOptions,
): readonly Notice[] {
  const version = parseVersion(program);
  const layout = layoutProblem(told, options);
  const ignored = version === undefined ? [] : ignoredBy(version, told).map((one) => one.setting);
  const texts = [
    ...startFaults(program, told, options),
    layout && `this member cannot be removed: ${layout.evidence}; ${layout.unblock}`,
    ...crlWarnings(program, told),
    ignored.length === 0 ? undefined : `etcd ${program} ignores ${ignored.join(", ")}`,
    ...overriddenByLaterFile(told, options),
    ...unwantedClientCa(told, options),
    ...overriddenCa(options),
  ];
  const needRestart = [...overriddenByFlag(told, options), ...plainPeersByFlag(told, options)];
  return [
    ...texts.filter((text) => text !== undefined).map((text): Notice => ({
      code: "unit",
      certainty: "proven",
      text,
    })),
    ...needRestart.map((text): Notice => ({
      code: "unit",
      certainty: "proven",
      text,
      effect: { does: "restarts" },
    })),
  ];
}

const passes = (unit: string, told: EtcdSettings, key: string): string =>
  `${unit} passes ${flagOf(key)}=${flagged(told, key)}`;

/** `init --from` may write this variable into the config, where it outlives a later change of `options.tls`. */
function overriddenCa(options: EtcdOptions): readonly string[] {
  const [tls, file] = [tlsFor(options, "clients"), options.env.ETCD_TRUSTED_CA_FILE];
  if (tls === undefined || file === undefined || file === tls.ca) return [];
  if (file === "none" && !tls.clientCertAuth) return [];
  return [
    `etcd does not check clients against options.tls.ca (${tls.ca}), because options.env has ETCD_TRUSTED_CA_FILE: ${file}. ` +
    "Give both keys the same path",
  ];
}

/** A flag overrides the variable, so Quorate cannot turn TLS on for this member's peers. */
function plainPeersByFlag(told: EtcdSettings, options: EtcdOptions): readonly string[] {
  const urls = flagged(told, "ETCD_LISTEN_PEER_URLS");
  return !options.configureMembers || tlsFor(options, "peers") === undefined || !urls?.startsWith("http:")
    ? []
    : [
      `peers connect without TLS, because ${options.unit} passes --listen-peer-urls=${urls}: move that flag into ${options.envFile} ` +
      `as ETCD_LISTEN_PEER_URLS, and restart etcd (${ONE_AT_A_TIME}). The next run then turns TLS on`,
    ];
}

/** The settings of the config that have no effect. Of a list of URLs only the scheme counts, because hosts may name other addresses. */
function overriddenByLaterFile(told: EtcdSettings, options: EtcdOptions): readonly string[] {
  if (!options.configureMembers || configFileOf(told) !== undefined) return [];
  const later = (key: string): string | undefined => told[IN_LATER_FILE + key];
  const isPlain = (key: string, side: "peers" | "clients"): boolean =>
    tlsFor(options, side) !== undefined && later(key)?.includes("https:") === false;
  const keys = [
    ...Object.entries(options.env).flatMap(([key, wanted]) => (later(key) ?? wanted) === wanted ? [] : key),
    ...isPlain(LISTEN_PEER, "peers") ? [LISTEN_PEER] : [],
    ...isPlain(LISTEN_CLIENT, "clients") ? [LISTEN_CLIENT] : [],
  ];
  return [...new Set(keys)].map((key) =>
    `the config's ${key} has no effect, because ${options.unit} reads another file after ${options.envFile} that sets it. ` +
    `Move that line into ${options.envFile}; \`systemctl cat ${options.unit}\` lists the files`
  );
}

/** Where the config is not what a member does, and Quorate leaves it so. */
function overriddenByFlag(told: EtcdSettings, options: EtcdOptions): readonly string[] {
  const { configureMembers, env, unit } = options;
  if (!configureMembers || configFileOf(told) !== undefined) return [];
  const overridden = Object.entries(env).filter(([key, wanted]) => (flagged(told, key) ?? wanted) !== wanted);
  return overridden.map(([key, wanted]) =>
    `${passes(unit, told, key)}, but the config asks for ${wanted}: remove the flag from the unit ` +
    `and from the files that the unit reads. Then restart etcd (${ONE_AT_A_TIME}). The next run sets the matching ETCD_* variable`
  );
}

function unwantedClientCa(
  told: EtcdSettings,
  { configureMembers, env, tls }: EtcdOptions,
): readonly string[] {
  if (!configureMembers || configFileOf(told) !== undefined) return [];
  const asks = tls?.clientCertAuth === false && env.ETCD_TRUSTED_CA_FILE === undefined &&
    (told.ETCD_TRUSTED_CA_FILE ?? "") !== "";
  return !asks ? [] : [
    "ETCD_TRUSTED_CA_FILE is set, so clients need a certificate although the config says clientCertAuth: false. To accept clients without a certificate, set " +
    "ETCD_TRUSTED_CA_FILE: none under options.env. `quorate apply` then restarts the members one at a time",
  ];
}
