/** Debian's zookeeperd has an init script and a static list, and starts a standalone server on each new host. */
import assert from "node:assert/strict";
import { until, zkWord } from "../../hosts/mod.ts";
import { setUpZooKeeper } from "../../fleets/zookeeper.ts";
import { editConfig, policy, THREE } from "../managed.ts";
import { furtherTest } from "../scope.ts";

const FLEET = {
  way: "Debian's zookeeperd",
  zookeeper: "3.8",
  package: "zookeeperd",
  unit: "zookeeper.service",
  dataDir: "/var/lib/zookeeper",
  prepare: "ln -s /etc/zookeeper/conf/myid /var/lib/zookeeper/myid",
  traps: [],
} as const;

const REINSTALL = `systemctl stop zookeeper; while pgrep -x java; do sleep 0.2; done
rm -rf /var/lib/quorate /var/lib/zookeeper/* /etc/systemd/system/zookeeper.service.d
${FLEET.prepare}; echo 'replace this text' >/etc/zookeeper/conf/myid
printf '%s\\n' tickTime=2000 initLimit=10 syncLimit=5 dataDir=/tmp/zookeeper clientPort=2181 >/etc/zookeeper/conf/zoo.cfg
systemctl daemon-reload`;

furtherTest(
  "apply repairs and replaces hosts of a static ensemble on which a standalone server runs",
  async () => {
    const setUp = await setUpZooKeeper("zookeeperd", FLEET, 4);
    await using site = setUp.site;
    const { lab } = site;
    const reinstall = async (host: string, edit = ":"): Promise<void> => {
      await lab.must(host, `${REINSTALL}; ${edit}; systemctl start zookeeper`);
      await until(`${host} runs standalone`, async () => /standalone/.test(await zkWord(lab, host, "srvr")));
    };
    await setUp.begin();
    await site.exits(0, "init quorate.yaml --from n1");
    editConfig(site.config, (service) => service.policy = { ...policy, startCheck: false });
    await site.apply();

    await reinstall("n3");
    const { err } = await site.exits(5, "apply -v");
    assert.match(err, /allowPause/);
    assert.match(err, /quorate rebuild/);
    editConfig(site.config, (service) => service.options.allowPause = true);
    await site.apply();
    await site.mustBe(...THREE);
    assert.notEqual(await lab.must("n3", "cat /var/lib/zookeeper/myid"), "3");

    // Some packages run their standalone server in the member's own data directory.
    await reinstall(
      "n4",
      "sed -i s,/tmp/,/var/lib/, /etc/zookeeper/conf/zoo.cfg; rm /var/lib/zookeeper/myid",
    );
    editConfig(site.config, (service, config) => {
      service.members = ["n1", "n3", "n4"];
      config.nodes = { n1: config.nodes.n1, n3: config.nodes.n3, n4: { host: site.address("n4") } };
    });
    await site.apply();
    await site.mustBe("n1", "n3", "n4");
    await lab.must("n2", "! pgrep -x java");
  },
);
