/** What a step writes into an environment file, beside the flags that the unit passes to etcd. */
import assert from "node:assert/strict";
import { etcdShell } from "../../../../plugins/etcd/shell.ts";
import { nodeShell } from "../../../../src/node/shell.ts";
import { Host } from "../../../unit/node/host.ts";

interface Unit {
  readonly command: string;
  readonly environment?: string;
  readonly file?: string;
  /** The environment file that the unit reads, if it is not the file that the step writes. */
  readonly reads?: string;
}

/**
 * Writes the keys on a host with this unit. Returns the contents of the file, or the error if nothing was
 * written.
 */
async function set(unit: Unit, ...pairs: readonly string[]) {
  await using host = new Host();
  const env = unit.file === undefined ? host.path("etc/env") : host.write("etc/env", unit.file);
  host.write("etc/script", '#!/bin/sh\nexec /usr/bin/etcd --name "$(hostname)" \\\n  --data-dir=/script\n');
  const command = unit.command.replace("SCRIPT", host.path("etc/script"));
  host.unit({
    LoadState: "loaded",
    ExecStart: `{ path=${command.split(" ")[0]} ; argv[]=${command} ; ignore_errors=no ; pid=0 }`,
    Environment: unit.environment ?? "",
    EnvironmentFiles: `${unit.reads ?? env} (ignore_errors=yes)`,
  });
  const words = pairs.map((p) => `'${p}'`).join(" ");
  const { code, err } = await host.sh(
    `${nodeShell}\n${etcdShell}\netcd_set_keys kv.service ${env} ${words}\n`,
  );
  const after = host.list("etc").includes("env") ? host.read("etc/env") : undefined;
  if (code === 0) return after ?? "";
  assert.equal(after, unit.file, "a refusal writes nothing");
  return err.replaceAll(host.root, "");
}

const debian = "/usr/bin/etcd $DAEMON_ARGS";

Deno.test("etcd_set_keys writes a setting that no flag sets", async () => {
  assert.equal(await set({ command: debian, file: "A=1\n" }, "ETCD_NAME=n1"), "A=1\nETCD_NAME=n1\n");
});

Deno.test("a new node need not have the folder of the environment file", async () => {
  await using host = new Host();
  const env = host.path("etc/etcd/etcd.env");
  host.unit({ LoadState: "loaded", EnvironmentFiles: `${env} (ignore_errors=yes)` });
  const { err } = await host.sh(`${nodeShell}\n${etcdShell}\netcd_set_keys kv.service ${env} ETCD_NAME=n1\n`);
  assert.equal(err, "");
  assert.equal(host.read("etc/etcd/etcd.env"), "ETCD_NAME=n1\n");
});

Deno.test("a variable is never written beside its flag, wherever the flag comes from", async () => {
  const ways: readonly Unit[] = [
    { command: "/usr/bin/etcd --name=n1 --initial-cluster-state=new" },
    { command: "/usr/bin/etcd -initial-cluster-state new --name n1" },
    { command: '/bin/sh -c "GOMAXPROCS=$(nproc) /usr/bin/etcd --initial-cluster-state=new"' },
    { command: debian, file: 'DAEMON_ARGS="--initial-cluster-state=new"\n' },
    { command: debian, file: 'DAEMON_ARGS="--name=n1 \\\n  --initial-cluster-state=new"\n' },
    {
      command: "/usr/bin/etcd ${OPTS}",
      environment: 'ETCD_NAME=n1 "OPTS=--initial-cluster-state=new --name=n1"',
    },
  ];
  for (const unit of ways) {
    const said = await set(
      unit,
      "ETCD_INITIAL_CLUSTER=n1=http://a:2380",
      "ETCD_INITIAL_CLUSTER_STATE=existing",
      "ETCD_INITIAL_CLUSTER_TOKEN=t",
    );
    assert.match(
      said,
      /^kv\.service passes --initial-cluster-state=new to etcd.*ETCD_INITIAL_CLUSTER_STATE/,
      said,
    );
  }
  const script = await set({ command: "SCRIPT" }, "ETCD_DATA_DIR=/var/lib/etcd");
  assert.match(script, /passes --data-dir=\/script to etcd/);
  const shell = { command: '/bin/sh -c "/usr/bin/etcd --name=${ETCD_NAME}"', file: "ETCD_NAME=n1\n" };
  assert.match(await set(shell, "ETCD_NAME=n1"), /passes --name=/, "etcd 3.4 and later end there, too");
});

