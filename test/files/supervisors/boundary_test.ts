/** Only the supervisor calls systemd, and no shell function is defined twice. */
import assert from "node:assert/strict";

const root = new URL("../../../", import.meta.url).pathname;

const filesIn = (folder: string): readonly string[] =>
  [...Deno.readDirSync(`${root}${folder}`)].flatMap(({ name, isDirectory }) =>
    isDirectory ? filesIn(`${folder}/${name}`) : [`${folder}/${name}`]
  );
const textOf = (path: string): string => Deno.readTextFileSync(`${root}${path}`);

/**
 * Matches a call of systemd's tools at the start of a line or template, or after an operator or a timeout. A
 * mention in a message does not match.
 */
const CALL =
  /(?:^\s*|(?:[;&|({!]|\bthen|\bdo|\belse|\bexec|\d\)*) +|\$\(|\bsh`)((?:systemctl|journalctl|systemd-run) +[-\w$]+)/gm;
const callsIn = (text: string): readonly string[] =>
  [...text.replace(/^\s*(#|\/?\*|\/\/).*$/gm, "").matchAll(CALL)].map(([, call = ""]) => call);

Deno.test("a call of systemd is recognised, and a mention in a message is not", () => {
  for (
    const call of [
      "\tsystemctl stop x",
      "a && timeout 9 systemctl stop x",
      "v=$(systemctl stop x)",
      "sh`systemctl stop x`",
    ]
  ) {
    assert.deepEqual(callsIn(call), ["systemctl stop"], call);
  }
  assert.deepEqual(callsIn('# systemctl stop\nfail "run `systemctl stop x`, or systemctl start x"'), []);
});

Deno.test("plugins and the node's shell call systemd only through the supervisor", () => {
  const calls = [...filesIn("plugins"), ...filesIn("src/node")]
    .flatMap((path) => callsIn(textOf(path)).map((call) => `${path}: ${call}`));
  assert.deepEqual(calls.toSorted(), [
    // These calls are in a script that systemd runs later, without Quorate's shell functions.
    "plugins/etcd/settings/join_wrapper.sh: systemctl daemon-reload",
    "plugins/etcd/settings/join_wrapper.sh: systemctl stop",
    // This call reads the unit file, to find the log files.
    "plugins/zookeeper/check/damage.sh: systemctl cat",
    // This call lists the units of clients, which the service's supervisor does not manage.
    "src/node/client_units.sh: systemctl list-units",
    // These calls read log lines with their timestamps. Without a journal, Quorate uses only the counters.
    "src/node/disturbance_log.sh: journalctl -q",
    "src/node/leaderless_log.sh: journalctl -q",
    // These calls manage the expiry timer of a backup and the reboot of the host, not the service's process.
    "src/node/shell/backup_scratch.sh: systemctl stop",
    "src/node/shell/backup_scratch.sh: systemd-run -q",
    "src/node/shell/boot.sh: systemctl reboot",
    // These calls manage the temporary unit that runs a copy of the data, under any supervisor.
    "src/node/shell/runner.sh: systemctl reset-failed",
    "src/node/shell/runner.sh: systemctl show",
    "src/node/shell/runner.sh: systemctl stop",
    "src/node/shell/runner.sh: systemd-run -q",
    "src/node/shell/runner_needs.sh: systemctl --version",
    "src/node/shell/runner_needs.sh: systemd-run -q",
  ]);
});

Deno.test("no shell function is defined twice, so none replaces another unnoticed", () => {
  const shell = [...filesIn("src"), ...filesIn("plugins")].filter((path) =>
    /(?<!\/overrides|\/container\/probe)\.sh$/.test(path)
  )
    // Each supervisor has its own primitives.
    .filter((path) => path !== "src/supervisors/static_pod/primitives.sh");
  const defined = shell.flatMap((path) =>
    [...textOf(path).matchAll(/^(\w+)\(\)/gm)].map(([, name = ""]) => ({ name, path }))
  );
  assert.ok(defined.length > 300);
  const twice = [...Map.groupBy(defined, ({ name }) => name)].filter(([, all]) => all.length > 1)
    .map(([name, all]) => `${name}: ${all.map(({ path }) => path).toSorted().join(" ")}`);
  // The `zk_by_*` functions act as flags. The adoption probe has no options yet, so it redefines them from
  // the server's own files.
  const switches = "plugins/zookeeper/adopt/probe.sh plugins/zookeeper/check/check.sh";
  assert.deepEqual(twice.toSorted(), [
    // Each plugin defines `start_directories` for the start guard of its own service.
    "start_directories: plugins/etcd/launch.sh plugins/kafka-kraft/launch.sh plugins/zookeeper/launch.sh",
    `zk_by_login: ${switches}`,
    `zk_by_tls: ${switches}`,
    `zk_by_write: ${switches}`,
  ]);
});
