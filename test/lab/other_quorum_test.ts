/**
 * n1 serves alone with the id of a cluster that runs on n2. Only the settings on n1 still name n2. Only `--long` runs these
 * tests.
 */
import assert from "node:assert/strict";
import { type Lab, labUp, until } from "../hosts/mod.ts";
import { mustExit, runTool, writeSshConfig } from "./managed.ts";
import { furtherTest } from "./scope.ts";

async function quorate(lab: Lab, code: number, line: string): Promise<string> {
  const { out, err } = mustExit(await runTool(lab, line.split(" "), lab.dir), code, line);
  return (out + err).replaceAll(/\s+/g, " ");
}

const untilSucceeds = (lab: Lab, host: string, command: string): Promise<unknown> =>
  until(command, () => lab.must(host, command).then(() => true, () => false), 180_000);

/** The adoption is refused for as long as `unit` serves on n2, and no longer. */
async function refusesAdoption(lab: Lab, setting: string, unit: string): Promise<void> {
  writeSshConfig(lab);
  const split = new RegExp(
    `wo clusters serve with the same id.* at ${lab.address("n2")}, which ${setting} on n1`,
  );
  assert.match(await quorate(lab, 78, "audit --from n1"), split);
  assert.match(await quorate(lab, 78, "init --from n1"), split);

  await lab.must("n2", `systemctl stop ${unit}`);
  await quorate(lab, 0, "init --from n1");
  await lab.must("n2", `systemctl start ${unit}`);
  await until("audit finds n2 again", async () => {
    const { out } = await runTool(lab, ["audit"], lab.dir);
    return split.test(out.replaceAll(/\s+/g, " "));
  }, 180_000);
  assert.match(await quorate(lab, 3, "apply"), split);
  assert.equal(await lab.must("n1", "find /var/lib -path '*/quorate/*' -name latch"), "");

  await lab.must("n2", `systemctl stop ${unit}`);
  await quorate(lab, 0, "apply");

  // After the adoption, the second quorum is the first problem of every report.
  await lab.must("n2", `systemctl start ${unit}`);
  const isFirst = async (command: string): Promise<boolean> =>
    /Problem Two clusters serve with the same id.* Next Check with/
      .test((await runTool(lab, [command], lab.dir)).out.replaceAll(/\s+/g, " "));
  await until("status finds n2", () => isFirst("status"), 180_000);
  for (const command of ["plan", "audit"]) assert.ok(await isFirst(command), command);
  assert.match(await quorate(lab, 3, "status --check"), split);
}

const writeUnit = (name: string, command: string): string =>
  `printf '%s\\n' [Service] 'ExecStart=${command}' SuccessExitStatus=143 [Install] WantedBy=multi-user.target \\
    >/etc/systemd/system/${name}.service; systemctl daemon-reload; systemctl enable -q ${name}`;

furtherTest("a Ceph monitor that was created again, and has elected itself, is not adopted", async () => {
  await using lab = await labUp({ name: "two-ceph", hosts: 2, ceph: true });
  const fsid = crypto.randomUUID();
  const keyring = await lab.must(
    "n1",
    "ceph-authtool -C /root/key -g -n mon. --cap mon 'allow *' >/dev/null; cat /root/key",
  );
  await Promise.all(["n1", "n2"].map(async (host) => {
    const address = lab.address(host);
    await lab.must(
      host,
      `set -e; cd "$(mktemp -d)"; cat >keyring
      printf '%s\\n' [global] 'fsid = ${fsid}' 'mon_host = ${lab.address("n1")},${
        lab.address("n2")
      }' >/etc/ceph/ceph.conf
      monmaptool --create --fsid ${fsid} --addv ${host} '[v2:${address}:3300,v1:${address}:6789]' map; chown -R ceph: .
      ceph-mon --mkfs -i ${host} --monmap map --keyring keyring --setuser ceph --setgroup ceph
      systemctl enable -q --now ceph-mon.target ceph-mon@${host}`,
      { stdin: `${keyring}\n` },
    );
    await untilSucceeds(lab, host, `ceph daemon mon.${host} mon_status | grep -q '"leader"'`);
  }));
  await refusesAdoption(lab, "mon_host", "ceph-mon@n2");
});

furtherTest("an etcd member that was forced into a new cluster is not adopted", async () => {
  await using lab = await labUp({ name: "two-etcd", hosts: 2, etcd: "3.5" });
  const url = (host: string, port: number): string => `http://${lab.address(host)}:${port}`;
  const startEtcd = (host: string, more = ""): Promise<string> => {
    const command = `/usr/bin/etcd --name ${host} --data-dir /srv/kv --snapshot-count 1 ${more} ` +
      `--listen-client-urls ${url(host, 2379)} --advertise-client-urls ${url(host, 2379)} ` +
      `--listen-peer-urls ${url(host, 2380)} --initial-advertise-peer-urls ${url(host, 2380)} ` +
      `--initial-cluster n1=${url("n1", 2380)},n2=${url("n2", 2380)}`;
    return lab.must(host, `${writeUnit("kv", command)}; systemctl restart kv`);
  };
  const untilServes = (host: string): Promise<unknown> =>
    untilSucceeds(lab, host, `etcdctl --endpoints ${url(host, 2379)} put key ${host}`);
  for (const host of ["n1", "n2"]) await startEtcd(host);
  await untilServes("n1");
  for (const host of ["n1", "n2"]) await lab.must(host, "systemctl stop kv");
  // A member exits if it reaches a peer that has removed it. So each is forced while the other is stopped, and its
  // snapshots keep it from replaying the former member list.
  for (const host of ["n1", "n2"]) {
    await startEtcd(host, "--force-new-cluster");
    for (let writes = 0; writes < 3; writes++) await untilServes(host);
    await lab.must(host, "systemctl stop kv");
  }
  for (const host of ["n1", "n2"]) {
    await startEtcd(host);
    await untilServes(host);
  }
  await refusesAdoption(lab, "initial-cluster", "kv");
});

furtherTest("a Kafka controller that was formatted as standalone is not adopted", async () => {
  await using lab = await labUp({ name: "two-kafka", hosts: 2, kafka: "4.4" });
  const file = "/etc/kafka/controller.properties";
  const endpoint = (host: string): string => `${lab.address(host)}:9093`;
  await Promise.all(["n1", "n2"].map(async (host, index) => {
    const properties = [
      "process.roles=controller",
      `node.id=${index + 1}`,
      "controller.listener.names=CONTROLLER",
      `listeners=CONTROLLER://${endpoint(host)}`,
      `advertised.listeners=CONTROLLER://${endpoint(host)}`,
      `controller.quorum.bootstrap.servers=${endpoint("n1")},${endpoint("n2")}`,
      "log.dirs=/srv/metadata",
    ];
    await lab.must(
      host,
      `set -e; mkdir -p /etc/kafka /srv/metadata; cat >${file}
      kafka-storage.sh format -t twoClustersOfKafka000A -c ${file} --standalone
      ${writeUnit("controller", `/opt/kafka/bin/kafka-server-start.sh ${file}`)}; systemctl start controller`,
      { stdin: `${properties.join("\n")}\n`, timeoutMs: 180_000 },
    );
    await untilSucceeds(
      lab,
      host,
      `kafka-metadata-quorum.sh --bootstrap-controller ${endpoint(host)} describe --status`,
    );
  }));
  await refusesAdoption(lab, "controller.quorum.bootstrap.servers", "controller");
});
