/** The main path of etcd in a container. `deno task fleets podman` and container_runtimes_test.ts have the rest. */
import assert from "node:assert/strict";
import { installContainers } from "../hosts/containers.ts";
import { until } from "../hosts/mod.ts";
import { TheirEtcd } from "./adopt_etcd.ts";

/** The unit of each member. With it, a member that starts on an empty disk would form its own cluster. */
const unitOf = (host: string, address: string): string =>
  `[Service]
ExecStart=/usr/bin/podman run --rm --name etcd --network host -v /srv/etcd:/data lab.invalid/etcd:1 etcd --name ${host} \\
  --data-dir /data --listen-peer-urls http://${address}:2380 --initial-advertise-peer-urls http://${address}:2380 \\
  --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://${address}:2379 \\
  --initial-cluster ${host}=http://${address}:2380 --initial-cluster-state new
[Install]
WantedBy=multi-user.target
`;

Deno.test("etcd under podman is adopted and grows, and the container of a removed member is stopped", async () => {
  await using site = await TheirEtcd.up("container", "3.5", () => "", undefined, { hosts: 2 });
  const { lab } = site;
  await installContainers(lab, "podman", "etcd");
  for (const { name, address } of lab.hosts) {
    await lab.must(
      name,
      `set -e; cat >/etc/systemd/system/etcd.service; systemctl daemon-reload; mkdir -m 700 /srv/etcd /opt/witness
      mv /usr/bin/etcdctl /opt/witness/; rm /usr/bin/etcd /usr/bin/etcdutl`,
      { stdin: unitOf(name, address) },
    );
  }
  await lab.must("n1", "systemctl enable -q --now etcd");
  await until("n1 serves", () => site.etcdctl("n1", "put witness kept").then(() => true, () => false));

  await site.exits(0, "init --from n1");
  assert.match(await Deno.readTextFile(site.config), /container: true/);
  await site.becomes("n1");
  await site.becomes("n1", "n2");
  await site.becomes("n1");
  assert.equal((await lab.on("n2", "pgrep -x etcd")).code, 1);
});
