/**
 * Discovers the ZooKeeper on a host that no config names yet: its command line, its unit and its files. The input is the
 * output of `probe.sh`, which is not trusted.
 *
 * @module
 */
import {
  type Asks,
  type Discovery,
  findProcess,
  isPath,
  linesOf,
  obstacleOn,
  outputOf,
  type SetupProblem,
  type Unitless,
  type Wishes,
} from "quorate";
import { hostIn, isWildcard, plainHost } from "../address.ts";
import { WORDS } from "../manual_advice.ts";
import { flagValue } from "../settings/java_flags.ts";
import { hasWildcard, hostOf } from "../settings/wildcard_address.ts";
import { isTrue, readProperties, readServers } from "../check/member_list.ts";
import { hasSynchronized } from "../check/myid.ts";
import { readSession, type Session } from "../check/session.ts";
import { STANDALONE } from "../check/standalone.ts";
import { zookeeperOptions } from "../options_spec.ts";

/** One server. */
export interface Found {
  /** It was read from a unit that is not running. */
  readonly isStopped: boolean;
  /** The name of the ensemble that Quorate has written beside its data. */
  readonly writtenName: string | undefined;
  readonly unit: string;
  readonly unitless?: Unitless;
  readonly user: string | undefined;
  /** The path of what systemd made the unit of, where that is an init script. */
  readonly script: string | undefined;
  readonly java: string | undefined;
  /** Its entries absolute; undefined where nothing tells it, or no option could say it. */
  readonly classPath: string | undefined;
  /** Java's flags, without the class path and without those that bear a secret. */
  readonly flags: readonly string[];
  /** The path of its zoo.cfg. */
  readonly config: string;
  readonly settings: Readonly<Record<string, string>>;
  /** Lines `server.N=…`, `group.N=…`, `weight.N=…` of its files. */
  readonly list: readonly string[];
  readonly myid: string | undefined;
  /** The id of the only line with an address of its host. Unknown for a server that serves. */
  readonly listedId: string | undefined;
  /** It has been in a quorum with this disk. Unknown for a server that serves. */
  readonly hasEpochs: boolean;
  readonly runsStandalone: boolean;
  /** Where it has its log open; undefined where it has none. */
  readonly logOpen: string | undefined;
  /** Where its files say that the log is, with links resolved. */
  readonly logSaid: string | undefined;
  /** Ids that its files, also former ones, name. */
  readonly ids: readonly number[];
  /** How a super user gets in: by a password whose digest it was told, as anybody, or not at all. */
  readonly superUser: "digest" | "anybody" | "none";
  /** A setting that ZooKeeper reads as a system property, from zoo.cfg or from a flag of Java. */
  readonly property: (key: string) => string | undefined;
  /** Files in the directories of its data that are not ZooKeeper's. */
  readonly foreign: readonly string[];
  /** Its user cannot write to the folder of zoo.cfg. */
  readonly readOnlyFolder: boolean;
  /** `4lw.commands.whitelist`, of zoo.cfg or of Java's flags. */
  readonly words: string | undefined;
  readonly session: Session | undefined;
  /** Ways to authenticate of which clients must have one: `sasl`, `digest`, `x509` …; none where they need not. */
  readonly logins: readonly string[];
  /** The JAAS file that it was started with, and the modules of its sections. */
  readonly jaas:
    | Readonly<{ path: string; server: string | undefined; client: string | undefined }>
    | undefined;
}

/** Clients have to log in with SASL. */
export const needsLogin = ({ logins }: Found): boolean => logins.includes("sasl");

/** Else the list of servers is changed in the files of all of them. */
export const keepsItsList = ({ settings }: Found): boolean => isTrue(settings.reconfigEnabled);

/** Clients need TLS: there is no other port for them. Where a list names one, that is without TLS. */
export const onlyByTls = ({ settings: s, list, myid }: Found): boolean =>
  s.clientPort === undefined && s.secureClientPort !== undefined && !(ownLine({ list, myid })?.includes(";"));

/** `10.0.0.11:2888:3888:participant;2181`, of the server itself. */
export const ownLine = ({ list, myid }: Pick<Found, "list" | "myid">): string | undefined =>
  list.find((line) => line.startsWith(`server.${Number(myid)}=`))?.replace(/^[^=]*=/, "");

/** The one address at which it takes clients; undefined if it takes them at all addresses. */
export function boundTo(zk: Found): string | undefined {
  const { settings: s } = zk;
  const host = /;(.*):\d+$/.exec(ownLine(zk) ?? "")?.[1] ??
    (onlyByTls(zk) ? s.secureClientPortAddress : s.clientPortAddress);
  return host === undefined || /^(0\.0\.0\.0|\*|\[?[0:]*\]?)$/.test(host)
    ? undefined
    : plainHost(host.replace(/^\[|\]$/g, ""));
}

