/** The start guard finds the directory of a start in flags, variables, files and wrappers. */
import assert from "node:assert/strict";
import { launch as etcd } from "../../../plugins/etcd/launch.ts";
import { launch as kafka } from "../../../plugins/kafka-kraft/launch.ts";
import { launch as zookeeper } from "../../../plugins/zookeeper/launch.ts";
import { preambleFor } from "../../../src/node/shell.ts";
import type { Launch } from "../../../src/playbook/contract/launch.ts";
import { Host, service } from "../../unit/node/host.ts";

/**
 * A start setup. In its fields, `~` stands for the host's folder, and `@` for the data directory. Its file is
 * written as `~/env`, `~/start`, `~/zoo.cfg` and `~/a.properties`.
 */
interface Setup {
  readonly command: string;
  readonly file?: string;
}

function configure(host: Host, { command, file = "" }: Setup, dir: string): void {
  const filled = (text: string): string => text.replaceAll("@", `~/${dir}`).replaceAll("~", host.root);
  for (const name of ["env", "start", "zoo.cfg", "a.properties"]) host.write(name, filled(file));
  host.unit({
    Id: "etcd.service",
    Description: "kafka, zookeeper",
    ExecStart: `{ path=x ; argv[]=${filled(command)} ; ignore_errors=no }`,
    EnvironmentFiles: `${host.path("env")} (ignore_errors=no)`,
  });
}

async function guarded(launch: Launch, setup: Setup): Promise<Host> {
  const host = new Host();
  host.write("data/member/wal/0.wal", "log");
  configure(host, setup, "data");
  await install(host, launch);
  return host;
}

async function install(host: Host, launch: Launch): Promise<void> {
  const call = `quorate_guard ${host.path("data")}`;
  const described = service(host, { process: "etcd", launch, dataFiles: { data: "member/wal/*.wal" } });
  const { code, err } = await host.sh(preambleFor(call, described) + call);
  assert.deepEqual([code, err], [0, ""]);
}

/** Runs the start guard, and returns its error message if it prevents the start. */
async function objection(host: Host): Promise<string> {
  const { code, err } = await host.sh("sh state/.guard/etcd.service");
  assert.equal(code, err === "" ? 0 : 3, err);
  return err;
}

const VARIABLE = { command: "/usr/bin/etcd", file: "ETCD_DATA_DIR=@" };
const SOURCES = [
  ...["sudo -u etcd", "su etcd -c", "flock /run/none", "ionice -c best-effort"].map((launcher) => ({
    source: `a flag behind ${launcher}`,
    launch: etcd,
    command: `${launcher} /usr/bin/etcd --data-dir @`,
  })),
  { source: "etcd's variable", launch: etcd, ...VARIABLE },
  {
    source: "etcd's flag",
    launch: etcd,
    command: "/usr/bin/etcd --debug --data-dir @",
    file: "ETCD_DATA_DIR=~/data",
  },
  {
    source: "etcd's YAML file",
    launch: etcd,
    command: "etcd --config-file=~/zoo.cfg",
    file: "data-dir: '@' # disk\r\n",
  },
  {
    source: "etcd's JSON file",
    launch: etcd,
    command: "etcd --config-file ~/zoo.cfg",
    file: '{"name":"a","data-dir":"@"}',
  },
  {
    source: "a wrapper",
    launch: etcd,
    command: "~/start",
    file: 'D=@\nexec etcd --name $(hostname) --data-dir="$D"',
  },
  { source: "a volume", launch: etcd, command: "/usr/bin/podman run -v @:/data image etcd --data-dir /data" },
  {
    source: "zoo.cfg",
    launch: zookeeper,
    command: "java a.QuorumPeerMain ~/zoo.cfg",
    file: "dataDir = @\n#dataDir=/x",
  },
  {
    source: "zkServer.sh's folder",
    launch: zookeeper,
    command: "/x/bin/zkServer.sh --config ~ start",
    file: "dataDir=@",
  },
  {
    source: "Kafka's log.dirs",
    launch: kafka,
    command: "/x/kafka-server-start.sh -daemon ~/a.properties",
    file: "log.dirs=@,/x",
  },
  {
    source: "Kafka's override",
    launch: kafka,
    command: "java kafka.Kafka ~/a.properties --override log.dirs=@",
    file: "log.dirs=~/data",
  },
  { source: "a custom plugin's variable", launch: {}, ...VARIABLE },
  {
    source: "a custom plugin's file",
    launch: {},
    command: "etcd -f ~/zoo.cfg",
    file: "storage:\n  dbPath: @/\n",
  },
];

