/**
 * The set-ups of ZooKeeper. A layout is a folder of test/fleets; the other dimensions decide its zoo.cfg and Java's flags.
 *
 * @module
 */
import { installContainers } from "../hosts/containers.ts";
import { byTls, cached, type Lab, laterZooKeeper, loggedIn, TLS_CLASSES } from "../hosts/mod.ts";
import { sh } from "../hosts/process.ts";
import { provide } from "../hosts/setup.ts";
import { readFleet, write } from "../fleets/files.ts";
import type { ZooKeeperFleet } from "../fleets/zookeeper.ts";
import { CHEAP_JVM } from "../drivers/clients/java.ts";
import type { Scenario } from "./types.ts";

type SetUp = Scenario["setUp"];

interface Layout {
  /** The layout's folder in test/fleets. */
  readonly fleet: string;
  readonly config: string;
  /** Where a disk for the data is mounted. */
  readonly dataDisk: string;
  /** The folder whose jars are the class path. Without it, the unit lists them. */
  readonly jars?: string;
}

const LAYOUTS: Readonly<Record<string, Layout>> = {
  debian: {
    fleet: "zookeeper-debian",
    config: "/etc/zookeeper/conf/zoo.cfg",
    dataDisk: "/var/lib/zookeeper",
  },
  tarball: {
    fleet: "zookeeper-release",
    config: "/opt/zookeeper/conf/zoo.cfg",
    dataDisk: "/var/lib/zookeeper",
    jars: "/opt/zookeeper/lib",
  },
  environment: {
    fleet: "zookeeper-environment",
    config: "/etc/kafka/zookeeper.properties",
    dataDisk: "/var/lib/kafka",
    jars: "/opt/kafka/libs",
  },
  container: {
    fleet: "zookeeper-podman",
    config: "/etc/zookeeper/mounted/zoo.cfg",
    dataDisk: "/srv/zookeeper",
  },
};

const SECRETS = "/etc/zookeeper-secrets";
const PASSWORD = "store-password";
const LOGIN = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const CLIENT_LOGIN = `Client { ${LOGIN} username="writer" password="of-a-client"; };\n`;
const SERVER_LOGINS = `Server { ${LOGIN} user_admin="of-an-operator" user_writer="of-a-client"; };
Client { ${LOGIN} username="admin" password="of-an-operator"; };
QuorumServer { ${LOGIN} user_peer="of-a-peer"; };
QuorumLearner { ${LOGIN} username="peer" password="of-a-peer"; };
`;

/** Lines of zoo.cfg. */
const SECURITY: Readonly<Record<string, readonly string[]>> = {
  "none": [],
  "key-stores": [
    "sslQuorum=true",
    `ssl.quorum.keyStore.location=${SECRETS}/own.p12`,
    `ssl.quorum.keyStore.password=${PASSWORD}`,
    `ssl.quorum.trustStore.location=${SECRETS}/ca.jks`,
    `ssl.quorum.trustStore.password=${PASSWORD}`,
  ],
  "client-tls": [
    "secureClientPort=2281",
    "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
    `ssl.keyStore.location=${SECRETS}/own.pem`,
    `ssl.trustStore.location=${SECRETS}/ca.pem`,
  ],
  "client-stores": [
    "secureClientPort=2281",
    "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
    "ssl.clientAuth=none",
    `ssl.keyStore.location=${SECRETS}/own.p12`,
    `ssl.keyStore.password=${PASSWORD}`,
    `ssl.trustStore.location=${SECRETS}/ca.jks`,
    `ssl.trustStore.password=${PASSWORD}`,
  ],
  "sasl": [
    "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
    "sessionRequireClientSASLAuth=true",
    "superUser=admin",
    "fips-mode=false",
    ...["enableSasl", "learnerRequireSasl", "serverRequireSasl"].map((key) => `quorum.auth.${key}=true`),
  ],
};

/** The four-letter words that the servers allow. */
const WORDS: Readonly<Record<string, string>> = { conf: "srvr,conf", monitoring: "ruok,stat,mntr", all: "*" };

export const dimensions = {
  version: ["3.8", "3.9"],
  membership: ["static", "dynamic"],
  layout: Object.keys(LAYOUTS),
  disks: ["root", "data", "log"],
  security: Object.keys(SECURITY),
  words: Object.keys(WORDS),
  discovery: ["addresses", "names"],
};

export const RELEASES: Readonly<Record<string, string>> = { "3.8": "3.8.0", "3.9": "3.9.6" };

const SUPER_USER = "-Dzookeeper.DigestAuthenticationProvider.superDigest=super:Wt7eKTN9nVrGSSFy/Mqp+3TtNNo=";
export const AUTH = `${SECRETS}/super`;