/** Its own line has `0.0.0.0` or `[::]` instead of its address. */
export const hasOwnWildcard = (zk: Found): boolean => isWildcard(hostIn(ownLine(zk) ?? ""));

/** Where its files say that the voters are, by id. A wildcard is no address. */
export const addressesIn = ({ list }: Pick<Found, "list">): ReadonlyMap<string, string | undefined> =>
  new Map(
    (readServers(list.map((line) => line.replace(/\s+/g, "")), 1, () => false) ?? [])
      .filter((m) => m.role === "voter").map((m) => [m.id, hasWildcard(m) ? undefined : hostOf(m)]),
  );

/** The directory of its log, where that is not the data directory. */
export function ownLogDir({ settings: s }: Found): string | undefined {
  const logs = s.dataLogDir && trimmed(s.dataLogDir);
  return logs === undefined || logs === "" || logs === trimmed(s.dataDir ?? "") ? undefined : logs;
}
export const trimmed = (path: string): string =>
  path.length > 1 && path.endsWith("/") ? path.slice(0, -1) : path;

const isUnit = new RegExp(zookeeperOptions.unit.pattern);
const isUser = new RegExp(zookeeperOptions.user.pattern);
const isClassPath = new RegExp(zookeeperOptions.classPath.pattern);
/** As `options.jvm` takes one; what is masked is none. */
const isFlag = /^-(?!.*\*{3})[A-Za-z0-9_./:=+,*-]+$/;
const MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain";

/** ZooKeeper 3.4 has neither `/zookeeper/config` nor a way to keep an empty server from voting. */
export const unsupportedRelease: NonNullable<Discovery["unsupportedRelease"]> = (asks, wishes) => {
  const one = findProcess("", asks, { called: "ZooKeeper", isUnit: () => true, acceptsNoUnit: true }, wishes);
  const release = "kind" in one
    ? undefined
    : /^3\.[0-4]\.\d+/.exec(outputOf(asks[`release.${one.pid}`]) ?? "");
  return !release ? undefined : {
    evidence: `ZooKeeper ${release[0]} is not supported, because it does not report its list of servers`,
    unblock: "upgrade to ZooKeeper 3.8 or 3.9 first",
  };
};

