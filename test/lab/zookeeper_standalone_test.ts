/** Servers that ran standalone, and were stopped and corrected before Quorate saw them: https://github.com/sleighzy/ansible-zookeeper/issues/26 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const CONFIG = "/etc/zookeeper/quorate/zoo.cfg";
const DROP_INS = "/etc/systemd/system/zookeeper.service.d";

/**
 * Runs each of `writers` as a standalone server, and writes a different znode to each. Afterwards all servers are
 * stopped, and have their original zoo.cfg.
 */
async function writeAlone(site: Ensemble, writers: readonly string[], key: string): Promise<void> {
  await site.lab.each(THREE, "systemctl stop zookeeper");
  for (const host of writers) {
    await site.lab.must(
      host,
      `cp ${CONFIG} /root/zoo.cfg; sed -i '/^standaloneEnabled/d; s/^server\\.[0-9]*/server.1/' ${CONFIG}
      systemctl start zookeeper`,
    );
    await until("it runs standalone", async () => await site.mode(host) === "standalone", 90_000);
    assert.ok(await site.note(host, `${key}-${host}`));
    await site.lab.must(host, `systemctl stop zookeeper; cat /root/zoo.cfg >${CONFIG}`);
  }
}

furtherTest(
  "servers that have run standalone keep their writes, and stay stopped if they have diverged",
  async (test) => {
    await using site = await Ensemble.up("zkalone", 3, "static");
    const config = await site.formed(THREE);

    await test.step("the writes of a single server survive, although it starts slowly", async () => {
      await writeAlone(site, ["n3"], "single");
      await site.lab.must(
        "n3",
        `mkdir -p ${DROP_INS}; printf '[Service]\\nExecStartPre=/bin/sleep 20\\n' >${DROP_INS}/slow.conf
      systemctl daemon-reload`,
      );
      await site.applied(config, 240_000);
      await site.lab.must("n3", `rm ${DROP_INS}/slow.conf; systemctl daemon-reload`);
      for (const host of THREE) assert.ok((await site.noted(host)).has("single-n3"), host);
    });

    await test.step("if that server cannot start, the others wait until it is repaired", async () => {
      await writeAlone(site, ["n3"], "broken");
      await site.lab.must("n3", `echo syncLimit=5s >>${CONFIG}`);
      assert.match(await site.prints(config, 4, "apply"), /n3 has writes that n1, n2 lack/);
      await site.lab.must("n3", `cat /root/zoo.cfg >${CONFIG}`);
      await site.applied(config, 240_000);
      for (const host of THREE) assert.ok((await site.noted(host)).has("broken-n3"), host);
    });

    await test.step("two histories are not started", async () => {
      await writeAlone(site, ["n1", "n2"], "both");
      assert.match(await site.prints(config, 4, "apply"), /its disks hold different histories/);
      assert.deepEqual(await site.running(), []);
    });
  },
);
