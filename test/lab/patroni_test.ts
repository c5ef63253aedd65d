/** Debian's Patroni as a client of etcd, which learns the members only from `publish:`. Nothing is installed. */
import assert from "node:assert/strict";
import { stringify } from "yaml";
import { debianPackages } from "../../lab/packages.ts";
import { sh, until } from "../../lab/process.ts";
import { Site } from "./kit.ts";
import { editConfig } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const MS = { timeoutMs: 120_000 };

const SUPERVISE =
  `cd "$0" && export HOME=$0 PYTHONPATH=$0/usr/lib/python3/dist-packages LD_LIBRARY_PATH=$(echo $0/usr/lib/*-linux-gnu)
while [ -d conf ]; do
  setpriv --reuid=nobody --regid=nogroup --clear-groups /usr/bin/python3 -m patroni conf >>log 2>&1 &
  echo $! >pid
  wait
done`;
/** As docs/clients.md advises. Without the pause, the signal would stop PostgreSQL and give up the leader key. */
const RESTART = `set -e; cd "$0"; [ -e pid ] || exit 0
export HOME=$0 PYTHONPATH=$0/usr/lib/python3/dist-packages
ctl() { /usr/bin/python3 usr/bin/patronictl -c conf "$@" db; }
ctl pause --wait
pid=$(cat pid); kill -TERM $pid
until [ "$(cat pid)" != $pid ] && curl -fs --noproxy '*' -o /dev/null http://127.0.0.1:8008/leader; do sleep 0.5; done
ctl resume`.replaceAll("\n", "; ");

furtherTest("Patroni keeps its leader key while all three etcd members are replaced", async () => {
  const dir = await Deno.makeTempDir({ prefix: "quorate-patroni-" });
  await using _folder = { [Symbol.asyncDispose]: () => Deno.remove(dir, { recursive: true }) };
  await using site = await Site.up("patroni", { hosts: 6, etcd: "3.5" });
  const missing = await sh(
    `apt-get install -s --reinstall --no-install-recommends patroni python3-etcd postgresql-15 | awk '/^Inst/ { print $2 }'`,
    [],
    MS,
  );
  await debianPackages(dir, ...missing.trim().split("\n"));
  await sh(
    'cd "$1"; for deb in *.deb; do dpkg-deb -x $deb .; done; mkdir conf; chown nobody .; chmod 755 .',
    [dir],
    MS,
  );
  await Deno.writeTextFile(
    `${dir}/conf/main.yml`,
    stringify({
      scope: "db",
      name: "primary",
      // Without this Patroni would ask etcd for its members, too.
      etcd3: { use_proxies: true },
      restapi: { listen: "0.0.0.0:8008", connect_address: "mgmt:8008" },
      bootstrap: {
        dcs: { ttl: 30, loop_wait: 2, retry_timeout: 10 },
        initdb: ["no-sync", { auth: "trust" }],
      },
      watchdog: { mode: "off" },
      postgresql: {
        listen: "127.0.0.1:5432",
        connect_address: "client:5432",
        data_dir: `${dir}/data`,
        bin_dir: `${dir}/usr/lib/postgresql/15/bin`,
        authentication: { superuser: { username: "postgres" }, replication: { username: "replicator" } },
        parameters: { unix_socket_directories: dir, shared_buffers: "8MB" },
      },
    }),
  );
  const publish = [{
    format: "patroni",
    file: `${dir}/conf/etcd.yml`,
    command: ["/bin/sh", "-c", RESTART, dir],
  }];
  const configOf = (members: string[]) =>
    editConfig(site.config(members, { policy: { moveAll: true } }), (service) => service.publish = publish);
  const keyOn = async (host: string) =>
    JSON.parse((await site.etcdctl(host, "get /service/db/leader -w json")).out).kvs?.[0];
  const log = () => Deno.readTextFile(`${dir}/log`);

  await site.apply(configOf(["n1", "n2", "n3"]));
  site.lab.spawn(["sh", "-c", SUPERVISE, dir]);
  await until("Patroni leads", async () => await keyOn("n1") !== undefined, 90_000).catch(async () =>
    assert.fail(await log())
  );
  const before = await keyOn("n1");

  await site.applied(configOf(["n4", "n5", "n6"]));
  await site.mustBe("n4", "n5", "n6");
  const renewals = async () => (await log()).match(/the leader with the lock/g)?.length ?? 0;
  const earlier = await renewals();
  await until("Patroni renews its key at the new members", async () => await renewals() > earlier + 2);
  assert.equal((await keyOn("n4"))?.create_revision, before.create_revision, await log());
  assert.doesNotMatch(await log(), /demot|shutdown request/i);
});
