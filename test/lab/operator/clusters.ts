/** Each service as a cluster that has formed, has data, and authenticates its peers. */
import { SMALL_JVM, TLS_CLASSES } from "../../hosts/mod.ts";
import * as plain from "../broken_settings/services.ts";

export interface Cluster extends plain.Installation {
  /** Shell text that stores a value. It runs on the first host. */
  readonly write: string;
  /** Shell text whose output changes if the member loses the data that it had after `write`. */
  readonly read: string;
}

/** Has `ca.crt`, `ca.key`, `own.crt`, `own.key`, and `own.pem` with the last two. */
export const PKI = "/etc/members";
export const NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

/** Shell text that replaces the certificate of a host. */
export const issue = (
  { names = "IP:$address,DNS:$name", usage = "serverAuth,clientAuth", days = 900, ca = "ca" } = {},
): string =>
  `cd ${PKI}; openssl req ${NEW_KEY} -keyout own.key -subj /CN=member \\
    -addext subjectAltName=${names} -addext extendedKeyUsage=${usage} |
    openssl x509 -req -CA ${ca}.crt -CAkey ${ca}.key -days ${days} -copy_extensions copy -out own.crt
  cat own.key own.crt >own.pem; chmod 644 own.*`;

const etcd: Cluster = {
  ...plain.etcd,
  settings: (...host) => ({
    ...Object.fromEntries(
      Object.entries(plain.etcd.settings(...host))
        .map(([key, value]) => [key, value.replaceAll(/http(?=:[^,]*:2380)/g, "https")]),
    ),
    ETCD_PEER_CERT_FILE: `${PKI}/own.crt`,
    ETCD_PEER_KEY_FILE: `${PKI}/own.key`,
    ETCD_PEER_TRUSTED_CA_FILE: `${PKI}/ca.crt`,
    ETCD_PEER_CLIENT_CERT_AUTH: "true",
  }),
  write: "etcdctl --endpoints $name:2379 put witness kept",
  read: "etcdctl --endpoints $name:2379 get witness -w fields | grep -E 'ClusterID|MemberID|Value'",
};

const zookeeper: Cluster = {
  ...plain.zookeeper,
  settings: (...host) => ({
    ...plain.zookeeper.settings(...host),
    "sslQuorum": "true",
    "ssl.quorum.keyStore.location": `${PKI}/own.pem`,
    "ssl.quorum.trustStore.type": "PEM",
    "ssl.quorum.trustStore.location": `${PKI}/ca.crt`,
  }),
  write: `java ${SMALL_JVM} -cp ${TLS_CLASSES} org.apache.zookeeper.ZooKeeperMain create /witness kept`,
  read: "grep -l /witness $home/data/version-2/log.*",
};

const CEPH = "ceph -n mon. -k $home/ceph-$name/keyring";

const ceph: Cluster = {
  ...plain.ceph,
  write: `${CEPH} config-key set witness kept`,
  read: `[ $id != 1 ] || ${CEPH} config-key get witness`,
};

const METADATA_LOG = "$home/data/__cluster_metadata-0/00000000000000000000.log";

const kafka: Cluster = {
  ...plain.kafka,
  settings: (...host) => ({
    ...plain.kafka.settings(...host),
    "listener.security.protocol.map": "CONTROLLER:SSL",
    "ssl.client.auth": "required",
    "ssl.keystore.type": "PEM",
    "ssl.keystore.location": `${PKI}/own.pem`,
    "ssl.truststore.type": "PEM",
    "ssl.truststore.location": `${PKI}/ca.crt`,
  }),
  // An elected leader writes a record twice a second, so the test needs no write of its own.
  serves: `size=$(wc -c <${METADATA_LOG}) && sleep 2 && [ $(wc -c <${METADATA_LOG}) -gt $size ]`,
  write: "true",
  read: `head -c 200 ${METADATA_LOG} | cksum; grep id= $home/data/meta.properties | sort`,
};

export const clusters = { etcd, zookeeper, ceph, kafka } as const;