for (const { source, launch, ...setup } of SOURCES) {
  Deno.test(`the guard prevents a start in an empty directory from ${source}`, async () => {
    await using host = await guarded(launch, setup);
    assert.equal(await objection(host), "");
    configure(host, setup, "other");
    // Each start by Quorate installs the guard again.
    await install(host, launch);
    assert.match(await objection(host), /would use \S+\/other, which has no data/);
  });
}

const EDITS = [
  {
    edit: "a null in YAML",
    command: "etcd --config-file ~/zoo.cfg",
    file: "data-dir: @\nwal-dir: null",
    expected: /^$/,
  },
  {
    edit: "a folded YAML value",
    command: "etcd --config-file ~/zoo.cfg",
    file: "data-dir: >-\n  @",
    expected: /^$/,
  },
  {
    edit: "a line that systemd ignores",
    command: "etcd",
    file: "ETCD_DATA_DIR=@\nexport ETCD_DATA_DIR=/old",
    expected: /^$/,
  },
  { edit: "the loss of the setting", command: "etcd", expected: /would use \/default\.etcd/ },
  {
    edit: "an empty log directory",
    command: "etcd --data-dir @ --wal-dir /none",
    expected: /would use \/none/,
  },
  { edit: "a computed directory", command: "~/start", file: "etcd --data-dir $(find-it)", expected: /^$/ },
  { edit: "computed flags", command: "~/start", file: "etcd $(flags)", expected: /^$/ },
  { edit: "computed variables", command: "~/start", file: 'eval "$(settings)"\nexec etcd', expected: /^$/ },
  { edit: "a variable of systemd", command: "etcd --data-dir ${STATE_DIRECTORY}/x", expected: /^$/ },
];

for (const { edit, expected, ...setup } of EDITS) {
  Deno.test(`the guard ${expected.test("") ? "permits" : "prevents"} a start with ${edit}`, async () => {
    await using host = await guarded(etcd, VARIABLE);
    configure(host, setup, "data");
    assert.match(await objection(host), expected);
  });
}

Deno.test("the guard permits a start on a current copy, but not on older data", async () => {
  await using host = await guarded(etcd, VARIABLE);
  configure(host, VARIABLE, "other");
  const copy = host.write("other/member/wal/0.wal", "log");
  assert.equal(await objection(host), "");
  await Deno.utime(copy, 1000, 1000);
  assert.match(await objection(host), /has older data/);
});

Deno.test("the guard prevents a start with settings that were already wrong when it was installed", async () => {
  await using host = await guarded(etcd, { ...VARIABLE, file: "ETCD_DATA_DIR=~/other" });
  assert.match(await objection(host), /has no data/);
});

/** `environment` is the property as systemctl prints it. `onBus` is the answer of busctl, which otherwise fails. */
interface Variables {
  readonly command: string;
  readonly environment?: string;
  readonly onBus?: string;
  /** The shell code that the fake `systemctl show-environment` runs. */
  readonly inherited?: string;
}

function setVariables(host: Host, { command, environment = "", onBus, inherited = "" }: Variables): void {
  const filled = (text: string): string => text.replaceAll("~", host.root);
  host.unit({
    Id: "etcd.service",
    ExecStart: `{ path=x ; argv[]=${filled(command)} ; ignore_errors=no }`,
    Environment: filled(environment),
  });
  host.onSystemctl({ "show-environment": filled(inherited) });
  host.program("busctl", onBus === undefined ? "exit 1" : `cat ${host.write("bus", filled(onBus))}`);
}

const HIDDEN_FLAGS = { command: "etcd $OPTS", environment: "[unprintable]" };
const flagsOnBus = (dir: string): string => `as 1 "OPTS=--name n1 --data-dir ~/${dir}"\n`;
const PERMITTED = /^$/;
const VARIABLE_EDITS = [
  {
    edit: "its flags in Environment=",
    command: "etcd $OPTS",
    environment: '"OPTS=--name n1 --data-dir ~/data"',
    expected: PERMITTED,
  },
  {
    edit: "an empty directory in Environment=",
    command: "etcd $OPTS",
    environment: '"OPTS=--name n1 --data-dir ~/other"',
    expected: /would use \S+\/other,/,
  },
  {
    edit: "its flags in an unprintable variable",
    ...HIDDEN_FLAGS,
    onBus: flagsOnBus("data"),
    expected: PERMITTED,
  },
  {
    edit: "an empty directory in an unprintable variable",
    ...HIDDEN_FLAGS,
    onBus: flagsOnBus("other"),
    expected: /would use \S+\/other,/,
  },
  { edit: "flags that neither systemctl nor busctl prints", ...HIDDEN_FLAGS, expected: PERMITTED },
  {
    edit: "a variable that nothing prints",
    command: "etcd",
    environment: "[unprintable]",
    expected: PERMITTED,
  },
  {
    edit: "an empty directory in a flag, beside a variable that nothing prints",
    command: "etcd --data-dir ~/other",
    environment: "[unprintable]",
    expected: /would use \S+\/other,/,
  },
  {
    edit: "$DIR inside a word, which systemd does not expand",
    command: "etcd --data-dir=$DIR",
    environment: "DIR=~/data",
    expected: /would use \/\$DIR,/,
  },
  {
    edit: "$DIR inside a word, which a shell expands",
    command: "/bin/sh -c exec etcd --data-dir=$DIR",
    environment: "DIR=~/data",
    expected: PERMITTED,
  },
  {
    edit: "its directory in DefaultEnvironment=",
    command: "etcd --data-dir=${DIR}",
    inherited: "echo DIR=~/data",
    expected: PERMITTED,
  },
  {
    edit: "an empty directory in DefaultEnvironment=",
    command: "etcd $OPTS",
    inherited: `echo "OPTS=\\$'--data-dir ~/other'"`,
    expected: /would use \S+\/other,/,
  },
  {
    edit: "a variable that DefaultEnvironment= may set",
    command: "etcd --data-dir=${DIR}",
    inherited: "exit 1",
    expected: PERMITTED,
  },
  {
    edit: "an empty directory, and an unset variable as in Debian's unit",
    command: "etcd $DAEMON_ARGS",
    environment: "ETCD_DATA_DIR=~/other",
    expected: /would use \S+\/other,/,
  },
];

