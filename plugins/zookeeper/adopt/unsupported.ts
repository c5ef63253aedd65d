/**
 * Finds what Quorate does not support yet in the files of a running server, before a config is written.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  followProcedure,
  isPath,
  type SetupObstacle,
  type SetupProblem,
  type Wishes,
} from "quorate";
import {
  boundTo,
  type FoundServer,
  hasOwnWildcard,
  needsLogin,
  onlyByTls,
  ownLine,
  ownLogDir,
  trimmed,
} from "./server.ts";
import { clientPortOf } from "./server_hosts.ts";
import { isTrue } from "../check/member_list.ts";
import { hasTlsPort, LISTED_TLS_PORT } from "../settings/listed_tls_port.ts";
import { missingId } from "../check/myid.ts";
import { rejoinSafely, standaloneRisk } from "../check/standalone.ts";
import { hostIn, plainHost } from "../address.ts";

/** Advice for a change that takes effect with a restart. */
export const withRestart = (change: AdviceText): Pick<SetupObstacle, "unblock" | "effect"> => ({
  unblock: advise(change, ".", { note: "that needs a restart" }),
  effect: { does: "restarts" },
});

const stop = (evidence: string, change: AdviceText): SetupProblem => ({
  kind: "stop",
  evidence,
  ...withRestart(change),
});
const readOnly = (evidence: string, change: AdviceText): SetupProblem => ({
  ...stop(evidence, change),
  kind: "readOnly",
});
const noRestart = (evidence: string, unblock: AdviceText): SetupProblem => ({
  kind: "stop",
  evidence,
  unblock,
});

/** Whether any of these servers is configured as the member of an ensemble. */
export const isEnsemble = (all: readonly FoundServer[]): boolean =>
  all.some(({ list, runsStandalone }) => list.length > (runsStandalone ? 1 : 0));

/** The limits of one server. `all` are the servers that were found. */
export function limitsOf(
  zk: FoundServer,
  wishes: Wishes,
  all: readonly FoundServer[],
): readonly SetupProblem[] {
  const inEnsemble = isEnsemble(all);
  // Check this first, because the other limits are read from the server's own line.
  const misplaced = inEnsemble ? outsideOfList(zk, all) : undefined;
  if (misplaced !== undefined) return [{ ...misplaced, comesFirst: true }];
  if (hasTlsPort(ownLine(zk) ?? "")) return [noRestart(LISTED_TLS_PORT.evidence, LISTED_TLS_PORT.unblock)];
  return [
    directoryLimit(zk),
    unusedDynamicFile(zk),
    inEnsemble ? ownLineLimit(zk) : standalone(zk),
    clientPortLimit(zk),
    clientTlsLimit(zk),
    lockedOut(zk, wishes),
    foreignFiles(zk),
  ].filter((limit) => limit !== undefined);
}

function directoriesOf(zk: FoundServer): { dataDir: string; logs: string; isNested: boolean } {
  const { dataDir = "" } = zk.settings;
  const logs = ownLogDir(zk) ?? trimmed(dataDir);
  return { dataDir, logs, isNested: isInside(logs, dataDir) || isInside(dataDir, logs) };
}

function directoryLimit(zk: FoundServer): SetupProblem | undefined {
  const { dataDir, logs, isNested } = directoriesOf(zk);
  const { logOpen } = zk;
  if (!isPath(dataDir)) {
    return noRestart(
      `dataDir in zoo.cfg is ${dataDir || "not set"}, and has to be an absolute path below /`,
      advise({ set: "dataDir to the full path of the data directory" }),
    );
  }
  if (!isPath(logs)) {
    return noRestart(
      `dataLogDir in zoo.cfg is ${logs}, and has to be an absolute path below /`,
      advise({ set: "dataLogDir to the full path of the transaction log directory" }),
    );
  }
  if (logOpen !== undefined && logOpen !== logs && logOpen !== zk.configuredLogDir) {
    return stop(
      `its transaction logs are in ${logOpen}, but zoo.cfg says ${logs}. Quorate would miss the logs when it renames the data directories`,
      advise(
        { set: `dataLogDir=${logOpen}`, in: "zoo.cfg" },
        "and",
        { give: [logs, "a real directory named version-2 instead of any symbolic link"] },
      ),
    );
  }
  if (isNested) {
    return readOnly(
      `its data directory ${dataDir} and its log directory ${logs} are nested, but Quorate must rename them separately`,
      followProcedure("move-data", "from the inner directory to one outside the other"),
    );
  }
  return undefined;
}

