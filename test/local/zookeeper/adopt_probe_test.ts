/** What `init --from` reads on the host of a server. */
import assert from "node:assert/strict";
import probe from "../../../plugins/zookeeper/adopt/probe.sh" with { type: "text" };
import { Host } from "../../unit/node/host.ts";
import { run } from "./host.ts";
import { shellFor } from "../../../src/node/shell.ts";

const functions = shellFor(probe, "") + probe.replace(/^zk_probe$/m, "");

Deno.test("init asks whether the server may write to the folder of zoo.cfg, not to that of its JAAS file", async () => {
  await using host = new Host();
  const config = host.write("etc/zoo.cfg", "tickTime=2000\n");
  const { out } = await run(
    host,
    `cd ${host.path("etc")} || exit
${functions}
ask() { asking=$1; shift 2; "$@" >"$asking.out" 2>/dev/null </dev/null; }
zk_started_with() { echo -Djava.security.auth.login.config=${host.path("secrets/jaas.conf")}; }
zk_config_path() { echo ${config}; }
zk_may_write() { echo "$2"; }
zk_probe_one $$ - :
cat folder.*.out`,
  );
  assert.equal(out, `${host.path("etc")}\n`);
});

Deno.test("a secret in a variable is masked, and the flags after it are kept", async () => {
  await using host = new Host();
  const script = host.write(
    "started.sh",
    `${functions}\nzk_started_with $$ | sed '/^--$/,$d' | sort`,
  );
  const { out } = await run(
    host,
    `JAVA_TOOL_OPTIONS='-Da.superDigest=super:x= -Db=1 -Dc.password=y -Dd=2' JDK_JAVA_OPTIONS='"-De.password=two words"' sh ${script}`,
  );
  assert.deepEqual(out.split("\n").filter((line) => /^J/.test(line)), [
    "JAVA_TOOL_OPTIONS=-Da.superDigest=*** -Db=1 -Dc.password=*** -Dd=2",
    'JDK_JAVA_OPTIONS="-De.password=***"',
  ]);
});

Deno.test("the list has plain ids and whole lines, also from a dynamic file without a final line break", async () => {
  await using host = new Host();
  const dynamic = host.write(
    "etc/zoo.cfg.dynamic",
    "server.001=a:2888:3888;2181\nserver.10=b:2888:3888;2181",
  );
  host.write("config.1.out", `dynamicConfigFile=${dynamic}`);
  host.write("file.1.out", `${host.path("etc/zoo.cfg")}\n`);
  const { out } = await run(host, `${functions}\nzk_lists 1 | sed '/^--$/q'`);
  assert.equal(out, "server.1=a:2888:3888;2181\nserver.10=b:2888:3888;2181\n--\n");
});
