/** Faults that all members of a cluster share. Their shell texts run on each host while its member is stopped. */
import { Random } from "../../../src/sim/random.ts";
import { issue, NEW_KEY, PKI } from "./clusters.ts";

/** `decidingLine` matches what the service or systemd logs about the fault. An instruction cures it only if it matches `cure`. */
type Row = readonly [shell: string, decidingLine: RegExp, cure: RegExp];
type Rows = Readonly<Record<string, Row>>;
type Pool = Readonly<Record<"settings" | "certificates" | "ports" | "start", Rows>>;

export interface Fault {
  readonly name: string;
  readonly shell: string;
  readonly decidingLine: RegExp;
  readonly cure: RegExp;
}

const DROP_IN = "/etc/systemd/system/$unit.service.d/site.conf";

/** Undoes any fault with the files in /root/correct.tar. It touches no other file, because Quorate would notice that edit. */
export const UNDO = `for path in $(tar -tf /root/correct.tar | grep -v '/$'); do
    tar -C / -df /root/correct.tar $path || tar -C / -xf /root/correct.tar $path
  done
  rm -f ${DROP_IN}; chmod 755 $home
  iptables-nft -F INPUT; systemctl stop other-program; systemctl daemon-reload`;

const setting = (key: string, value: string, decidingLine: RegExp): Row => [
  `sed -i '/^${key}=/d' $file; echo "${key}=${value}" >>$file`,
  decidingLine,
  new RegExp(key.replace("ETCD_", "").replaceAll("_", "."), "i"),
];

const unit = (lines: string): string =>
  `mkdir -p $(dirname ${DROP_IN}); printf '%s\\n' [Service] ${lines} >${DROP_IN}`;

const filtered = (ports: string, target: string, decidingLine: RegExp): Row => [
  `iptables-nft -A INPUT ! -i lo -p tcp -m multiport --dports ${ports} -j ${target}`,
  decidingLine,
  new RegExp(`open ${ports.split(",").map((port) => `(?=.*${port})`).join("")}`, "i"),
];
const RESET = "REJECT --reject-with tcp-reset";

const taken = (port: number): Row => [
  `systemd-run --collect -u other-program perl -MIO::Socket::INET \\
    -e 'my @kept = IO::Socket::INET->new(LocalPort => ${port}, Listen => 9, ReuseAddr => 1); sleep'`,
  /address already in use/i,
  new RegExp(`\\b${port}\\b`),
];

const start: Rows = {
  "unknown-user": [unit("User=nobody-here"), /user credentials|step USER/, /User=|nobody-here/],
  "missing-environment-file": [unit("EnvironmentFile=/etc/site.env"), /environment files/, /site\.env/],
  "missing-working-directory": [unit("WorkingDirectory=/srv/gone"), /CHDIR|working directory/, /srv\/gone/],
  "missing-hook": [unit("ExecStartPre=/usr/local/bin/prepare"), /prepare: No such file/, /bin\/prepare/],
  "read-only-data": [
    unit("ReadOnlyPaths=$home"),
    /read-only file system|not writ|cannot write/i,
    /ReadOnlyPaths/,
  ],
  "closed-data-directory": [
    "chmod 0 $home",
    /permission denied|AccessDenied|myid file/i,
    /chmod|permission|access/i,
  ],
};

const jvmStart: Rows = {
  ...start,
  "removed-jvm-option": [
    unit("Environment=JDK_JAVA_OPTIONS=-XX:+UseConcMarkSweepGC"),
    /Unrecognized VM option/,
    /UseConcMarkSweepGC|JDK_JAVA_OPTIONS/,
  ],
};