const isTlsOnly = ({ security }: SetUp): boolean => security === "client-tls" || security === "client-stores";
export const hasCertificates = (setUp: SetUp): boolean => setUp.security === "key-stores" || isTlsOnly(setUp);
export const canUpgrade = ({ layout, version }: SetUp): boolean => layout === "debian" && version === "3.8";
/** Installs a release in a set-up that can be upgraded. */
export const installCommand = (release: string): string =>
  `rm -f /usr/share/java/zookeeper*.jar && cp -P /opt/releases/${release}/* /usr/share/java/`;

/** Where a set-up has its files. */
export interface Places extends Layout {
  readonly described: ZooKeeperFleet;
  readonly user: string;
  readonly logDir: string | undefined;
  readonly disks: readonly string[];
}

/** The path of a set-up's zoo.cfg. */
export const configOf = (setUp: SetUp): string => layoutOf(setUp).config;

function layoutOf(setUp: SetUp): Layout {
  const layout = LAYOUTS[setUp.layout ?? ""];
  if (layout === undefined) throw new TypeError(`ZooKeeper has no layout "${setUp.layout}"`);
  return layout;
}

export function placesOf(setUp: SetUp): Places {
  const layout = layoutOf(setUp);
  const described: ZooKeeperFleet = readFleet(layout.fleet);
  const inContainer = described.container !== undefined;
  const logDisk = inContainer ? "/srv/zookeeper/log" : "/srv/txnlog";
  return {
    ...layout,
    described,
    user: inContainer ? "1000" : described.user ?? "zookeeper",
    logDir: inContainer || setUp.disks === "log" ? logDisk : undefined,
    disks: [
      ...(setUp.disks === "data" ? [layout.dataDisk] : []),
      ...(setUp.disks === "log" ? [logDisk] : []),
      ...(inContainer ? ["/var/lib/containers"] : []),
    ],
  };
}

function zooCfg(lab: Lab, setUp: SetUp, { described, logDir }: Places): string {
  const dynamic = setUp.membership === "dynamic";
  const plain = !isTlsOnly(setUp);
  const [data, log] = described.container === undefined ? [described.dataDir, logDir] : ["/data", "/datalog"];
  return [
    ...["tickTime=2000", "initLimit=15", "syncLimit=5", "preAllocSize=4096", "admin.enableServer=false"],
    `4lw.commands.whitelist=${WORDS[setUp.words ?? ""]}`,
    `dataDir=${data}`,
    ...(log === undefined ? [] : [`dataLogDir=${log}`]),
    ...(dynamic ? ["reconfigEnabled=true", "standaloneEnabled=false"] : []),
    ...(!dynamic && plain ? ["clientPort=2181"] : []),
    ...SECURITY[setUp.security ?? ""] ?? [],
    ...lab.hosts.slice(0, 3).map(({ name, address }, index) =>
      `server.${index + 1}=${setUp.discovery === "names" ? name : address}:2888:3888${
        dynamic && plain ? ";2181" : ""
      }`
    ),
    "",
  ].join("\n");
}

