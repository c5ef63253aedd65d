/** Tests which settings etcd receives at the start with which it joins, for each form of unit. */
import assert from "node:assert/strict";
import { parse } from "yaml";
import { etcdShell } from "../../../../plugins/etcd/shell.ts";
import { nodeShell } from "../../../../src/node/shell.ts";
import { Host } from "../../../unit/node/host.ts";

/** A fake etcd that prints its arguments, its variables, and the config file that it would read. */
const ETCD = `#!/bin/sh
printf '%s\\n' "$@"
env | grep ^ETCD_
[ ! -e /dev/fd/9 ] || cat /dev/fd/9
`;

const joining = [
  "ETCD_NAME=n1",
  "ETCD_DATA_DIR=PLACE",
  "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://a:2380",
  "ETCD_INITIAL_CLUSTER=n1=http://a:2380,n2=http://b:2380",
  "ETCD_INITIAL_CLUSTER_STATE=existing",
  "ETCD_LISTEN_PEER_URLS=http://a:2380",
];

interface Unit {
  /** `ETCD` is the program, `FILE` the config file. */
  readonly command: string;
  readonly environment?: string;
  readonly env?: string;
  readonly config?: string;
  readonly unread?: true;
  readonly systemd?: number;
}

/**
 * Writes the join settings on a host, and starts the fake etcd with `words` as arguments. Returns the
 * settings that etcd receives, and the files written.
 */
async function joins(unit: Unit, ...words: readonly string[]) {
  await using host = new Host();
  host.onSystemctl({ "--version": `exec echo systemd ${unit.systemd ?? 252}` });
  // The unit's command must be a binary, not a wrapper script.
  Deno.copyFileSync("/bin/true", host.path("bin/etcd"));
  Deno.chmodSync(host.write("bin/etcd-copy", "etcd Version: %s"), 0o755);
  const file = host.write("etc/etcd.conf", unit.config ?? "");
  const env = unit.env === undefined ? host.path("etc/env") : host.write("etc/env", unit.env);
  const filled = (text: string) => text.replaceAll("ETCD", host.path("bin/etcd")).replaceAll("FILE", file);
  const command = filled(unit.command);
  host.unit({
    LoadState: "loaded",
    ExecStart: `{ path=${command.split(" ")[0]} ; argv[]=${command} ; ignore_errors=no ; pid=0 }`,
    Environment: unit.environment ?? "",
    ...(unit.unread ? {} : { EnvironmentFiles: `${env} (ignore_errors=yes)` }),
  });
  const shell = `${nodeShell}\n${etcdShell}`.replaceAll("/run/systemd/system", host.path("run"));
  const pairs = joining.map((p) => `'${p.replace("PLACE", host.path("data"))}'`).join(" ");
  const { code, err } = await host.sh(`${shell}\netcd_set_keys kv.service ${env} ${pairs}\n`);
  const written = host.list("etc").includes("env") ? host.read("etc/env") : "";
  const once = host.path("state/.start/kv.service");
  const drop = await host.sh(`cat ${host.path("run/kv.service.d/zz-quorate-join.conf")}`);
  if (code !== 0 || drop.code !== 0) return { code, err, written, drop: undefined, heard: undefined };
  host.write("state/.start/kv.service/bin/etcd", ETCD);
  const { out, err: failed } = await host.sh(
    `chmod 755 ${once}/bin/etcd; ETCD_INITIAL_CLUSTER_STATE=new ETCD_QUOTA_BACKEND_BYTES=1 ${once}/etcd ${
      words.map((w) => `'${filled(w)}'`).join(" ")
    }`,
  );
  assert.equal(failed, "");
  return {
    code,
    err,
    written,
    drop: drop.out.replaceAll(host.root, ""),
    heard: out.replaceAll(host.root, ""),
  };
}

