/** The command line and the variables of a stopped unit are read from its properties, files and scripts. */
import assert from "node:assert/strict";
import { shellFor } from "../../../src/node/shell.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

const ETCD = "^([^ ]*/)?etcd( -| $)";
const execStart = (argv: string): string =>
  `ExecStart={ path=x ; argv[]=${argv} ; ignore_errors=no ; pid=0 }`;

/**
 * Reads how a stopped unit starts the command, or returns undefined if the unit does not run it. `DIR` stands
 * for the folder with the files.
 */
async function read(shown: string, files: Readonly<Record<string, string>> = {}, command = ETCD) {
  using folder = tempFolder();
  const placed = (text: string): string => text.replaceAll("DIR/", `${folder.path}/`);
  for (const [name, text] of Object.entries(files)) {
    Deno.writeTextFileSync(`${folder.path}/${name}`, placed(text));
  }
  const call = 'printf "%s\\n" "$1" | systemd_read_start "$2"';
  const args = ["-c", `${shellFor(call, "")}${call}`, "sh", placed(shown), command];
  const { success, stdout, stderr } = await new Deno.Command("sh", { args }).output();
  assert.equal(new TextDecoder().decode(stderr), "");
  assert.deepEqual([...Deno.readDirSync(folder.path)].length, Object.keys(files).length, "nothing was run");
  const [where, cwd, ...lines] = new TextDecoder().decode(stdout).trimEnd().split("\n");
  const at = lines.indexOf("--");
  return success
    ? { where, cwd, variables: lines.slice(0, at).sort(), command: lines.slice(at + 1).join(" ") }
    : undefined;
}

Deno.test("an environment file overrides the unit's variables, and both fill in the command", async () => {
  const shown = [
    execStart("/bin/sh -c GOMAXPROCS=$(nproc) /usr/bin/etcd $ARGS $UNSET --name ${ETCD_NAME}"),
    'Environment=ETCD_NAME=old "ARGS=--data-dir /srv/etcd"',
    "EnvironmentFiles=DIR/env (ignore_errors=yes)",
    "EnvironmentFiles=DIR/missing (ignore_errors=yes)",
    "WorkingDirectory=/srv",
  ];
  assert.deepEqual(await read(shown.join("\n"), { env: '# ETCD_NAME=no\r\nETCD_NAME="n1"\r\n' }), {
    where: "host",
    cwd: "/srv",
    variables: ["ARGS=--data-dir /srv/etcd", "ETCD_NAME=n1"],
    command: "/usr/bin/etcd --data-dir /srv/etcd --name n1",
  });
});

Deno.test("a wrapper script is parsed but never run, and values that need a run are left out", async () => {
  const files = {
    start:
      "#!/bin/sh\ntouch DIR/ran\n[ -r DIR/vars ] && . DIR/vars\nchown etcd /var/lib/etcd\nW=/wal/$(hostname -s)\n" +
      'exec /opt/etcd --data-dir="${DATA:-/default}" \\\n  --wal-dir="$W" --name=$HOSTNAME "$@" >>/log 2>&1\n',
    vars: "export DATA='/data/etcd' # the disk\n",
  };
  const found = await read(execStart("DIR/start --debug"), files);
  assert.deepEqual([found?.command, found?.variables], ["/opt/etcd --data-dir=/data/etcd --debug", [
    "DATA=/data/etcd",
  ]]);
});

Deno.test("a unit that only mentions the service does not run it, and a container is recognized", async () => {
  for (
    const argv of [
      "/usr/bin/etcdctl snapshot save /x",
      "/usr/bin/db --store etcd",
      "/usr/bin/etcd grpc-proxy start",
    ]
  ) {
    assert.equal(await read(execStart(argv)), undefined, argv);
  }
  assert.equal((await read(execStart("/usr/bin/podman run --rm image /usr/bin/etcd")))?.where, "container");
});