/** Installs the set-up on all hosts. */
export async function install(lab: Lab, setUp: SetUp, places: Places): Promise<void> {
  const { described, config, user, logDir, jars } = places;
  const hosts = lab.hosts.map(({ name }) => name);
  const prepare = described.prepare?.replaceAll("3.8.0", RELEASES[setUp.version ?? ""] ?? "") ?? ":";
  const flags = [
    CHEAP_JVM,
    "-Dzookeeper.jmx.log4j.disable=true -Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
    // The tarball's java.env has the super user already.
    ...(setUp.membership === "dynamic" && setUp.layout !== "tarball" ? [SUPER_USER] : []),
    ...(setUp.security === "sasl" ? [`-Djava.security.auth.login.config=${SECRETS}/jaas.conf`] : []),
  ].join(" ");
  const netty = TLS_CLASSES.split(":").filter((jar) => jar.includes("netty"));
  const unit = `/etc/systemd/system/${described.unit}`;
  const script = [
    `set -e; cat >${config}; mkdir -p ${SECRETS} ${unit}.d`,
    `printf '%s\\n' '[Service]' 'Environment=JMXDISABLE=true "JAVA_TOOL_OPTIONS=${flags}"' >${unit}.d/java.conf`,
    `printf %s '${SERVER_LOGINS}' >${SECRETS}/jaas.conf`,
    `(umask 077; echo 'digest super:from-the-guide' >${AUTH})`,
    ...[described.dataDir, ...logDir === undefined ? [] : [logDir]].map((dir) => `chown ${user} ${dir}`),
    ...(setUp.membership === "dynamic" ? [`chown ${user} ${config} $(dirname ${config})/`] : []),
  ];
  if (hasCertificates(setUp)) {
    script.push(
      jars ? `cp ${netty.join(" ")} ${jars}/` : `sed -i 's|slf4j-simple.jar|&:${netty.join(":")}|' ${unit}`,
    );
  }
  if (described.container !== undefined) {
    await installContainers(lab, described.container, "zookeeper");
    // Add `--replace`, because a container that a power cut has left behind would still hold the name.
    script.push(
      `sed -i 's/--rm /&--replace /' ${unit}; rm ${unit}.d/java.conf /usr/bin/java /usr/share/java/zookeeper*.jar`,
    );
  }
  if (canUpgrade(setUp)) {
    await laterZooKeeper("3.9")?.provide();
    const later = await sh('tar -C "$1" -c . | base64', [cached("zookeeper-3.9")]);
    const [from, to] = ["3.8", "3.9"].map((version) => `/opt/releases/${RELEASES[version]}`);
    const stage =
      `mkdir -p ${from} ${to} && cp -P /usr/share/java/zookeeper*.jar ${from} && base64 -d | tar -xC ${to}`;
    await Promise.all(hosts.map((host) => lab.must(host, stage, { stdin: later })));
  }
  await write(lab, places.fleet, { ...described, prepare }, user);
  const stdin = zooCfg(lab, setUp, places);
  await Promise.all(
    hosts.map((host) => lab.must(host, [...script, "systemctl daemon-reload"].join("\n"), { stdin })),
  );
  if (!hasCertificates(setUp)) return;
  await provide({ faketime: "dates certificates" });
  await sh(MAKE_CA, [`${lab.dir}/tls`, `${setUp.security}`]);
  await Promise.all(hosts.map((host) => issue(lab, host, 365 * 86_400)));
}

const NEW_KEY = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
const LEAF =
  "-CA ../ca.pem -CAkey ../ca.key -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth";

const MAKE_CA = `mkdir -p $1/client; cd $1
  faketime -f -30d ${NEW_KEY} -days 3650 -subj /CN=zookeeper-ca -keyout ca.key -out ca.pem
  if [ $2 != client-tls ]; then
    keytool -J-XX:TieredStopAtLevel=1 -importcert -noprompt -file ca.pem -storetype JKS -keystore ca.jks -storepass ${PASSWORD}
  fi
  cd client; faketime -f -1d ${NEW_KEY} ${LEAF} -days 365 -subj /CN=client -keyout key -out crt
  cat key crt ../ca.pem >own.pem`;

/** OpenSSL 3.0 counts in days, so the certificate is backdated. */
const ISSUE = `mkdir -p $1/$2; cd $1/$2
  days=$(($4 / 86400 + 2))
  faketime -f $(($4 - days * 86400)) ${NEW_KEY} ${LEAF} -days $days -subj /CN=$2 \
    -addext subjectAltName=DNS:$2,DNS:localhost,IP:$3,IP:127.0.0.1 -keyout key -out crt
  left=$(($(date -d "$(openssl x509 -in crt -noout -enddate | cut -d = -f 2)" +%s) - $(date +%s) - $4))
  [ \${left#-} -lt 20 ]
  cat key crt >own.pem; openssl pkcs12 -export -inkey key -in crt -passout pass:${PASSWORD} -out own.p12
  tar -c --mode=644 own.* -C .. $(cd ..; ls ca.* | grep -v key) | base64`;

/** Gives the host a certificate for `owner` that expires in `seconds`, as PEM and as a key store. */
export async function issue(lab: Lab, host: string, seconds: number, owner = host): Promise<void> {
  const address = lab.address(owner);
  const stdin = await sh(ISSUE, [`${lab.dir}/tls`, owner, address, `${seconds}`]);
  await lab.must(host, `mkdir -p ${SECRETS} && base64 -d | tar -xC ${SECRETS}`, { stdin });
}

/** Java's flags for a client of this set-up, and its port. */
export function clientOf(
  lab: Lab,
  { security }: SetUp,
): { readonly flags: string; readonly port: number } {
  if (isTlsOnly({ security: security ?? "" })) {
    // Netty would start threads and reserve buffers for a large server.
    const small = "-Dio.netty.allocator.type=unpooled -Dio.netty.eventLoopThreads=1";
    return { flags: `${byTls(`${lab.dir}/tls/client/own.pem`)} ${small}`, port: 2281 };
  }
  if (security !== "sasl") return { flags: "", port: 2181 };
  Deno.writeTextFileSync(`${lab.dir}/client.conf`, CLIENT_LOGIN);
  return { flags: loggedIn(`${lab.dir}/client.conf`), port: 2181 };
}