Deno.test("a formed member is sealed with variables only if etcd reads them", async () => {
  const data = "ETCD_DATA_DIR=/data";
  const alone = ["ETCD_INITIAL_CLUSTER=n1=http://a:2380", "ETCD_INITIAL_CLUSTER_STATE=existing"];
  const all = "ETCD_INITIAL_CLUSTER=n1=http://a:2380,n2=http://b:2380\n";
  assert.equal(await set({ command: debian, file: all }, data, ...alone), `${alone.join("\n")}\n`);
  const flags = ["--initial-cluster=x", "--initial-cluster-state=new", "--config-file=/etc/e.yaml"];
  const others: readonly Unit[] = [
    ...flags.map((flag) => ({ command: `/usr/bin/etcd ${flag}`, file: all })),
    { command: "/usr/bin/etcd", file: all, reads: "/etc/other" },
  ];
  for (const unit of others) {
    assert.equal(await set(unit, data, ...alone), all, "nothing that would not count is written");
  }
});

Deno.test("etcd_set_keys leaves a setting to its flag, and disables a conflicting variable", async () => {
  const unit = { command: "/usr/bin/etcd --data-dir=/data --client-cert-auth" };
  const wanted = ["ETCD_DATA_DIR=/data", "ETCD_CLIENT_CERT_AUTH=true", "ETCD_NAME=n1"];
  assert.equal(await set(unit, ...wanted), "ETCD_NAME=n1\n");
  assert.equal(
    await set({ ...unit, file: "ETCD_DATA_DIR=/other\nETCD_DATA_DIRS=x\n" }, ...wanted),
    "# kv.service passes a flag for this: ETCD_DATA_DIR=/other\nETCD_DATA_DIRS=x\nETCD_NAME=n1\n",
  );
});

Deno.test("variables in the value of a flag are expanded", async () => {
  const unit = {
    command: "/usr/bin/etcd --name=${NAME} --data-dir $DIR/etcd",
    file: "NAME='n1'\nDIR=/data\n",
  };
  assert.equal(await set(unit, "ETCD_NAME=n1", "ETCD_DATA_DIR=/data/etcd"), unit.file);
  assert.match(await set(unit, "ETCD_NAME=n2"), /passes --name=n1 to etcd/);
  const options = { command: "/usr/bin/etcd $ETCD_OPTS", file: 'ETCD_OPTS="--name=n1 --debug"\n' };
  assert.match(await set(options, "ETCD_NAME=n2"), /passes --name=n1 to etcd/);
});

Deno.test("etcd_set_keys leaves a flag alone if a join does not depend on it", async () => {
  const unit = { command: "/usr/bin/etcd --quota-backend-bytes=1", file: "ETCD_QUOTA_BACKEND_BYTES=3\n" };
  assert.equal(
    await set(unit, "ETCD_QUOTA_BACKEND_BYTES=2", "ETCD_NAME=n1"),
    "# kv.service passes a flag for this: ETCD_QUOTA_BACKEND_BYTES=3\nETCD_NAME=n1\n",
  );
});

Deno.test("written variables override those of an earlier file and of the unit", async () => {
  const unit = {
    command: debian,
    environment: "DAEMON_ARGS= ETCD_NAME=host ETCD_DATA_DIR=/var/lib/etcd/default",
  };
  assert.equal(await set(unit, "ETCD_NAME=n1"), "ETCD_NAME=n1\n");
  const overridden = { command: debian, environment: "DAEMON_ARGS=--name=x", file: "DAEMON_ARGS=\n" };
  assert.equal(await set(overridden, "ETCD_NAME=n1"), "DAEMON_ARGS=\nETCD_NAME=n1\n");
});

Deno.test("etcd_set_keys writes nothing that etcd would ignore", async () => {
  for (
    const unit of [
      { command: "/usr/bin/etcd --config-file /etc/e.yaml" },
      { command: "/usr/bin/etcd", environment: "ETCD_CONFIG_FILE=/etc/e.yaml" },
      { command: "/usr/bin/etcd", file: "ETCD_CONFIG_FILE=/etc/e.yaml\n" },
    ]
  ) assert.match(await set(unit, "ETCD_NAME=n1"), /config file \/etc\/e\.yaml, so etcd ignores/);
  const elsewhere = { command: "/usr/bin/etcd", reads: "/etc/etcd.d/*" };
  assert.equal(await set(elsewhere, "ETCD_NAME=n1"), "ETCD_NAME=n1\n", "a pattern may match the file");
});
