/**
 * Tests how Quorate reads the start command of units and processes. stopped_units_test.ts covers wrapper
 * scripts.
 */
import assert from "node:assert/strict";
import etcdProbe from "../../../plugins/etcd/adopt/probe.sh" with { type: "text" };
import { readEnvFile } from "../../../plugins/etcd/settings/envfile.ts";
import etcdSources from "../../../plugins/etcd/settings/sources.sh" with { type: "text" };
import zookeeperCopyNeeds from "../../../plugins/zookeeper/recovery/copy_needs.sh" with { type: "text" };
import { shellFor } from "../../../src/node/shell.ts";
import { parseMemberStart } from "../../../src/playbook/checks/start.ts";
import { Host } from "../../unit/node/host.ts";
import { ENVIRONMENT_SAMPLES } from "./environment_samples.ts";

async function output(host: Host, call: string, pluginShell = ""): Promise<string> {
  const { out, err } = await host.sh(`quorate_proc=$PWD\n${shellFor(call, pluginShell)}${call}`);
  assert.equal(err, "");
  return out;
}

for (const { form, text, value } of ENVIRONMENT_SAMPLES) {
  Deno.test(`the reader of environment files reads ${form} as systemd does`, async () => {
    await using host = new Host();
    const printed = await output(host, `start_file_variables '${host.write("my env", text)}'; echo --`);
    assert.equal(parseMemberStart(printed).variables.A, value);
    // Quorate deliberately differs from systemd on this sample; see envfile_test.ts.
    if (form === "a quote that is never closed") return;
    assert.equal(readEnvFile(text).A?.replaceAll("\n", " "), value);
  });
}

Deno.test("start_read reads the files that a pattern matches in order, and skips directories", async () => {
  await using host = new Host();
  host.write("etc/1", "DIR=/first\nNAME=n1\n");
  host.write("etc/2/file", "");
  host.write("etc/3", "DIR=/last\n");
  host.unit({
    ExecStart: "{ path=kv ; argv[]=kv $NAME $DIR ; ignore_errors=no }",
    EnvironmentFiles: `${host.path("etc/*")} (ignore_errors=no)`,
  });
  assert.equal(await output(host, "start_read kv ^kv && start_words"), "kv\nn1\n/last\n");
});

Deno.test("start_read uses the variables that an earlier command of the same line has set", async () => {
  await using host = new Host();
  const command = `/bin/bash -c source ${host.write("env", "KV=/opt/kv\n")}; DIR=/data; exec $KV $DIR`;
  host.unit({ ExecStart: `{ path=/bin/bash ; argv[]=${command} ; ignore_errors=no }` });
  assert.equal(await output(host, "start_read kv ^/opt/kv && start_words"), "/opt/kv\n/data\n");
});

/** A unit of systemd 245 or older. busctl answers only for the unit `kv@a-1`. */
function withUnprintable(host: Host, command: string, onBus: string): void {
  host.unit({
    LoadState: "loaded",
    ExecStart: `{ path=x ; argv[]=${command} ; ignore_errors=no }`,
    Environment: "A=1 [unprintable]",
  });
  const path = "/org/freedesktop/systemd1/unit/kv_40a_2d_31_2eservice";
  host.program("busctl", `[ "$3" = ${path} ] && cat ${host.write("bus", `as 2 "A=1" ${onBus}\n`)}`);
}

Deno.test("start_properties reads an unprintable variable with busctl, and decodes its escapes", async () => {
  await using host = new Host();
  withUnprintable(host, "kv", String.raw`"B=a \"b\" \'c\' \\n\t\303\251"`);
  const call = `start_awk "$(start_properties 5 kv@a-1)" 'BEGIN { printVariables() }'`;
  assert.equal(await output(host, call), `A=1\nB=a "b" 'c' \\n é\n`);
});