function unusedDynamicFile(zk: FoundServer): SetupProblem | undefined {
  const { settings } = zk;
  if (!isTrue(settings.reconfigEnabled) && settings.dynamicConfigFile !== undefined) {
    return stop(
      `its list of servers is in ${settings.dynamicConfigFile}, but ZooKeeper updates that file only with reconfigEnabled=true`,
      advise(
        { write: ["the servers and clientPort", "zoo.cfg itself"] },
        "and",
        { removeSetting: "dynamicConfigFile" },
        "alternatively",
        !hasOwnWildcard(zk) && { set: "reconfigEnabled=true" },
      ),
    );
  }
  return undefined;
}

function ownLineLimit(zk: FoundServer): SetupProblem | undefined {
  const { list, myid } = zk;
  const own = ownLine(zk);
  if (own === undefined) {
    return stop(
      list.length === 0
        ? "it is a standalone server: zoo.cfg lists no servers"
        : `its own id (${myid ?? "there is no myid"}) is not in its list of servers`,
      advise(
        { add: ["all servers of the ensemble", "this server's zoo.cfg, including this server itself"] },
        "and",
        { write: ["its id", "myid"] },
      ),
    );
  }
  if (/:observer(;|$)/.test(own)) {
    // If peerType says otherwise, ZooKeeper uses the list (QuorumPeerConfig.setupPeerType).
    return noRestart(
      "it is an observer, which has no vote",
      advise({ use: "the host of a voter: --from HOST" }),
    );
  }
  return undefined;
}

function clientPortLimit(zk: FoundServer): SetupProblem | undefined {
  const own = ownLine(zk);
  const listens = boundTo(zk);
  if (clientPortOf(undefined, zk) === undefined) {
    const mayBeInMissingLine = own === undefined && zk.list.some((line) => line.includes(";"));
    if (mayBeInMissingLine) return undefined;
    return stop(
      "it has no port for clients",
      advise({ set: "clientPort or secureClientPort", in: "its zoo.cfg" }),
    );
  }
  if (listens !== undefined && own !== undefined && listens !== plainHost(hostIn(own))) {
    return readOnly(
      `it serves clients only at ${listens}. That is not the address in its server.N line, so Quorate cannot reach this server from the other servers`,
      advise({
        correct: "clientPortAddress, or the client address at the end of the server.N line",
        soThat: "the server listens on the address of its server.N line, or on all addresses",
      }),
    );
  }
  if (listens !== undefined && onlyByTls(zk)) {
    return readOnly(
      `its TLS port is bound to ${listens}, and Quorate has not been tested with a TLS port that is bound to one address`,
      advise({ removeSetting: "secureClientPortAddress" }),
    );
  }
  return undefined;
}

function clientTlsLimit(zk: FoundServer): SetupProblem | undefined {
  const { settings } = zk;
  if (onlyByTls(zk) && settings["ssl.clientAuth"]?.toLowerCase() !== "none" && !hasPlainKey(zk)) {
    return stop(
      `clients need TLS with a certificate, and ssl.keyStore.location in zoo.cfg names no file that openssl can read without a password: ${
        settings["ssl.keyStore.location"] ?? "it is not set there"
      }`,
      advise(
        { write: ["the key and its certificate", "a PEM file"] },
        "and",
        { set: "its path", in: "zoo.cfg" },
        "alternatively",
        { set: "a clientPort too, behind a firewall that restricts access to that port" },
      ),
    );
  }
  if (onlyByTls(zk) && settings["ssl.trustStore.location"] === undefined) {
    return noRestart(
      "clients need TLS, and zoo.cfg has no ssl.trustStore.location, so Quorate cannot verify the servers",
      advise({ set: "ssl.trustStore.location in zoo.cfg to a file with the servers' CA" }),
    );
  }
  return undefined;
}

function foreignFiles(zk: FoundServer): SetupProblem | undefined {
  const { dataDir, logs, isNested } = directoriesOf(zk);
  if (zk.foreign.length > 0 && !isNested) {
    return noRestart(
      `a repair renames this server's data directories, but they contain files that do not belong to ZooKeeper: ${
        zk.foreign.join(", ").slice(0, 300)
      }`,
      followProcedure(
        "move-file-aside",
        `for each of them in ${[...new Set([trimmed(dataDir), logs])].join(" and ")}`,
      ),
    );
  }
  return undefined;
}

