/**
 * The schema of `options:` for an etcd service.
 *
 * @module
 */
import { containerOption, issueOption, type OptionsSpec } from "quorate";
import { patternWithout } from "./settings/table.ts";

const VERSION = "^v?3\\.[0-9]+\\.[0-9]+$";
/** Lines of sha256sum: one release archive, or packages. */
const FILE = "[0-9a-fA-F]{64} +\\*?[^\\s~*][^\\n]*";
const PACKAGE = `${FILE}\\.(?:deb|rpm)`;

export const etcdOptions = {
  unit: {
    perNode: true,
    kind: "string",
    doc: "The systemd unit that runs etcd.",
    default: "etcd.service",
    pattern: "^[A-Za-z0-9:_.@\\\\-]+\\.service$",
    example: "etcd.service",
    exclusive: "unit",
  },
  manifest: {
    kind: "path",
    doc:
      "The manifest of kubeadm's static pod. If it is set, these options do not apply: unit, envFile, user, binary, env.",
    example: "/etc/kubernetes/manifests/etcd.yaml",
    exclusive: "path",
  },
  dataDir: {
    perNode: true,
    kind: "path",
    doc: "The data directory. Old data is renamed, not deleted.",
    default: "/var/lib/etcd/default",
    exclusive: "path",
  },
  container: containerOption,
  walDir: {
    perNode: true,
    kind: "path",
    doc:
      "The directory of the write-ahead log, if it is outside the data directory. etcd must be able to write to the parent folder of this directory.",
    exclusive: "path",
  },
  listenAddress: {
    perNode: true,
    kind: "string",
    doc:
      "The IP address on which a new member listens, if its host lacks the node's address, as behind NAT. " +
      "0.0.0.0 means all addresses. Default: the node's address, or the host's addresses that its name resolves to.",
    pattern:
      "^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])([.](25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])){3}|[0-9A-Fa-f]*:[0-9A-Fa-f:]+)$",
    example: "10.0.0.11",
  },
  memberName: {
    perNode: true,
    kind: "string",
    doc: "The name of a member that joins, such as etcd-{node}. Default: the name of its node.",
    pattern: "^[A-Za-z0-9_.:@-]+$",
    example: "etcd-{node}",
  },
  envFile: {
    perNode: true,
    kind: "path",
    doc: "The unit's environment file. Quorate changes only its own lines.",
    default: "/etc/default/etcd",
    exclusive: "path",
  },
  clientPort: {
    perNode: true,
    kind: "integer",
    doc: "The port of client URLs.",
    default: 2379,
    min: 1,
    max: 65535,
    exclusive: "port",
  },
  peerPort: {
    perNode: true,
    kind: "integer",
    doc: "The port of peer URLs.",
    default: 2380,
    min: 1,
    max: 65535,
    exclusive: "port",
  },
  ctlEnv: {
    perNode: true,
    kind: "path",
    doc: "A file of ETCDCTL_* variables on the node. The credentials in this file stay on the node.",
  },
  user: {
    perNode: true,
    kind: "string",
    doc: "The user that runs etcd. Applies only if the node has no unit, so that Quorate creates one.",
    default: "etcd",
    pattern: "^[a-z_][a-z0-9_-]{0,31}$",
    example: "etcd",
  },
  binary: { perNode: true, kind: "path", doc: "The etcd binary on the node.", default: "/usr/bin/etcd" },
  toolsDir: {
    perNode: true,
    kind: "path",
    doc: "The folder with etcdctl and etcdutl, if they are not on the PATH.",
  },
  tls: {
    kind: "group",
    doc: "Certificates on the node. Adding them to a running cluster turns TLS on.",
    options: {
      ca: {
        perNode: true,
        kind: "path",
        doc: "The CA that signed the server and client certificates.",
        required: true,
      },
      cert: { perNode: true, kind: "path", doc: "The server certificate.", required: true },
      key: { perNode: true, kind: "path", doc: "The key of the server certificate.", required: true },
      clientCert: {
        perNode: true,
        kind: "path",
        doc: "The client certificate of etcdctl on the node. Default: the value of cert.",
        needs: "clientKey",
      },
      clientKey: { perNode: true, kind: "path", doc: "The key of clientCert.", needs: "clientCert" },
      peerCa: {
        perNode: true,
        kind: "path",
        doc: "The CA that signed the peer certificates. Default: the value of ca.",
      },
      peerCert: {
        perNode: true,
        kind: "path",
        doc: "The peer certificate. Default: cert.",
        needs: "peerKey",
      },
      peerKey: { perNode: true, kind: "path", doc: "The key of peerCert.", needs: "peerCert" },
      clientCertAuth: {
        kind: "boolean",
        doc:
          "Whether clients must present a certificate signed by the CA in tls.ca. To turn this off on existing members, also set " +
          "ETCD_TRUSTED_CA_FILE: none under env.",
        default: true,
      },
      peerClientCertAuth: {
        kind: "boolean",
        doc:
          "The value of ETCD_PEER_CLIENT_CERT_AUTH. Even if the value is false, etcd requires peer certificates signed by peerCa.",
      },
      only: {
        kind: "string",
        doc: "Use these certificates only for `peers`, or only for `clients`. Default: for both.",
        pattern: "^(?:peers|clients)$",
        example: "peers",
      },
      plainClients: {
        kind: "boolean",
        doc:
          "Whether the client port also serves http. Required to turn TLS on in a running cluster. A new cluster serves only https by default.",
      },
      issue: issueOption,
    },
  },
  autoTls: {
    kind: "string",
    doc: "etcd signs its own certificates for `peers`, `clients` or `both`. Nobody can verify them.",
    pattern: "^(?:peers|clients|both)$",
    example: "both",
  },
  archives: {
    kind: "map",
    doc:
      "For upgrades and new nodes: release archives or packages (.deb or .rpm) on the management node, listed by " +
      "version. Each value is the output of sha256sum for the files of that version.",
    keys: VERSION,
    example: "3.6.17",
    values: `^(?:${FILE}|${PACKAGE}(?:\n${PACKAGE})*)\n?$`,
    valueExample: "the output of `sha256sum` for one release archive, or for packages",
  },
  installCommands: {
    kind: "map",
    doc:
      "Your own install command for each version, as an alternative to archives. The command runs on the node and installs etcd at `binary`.",
    keys: VERSION,
    example: "3.6.17",
  },
  configureMembers: {
    kind: "boolean",
    doc:
      "true: keep the settings of all members in line with this config. false: configure only nodes that join.",
    default: true,
  },
  env: {
    kind: "map",
    doc: "More ETCD_* variables to keep in envFile.",
    keys: patternWithout("computed"),
    example: "ETCD_QUOTA_BACKEND_BYTES; a variable is not allowed here if another option sets it",
    default: {},
  },
} as const satisfies OptionsSpec;
