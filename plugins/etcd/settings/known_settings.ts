/**
 * The one table that classifies etcd's settings. A setting is named after its variable, also where a node has
 * it as a flag or in a config file. A setting with one value for all members needs no row.
 *
 * The versions that know a setting are in `versions/settings.ts`.
 *
 * @module
 */

/** How Quorate treats a setting. */
type Trait =
  /** It follows from other options, or from the state of the cluster. So `options.env` must not set it. */
  | "own"
  /** Adoption does not write it into `options.env`. */
  | "notAdopted"
  /** A member that has lost its settings does not get it from its peers. */
  | "notCopied"
  /** Some rule reads it, so the node check reports it from every source, and not only from `envFile`. */
  | "judged"
  /** Its values are not compared between members: each repair writes it again, or S3 has compared it. */
  | "notCompared"
  /** It matters only for a start on an empty disk. */
  | "firstStart"
  /** It may give a first start a member list that Quorate cannot read. */
  | "mayListMembers"
  /** It has URLs on which the member listens. */
  | "listener"
  /** It has URLs at which others reach the member. */
  | "advertised";

const OF_FIRST_START: readonly Trait[] = ["own", "judged", "notCompared", "firstStart"];

/** The first row that matches a variable applies. `*` stands for any text. */
const SETTINGS: Readonly<Record<string, readonly Trait[]>> = {
  // The member and its data.
  ETCD_NAME: ["own"],
  ETCD_DATA_DIR: ["own", "notCompared"],
  ETCD_WAL_DIR: ["own", "judged", "notCompared"],
  ETCD_CONFIG_FILE: ["notAdopted", "notCopied"],
  ETCD_FORCE_NEW_CLUSTER: ["own", "notCompared"],

  // The first start.
  ETCD_INITIAL_ADVERTISE_PEER_URLS: [...OF_FIRST_START, "advertised"],
  ETCD_INITIAL_CLUSTER: OF_FIRST_START,
  ETCD_INITIAL_CLUSTER_STATE: OF_FIRST_START,
  ETCD_INITIAL_CLUSTER_TOKEN: OF_FIRST_START,
  ETCD_INITIAL_ELECTION_TICK_ADVANCE: ["judged", "firstStart"],
  "ETCD_INITIAL_*": ["own", "judged", "firstStart", "mayListMembers"],
  ETCD_DISCOVERY_FALLBACK: OF_FIRST_START,
  "ETCD_DISCOVERY*": [...OF_FIRST_START, "mayListMembers"],
  "ETCD_PROXY*": ["notAdopted"],

  // Addresses.
  ETCD_LISTEN_PEER_URLS: ["own", "judged", "listener"],
  ETCD_LISTEN_CLIENT_URLS: ["own", "judged", "listener"],
  ETCD_LISTEN_CLIENT_HTTP_URLS: ["judged", "listener"],
  ETCD_LISTEN_METRICS_URLS: ["judged", "listener"],
  ETCD_ADVERTISE_CLIENT_URLS: ["own", "judged", "advertised"],
  "ETCD_*_URLS": ["judged"],

  // TLS for clients.
  ETCD_CERT_FILE: ["own"],
  ETCD_KEY_FILE: ["own"],
  ETCD_CLIENT_CERT_AUTH: ["own"],
  ETCD_TRUSTED_CA_FILE: ["notAdopted"],
  ETCD_AUTO_TLS: ["notAdopted", "notCopied"],

  // TLS for peers.
  ETCD_PEER_CERT_FILE: ["own", "judged"],
  ETCD_PEER_KEY_FILE: ["own", "judged"],
  ETCD_PEER_CLIENT_CERT_AUTH: ["own"],
  ETCD_PEER_TRUSTED_CA_FILE: ["own", "judged"],
  ETCD_PEER_AUTO_TLS: ["notAdopted", "notCopied", "judged"],
  ETCD_PEER_CLIENT_CERT_FILE: ["judged"],
  ETCD_PEER_CLIENT_KEY_FILE: ["judged"],
  ETCD_PEER_CRL_FILE: ["judged"],

  // The headings of the two sections for TLS in a config file.
  "ETCD_*_TRANSPORT_SECURITY": ["notCompared"],

  // Warnings and predictions depend on these.
  ETCD_PRE_VOTE: ["judged"],
  ETCD_QUOTA_BACKEND_BYTES: ["judged"],
  ETCD_ENABLE_GRPC_GATEWAY: ["judged"],
  ETCD_HOST_WHITELIST: ["judged"],
  ETCD_CLIENT_CERT_ALLOWED_HOSTNAME: ["judged"],

  // These describe a host or its package.
  ETCD_UNSUPPORTED_ARCH: ["notAdopted"],
  ETCD_VERSION: ["notAdopted"],
};

const patternOf = (name: string): string => name.replace("*", ".*");

const rows = Object.entries(SETTINGS).map(([name, traits]) => ({
  name,
  traits,
  pattern: new RegExp(`^${patternOf(name)}$`),
}));

/** Whether the setting with this variable has the trait. */
export const hasTrait = (key: string, trait: Trait): boolean =>
  rows.find(({ pattern }) => pattern.test(key))?.traits.includes(trait) ?? false;

/** The names of the rows with this trait, in the order of the table. */
export const settingsWith = (trait: Trait): readonly string[] =>
  rows.filter(({ traits }) => traits.includes(trait)).map(({ name }) => name);

/** A regular expression for the variables that lack the trait. The schema of the options needs it as text. */
export function patternWithout(trait: Trait): string {
  const alternatives = rows.filter(({ traits }) => traits.includes(trait)).map(({ name, pattern }) => {
    const exceptions = rows.filter((row) => pattern.test(row.name) && !hasTrait(row.name, trait));
    return exceptions.map((row) => `(?!${row.name}$)`).join("") + patternOf(name);
  });
  return `^(?!(?:${alternatives.join("|")})$)ETCD_[A-Z0-9_]+$`;
}