const certificates: Rows = {
  "expired": [
    issue({ days: -1 }),
    /expired|NotAfter|validity check/i,
    /(renew|replace|valid).*(certificate|own\.)/i,
  ],
  "other-address": [
    issue({ names: "DNS:former.invalid" }),
    /IP SANs|does(n't| not) match|subject alternative|verify.* host/i,
    /certificate.*address/,
  ],
  "other-ca": [
    `cd ${PKI}; openssl req -x509 ${NEW_KEY} -subj /CN=other -keyout other.key -out other.crt
    ${issue({ ca: "other" })}`,
    /unknown authority|certification path|PKIX/,
    /\bCA\b/,
  ],
  "only-for-servers": [issue({ usage: "serverAuth" }), /key usage/i, /clientAuth|client authentication/],
  "unreadable-key": [`chmod 600 ${PKI}/own.key ${PKI}/own.pem`, /own\.(key|pem)/, /own\.(key|pem)/],
  "missing-ca": [`rm ${PKI}/ca.crt`, /ca\.crt/, /ca\.crt/],
};

const UNUSED_ADDRESS = "${address%.*}.99";
const NOT_ASSIGNED = /cannot assign requested address/i;
const KEYRING = "$home/ceph-$name/keyring";

const POOLS: Readonly<Record<string, Pool>> = {
  etcd: {
    settings: {
      "short-election": setting("ETCD_ELECTION_TIMEOUT", "200", /at least as 5 times/),
      "quota-with-unit": setting("ETCD_QUOTA_BACKEND_BYTES", "8GB", /invalid value.*8GB/),
      "unknown-cipher": setting("ETCD_CIPHER_SUITES", "TLS_STRONG", /TLS_STRONG/),
      "listens-on-name": setting("ETCD_LISTEN_CLIENT_URLS", "http://$name:2379", /expected IP in URL/),
      "other-common-name": setting("ETCD_PEER_CERT_ALLOWED_CN", "peer", /authentication failed/),
      "unused-address": setting("ETCD_LISTEN_PEER_URLS", `https://${UNUSED_ADDRESS}:2380`, NOT_ASSIGNED),
    },
    certificates,
    ports: {
      "peer-dropped": filtered("2380", "DROP", /2380: i\/o timeout/),
      "peer-rejected": filtered("2380", RESET, /2380: connect: connection refused/),
      "peer-taken": taken(2380),
      "client-taken": taken(2379),
      "peer-on-loopback": [
        `sed -i "/LISTEN_PEER/s/$address/127.0.0.1/" $file`,
        /2380: connect: connection refused/,
        /listen on port 2380/,
      ],
    },
    start: {
      ...start,
      "unknown-flag": [unit("Environment=DAEMON_ARGS=--fast"), /not defined: -fast/, /-fast/],
    },
  },
  zookeeper: {
    settings: {
      "tick-with-unit": setting("tickTime", "2s", /input string: "2s"/),
      "zero-init-limit": setting("initLimit", "0", /initLimit is not set/),
      "other-data-directory": setting("dataDir", "/srv/zk/dat", /myid file is missing/),
      "removed-election": setting("electionAlg", "1", /Invalid electionAlg/),
      "sasl-without-login": setting("quorum.auth.enableSasl", "true", /JAAS|SASL-authentication/),
      "unused-address": setting("clientPortAddress", UNUSED_ADDRESS, NOT_ASSIGNED),
    },
    certificates,
    ports: {
      "election-dropped": filtered("3888", "DROP", /Cannot open.*3888/),
      "election-rejected": filtered("3888", RESET, /Cannot open.*3888/),
      "quorum-rejected": filtered("2888", RESET, /connect.*2888/),
      "election-taken": taken(3888),
      "client-taken": taken(2181),
    },
    start: jvmStart,
  },
  ceph: {
    settings: {
      "other-data-directory": setting("mon_data", "/var/lib/ceph/mon/$name", /does not exist/),
      "space-limit": setting("mon_data_avail_crit", "100", /concerning levels/),
      "unused-address": setting("public_bind_addr", UNUSED_ADDRESS, NOT_ASSIGNED),
      "unknown-store-option": setting("mon_rocksdb_options", "fast=true", /Invalid argument/),
      "unknown-messenger": setting("ms_type", "simple", /unrecognized ms_type/),
      "open-section": ["echo '[mon' >>$file", /parse error|expected/, /ceph\.conf/],
    },
    // Monitors have keys instead of certificates.
    certificates: {
      "different-keys": [
        `ceph-authtool ${KEYRING} -n mon. -g`,
        /decrypt|bad authorizer|bad_method/,
        /keyring/,
      ],
      "missing-keyring": [`rm ${KEYRING}`, /keyring/, /keyring/],
      "unreadable-keyring": [`chown root: ${KEYRING}`, /keyring/, /keyring/],
      "malformed-keyring": [`sed -i 's/key = ..../key = /' ${KEYRING}`, /keyring/, /keyring/],
    },
    ports: {
      "both-dropped": filtered("3300,6789", "DROP", /timed out/),
      "v2-rejected": filtered("3300", RESET, /refused/),
      "v2-taken": taken(3300),
      "v1-taken": taken(6789),
    },
    start,
  },
  kafka: {
    settings: {
      "other-data-directory": setting("log.dirs", "/var/lib/kafka/dat", /No readable meta.properties/),
      "timeout-with-unit": setting("controller.quorum.fetch.timeout.ms", "2s", /Invalid value 2s/),
      "other-listener": setting("controller.listener.names", "QUORUM", /controller.listener.names|QUORUM/),
      "unknown-authorizer": setting("authorizer.class.name", "site.Authorizer", /site\.Authorizer/),
      "unused-address": setting("listeners", `CONTROLLER://${UNUSED_ADDRESS}:9093`, NOT_ASSIGNED),
      "shifted-ids": setting("node.id", "$((id % 3 + 1))", /Stored node id/),
    },
    certificates,
    ports: {
      "dropped": filtered("9093", "DROP", /setup timeout|could not be established/),
      "rejected": filtered("9093", RESET, /could not be established/),
      "taken": taken(9093),
      "on-loopback": [
        `sed -i "/^listeners/s/$address/127.0.0.1/" $file`,
        /could not be established/,
        /listen on port 9093/,
      ],
    },
    start: jvmStart,
  },
};

/** Draws distinct faults of a service, from its four areas in turn. */
export function drawFaults(service: string, seed: number, count: number): readonly Fault[] {
  const random = new Random(seed + Object.keys(POOLS).indexOf(service));
  const areas = Object.entries(POOLS[service] ?? {}).map(([area, rows]) =>
    Object.entries(rows as Rows).map(([name, [shell, decidingLine, cure]]): Fault => (
      { name: `${service}-${area}-${name}`, shell, decidingLine, cure }
    ))
  );
  const first = random.int(0, areas.length - 1);
  return Array.from({ length: count }, (_, turn) => areas[(first + turn) % areas.length] ?? [])
    .flatMap((unused) => unused.splice(random.int(0, unused.length - 1), 1));
}
