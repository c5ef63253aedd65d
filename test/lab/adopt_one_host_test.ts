/** Two clusters of etcd on one host share a config, and a member with a damaged database is recovered from its log. */
import assert from "node:assert/strict";
import { labUp } from "../hosts/mod.ts";
import { mustExit, runTool } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const startUnit = (name: string, flags: string): string =>
  `printf '%s\\n' [Service] Type=notify 'ExecStart=/usr/bin/etcd --data-dir /srv/${name} ${flags}' \\
    [Install] WantedBy=multi-user.target >/etc/systemd/system/${name}.service; systemctl enable --now ${name}`;

/** A script that damages the database: in each branch page, it overwrites the first child with the second. */
const damage = (name: string): string =>
  `systemctl stop ${name}; db=/srv/${name}/member/snap/db
  for at in $(seq 8192 4096 $(($(stat -c %s $db) - 1))); do
    [ $(od -An -tu2 -j $((at + 8)) -N 2 $db) != 1 ] || dd if=$db of=$db bs=1 skip=$((at + 24)) seek=$((at + 40)) count=8 conv=notrunc
  done; ! systemctl start ${name}`;

furtherTest("init --from adopts each etcd of one host", async (test) => {
  await using lab = await labUp({ name: "one-host", hosts: 1, etcd: "3.5" });
  await Deno.mkdir(`${lab.dir}/.ssh`);
  for (const file of ["id_ed25519", "known_hosts"]) {
    await Deno.copyFile(`${lab.dir}/${file}`, `${lab.dir}/.ssh/${file}`);
  }
  const quorate = async (code: number, line: string): Promise<string> => {
    const { out, err } = mustExit(await runTool(lab, line.split(" "), lab.dir), code, line);
    console.log(`$ quorate ${line}\n${out}${err}`);
    return out + err;
  };

  await test.step("--add puts a second cluster into the same config", async () => {
    for (const [name, port] of [["etcd-main", 2381], ["etcd-events", 2383]] as const) {
      const [client, peer] = [port, port + 1].map((one) => `http://${lab.hosts[0]?.address}:${one}`);
      const flags =
        `--listen-client-urls ${client} --advertise-client-urls ${client} --listen-peer-urls ${peer} ` +
        `--name n1 --initial-advertise-peer-urls ${peer} --initial-cluster n1=${peer}`;
      await lab.must("n1", `${startUnit(name, flags)}; etcdctl --endpoints ${client} put key value`);
    }
    await quorate(0, "init --from n1 --option unit=etcd-main.service");
    await quorate(0, "init --from n1 --option unit=etcd-events.service --add");
    await quorate(0, "apply");
    assert.match(await quorate(0, "status"), /etcd-events/);
  });
  await lab.must("n1", "systemctl disable --now etcd-main etcd-events");

  await test.step("a member at localhost is reported as serving, and recovered once it is damaged", async () => {
    await lab.must("n1", startUnit("etcd-local", ""));
    await lab.must("n1", "for key in $(seq 30); do etcdctl put key$key $(printf %0900d $key); done");
    assert.match(await quorate(78, "audit --from n1"), /^etcd: serving.*names localhost.*clients can wait/ms);
    await lab.must("n1", damage("etcd-local"));
    assert.match(await quorate(2, "init --from n1 local.yaml"), /not serving.*freepages/s);
    const file = `${lab.dir}/local.yaml`;
    await Deno.writeTextFile(file, "    policy: { stabilize: 0s, deadAfter: 3s }\n", { append: true });
    await quorate(0, "recover etcd --yes-lose-writes -c local.yaml");
    assert.equal(await lab.must("n1", "etcdctl get --prefix key --keys-only | grep -c key"), "30");
  });

  await test.step("the log of a restored cluster does not replace its database, even without .snap files", async () => {
    await lab.must("n1", `${damage("etcd-local")} && rm /srv/etcd-local/member/snap/*.snap`);
    const { code, err } = await runTool(
      lab,
      "recover etcd --yes-lose-writes -c local.yaml".split(" "),
      lab.dir,
    );
    assert.notEqual(code, 0, err);
    assert.match(err, /quorate restore/);
  });
});