for (const { edit, expected, ...variables } of VARIABLE_EDITS) {
  Deno.test(`the guard ${expected.test("") ? "permits" : "prevents"} a start with ${edit}`, async () => {
    await using host = await guarded(etcd, VARIABLE);
    setVariables(host, variables);
    assert.match(await objection(host), expected);
  });
}

for (const onBus of [flagsOnBus("data"), undefined]) {
  Deno.test(`the guard is installed beside an unprintable variable, ${onBus ? "with" : "without"} busctl`, async () => {
    await using host = new Host();
    host.write("data/member/wal/0.wal", "log");
    setVariables(host, { ...HIDDEN_FLAGS, ...onBus && { onBus } });
    await install(host, etcd);
    assert.equal(host.read("state/.guard/etcd.service").split("\n")[0], onBus ? "#" : "# unknown");
    assert.equal(await objection(host), "");
    setVariables(host, { ...HIDDEN_FLAGS, onBus: flagsOnBus("other") });
    assert.match(await objection(host), /has no data/);
  });
}

Deno.test("the guard prevents a start with an unprintable variable that was wrong when it was installed", async () => {
  await using host = new Host();
  host.write("data/member/wal/0.wal", "log");
  setVariables(host, { ...HIDDEN_FLAGS, onBus: flagsOnBus("other"), inherited: "exit 1" });
  await install(host, etcd);
  assert.match(await objection(host), /has no data/);
});

/** Gives the guard's script the first lines of release 0.6.0. */
function makeScriptOld(host: Host): void {
  host.write("state/.guard/etcd.service", host.read("state/.guard/etcd.service").replace("# Format 2\n", ""));
}

Deno.test("the check reports the guard's script of 0.6.0 as outdated, until it is replaced", async () => {
  await using host = await guarded(etcd, VARIABLE);
  host.write("unit.out", "Id=etcd.service\nExecStartPre=zz-quorate-guard.conf\n");
  const call = `sv_check_guard ${host.path("data")}`;
  const answers = async () =>
    (await host.sh(`${preambleFor(call, service(host))}tell() { echo "$@"; }\n${call}`)).out;
  makeScriptOld(host);
  assert.equal(await answers(), "guard outdated\n");
  await install(host, etcd);
  assert.equal(await answers(), "");
});

Deno.test("replacing the guard's script of 0.6.0 does not permit a start that it prevents", async () => {
  const wrapper = { command: "~/start", file: "exec etcd --data-dir @" };
  await using host = await guarded(etcd, wrapper);
  makeScriptOld(host);
  configure(host, wrapper, "other");
  await install(host, etcd);
  assert.match(host.read("state/.guard/etcd.service"), /^#\n# Format 2\n/);
  assert.match(await objection(host), /has no data/);
});

Deno.test("a planned stop is refused if the guard would prevent the next start", async () => {
  await using host = await guarded(etcd, VARIABLE);
  const call = "systemd_passes_guard etcd.service";
  const script = preambleFor(call, service(host)) + call;
  assert.equal((await host.sh(script)).code, 0);
  configure(host, VARIABLE, "other");
  assert.match((await host.sh(script)).err, /start guard says: this start would use/);
});

Deno.test("the guard permits the start of a wrapper that it has always misread", async () => {
  const file = "D=@\nif false; then\nD=/never\nfi\nexec etcd --data-dir $D";
  await using host = await guarded(etcd, { command: "~/start", file });
  assert.equal(await objection(host), "");
});