Deno.test("a join needs no override if the environment file has all settings", async () => {
  const { written, drop } = await joins({ command: "ETCD $DAEMON_ARGS", environment: "ETCD_NAME=host" });
  assert.match(
    written,
    /^ETCD_NAME=n1\n[^]*ETCD_INITIAL_CLUSTER_STATE=existing\nETCD_LISTEN_PEER_URLS=http:\/\/a:2380\n$/,
  );
  assert.equal(drop, undefined);
});

Deno.test("a join overrides flags for one start, also behind a shell, and sets no conflicting variable", async () => {
  for (
    const command of [
      "ETCD --initial-cluster-state=new",
      '/bin/sh -c "exec ETCD --initial-cluster-state=new"',
    ]
  ) {
    const { written, drop, heard } = await joins({ command, env: "A=1\n" }, "--initial-cluster-state=new");
    assert.doesNotMatch(written, /STATE/);
    assert.match(written, /^A=1\n[^]*ETCD_LISTEN_PEER_URLS/, "what lasts is in the file");
    assert.match(
      drop ?? "",
      /^BindReadOnlyPaths=\/state\/\.start\/kv\.service\/etcd:\/bin\/etcd \/bin\/etcd:/m,
    );
    assert.equal(
      heard,
      "--initial-cluster-state=new\n--name=n1\n--initial-advertise-peer-urls=http://a:2380\n" +
        "--initial-cluster=n1=http://a:2380,n2=http://b:2380\n--initial-cluster-state=existing\n" +
        "ETCD_QUOTA_BACKEND_BYTES=1\n",
    );
  }
});

Deno.test("a join wraps the unit's binary, whatever its name, and not the etcd on the PATH", async () => {
  const { drop } = await joins({ command: "/usr/bin/env ETCD-copy --initial-cluster-state=new" });
  assert.match(drop ?? "", /^BindReadOnlyPaths=\S+:\/bin\/etcd-copy /m);
});

Deno.test("a join overrides the unit's own variables for one start", async () => {
  const { drop, heard } = await joins({
    command: "ETCD",
    environment: "ETCD_INITIAL_CLUSTER_STATE=new",
    unread: true,
  });
  assert.ok(drop);
  assert.match(heard ?? "", /^--name=n1\n[^]*--initial-cluster-state=existing\nETCD_QUOTA/);
});

Deno.test("a join overrides keys of etcd's config file without changing that file", async () => {
  const yaml = "name: n1\ninitial-cluster-state: new\nlog-outputs: [stderr]";
  const json = JSON.stringify(parse(yaml), null, 2);
  for (const config of [yaml, `${yaml}\n...\n`, json, `\ufeff# {a comment}\r\n${json} # }\r\n`]) {
    for (const words of [["--config-file", "FILE"], ["-config-file=FILE"]]) {
      const { written, heard } = await joins({ command: `ETCD ${words.join(" ")}`, config }, ...words);
      assert.equal(written, "");
      const [, read] = /--config-file=\/dev\/fd\/9\nETCD_QUOTA_BACKEND_BYTES=1\n([^]*)$/.exec(heard ?? "") ??
        [];
      assert.deepEqual(parse(read ?? ""), {
        "name": "n1",
        "initial-cluster-state": "existing",
        "log-outputs": ["stderr"],
        "initial-advertise-peer-urls": "http://a:2380",
        "initial-cluster": "n1=http://a:2380,n2=http://b:2380",
      }, config);
    }
  }
});

Deno.test("a join that needs an override fails before systemd 240, and writes nothing", async () => {
  const { code, err, drop } = await joins({ command: "ETCD --initial-cluster-state=new", systemd: 219 });
  assert.deepEqual([code, drop], [1, undefined]);
  assert.match(err, /cannot be told for one start which cluster to join: that takes systemd 240/);
});

Deno.test("a join writes no override for a unit with another data directory", async () => {
  const { code, err, written } = await joins({ command: "ETCD --data-dir=/elsewhere" });
  assert.equal(code, 1);
  assert.match(err, /kv\.service lets etcd keep its data in \/elsewhere/);
  assert.equal(written, "");
});
