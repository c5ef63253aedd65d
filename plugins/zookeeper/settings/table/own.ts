/**
 * The settings that belong to one server. Quorate never copies them from a process.
 *
 * @module
 */
import { names, type ZooKeeperRow } from "./row.ts";

/** Each TLS setting exists for clients, and for the connections between servers. */
export const forTls = (text: string): readonly string[] =>
  names(text).flatMap((name) => [`ssl.${name}`, `ssl.quorum.${name}`]);

export const OWN_ROWS: readonly ZooKeeperRow[] = [
  {
    names: ["dataDir", "dataLogDir"],
    kind: "own",
    traits: ["onlyInFile", "derived"],
    why: "it is a path, which an option sets",
  },
  {
    names: ["clientPort", "clientPortAddress"],
    kind: "own",
    traits: ["onlyInFile", "derived", "listed"],
    why: "it is the server's address, which an option sets",
  },
  {
    names: ["secureClientPort", "secureClientPortAddress"],
    kind: "own",
    traits: ["onlyInFile"],
    why: "it is the server's address, and needs its key",
  },
  {
    names: ["admin.serverAddress"],
    kind: "own",
    traits: ["address"],
    why: "without it, the admin server listens on all addresses",
  },
  {
    names: ["metricsProvider.httpHost"],
    kind: "own",
    traits: ["onlyInFile", "address"],
    why: "without it, the metrics are served on all addresses",
  },
  {
    names: [
      ...forTls("keyStore.password trustStore.password client.keyStore.password server.trustStore.password"),
      "DigestAuthenticationProvider.superDigest",
      "SASLAuthenticationProvider.superPassword",
    ],
    kind: "own",
    why: "it is a secret",
  },
  {
    names: [
      ...forTls(`keyStore.location keyStore.passwordPath keyStore.type
        trustStore.location trustStore.passwordPath trustStore.type
        client.keyStore.location client.keyStore.passwordPath client.keyStore.type
        server.trustStore.location server.trustStore.passwordPath server.trustStore.type`),
      ...names("-Djava.security.auth.login.config sasl.serverconfig kinit"),
    ],
    kind: "own",
    why: "it names or describes a file on the host",
  },
  {
    names: ["quorum.auth.learner.saslLoginContext", "quorum.auth.server.saslLoginContext"],
    kind: "own",
    traits: ["onlyInFile"],
    why: "it names a section of the host's JAAS file",
  },
  {
    names: [
      ...forTls("context.supplier.class authProvider sslProvider"),
      ...names("serverCnxnFactory watchManagerName audit.impl.class"),
    ],
    kind: "own",
    why: "it needs classes on the host",
  },
  {
    names: ["client.portUnification", "admin.portUnification", "admin.forceHttps", "admin.needClientAuth"],
    kind: "own",
    why: "it needs the server's key",
  },
  {
    names: ["X509AuthenticationProvider.superUser", "letAnySaslUserDoX"],
    kind: "own",
    why: "it grants access to an identity",
  },
  {
    names: ["snapshot.trust.empty"],
    kind: "own",
    why: "it is for one start with the data of ZooKeeper 3.4",
  },
  {
    names: ["testingonly.initialZxid", "test.allowDiscontinuousProposals"],
    kind: "own",
    why: "it is only for ZooKeeper's own tests",
  },
];
