/** A removal cuts off neither a process that runs with an old list, nor the next new client. */
import assert from "node:assert/strict";
import { monitorsByHand } from "../hosts/ceph/by_hand.ts";
import { until } from "../hosts/mod.ts";
import { Monitors } from "./ceph_kit.ts";
import { unwrapped } from "./clients/operator.ts";
import { Site } from "./kit.ts";
import { editConfig, type Managed, THREE } from "./managed.ts";
import { furtherStep, furtherTest, releaseTest } from "./scope.ts";

const TWO = ["n1", "n2"];

/** Returns a function that runs a command, which must exit with this code and print all these patterns. */
const commandsOn =
  (site: Managed, config: string) =>
  async (code: number, line: string, ...patterns: readonly RegExp[]): Promise<void> => {
    const output = await site.prints(config, code, line);
    console.log(`quorate ${line}\n${output}`);
    for (const pattern of patterns) assert.match(unwrapped(output), pattern);
  };

const urls = (site: Site, hosts: readonly string[]): string => hosts.map((host) => site.url(host)).join();

/**
 * A client that runs `etcdctl watch`. It uses the same library as kube-apiserver, and likewise does not
 * follow membership changes.
 */
const watch = (site: Site, hosts: readonly string[]): string =>
  `/usr/bin/etcdctl --endpoints=${urls(site, hosts)} watch key`;

const writeUnit = (name: string, command: string): string =>
  `printf '[Service]\\nExecStart=${command}\\n' >/etc/systemd/system/${name}.service; systemctl daemon-reload`;

const connected = (site: Site, host: string, program: string): Promise<unknown> =>
  site.lab.awaits(host, `ss -Htnp state established dport = :2379 | grep -q '"${program}"'`);

