/** Each prediction of `quorate audit` for etcd comes true, with and without its protection. `QUORATE_PAGE=FILE` keeps a status page. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { begin, TheirEtcd } from "./adopt_etcd.ts";
import { Audited } from "./audit_kit.ts";
import { cluster, tls } from "./certs_etcd_kit.ts";
import { setIssue } from "./certs_kit.ts";
import { DATA } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { furtherStep, furtherTest, long } from "./scope.ts";

const ENV = "/etc/default/etcd";

async function builtByHand(): Promise<TheirEtcd> {
  const site = await TheirEtcd.up("audit", "3.5", () => "--endpoints=http://127.0.0.1:2379", undefined, {
    hosts: long ? 4 : 3,
    blockDisk: long,
  });
  const url = (host: string, port: number) => `http://${site.address(host)}:${port}`;
  await Promise.all(THREE.map((host) =>
    site.lab.must(host, `cat >${ENV}`, {
      stdin: `ETCD_NAME=${host}
ETCD_LISTEN_PEER_URLS=${url(host, 2380)}
ETCD_INITIAL_ADVERTISE_PEER_URLS=${url(host, 2380)}
ETCD_LISTEN_CLIENT_URLS=${url(host, 2379)},http://127.0.0.1:2379
ETCD_ADVERTISE_CLIENT_URLS=${url(host, 2379)}
ETCD_INITIAL_CLUSTER=${THREE.map((one) => `${one}=${url(one, 2380)}`).join(",")}
ETCD_QUOTA_BACKEND_BYTES=${8 * 2 ** 20}
`,
    })
  ));
  await begin(site, "etcd");
  return site;
}

Deno.test("the audit of etcd predicts what each event does", async (test) => {
  await using site = await builtByHand();
  const { lab } = site;
  const audited = new Audited(site);
  const answer = (host: string, line: string) => site.etcdctl(host, line).catch(() => undefined);
  const members = async (host: string) =>
    (await answer(host, "member list"))?.match(/\bn\d\b/g)?.sort().join();
  const isActive = async (host: string) => (await lab.on(host, "systemctl is-active etcd")).code === 0;
  // Go exits with code 2 on SIGQUIT, as it does after a panic.
  const crash = (host: string) =>
    lab.must(host, "pid=$(pgrep -x etcd); kill -QUIT $pid; while [ -e /proc/$pid ]; do sleep 0.1; done");
  const start = (hosts: readonly string[]) =>
    lab.each(hosts, "systemctl reset-failed etcd; systemctl start --no-block etcd");
  const hideData = (hosts: readonly string[]) =>
    lab.each(hosts, `systemctl stop etcd; mv ${DATA}/member /var/tmp/`);
  const returnData = async (hosts: readonly string[]) => {
    await lab.each(hosts, `systemctl stop etcd; rm -rf ${DATA}/member; mv /var/tmp/member ${DATA}/`);
    await start(hosts);
    await audited.serves(...THREE);
  };
  const fill = async () =>
    assert.match(
      await lab.must("n1", "while head -c 1000000 /dev/urandom | etcdctl put same 2>&1; do :; done", {
        timeoutMs: 120_000,
      }),
      /database space exceeded/,
    );
  const cutPower = async () => {
    await lab.flush(...THREE);
    await site.etcdctl("n1", "put before-the-cut kept");
    await lab.cutPower(...THREE);
    await Promise.all(THREE.map((host) => lab.boot(host)));
  };

  await test.step(
    "unmanaged: a crashed member stays down, and a wiped one starts a second cluster",
    async () => {
      await lab.must(
        "n3",
        `cp ${ENV} /var/tmp/env; sed -i '/^ETCD_INITIAL_CLUSTER=/d' ${ENV}; systemctl restart etcd`,
      );
      await audited.predicts({
        processCrash: "unprotected",
        diskLoss: ["dangerous", /secondCluster.*\["n3"\]/],
      });
      await crash("n3");
      await lab.awaits("n3", "systemctl is-failed etcd");
      await hideData(["n3"]);
      await start(["n3"]);
      await until("n3 serves alone", async () => await members("n3") === "n3");
      assert.equal(await members("n1"), "n1,n2,n3");
      await lab.must("n3", `cp /var/tmp/env ${ENV}`);
      await returnData(["n3"]);
    },
  );

  await furtherStep(test, "unmanaged: after the loss of all data, clients get an empty cluster", async () => {
    await audited.predicts({
      totalLoss: ["dangerous", /emptyCluster/],
      diskLoss: "unprotected",
      hostLoss: "unprotected",
    });
    await hideData(THREE);
    await start(THREE);
    await until("an empty cluster serves", async () => await answer("n1", "get witness") === "");
    await lab.each(THREE, "systemctl stop etcd");
    await returnData(THREE);
  });

  await furtherStep(
    test,
    "unmanaged: after a power cut, only the members without a trap come back",
    async () => {
      await lab.must("n2", "systemctl disable -q etcd");
      await lab.must("n3", "chmod -x /usr/bin/etcd");
      await audited.predicts({
        powerLoss: ["dangerous", /notAtBoot.*\["n2"\]/],
        processCrash: ["dangerous", /cannotStart.*\["n3"\]/],
        patchDay: "dangerous",
      });
      await cutPower();
      await lab.awaits("n1", "pgrep -x etcd");
      await lab.awaits("n3", "systemctl is-failed etcd");
      await lab.awaits("n2", "systemctl is-active multi-user.target");
      assert.deepEqual([await isActive("n2"), await answer("n1", "get witness")], [false, undefined]);
      await lab.must("n2", "systemctl enable -q etcd");
      await lab.must("n3", "chmod +x /usr/bin/etcd");
      await start(["n2", "n3"]);
      await audited.predicts({ powerLoss: "handled", databaseFull: "unprotected", patchDay: "unprotected" });
      await cutPower();
      await audited.serves(...THREE);
      assert.match(await site.etcdctl("n2", "get before-the-cut"), /kept/);
    },
  );

  await furtherStep(
    test,
    "with alerts only: a full database and a crash stay, and are reported",
    async () => {
      await audited.adopt();
      audited.set({ allow: ["rejoin"] });
      audited.watch("--listen", "9463");
      await audited.predicts({
        databaseFull: "alertOnly",
        processCrash: "alertOnly",
        hostLoss: "alertOnly",
        diskLoss: "handled",
      });
      await audited.alerts(/NOSPACE/, fill);
      await audited.alerts(/n2/, () => crash("n2"));
      assert.deepEqual([await isActive("n2"), await answer("n1", "put a b")], [false, undefined]);
    },
  );

  await furtherStep(test, "protected: a crash, a wiped disk and a full database are repaired", async () => {
    const window = [-1, 1].map((h) => new Date(Date.now() + h * 3_600_000).toISOString().slice(11, 16)).join(
      "-",
    );
    await lab.each([...THREE, "n4"], "mkdir -p /boot; touch /boot/vmlinuz-0.1");
    await lab.must("n3", "touch /run/reboot-required");
    audited.set({ allow: undefined, defrag: { compact: true }, backup: { every: "6h" } });
    await audited.until("writes are accepted", async () => await answer("n1", "put a b") !== undefined);
    await audited.predicts({
      databaseFull: "handled",
      processCrash: "handled",
      diskLoss: "handled",
      patchDay: "unprotected",
    });
    await fill();
    await audited.until("writes are accepted", async () => await answer("n1", "put a b") !== undefined);
    await crash("n2");
    await audited.serves(...THREE);
    await lab.must("n2", `rm -rf ${DATA}/member; pkill -KILL -x etcd`);
    await audited.serves(...THREE);

    assert.equal((await lab.on("n3", "test -e /run/reboot-required")).code, 0, "nothing has rebooted n3");
    audited.set({ reboot: { window } });
    await audited.until(
      "n3 is rebooted",
      () => lab.on("n3", "test -e /run/reboot-required").then(({ code }) => code === 1, () => false),
    );
    await audited.predicts({ patchDay: "handled" });
  });

  await furtherStep(
    test,
    "a zone with two voters takes the quorum; with three zones, a spare replaces the lost host",
    async () => {
      const label = (...zones: readonly string[]) =>
        editConfig(
          site.config,
          (_, all) => THREE.forEach((host, at) => all.nodes[host].labels = { zone: zones[at] }),
        );
      await audited.predicts({ zoneLoss: "unknown" });
      label("a", "b", "b");
      await audited.predicts({ zoneLoss: ["alertOnly", /zone b/] });
      await audited.alerts(/quorumLost/, () => Promise.all([lab.kill("n2"), lab.kill("n3")]));
      await lab.boot("n2");
      await audited.until("the quorum is back", async () => await members("n1") === "n1,n2,n3");
      await lab.boot("n3");
      label("a", "b", "c");
      audited.addSpare("n4");
      await audited.predicts({ zoneLoss: "handled", hostLoss: ["handled", /n4 replaces/] });
      await lab.kill("n3");
      let page = "";
      await audited.until("the page shows the next failure", async () => {
        page = (await lab.exec(["curl", "-s", "--noproxy", "*", "http://127.0.0.1:9463/"])).stdout;
        return /At the next failure/.test(page);
      });
      await Deno.writeTextFile(Deno.env.get("QUORATE_PAGE") ?? `${lab.dir}/page.html`, page);
      await audited.serves("n1", "n2", "n4");
    },
  );

  await furtherStep(
    test,
    "the management node dies, and all data is lost: a restore brings it back",
    async () => {
      const left = ["n1", "n2", "n4"];
      const metrics = `${site.config}.prom`;
      await lab.boot("n3");
      await audited.predicts({ totalLoss: "alertOnly", managerLoss: ["unknown", /your monitoring/] });
      await audited.alerts(/quorumLost/, async () => {
        await lab.each(left, "systemctl mask -q --runtime --now etcd");
        await lab.each(left, `rm -rf ${DATA}/member; systemctl unmask -q --runtime etcd`);
      });
      await audited.killWatch();
      const written = Deno.readTextFileSync(metrics);
      assert.match(written, /^quorate_run_timestamp_seconds/m, "the rule QuorateNotRunning reads this time");
      assert.notEqual((await lab.on("n1", "systemctl start etcd")).code, 0, "no empty cluster is formed");
      assert.equal(Deno.readTextFileSync(metrics), written);
      editConfig(site.config, (service, all) => {
        service.members = left;
        delete service.spares;
        delete service.policy.replaceAfter;
        delete all.metrics;
      });
      await site.exits(0, "restore etcd --yes-lose-writes");
      await audited.serves(...left);
      await audited.predicts({ managerLoss: "unprotected", processCrash: ["unprotected", /no scheduler/] });
      await crash("n2");
      await lab.awaits("n2", "systemctl is-failed etcd");
    },
  );
});

furtherTest("a certificate is renewed while a scheduler runs, and expires without one", async () => {
  await using c = await cluster("3.5", 1);
  const { site, config, run } = c;
  const { lab } = site;
  const outcome = async () =>
    JSON.parse((await site.quorate(config, "audit", "-o", "json")).out).services[0].rows
      .find(({ event }: { event: string }) => event === "certificateExpiry").outcome;
  const serial = () => lab.must("n1", `openssl x509 -noout -serial -in ${tls.cert}`);
  await run(`ca init ${lab.dir}/pki`);
  setIssue(config, { ca: "pki", lifetime: "60s", renewBefore: "45s" });
  await run("apply");
  const watch = site.start(config, "watch", "--every", "5s");
  const first = await serial();
  await until("the audit predicts a renewal", async () => await outcome() === "handled");
  await until("it is renewed", async () => await serial() !== first, 120_000);
  watch.kill("SIGTERM");
  await watch.exited;
  assert.equal(await outcome(), "unprotected");
  await lab.awaits("n1", `! openssl x509 -noout -checkend 0 -in ${tls.cert}`, 120_000);
  await assert.rejects(c.ctl("n1", "get witness"));
});
