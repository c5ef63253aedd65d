/** The check reads a server's system properties as Java does, and leaves secrets on the node. */
import assert from "node:assert/strict";
import { askFlags, flagSettings } from "../../../plugins/zookeeper/settings/given.ts";
import { zookeeperShell } from "../../../plugins/zookeeper/shell.ts";
import { shellFor } from "../../../src/node/shell.ts";
import type { Host } from "../../unit/node/host.ts";
import { options } from "../../unit/zookeeper/options.ts";
import { onHost } from "../node/on_host.ts";

const MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain";

/** The settings that the check finds, or undefined if its question fails. */
async function settingsOf(host: Host, pid: string) {
  const text = `quorate_proc=${host.path("proc")} pid=${pid}\nask() { shift 2 && "$@"; }\n` +
    askFlags({ ...options, config: host.path("etc/zoo.cfg") });
  const { code, out } = await host.sh(shellFor(text, zookeeperShell) + text);
  return code === 0 ? flagSettings(out.split("\n")) : undefined;
}

function settingsOfProcess(host: Host, variables: readonly string[], words: readonly string[]) {
  host.write("proc/01/environ", variables.map((variable) => `${variable}\0`).join(""));
  host.write("proc/01/cmdline", ["java", ...words].map((word) => `${word}\0`).join(""));
  return settingsOf(host, "01");
}

onHost.test("each source of Java's flags overrides the earlier ones", async (host) => {
  const flags = (value: string, keys: string) => [...keys].map((key) => `-Dzookeeper.${key}=${value}`);
  const variables = [
    `_JAVA_OPTIONS=${flags("last", "d").join(" ")}`,
    `JDK_JAVA_OPTIONS=${flags("launcher", "bcd").join(" ")}`,
    `JAVA_TOOL_OPTIONS=${flags("tool", "abcd").join("  ")}`,
    "UNUSED_OPTIONS=-Dzookeeper.a=unused",
  ];
  const words = [...flags("overridden", "c"), ...flags("command", "cd"), MAIN, ...flags("argument", "ae")];
  assert.deepEqual(await settingsOfProcess(host, variables, words), {
    a: "tool",
    b: "launcher",
    c: "command",
    d: "last",
  });
});

onHost.test("argument files are read in the server's root, with their quotes and comments", async (host) => {
  host.write(
    "proc/01/root/etc/args",
    '# -Dzookeeper.a=comment\r\n-Djute.maxbuffer=0x400000 "-Dzookeeper.b=x #\\\n  y"',
  );
  host.write("proc/01/cwd/more", "-Dzookeeper.c='1 2' # -Dzookeeper.c=3\n-Dzookeeper.d\n");
  host.write("proc/01/root/etc/options", "-Dzookeeper.e=1\n");
  const words = ["@more", "-XX:VMOptionsFile=/etc/options", MAIN, "@missing"];
  assert.deepEqual(await settingsOfProcess(host, ["JDK_JAVA_OPTIONS=@/etc/args"], words), {
    "-Djute.maxbuffer": "0x400000",
    b: "x #y",
    c: "1 2",
    d: "",
    e: "1",
  });
});

onHost.test("the flags are unknown if an argument file is gone, or the process has exited", async (host) => {
  assert.equal(await settingsOfProcess(host, [], ["-Dzookeeper.a=1", "@/etc/gone", MAIN]), undefined);
  assert.equal(await settingsOf(host, "02"), undefined);
});

onHost.test("secrets and the properties of other software stay on the node", async (host) => {
  const words = ["-Dzookeeper.ssl.keyStore.password=hunter2", "-Dagent.login=hunter2", MAIN];
  const variables = ["JDK_JAVA_OPTIONS=-Dzookeeper.DigestAuthenticationProvider.superDigest=super:hunter2"];
  assert.deepEqual(await settingsOfProcess(host, variables, words), {
    "DigestAuthenticationProvider.superDigest": "(secret)",
    "ssl.keyStore.password": "(secret)",
  });
});

const units = [
  { place: "its command", start: () => `java -Djute.maxbuffer=9 ${MAIN} zoo.cfg` },
  { place: "an environment file", start: () => `java $FLAGS ${MAIN} zoo.cfg`, file: "env" },
  { place: "java.env", start: () => "/opt/bin/zkServer.sh start", file: "java.env" },
  { place: "an argument file", start: (file: string) => `java @${file} ${MAIN} zoo.cfg`, file: "arguments" },
];

for (const { place, start, file = "unused" } of units) {
  onHost.test(`the flags of a stopped server are found in ${place}`, async (host) => {
    const path = host.write(`etc/${file}`, '# FLAGS=-Dzookeeper.skipACL=yes\nFLAGS="-Djute.maxbuffer=9"\n');
    host.unit({
      ExecStart: `{ path=/bin/x ; argv[]=${start(path)} ; ignore_errors=no }`,
      EnvironmentFiles: `${host.path("etc/env")} (ignore_errors=yes)`,
    });
    assert.deepEqual(await settingsOf(host, ""), { "-Djute.maxbuffer": "9" });
  });
}

const searches = [
  {
    title: "fills in a variable",
    files: { "java.env": 'LIMIT="9"\nJVMFLAGS="-Xmx1g -Djute.maxbuffer=${LIMIT}"\n' },
  },
  {
    title: "ignores the flags of the client",
    files: {
      "java.env": 'SERVER_JVMFLAGS=-Djute.maxbuffer=9\nexport CLIENT_JVMFLAGS="-Xmx1g -Djute.maxbuffer=1"\n',
    },
  },
  {
    title: "reads a shell's default value",
    files: { "java.env": 'JVMFLAGS="${JVMFLAGS:--Djute.maxbuffer=9}"\n' },
  },
  {
    title: "prefers java.env, as zkEnv.sh does",
    files: {
      "java.env": "JVMFLAGS=-Djute.maxbuffer=9\n",
      "zookeeper-env.sh": "JVMFLAGS=-Djute.maxbuffer=1\n",
    },
  },
  {
    title: "finds a flag that a wrapper appends, but none in a help text",
    files: {
      "start.sh": 'export JVMFLAGS="$JVMFLAGS -Djute.maxbuffer=9"\n  echo "try -Dzookeeper.skipACL=yes"\n' +
        "exec /opt/bin/zkServer.sh start-foreground\n",
    },
  },
];

for (const { title, files } of searches) {
  onHost.test(`the search in a unit ${title}`, async (host) => {
    for (const [name, text] of Object.entries(files)) host.write(`etc/${name}`, text);
    const start = "start.sh" in files ? host.path("etc/start.sh") : "/opt/bin/zkServer.sh start";
    host.unit({ ExecStart: `{ path=/bin/x ; argv[]=${start} ; ignore_errors=no }` });
    assert.deepEqual(await settingsOf(host, ""), { "-Djute.maxbuffer": "9" });
  });
}

onHost.test("the search in a unit leaves a variable that may have two values", async (host) => {
  host.write("etc/java.env", "if large; then\nN=9\nelse\nN=1\nfi\nJVMFLAGS=-Djute.maxbuffer=$N\n");
  host.unit({ ExecStart: "{ path=/bin/x ; argv[]=/opt/bin/zkServer.sh start ; ignore_errors=no }" });
  assert.deepEqual(await settingsOf(host, ""), { "-Djute.maxbuffer": "$N" });
});