releaseTest("etcd: the last member of a running client stays until that client is restarted", async () => {
  await using site = await Site.up("old-list", { hosts: 3 });
  const { lab } = site;
  const config = await site.formed(THREE);
  const expect = commandsOn(site, config);
  await lab.must("n1", `${writeUnit("flags", watch(site, ["n3"]))}; systemctl start flags`);
  await lab.must(
    "n2",
    `echo server=${site.address("n3")}:2379 >/etc/app.conf
    echo '. $1; exec 3<>/dev/tcp/\${server%:*}/2379; sleep 900 3<&-; exit' >/etc/app.sh
    ${writeUnit("file", "/bin/bash /etc/app.sh /etc/app.conf")}; systemctl start file`,
  );
  await Promise.all([connected(site, "n1", "etcdctl"), connected(site, "n2", "bash")]);
  await site.apply(config);

  await lab.must("n1", writeUnit("flags", watch(site, TWO)));
  // Sleep first, because the start time and the edit time are compared in whole seconds.
  await lab.must("n2", `sleep 1; echo server=${site.address("n1")}:2379 >/etc/app.conf`);
  editConfig(config, (service) => service.members = TWO);
  await expect(
    3,
    "apply",
    /flags.service on n1, file.service on n2 list no member \(the list of the running/,
  );
  site.forget();
  await expect(
    3,
    "apply",
    /flags.service on n1 lists no member/,
    /file.service on n2 lists no member \(assumed/,
  );
  await lab.must("n1", "systemctl restart flags");
  await lab.must("n2", "systemctl restart file");
  await site.reaches(config, ...TWO);
  await expect(0, "status --check -v");
});

releaseTest(
  "Ceph: the last monitor of mon_host stays, and a ceph.conf that does not work is a problem",
  async (test) => {
    await using site = await Monitors.up("mon-host", 3);
    const { lab } = site;
    const editConf = (hosts: readonly string[], script: string) =>
      lab.each(hosts, `sed -i '${script}' /etc/ceph/ceph.conf`);
    const listing = (hosts: readonly string[]) =>
      `s/^mon_host.*/mon_host = ${hosts.map((host) => site.address(host))}/`;
    await monitorsByHand(lab, THREE);
    await editConf(THREE, listing(["n3"]));
    const config = await site.formed(THREE, { options: { createCluster: false } });
    const expect = commandsOn(site, config);
    editConfig(config, (service) => service.members = TWO);
    await expect(3, "apply", /mon_host on n1.* list no member.*S31/);
    await editConf(THREE, listing(TWO));
    await site.reaches(config, ...TWO);
    await lab.must("n1", "timeout 60 ceph mon stat");
    await expect(
      0,
      "status --check -v",
      /n1 n1, n2 \(read from \S+ yes/,
      /n3 n1, n2 \S+ from \S+ unknown: a monitor answers/,
    );

    const alerts = `${lab.dir}/alerts`;
    editConfig(config, (service, all) => {
      service.policy = { alertAfter: "0s" };
      all.alerts = { command: ["/usr/bin/tee", "-a", alerts] };
    });
    await editConf(["n2"], `$a [client]\\nmon host = ${site.address("n3")}`);
    await expect(0, "apply -v", /clients need attention/);
    assert.match(
      Deno.readTextFileSync(alerts),
      /new client on n2 cannot connect.*lists no member: timed out/,
    );
    await editConf(["n2"], "$c auth_client_required = none");
    await expect(3, "status --check", /new client on n2 cannot connect.*errno/);
    await furtherStep(test, "audit and plan report it", async () => {
      for (const command of ["audit", "plan"]) {
        const { out } = await site.quorate(config, command);
        assert.match(unwrapped(out), /new client on n2 cannot connect/);
        assert.doesNotMatch(out, /in sync/);
      }
    });
    await editConf(["n2"], "$d");
    // n3 has no monitor any more, and now belongs to another cluster.
    await editConf(["n3"], `s/^fsid.*/fsid = ${crypto.randomUUID()}/; ${listing(["n3"])}`);
    await expect(0, "apply -v", /in sync/);
    await expect(0, "status --check");
  },
);

furtherTest(
  "etcd: lasting clients without a unit keep their last member until the operator confirms",
  async () => {
    await using site = await Site.up("lasting", { hosts: 4 });
    const { lab } = site;
    const config = await site.formed(["n3"], { nodes: THREE });
    const expect = commandsOn(site, config);
    // Quorate cannot map the unit of supervisord to a client, so it identifies this client only by its
    // process.
    await lab.each(["n1", "n4"], `systemd-run --unit=supervisord ${watch(site, ["n3"])}`);
    await Promise.all(["n1", "n4"].map((host) => connected(site, host, "etcdctl")));
    editConfig(config, (service) => service.members = THREE);
    await site.converges(config, ...THREE);
    editConfig(config, (service) => service.members = TWO);
    await until("the clients have lasted", async () => {
      await lab.must("n1", "sleep 10");
      return (await site.quorate(config, "plan")).out.includes("S31");
    }, 180_000);
    await expect(
      3,
      "apply",
      /etcdctl on n1 lists no member \(the list of/,
      new RegExp(`${site.address("n4")} lists no member`),
    );
    await expect(0, "apply --clients-updated");
    await site.mustBe(...TWO);
  },
);

furtherTest(
  "etcd: the endpoints of ctlEnv are tested, and are a problem after a recovery on other hosts",
  async () => {
    await using site = await Site.up("ctl-env", { hosts: 4 });
    const { lab } = site;
    const write = (hosts: readonly string[], list: string) =>
      lab.each(hosts, `echo 'export ETCDCTL_ENDPOINTS="${list}"' >/etc/ctl.env`);
    await write([...THREE, "n4"], "http://127.0.0.1:2379");
    await write(["n1"], `http://${site.address("n2")}:2399`);
    const config = await site.formed(THREE, {
      options: { ctlEnv: "/etc/ctl.env" },
      policy: { deadAfter: "0s" },
    });
    const expect = commandsOn(site, config);
    await expect(
      3,
      "status --check -v",
      /new client on n1 cannot connect with \/etc\/ctl.env/,
      /n2 n2 \(read from \S+ yes/,
    );
    await write(["n1"], urls(site, THREE));
    await site.apply(config);
    await expect(0, "status --check");

    await Promise.all(["n2", "n3"].map((host) => lab.kill(host)));
    editConfig(config, (service) => service.members = ["n1", "n4"]);
    await expect(0, "recover metadata --gone n2 --gone n3 --yes-lose-writes");
    await expect(3, "status --check", /ETCDCTL_ENDPOINTS on n1 lists only one member/);
  },
);
