/** The table of settings has a row for each setting in the classes of each supported release. Only with `--long`. */
import assert from "node:assert/strict";
import { flagSettings } from "../../plugins/zookeeper/settings/given.ts";
import { zookeeperSettings } from "../../plugins/zookeeper/settings/table.ts";
import { cached } from "../hosts/later.ts";
import { sh } from "../hosts/process.ts";
import { provide } from "../hosts/setup.ts";
import { laterZooKeeper, type ZooKeeperVersion } from "../hosts/versions.ts";
import { furtherTest } from "./scope.ts";

const RELEASES: readonly ZooKeeperVersion[] = ["3.8", "3.9", "3.10"];

/** Prints the code of all classes, and then the constants of the classes that compose the names for TLS. */
const DISASSEMBLE = `cd "$1" && PATH=$PATH:/usr/bin
  javap() { java -XX:TieredStopAtLevel=1 --module jdk.jdeps/com.sun.tools.javap.Main -p -cp zookeeper.jar:zookeeper-jute.jar "$@"; }
  classes=$(for jar in zookeeper.jar zookeeper-jute.jar; do unzip -Z1 $jar; done | sed -n '/module-info/d;s/[.]class$//p')
  javap -c -constants $classes && javap -v $(echo "$classes" | grep 'X509Util$')`;

/** A constant with the prefix of ZooKeeper's system properties. */
const PREFIXED = /(?:\/\/ String |= ")(zookeeper\.[\w.-]+)(?:";)?$/gm;
/** A constant that is loaded at most three instructions before a call that reads a system property. */
const READ_AS_PROPERTY =
  /\/\/ String ([a-z]+\.[\w.-]+)\n(?=(?:.*\n){0,2}.*java\/lang\/(?:System\.getProperty|Integer\.getInteger|Long\.getLong|Boolean\.getBoolean))/g;
/** The text that follows the prefix of a TLS setting, as compiled for Java 8 and for later releases. */
const TLS_SUFFIX = /(?:getConfigPrefix:.*\n.*\n.*\/\/ String |\/\/ \\u0001)([a-z][A-Za-z.]+)$/gm;
/** The keys with which `parseProperties` compares each key of zoo.cfg, which is in a numbered variable. */
const PARSER = /^ {2}public void parseProperties\([^]*?\n\n/m;
const COMPARED_KEY = /aload +\d+\n.*\/\/ String ([\w.-]+)\n.*String\.(equals|startsWith)/g;

/** Java's own properties, prefixes, labels in the output, and the port of a tool for tests. */
const NO_SETTING =
  /^(java|jdk|sun|com\.sun|os|user|line)\.|^zookeeper\.(ssl\.|ssl\.quorum\.|version|configuration|controllerPort|clientPortAddress)$/;

async function codeOf(version: ZooKeeperVersion): Promise<string> {
  await provide({
    "libzookeeper-java": "ZooKeeper 3.8",
    "default-jre-headless": "reads its classes",
    unzip: "lists its classes",
  });
  const later = laterZooKeeper(version);
  await later?.provide();
  return await sh(DISASSEMBLE, [later ? cached(later.name) : "/usr/share/java"], { timeoutMs: 300_000 });
}

const matches = (text: string, pattern: RegExp): readonly string[] => [
  ...new Set([...text.matchAll(pattern)].map(([, name = ""]) => name)),
];

/** The keys that ZooKeeper parses itself. A prefix gets a sample suffix. */
const keysIn = (code: string): readonly string[] =>
  [...(PARSER.exec(code)?.[0] ?? "").matchAll(COMPARED_KEY)].map(([, key = "", how]) =>
    how === "equals" ? key : `${key.replace(/\.$/, "")}.1`
  );

function propertiesIn(code: string): readonly string[] {
  const forTls = matches(code, TLS_SUFFIX).flatMap((
    name,
  ) => [`zookeeper.ssl.${name}`, `zookeeper.ssl.quorum.${name}`]);
  const all = [...matches(code, PREFIXED), ...matches(code, READ_AS_PROPERTY), ...forTls];
  return Object.keys(flagSettings(all.filter((name) => !NO_SETTING.test(name)).map((name) => `-D${name}=`)));
}

for (const version of RELEASES) {
  furtherTest(`each setting of ZooKeeper ${version} has a row`, async () => {
    const code = await codeOf(version);
    const [keys, properties] = [keysIn(code), propertiesIn(code)];
    for (const name of ["tickTime", "server.1", "oraclePath"]) assert.ok(keys.includes(name), name);
    for (const name of ["snapCount", "-Djute.maxbuffer", "ssl.quorum.crl"]) {
      assert.ok(properties.includes(name), name);
    }
    assert.deepEqual(
      [...keys, ...properties].filter((name) => zookeeperSettings.rowOf(name) === undefined),
      [],
    );
    assert.deepEqual(
      keys.filter((key) => !properties.includes(key) && !zookeeperSettings.hasTrait(key, "onlyInFile")),
      [],
      "a flag has no effect on these keys",
    );
  });
}