Deno.test("etcd_forced finds --force-new-cluster in an unprintable variable", async () => {
  await using host = new Host();
  withUnprintable(host, "etcd $OPTS", '"OPTS=--name n1 --force-new-cluster"');
  assert.equal(await output(host, "etcd_forced kv@a-1.service", etcdSources), "--force-new-cluster\n");
});

Deno.test("etcd_forced finds --force-new-cluster in DefaultEnvironment=", async () => {
  await using host = new Host();
  host.unit({ ExecStart: "{ path=x ; argv[]=etcd $OPTS ; ignore_errors=no }" });
  host.onSystemctl({ "show-environment": "echo OPTS=--force-new-cluster" });
  assert.equal(await output(host, "etcd_forced etcd.service", etcdSources), "--force-new-cluster\n");
});

Deno.test("zk_unit_words has the heap of an unprintable variable, and no low limit if that is unknown", async () => {
  await using host = new Host();
  withUnprintable(host, "/opt/zkServer.sh start", '"JVMFLAGS=-Xmx8g -Djute.maxbuffer=9999999"');
  const heapBytes = async (unit: string): Promise<number> => {
    const words = `$(zk_unit_words ${unit} /none 2>/dev/null)`;
    const call = `quorate_meminfo() { echo 4000000; }\nquorate_java_largest -Xmx "${words}"`;
    return Number(await output(host, call, zookeeperCopyNeeds));
  };
  assert.equal(await heapBytes("kv@a-1"), 8 * 2 ** 30);
  assert.equal(await heapBytes("other"), 4_000_000 * 1024);
});

Deno.test("quorate_process_start prints only the chosen variables, and keeps each word on one line", async () => {
  await using host = new Host();
  host.write("01/environ", "KV_A=1\0OTHER=x\nKV_B=2\0");
  host.write("01/cmdline", "kv\0\0--\0a\nb\0");
  assert.deepEqual(parseMemberStart(await output(host, "quorate_process_start 01 'KV_.'")), {
    variables: { KV_A: "1" },
    words: ["kv", "", "--", "a b"],
  });
});

Deno.test("quorate_class_path prefers the last flag, also in an argument file, to the variable", async () => {
  await using host = new Host();
  host.write("01/environ", "CLASSPATH=/variable\0");
  host.write("01/cwd/flags", '-cp "/file"');
  const classPath = (words: string): Promise<string> =>
    output(host, `quorate_replace_words 01 java ${words} Main; quorate_class_path 01`);
  assert.equal(await classPath(""), "/variable\n");
  assert.equal(await classPath("-cp /flag @flags"), "/file\n");
});

Deno.test("etcd's probe masks passwords on the node, and keeps the settings that a config needs", async () => {
  await using host = new Host();
  host.write(
    "started.1.out",
    "ETCD_ROOT_PASSWORD=hunter2\nETCD_AUTH_TOKEN=simple\n--\netcd\n--discovery-password\nhunter2\n--key-file=/k\n",
  );
  host.write(
    "config.1.out",
    '{"password": "hunter2", "name": "n1"}\nx: {password: hunter2, y: 1}\nd:\n  password: |\n    a,hunter2\n  z: 1\n',
  );
  host.write("unit.1.out", "User=etcd\nEnvironment=A=hunter2\nExecStart=hunter2\n");
  const sent = await output(host, "etcd_mask_probe 1; cat *.1.out", etcdProbe);
  assert.doesNotMatch(sent, /hunter2/);
  assert.match(sent, /"name": "n1".*, y: 1}.*\n {2}z: 1.*TOKEN=simple\n--\n.*--key-file=\/k\nUser=etcd/s);
});

for (const [version, expected] of [[252, ""], [254, "A=1\n"]] as const) {
  Deno.test(`start_file_variables reads the line after a continued comment as systemd ${version} does`, async () => {
    await using host = new Host();
    host.program("systemctl", `echo 'systemd ${version} (${version}.1)'`);
    assert.equal(
      await output(host, `start_file_variables ${host.write("env", "# old \\\nA=1\n")}`),
      expected,
    );
  });
}
