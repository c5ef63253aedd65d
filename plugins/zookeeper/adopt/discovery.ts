/**
 * Discovers the ZooKeeper on a host that no config names yet: its command line, its unit and its files. The input is the
 * output of `probe.sh`, which is not trusted.
 *
 * @module
 */
import {
  advise,
  type Asks,
  type Discovery,
  findProcess,
  isPath,
  linesOf,
  obstacleOn,
  outputOf,
  parseMemberStart,
  type SetupProblem,
  type Wishes,
} from "quorate";
import { type FoundServer, trimmed } from "./server.ts";
import { WORDS } from "../manual_advice.ts";
import { flagValue } from "../settings/java_flags.ts";
import { isTrue, readMyid, readProperties } from "../check/member_list.ts";
import { hasSynchronized } from "../check/myid.ts";
import { readSession } from "../check/session.ts";
import { STANDALONE } from "../check/standalone.ts";
import { zookeeperOptions } from "../options_spec.ts";

const isUnit = new RegExp(zookeeperOptions.unit.pattern);
const isUser = new RegExp(zookeeperOptions.user.pattern);
const isClassPath = new RegExp(zookeeperOptions.classPath.pattern);
/** A flag that `options.jvm` accepts, and that is not masked. */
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
    unblock: advise({ upgrade: "to ZooKeeper 3.8 or 3.9 first" }),
  };
};

/** Returns the server that runs on a host, or the reason why it cannot be adopted. */
export function findZooKeeper(host: string, asks: Asks, wishes: Wishes): FoundServer | SetupProblem {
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
  const answer = (name: string) => outputOf(asks[`${name}.${pid}`]);
  const started = answer("started");
  if (started === undefined) {
    return stop(
      `Quorate cannot read how ZooKeeper was started: ${lastLine(asks[`started.${pid}`]?.err)}`,
      advise({ logInAs: "root, or as a user who may become root: --from USER@HOST" }),
    );
  }
  const [config] = linesOf(answer("file"));
  const configText = answer("config");
  if (answer("unmounted") !== undefined) {
    return stop(
      `${config} exists only inside the container, so a change to the list of servers would be lost with the container`,
      advise(
        { give: ["the host", "a copy of the folder of zoo.cfg"] },
        "and",
        { mount: "it with --volume in the unit, on one server at a time" },
      ),
    );
  }
  if (!isPath(config) || !configText) {
    return stop(
      `zoo.cfg (${config ?? "not named on ZooKeeper's command line"}) cannot be read`,
      advise(
        { start: "ZooKeeper", with: "the path of its config file as QuorumPeerMain's argument" },
        "and",
        { again: true },
      ),
    );
  }
  if (hasUnit && asks[`unit.${pid}`]?.code) {
    return stop(
      `the settings of ${unit} cannot be read: ${lastLine(asks[`unit.${pid}`]?.err)}`,
      advise({ once: `\`systemctl show ${unit}\` answers`, again: "this command" }),
    );
  }
  const { variables, words } = parseMemberStart(linesOf(started).join("\n"));
  const flags = javaFlags({ variables, words });
  const cwd = linesOf(answer("cwd"))[0] ?? "";
  const entries = linesOf(answer("jars"))[0] ?? classPathIn(flags) ?? variables.CLASSPATH;
  const classPath = entries?.split(":").filter((e) => e !== "")
    .map((entry) => entry.startsWith("/") ? entry : `${cwd}/${entry}`).join(":");
  const binary = linesOf(answer("binary"))[0]?.replace(/ \(deleted\)$/, "");
  const unitProperty = (name: string) => variable(name, linesOf(answer("unit")));
  const script = /^\/[\w./-]*\binit\.d\/[\w.-]+$/.exec(unitProperty("SourcePath") ?? "")?.[0];
  const user = (hasUnit && script === undefined ? unitProperty("User") : linesOf(answer("owner"))[0]) ||
    "root";
  const [list = "", former = ""] = (answer("lists") ?? "").split(/^--$/m);
  const settings = readProperties(linesOf(configText).join("\n"));
  const setting = (key: string) => settings[key] ?? flagValue(flags, key);
  return {
    isStopped: pid.startsWith("0"),
    writtenName: /^[0-9A-Za-z]{1,64}$/.exec(answer("name")?.trim() ?? "")?.[0],
    unit,
    ...!hasUnit && { unitless: { host, asks, pid, unit } },
    user: isUser.test(user) ? user : undefined,
    script,
    java: isPath(binary) ? binary : undefined,
    classPath: classPath !== undefined && isClassPath.test(classPath) ? classPath : undefined,
    flags: flags.filter((f) => isFlag.test(f) && !isClassPathFlag(f)),
    config,
    settings,
    // In a Java properties file, a space or a colon can replace the equals sign.
    list: linesOf(list).map((line) => line.trim().replace(/^(\w+\.\d+)\s*[=:]?\s*/, "$1=")),
    myid: readMyid(answer("myid")),
    listedId: /^\d{1,3}$/.exec(answer("here")?.trim() ?? "")?.[0],
    hasEpochs: hasSynchronized(answer("epochs")),
    runsStandalone: asks[`session.${pid}`]?.code === STANDALONE,
    logOpen: pathIn(answer("used")),
    configuredLogDir: pathIn(answer("logs")),
    ids: [...`${list}\n${former}`.matchAll(/^\s*server\.0*(\d{1,3})\b/gm)].map(([, id]) => Number(id)),
    superUser: superUserOf(setting),
    property: setting,
    foreign: [answer("foreign"), answer("foreign-logs")].flatMap((names) => linesOf(names).slice(0, 1)),
    readOnlyFolder: asks[`folder.${pid}`]?.code === 1,
    words: setting(WORDS),
    session: readSession(answer("session") ?? ""),
    logins: loginsOf(setting),
    jaas: jaasOf(linesOf(answer("jaas"))),
  };
}

/** The server's Java flags, in the order in which Java applies them. */
function javaFlags({ variables, words }: ReturnType<typeof parseMemberStart>): readonly string[] {
  const flagsIn = (name: string): readonly string[] => variables[name]?.split(" ") ?? [];
  const beforeMainClass = words.slice(1, Math.max(1, words.indexOf(MAIN)));
  return [
    ...flagsIn("JAVA_TOOL_OPTIONS"),
    ...flagsIn("JDK_JAVA_OPTIONS"),
    ...beforeMainClass,
    ...flagsIn("_JAVA_OPTIONS"),
  ];
}

function superUserOf(setting: FoundServer["property"]): FoundServer["superUser"] {
  if (setting("skipACL") === "yes") return "anybody";
  return setting("DigestAuthenticationProvider.superDigest") === undefined ? "none" : "digest";
}

/**
 * The login schemes that the server requires. In `AuthenticationHelper`, `sessionRequireClientSASLAuth` is
 * short for the two `enforce.auth.*` settings.
 */
function loginsOf(setting: (key: string) => string | undefined): readonly string[] {
  if (isTrue(setting("sessionRequireClientSASLAuth"))) return ["sasl"];
  const schemes = setting("enforce.auth.schemes") ?? setting("enforce.auth.scheme") ?? "";
  const logins = schemes.split(",").map((one) => one.trim());
  // One of the schemes is enough, and every connection has an id of the scheme `ip`.
  return isTrue(setting("enforce.auth.enabled")) && !logins.includes("ip") ? logins : [];
}

function jaasOf([path, ...sections]: readonly string[]): FoundServer["jaas"] {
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
