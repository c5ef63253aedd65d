/** A run is killed before a join is confirmed, and the operator goes on. docs/design/membership.md has the rules. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { DATA, Site } from "./kit.ts";
import { mustHaveRefusal } from "./refusals.ts";
import { releaseTest } from "./scope.ts";

const MARK = "/var/lib/quorate/metadata/witnesses";
/** A replacement needs no permission to shrink. */
const MOVE_ALL = { policy: { moveAll: true, minMembers: undefined } };
const PROMOTED = /"stepDone","step":\{"id":"promote:n2"/;

/** Builds a cluster on n1 with the key `witness`. */
async function found(site: Site): Promise<void> {
  await site.reset();
  await site.formed(["n1"]);
  await site.put("n1", "witness", "old");
}

async function killAfterPromotion(site: Site, config: string): Promise<void> {
  await site.killApplyAt(config, PROMOTED);
  await site.lab.must("n2", `grep -q "^process=$(systemctl show -P MainPID etcd)@[0-9]" ${MARK}`);
}

releaseTest("Quorate stops no member that may have the real data", async (test) => {
  await using site = await Site.up("joins", { hosts: 3, etcd: "3.5" });
  const { lab } = site;

  await test.step("a joiner that is to leave is confirmed first, and then confirms its successor", async () => {
    await found(site);
    await killAfterPromotion(site, site.config(["n2"], MOVE_ALL));
    await site.lead("n2", ["n1", "n2"]);
    await site.converges(site.config(["n3"], MOVE_ALL), "n3");
    assert.equal(await site.get("n3", "witness"), "old");
  });

  await test.step("a witness that returns with older data is a second cluster", async () => {
    await found(site);
    const files = "var/lib/etcd var/lib/quorate etc/default/etcd";
    await lab.must("n1", `systemctl stop etcd; tar -C / -cf /root/before.tar ${files}; systemctl start etcd`);
    const config = site.config(["n2"], MOVE_ALL);
    await killAfterPromotion(site, config);
    const remove = `member remove ${await site.memberId("n1")}`;
    await until("n1 is removed", async () => (await site.etcdctl("n2", remove)).code === 0);
    await site.serving("n2");
    await site.put("n2", "witness", "new");
    await lab.must(
      "n1",
      "systemctl stop etcd; rm -rf /var/lib/etcd/* /var/lib/quorate; tar -C / -xf /root/before.tar; " +
        "systemctl start etcd",
    );
    await site.refuses(config, "S3", { kind: "twoLeaders", nodes: ["n2"] });
    assert.equal(await site.get("n2", "witness"), "new");

    // The operator keeps the cluster on n2.
    await lab.must("n1", `systemctl disable -q --now etcd; find ${DATA} -mindepth 1 -delete`);
    await lab.must("n2", `mv ${MARK} /root/`);
    await site.converges(config, "n2");
    assert.equal(await site.get("n2", "witness"), "new");
  });

  await found(site);
  const grown = site.config(["n1", "n2"], { nodes: ["n1", "n2"] });

  await test.step("a joiner that an operator has restored keeps serving", async () => {
    await killAfterPromotion(site, grown);
    await site.driver.must("n2", "snapshot save /root/snapshot.db");
    await lab.kill("n1");
    const peer = `http://${site.address("n2")}:2380`;
    await lab.must(
      "n2",
      `systemctl stop etcd; mv ${DATA} /root/lost
      etcdctl snapshot restore /root/snapshot.db --data-dir ${DATA} --name n2 --initial-cluster n2=${peer} \\
        --initial-advertise-peer-urls ${peer} --initial-cluster-token again
      chown -R etcd:etcd ${DATA}; systemctl enable -q --now etcd`,
    );
    await site.put("n2", "witness", "new");
    const refused = await site.exits(grown, 3, "apply -o json");
    mustHaveRefusal(refused, "S3", { kind: "joinerServedAlone", node: "n2" });
    assert.equal(await site.get("n2", "witness"), "new");
  });

  await test.step("a stop that the mark records is finished, and every screen names the data", async () => {
    await lab.must("n2", `echo servedAlone=yes >>${MARK}`);
    const commands = [["apply"], ["status"], ["plan"], ["audit"], ["explain", "n2"], [
      "recover",
      "metadata",
      "--gone",
      "n1",
      "--dry-run",
    ]];
    for (const [command = "", ...args] of commands) {
      const { out, err } = await site.quorate(grown, command, ...args);
      const screen = (out + err).replaceAll(/\s+/g, " ");
      assert.match(screen, new RegExp(`Quorate has stopped it.* its data is in ${DATA} on n2`), out + err);
    }
    await lab.must("n2", `! pgrep -x etcd && test -s ${DATA}/member/snap/db`);
  });
});

releaseTest("a disabled unit is started only on a host that has lost its marks", async () => {
  await using site = await Site.up("disabled", { hosts: 3, etcd: "3.5" });
  const { lab } = site;
  const config = await site.formed(["n1", "n2", "n3"]);
  // Without its marks and Quorate's memory, this is a cluster that another tool has built.
  const loseMarks = "rm -rf /var/lib/quorate /etc/systemd/system/etcd.service.d; systemctl daemon-reload";
  await lab.each(["n1", "n2", "n3"], loseMarks);
  site.forget();

  await lab.must("n3", "systemctl stop ssh.socket ssh || :");
  await site.quorate(config, "apply");
  await lab.must("n3", "systemctl disable -q --now etcd; systemctl start ssh");
  const refused = await site.quorate(config, "apply", "-o", "json");
  mustHaveRefusal(refused, "masked", { kind: "heldByPerson", node: "n3" });
  await lab.must("n3", "! systemctl -q is-active etcd && ! systemctl -q is-enabled etcd");

  await lab.must("n3", "systemctl enable -q --now etcd");
  await site.converges(config, "n1", "n2", "n3");
  await lab.must("n3", `systemctl disable -q --now etcd; ${loseMarks}`);
  await site.converges(config, "n1", "n2", "n3");
});