/** Reports a server that does not run as the member that the ensemble expects on its host. */
function outsideOfList(zk: FoundServer, all: readonly FoundServer[]): SetupProblem | undefined {
  const { config, list, listedId: listed, myid, settings: { dataDir } } = zk;
  const lines = list.filter((line) => line.startsWith("server."));
  if (zk.runsStandalone) {
    return noRestart(
      `it runs as a standalone server: ${standaloneRisk(config, lines)}`,
      advise(
        rejoinSafely(zk.unit),
        ".",
        { note: "each of these commands needs a config" },
        ":",
        { once: "the lists are right", again: "init" },
      ),
    );
  }
  // If two lines have the same `server.N` key, that key does not identify this host.
  if (lines.filter((line) => line.startsWith(`server.${listed}=`)).length > 1) return undefined;
  if (listed === undefined || !isPath(dataDir)) return undefined;
  if (myid !== undefined) {
    return Number(myid) === Number(listed) ? undefined : noRestart(
      `it serves, but its next start would fail: myid has the id ${myid}, and ${config} has this host as server.${listed}`,
      advise({ correct: "the file that has changed since its start" }, { note: "that needs no restart" }),
    );
  }
  const { text, cure } = missingId(trimmed(dataDir), listed);
  const mayOutvote = !zk.hasEpochs && all.some((one) => one.hasEpochs || one.session !== undefined);
  const problem = noRestart(
    text,
    mayOutvote
      ? advise(
        cure,
        ".",
        { note: "it has no data of the ensemble, and could outvote the others" },
        ":",
        { start: "it only while they have a quorum" },
      )
      : advise(cure, "then", zk.isStopped ? { start: "ZooKeeper there" } : { restart: "ZooKeeper there" }),
  );
  return zk.isStopped ? problem : { ...problem, effect: { does: "restarts" } };
}

/** Why Quorate could not log in as clients have to, and what to do. */
function lockedOut(zk: FoundServer, { clientSasl }: Wishes): SetupProblem | undefined {
  const byHand = advise(
    { use: "ACLs to protect the znodes instead" },
    "and",
    { unset: ["sessionRequireClientSASLAuth and enforce.auth.enabled", "zoo.cfg"] },
  );
  if (zk.logins.length === 0) return undefined;
  if (!needsLogin(zk)) {
    return stop(
      `clients must authenticate with ${zk.logins.join(" or ")}, but Quorate can only log in with SASL`,
      advise({ add: ["sasl", "enforce.auth.schemes"] }, "alternatively", byHand),
    );
  }
  if (zk.jaas?.server?.endsWith("Krb5LoginModule")) {
    return stop(
      `clients have to log in with Kerberos (section Server of ${zk.jaas.path}), which is not supported yet`,
      byHand,
    );
  }
  return clientSasl !== undefined || zk.jaas?.client?.endsWith("DigestLoginModule") ? undefined : noRestart(
    `clients have to log in with SASL, but ${
      zk.jaas === undefined
        ? "java.security.auth.login.config names no file"
        : `${zk.jaas.path} has no section Client`
    } with a user for Quorate`,
    advise(
      {
        give: [
          "each host",
          "a JAAS file with the credentials of a user from the Server section: `Client { org.apache.zookeeper.server.auth.DigestLoginModule " +
          'required username="NAME" password="PASSWORD"; };`',
        ],
      },
      { addFlags: "--option clientSasl=/PATH" },
      ".",
      { note: "no server has to be restarted" },
    ),
  );
}

/**
 * Whether the key is in a PEM file without a password. If no type is set, ZooKeeper uses the extension of the
 * file.
 */
const hasPlainKey = ({ settings }: FoundServer): boolean =>
  (settings["ssl.keyStore.type"]?.toUpperCase() ??
      (settings["ssl.keyStore.location"]?.endsWith(".pem") ? "PEM" : "")) ===
    "PEM" &&
  settings["ssl.keyStore.location"] !== undefined &&
  (settings["ssl.keyStore.password"] ?? settings["ssl.keyStore.passwordPath"]) === undefined;

/**
 * The refusal for a standalone server. If its list were simply extended, it would serve nothing until others
 * run, and two empty servers could elect a leader without it.
 */
const standalone = ({ settings, config, list }: FoundServer): SetupProblem => ({
  kind: "stop",
  evidence: `it is a standalone server: zoo.cfg lists no ${list.length > 0 ? "other " : ""}servers`,
  unblock: advise(
    { note: "it has to become an ensemble of one server; Quorate can then add others" },
    { write: ["1", `${trimmed(settings.dataDir ?? "DATADIR")}/myid`] },
    {
      add: [
        "the lines server.1=ADDRESS:2888:3888 (with this host's address), standaloneEnabled=false and reconfigEnabled=true",
        config,
      ],
      with: settings.initLimit && settings.syncLimit ? undefined : "initLimit=10 and syncLimit=5",
    },
    ".",
    { note: "no other server may be listed, because servers without data could outvote this one" },
    { make: ["that file and its folder", "writable"], soThat: "the server's user can change them" },
    {
      to: "make a super user, also in the units of future members",
      manual: ["zookeeper.md", "A super user"],
    },
    { restart: "ZooKeeper once" },
    { note: "the clients wait a few seconds" },
    "then",
    { again: "init", with: "--option auth=/etc/zookeeper/super" },
  ),
});

const isInside = (inner: string, outer: string): boolean => inner.startsWith(`${trimmed(outer)}/`);
