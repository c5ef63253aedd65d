/** Turns TLS on in running etcd clusters, under a writer. */
import assert from "node:assert/strict";
import type { EtcdVersion } from "../hosts/mod.ts";
import type { PlanDocument } from "../../src/report/plan_json.ts";
import { THREE } from "./certs_kit.ts";
import { wipe } from "./etcd_by_hand.ts";
import { Site } from "./kit.ts";
import { editConfig } from "./managed.ts";
import { furtherTest, releaseTest, rotating } from "./scope.ts";

const DIR = "/etc/etcd/pki";
const files = { ca: `${DIR}/ca.crt`, cert: `${DIR}/server.crt`, key: `${DIR}/server.key` };
const tls = { ...files, issue: { ca: "pki" } };

async function cluster(etcd: EtcdVersion, first: object) {
  const site = await Site.up("tlson", { hosts: 3, etcd });
  const config = site.config(THREE, { options: first });
  const ctl = (host: string, scheme: string, line: string) =>
    site.lab.on(
      host,
      `etcdctl --endpoints=${site.url(host).replace("http", scheme)} --command-timeout=3s --dial-timeout=3s ${
        scheme === "https" ? `--cacert=${files.ca} --cert=${files.cert} --key=${files.key}` : ""
      } ${line}`,
    );
  const edit = (options: object) => editConfig(config, (service) => service.options = options);
  const starts = () =>
    Promise.all(
      THREE.map(async (host) =>
        Number(await site.lab.must(host, "journalctl -u etcd | grep -c 'Starting etcd'"))
      ),
    );
  return {
    site,
    config,
    ctl,
    apply(options: object, code = 0) {
      edit(options);
      return site.exits(config, code, "apply");
    },
    /** Applies, and checks that each member is restarted this many times, as the plan has said. */
    async applyAsPlanned(options: object, times: number) {
      edit(options);
      const { services: [plan] }: PlanDocument = JSON.parse(
        (await site.exits(config, 0, "plan -o json")).out,
      );
      const planned = plan?.changes.flatMap(({ steps }) => steps.filter((s) => s.restarts).map((s) => s.on));
      const before = await starts();
      const { err } = await site.exits(config, 0, "apply");
      assert.deepEqual(planned?.sort(), THREE.flatMap((host) => Array(times).fill(host)));
      assert.deepEqual(await starts(), before.map((count) => count + times), err);
    },
    run: (line: string) => site.exits(config, 0, line),
    /** For each member, the schemes of its peer URL and its client URL. */
    schemes: async () =>
      (await ctl("n1", "https", "member list")).stdout.trim().split("\n").map((l) =>
        l.match(/https?/g)?.join(" ")
      ),
    [Symbol.asyncDispose]: () => site.lab.down(),
  };
}

for (const version of rotating(["3.7", "3.5"])) {
  releaseTest(`a plaintext etcd ${version} moves to TLS under a writer`, async () => {
    await using c = await cluster(version, {});
    await c.run("apply");
    await c.run(`ca init ${c.site.lab.dir}/pki`);
    await using writer = await c.site.driver.writer();

    // Without certificates nothing is restarted.
    const started = () => c.site.lab.each(THREE, "systemctl show -p InvocationID etcd");
    const before = await started();
    assert.match((await c.apply({ tls: files }, 3)).err, /options\.tls\.plainClients/);
    assert.match(
      (await c.apply({ tls: { ...files, plainClients: true } }, 3)).err,
      /\/etc\/etcd\/pki\/server.crt is missing.*\(S12\)/,
    );
    assert.deepEqual(await started(), before);

    await c.applyAsPlanned({ tls: { ...tls, plainClients: true } }, 2);
    assert.deepEqual(await c.schemes(), THREE.map(() => "https http"));
    await c.apply({ tls });
    assert.match((await c.site.exits(c.config, 3, "status --check")).out, /still serves clients without TLS/);
    await writer.judged(["n2"]);

    await c.applyAsPlanned({ tls: { ...tls, plainClients: false } }, 1);
    assert.deepEqual(await c.schemes(), THREE.map(() => "https https"));
    for (const host of THREE) {
      assert.notEqual((await c.ctl(host, "http", "get a")).code, 0, `${host} still serves http`);
      assert.match((await c.ctl(host, "https", "get --prefix --limit 1 writer/")).stdout, /writer/);
    }
  });
}

for (const version of ["3.5"] as const) {
  furtherTest(`an etcd ${version} that signs its own certificates gets some from a CA`, async () => {
    await using c = await cluster(version, { autoTls: "both" });
    await c.run("apply");
    await c.run(`ca init ${c.site.lab.dir}/pki`);
    assert.match((await c.apply({ autoTls: "both", tls }, 3)).err, /move the peers to http first/);
    await c.apply({ autoTls: "clients", tls: { ...tls, only: "clients" } });
    assert.deepEqual(await c.schemes(), THREE.map(() => "http https"));
    await c.apply({ tls });
    assert.deepEqual(await c.schemes(), THREE.map(() => "https https"));
  });
}

releaseTest("members are repaired while the config does not state plainClients", async () => {
  await using c = await cluster("3.5", {});
  await c.run("apply");
  await c.run(`ca init ${c.site.lab.dir}/pki`);
  const repairs = async (host: string, code: number): Promise<void> => {
    await wipe(c.site, host);
    await c.apply({ tls }, code);
    assert.match((await c.site.exits(c.config, 3, "status --check")).out, /options\.tls\.plainClients/);
    await c.site.mustBe(...THREE);
  };
  await repairs("n3", 5);
  assert.notEqual((await c.ctl("n1", "https", "get a")).code, 0, "TLS has not begun on n1");
  await c.apply({ tls: { ...tls, plainClients: true } });
  await repairs("n2", 0);
  assert.deepEqual(await c.schemes(), THREE.map(() => "https http"));
});
