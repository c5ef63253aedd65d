/**
 * The settings that belong to one member: its identity, addresses, files and host, and those for its first start.
 *
 * @module
 */
import { boolean, duration, integer, onByDefault, urls } from "../value_types.ts";
import { type EtcdRow, type EtcdTrait, OF_FIRST_START } from "./row.ts";

const own = (why: string, traits: readonly EtcdTrait[], ...names: readonly string[]): EtcdRow => ({
  names,
  kind: "own",
  why,
  traits,
});

const IN_LIST = "it selects or describes the member's entry in the member list";
const FIRST_START = "only a start on an empty disk reads it, and Quorate overrides it for a join";
const ADDRESS = "it has the addresses of one host";
const TLS = "it follows from options.tls, and names a file on one host or says how that is used";
const SELF_SIGNED = "it follows from options.autoTls, and each member signs its own certificate";
const DISCOVERY = "it describes the discovery service, which only a first start asks";
const OF_DISCOVERY: readonly EtcdTrait[] = [...OF_FIRST_START, "mayListMembers"];
const PROXY = "only a proxy reads it";

const ofDiscovery = (...names: readonly string[]): EtcdRow => ({
  ...own(DISCOVERY, OF_DISCOVERY, ...names.map((name) => `ETCD_DISCOVERY_${name}`)),
  since: "3.6.0",
});

export const OWN: readonly EtcdRow[] = [
  // The member and its data.
  own(IN_LIST, ["computed"], "ETCD_NAME"),
  own("it is a path on one host", ["computed", "notCompared"], "ETCD_DATA_DIR"),
  own("it is a path on one host", ["computed", "judged", "notCompared"], "ETCD_WAL_DIR"),
  own(
    "it is a path on one host, and that file replaces all other settings",
    ["notAdopted", "notCopied"],
    "ETCD_CONFIG_FILE",
  ),

  // The first start.
  { ...own(IN_LIST, [...OF_FIRST_START, "advertised"], "ETCD_INITIAL_ADVERTISE_PEER_URLS"), type: urls },
  own(FIRST_START, OF_FIRST_START, "ETCD_INITIAL_CLUSTER", "ETCD_INITIAL_CLUSTER_STATE"),
  own(
    "it goes into the ids of a new cluster, and a joiner takes those from its peers",
    OF_FIRST_START,
    "ETCD_INITIAL_CLUSTER_TOKEN",
  ),
  own("a later version may add a setting for the first start", [
    "computed",
    "judged",
    "firstStart",
    "mayListMembers",
  ], "ETCD_INITIAL_*"),
  own(DISCOVERY, OF_FIRST_START, "ETCD_DISCOVERY_FALLBACK"),
  { ...own(DISCOVERY, OF_DISCOVERY, "ETCD_DISCOVERY_PROXY"), removedIn: "3.7.0" },
  ofDiscovery("TOKEN", "CERT", "KEY", "CACERT", "USER", "PASSWORD"),
  {
    ...ofDiscovery("DIAL_TIMEOUT", "REQUEST_TIMEOUT", "KEEPALIVE_TIME", "KEEPALIVE_TIMEOUT"),
    type: duration,
  },
  { ...ofDiscovery("INSECURE_TRANSPORT"), type: onByDefault },
  { ...ofDiscovery("INSECURE_SKIP_TLS_VERIFY"), type: boolean },
  own(DISCOVERY, OF_DISCOVERY, "ETCD_DISCOVERY_SRV_NAME", "ETCD_DISCOVERY_CONFIG", "ETCD_DISCOVERY*"),
  {
    ...own(
      PROXY,
      ["notAdopted"],
      "ETCD_PROXY_FAILURE_WAIT",
      "ETCD_PROXY_REFRESH_INTERVAL",
      "ETCD_PROXY_DIAL_TIMEOUT",
      "ETCD_PROXY_WRITE_TIMEOUT",
      "ETCD_PROXY_READ_TIMEOUT",
    ),
    type: integer,
    removedIn: "3.6.0",
  },

  // Addresses.
  {
    ...own(ADDRESS, ["computed", "judged", "listener"], "ETCD_LISTEN_PEER_URLS", "ETCD_LISTEN_CLIENT_URLS"),
    type: urls,
  },
  { ...own(IN_LIST, ["computed", "judged", "advertised"], "ETCD_ADVERTISE_CLIENT_URLS"), type: urls },

  // TLS for clients.
  own(TLS, ["computed"], "ETCD_CERT_FILE", "ETCD_KEY_FILE"),
  { ...own(TLS, ["computed"], "ETCD_CLIENT_CERT_AUTH"), type: boolean },
  own(TLS, ["notAdopted", "judged"], "ETCD_TRUSTED_CA_FILE"),
  own(
    "it is the certificate with which the member's gateway connects to the member",
    [],
    "ETCD_CLIENT_CERT_FILE",
    "ETCD_CLIENT_KEY_FILE",
  ),
  { ...own(SELF_SIGNED, ["notAdopted", "notCopied"], "ETCD_AUTO_TLS"), type: boolean },

  // TLS for peers.
  own(TLS, ["computed", "judged"], "ETCD_PEER_CERT_FILE", "ETCD_PEER_KEY_FILE", "ETCD_PEER_TRUSTED_CA_FILE"),
  { ...own(TLS, ["computed"], "ETCD_PEER_CLIENT_CERT_AUTH"), type: boolean },
  { ...own(SELF_SIGNED, ["notAdopted", "notCopied", "judged"], "ETCD_PEER_AUTO_TLS"), type: boolean },
  own(
    "it is the certificate with which the member connects to its peers",
    ["judged"],
    "ETCD_PEER_CLIENT_CERT_FILE",
    "ETCD_PEER_CLIENT_KEY_FILE",
  ),

  // The host and its package.
  own("it names the architecture of one host", ["notAdopted", "withoutFlag"], "ETCD_UNSUPPORTED_ARCH"),
  own("images and packages set it, and etcd ignores it", ["notAdopted"], "ETCD_VERSION"),
];
