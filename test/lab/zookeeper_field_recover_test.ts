/** `recover` restores a complete ZooKeeper ensemble, although the servers still have data directories. */
import assert from "node:assert/strict";
import { zkServe, zkShell } from "../hosts/mod.ts";
import { furtherTest } from "./scope.ts";
import { editLog, OPTIONS, startAndFail, THREE } from "./zookeeper_field_kit.ts";
import { DATA, Ensemble } from "./zookeeper_kit.ts";

const policy = { deadAfter: "0s" };

async function recovers(site: Ensemble, config: string, ...args: readonly string[]): Promise<string> {
  const { err } = await site.exits(config, 0, "recover coordination --yes-lose-writes", ...args);
  return err;
}

for (const membership of ["dynamic", "static"] as const) {
  furtherTest(
    `a ${membership} ensemble is recovered after damage, a changed list and new addresses`,
    async (test) => {
      await using site = await Ensemble.up(`zfr-${membership}`, 3, membership, "3.8", OPTIONS);
      const { lab } = site;
      const config = await site.formed(THREE, { policy });

      await test.step("two servers are damaged, and the log of the third has a hole", async () => {
        await site.shell(["n1"], "create /kept x", "create /hole x", "create /behind x");
        await editLog(lab, "n1", "zero", "/hole");
        for (const host of ["n2", "n3"]) await editLog(lab, host, "flip", "/kept");
        for (const host of ["n2", "n3"]) await startAndFail(lab, host);
        assert.match((await site.apply(config, 4)).err, /CRC check failed[^]*quorate recover/);
        assert.match(await recovers(site, config), /the log on n1: transactions are missing after/);
        await site.mustBe(...THREE);
        assert.match(await site.shell(["n3"], "ls /"), /^\[kept, quorate, zookeeper\]$/m);
      });

      await test.step(
        "an operator has added servers that do not exist, so that those that run are no majority",
        async () => {
          const net = site.address("n1").replace(/\d+$/, "");
          const lines = [41, 42, 43, 44].map((id) => `server.${id}=${net}${id}:2888:3888`).join(" ");
          const file = membership === "static"
            ? "/etc/zookeeper/quorate/zoo.cfg"
            : "$(sed -n 's/^dynamicConfigFile=//p' /etc/zookeeper/quorate/zoo.cfg)";
          for (const host of THREE) await lab.must(host, "systemctl stop zookeeper");
          for (const host of THREE) {
            await lab.must(host, `printf '\\n%s' ${lines} >>${file}; systemctl start zookeeper`);
          }
          await recovers(site, config, ...[41, 42, 43, 44].flatMap((id) => ["--gone", `server.${id}`]));
          await site.mustBe(...THREE);
          assert.match(
            await site.shell(["n2"], "get /quorate"),
            /^\w+ 56\b/m,
            "no id of that list is used again",
          );
        },
      );

      await test.step("all hosts get new addresses at once", async () => {
        const moved = (text: string): string => text.replaceAll(/(10\.\d+\.\d+)\.1([123])\b/g, "$1.2$2");
        await zkServe(lab, ...THREE);
        for (const host of THREE) {
          const old = site.address(host);
          await lab.must(
            host,
            `systemctl stop zookeeper; ip addr del ${old}/24 dev eth0; ip addr add ${moved(old)}/24 dev eth0`,
          );
        }
        for (const file of [config, `${lab.dir}/known_hosts`]) {
          await Deno.writeTextFile(file, moved(await Deno.readTextFile(file)));
        }
        assert.match((await site.apply(config, 4)).err, /no longer has[^]*quorate recover/);
        assert.doesNotMatch(await recovers(site, config), /transactions are missing/);
        for (const host of THREE) {
          const said = await zkShell(lab, [moved(site.server(host))], "get /kept");
          assert.match(said, /^x$/m, host);
        }
        assert.match((await site.quorate(config, "status")).out, /3 of 3 voters healthy/);
      });
    },
  );
}

furtherTest("recover keeps the writes after a hole that the server has fetched again", async () => {
  await using site = await Ensemble.up("zfr-hole", 3, "static", "3.8", OPTIONS);
  const { lab } = site;
  const config = await site.formed(THREE, { policy });
  const leader = await site.leader(THREE);
  const [survivor = "", other = ""] = THREE.filter((host) => host !== leader);
  await site.shell([survivor], "create /hole x", "create /behind x");
  await editLog(lab, survivor, "zero", "/hole");
  await lab.must(survivor, "systemctl start zookeeper");
  await zkServe(lab, survivor);
  await site.shell([survivor], "create /later x");
  const copies = await lab.must(survivor, `grep -la /behind ${DATA}/version-2/* | sed 's|.*/||'`);
  assert.match(copies, /^log\.\w+\nlog\.\w+$/, "two logs overlap, and no snapshot covers the hole");

  await lab.each([leader, other], `systemctl stop zookeeper; rm -rf ${DATA}/*`);
  assert.doesNotMatch(await recovers(site, config), /transactions are missing/);
  await site.mustBe(...THREE);
  assert.match(await site.shell([other], "ls /"), /^\[behind, hole, later, quorate, zookeeper\]$/m);
});