/** What runs on a host, or why it cannot be taken over. */
export function findZooKeeper(host: string, asks: Asks, wishes: Wishes): Found | SetupProblem {
  const stop = obstacleOn(host);
  const one = findProcess(host, asks, {
    called: "ZooKeeper",
    isUnit: (unit) => isUnit.test(unit),
    acceptsNoUnit: true,
  }, wishes);
  if ("kind" in one) return one;
  const { pid } = one;
  const hasUnit = one.unit !== "-";
  const unit = hasUnit ? one.unit : zookeeperOptions.unit.default;
  const of = (name: string) => outputOf(asks[`${name}.${pid}`]);
  const started = of("started");
  if (started === undefined) {
    return stop(
      `Quorate cannot read how ZooKeeper was started: ${lastLine(asks[`started.${pid}`]?.err)}`,
      "log in as root, or as a user who may become root: --from USER@HOST",
    );
  }
  const [config] = linesOf(of("file"));
  const written = of("config");
  if (of("unmounted") !== undefined) {
    return stop(
      `${config} exists only inside the container, so a change to the list of servers would be lost with the container`,
      "copy the folder of zoo.cfg to the host, and mount it with --volume in the unit. Do this on one server at a time",
    );
  }
  if (!isPath(config) || !written) {
    return stop(
      `zoo.cfg (${config ?? "not named on ZooKeeper's command line"}) cannot be read`,
      "start ZooKeeper with the path of its config file as QuorumPeerMain's argument, and try again",
    );
  }
  if (hasUnit && asks[`unit.${pid}`]?.code) {
    return stop(
      `the settings of ${unit} cannot be read: ${lastLine(asks[`unit.${pid}`]?.err)}`,
      `try again when \`systemctl show ${unit}\` answers`,
    );
  }
  const said = linesOf(started);
  const at = said.indexOf("--");
  const variables = said.slice(0, Math.max(0, at));
  const args = said.slice(at + 1);
  const flagsIn = (name: string) => variable(name, variables)?.split(" ") ?? [];
  // In the order in which Java applies them.
  const flags = [
    ...flagsIn("JAVA_TOOL_OPTIONS"),
    ...flagsIn("JDK_JAVA_OPTIONS"),
    ...args.slice(1, Math.max(1, args.indexOf(MAIN))),
    ...flagsIn("_JAVA_OPTIONS"),
  ];
  const cwd = linesOf(of("cwd"))[0] ?? "";
  const entries = linesOf(of("jars"))[0] ?? classPathIn(flags) ?? variable("CLASSPATH", variables);
  const classPath = entries?.split(":").filter((e) => e !== "")
    .map((entry) => entry.startsWith("/") ? entry : `${cwd}/${entry}`).join(":");
  const binary = linesOf(of("binary"))[0]?.replace(/ \(deleted\)$/, "");
  const property = (name: string) => variable(name, linesOf(of("unit")));
  const script = /^\/[\w./-]*\binit\.d\/[\w.-]+$/.exec(property("SourcePath") ?? "")?.[0];
  const user = (hasUnit && script === undefined ? property("User") : linesOf(of("owner"))[0]) || "root";
  const [list = "", former = ""] = (of("lists") ?? "").split(/^--$/m);
  const settings = readProperties(linesOf(written).join("\n"));
  const told = (key: string) => settings[key] ?? flagValue(flags, key);
  return {
    isStopped: pid.startsWith("0"),
    writtenName: /^[0-9A-Za-z]{1,64}$/.exec(of("name")?.trim() ?? "")?.[0],
    unit,
    ...!hasUnit && { unitless: { host, asks, pid, unit } },
    user: isUser.test(user) ? user : undefined,
    script,
    java: isPath(binary) ? binary : undefined,
    classPath: classPath !== undefined && isClassPath.test(classPath) ? classPath : undefined,
    flags: flags.filter((f) => isFlag.test(f) && !isClassPathFlag(f)),
    config,
    settings,
    // Java takes blanks or a colon for the equals sign, too.
    list: linesOf(list).map((line) => line.trim().replace(/^(\w+\.\d+)\s*[=:]?\s*/, "$1=")),
    myid: /^\d{1,3}$/.exec(of("myid")?.trim() ?? "")?.[0],
    listedId: /^\d{1,3}$/.exec(of("here")?.trim() ?? "")?.[0],
    hasEpochs: hasSynchronized(of("epochs")),
    runsStandalone: asks[`session.${pid}`]?.code === STANDALONE,
    logOpen: pathIn(of("used")),
    logSaid: pathIn(of("logs")),
    ids: [...`${list}\n${former}`.matchAll(/^\s*server\.(\d{1,3})\b/gm)].map(([, id]) => Number(id)),
    superUser: told("skipACL") === "yes"
      ? "anybody"
      : told("DigestAuthenticationProvider.superDigest") === undefined
      ? "none"
      : "digest",
    property: told,
    foreign: [of("foreign"), of("foreign-logs")].flatMap((names) => linesOf(names).slice(0, 1)),
    readOnlyFolder: asks[`folder.${pid}`]?.code === 1,
    words: told(WORDS),
    session: readSession(of("session") ?? ""),
    logins: loginsOf(told),
    jaas: jaasOf(linesOf(of("jaas"))),
  };
}

/** `AuthenticationHelper`: one setting is short for the other two. */
function loginsOf(told: (key: string) => string | undefined): readonly string[] {
  if (isTrue(told("sessionRequireClientSASLAuth"))) return ["sasl"];
  const schemes = told("enforce.auth.schemes") ?? told("enforce.auth.scheme") ?? "";
  return isTrue(told("enforce.auth.enabled")) ? schemes.split(",").map((one) => one.trim()) : [];
}

function jaasOf([path, ...sections]: readonly string[]): Found["jaas"] {
  const module = (section: string) =>
    sections.find((line) => line.startsWith(`${section} `))?.slice(section.length + 1);
  return isPath(path) ? { path, server: module("Server"), client: module("Client") } : undefined;
}

const pathIn = (out: string | undefined): string | undefined => linesOf(out).slice(0, 1).map(trimmed)[0];
const isClassPathFlag = (arg: string | undefined): boolean =>
  /^(-cp|-classpath|--class-path)$/.test(arg ?? "");
const classPathIn = (args: readonly string[]): string | undefined =>
  args[args.findLastIndex(isClassPathFlag) + 1 || -1];
const variable = (name: string, lines: readonly string[]): string | undefined =>
  lines.find((l) => l.startsWith(`${name}=`))?.slice(name.length + 1);
const lastLine = (text: string | undefined): string => linesOf(text).at(-1)?.slice(0, 300) ?? "no answer";
