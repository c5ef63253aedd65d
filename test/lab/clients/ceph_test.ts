/** Two OSDs on the hosts of the first monitors. A write needs both. */
import { monitorsByHand } from "../../hosts/ceph/by_hand.ts";
import { createOsds } from "../../hosts/ceph/osds.ts";
import type { Lab } from "../../hosts/mod.ts";
import { Monitors } from "../ceph_kit.ts";
import { type Application, FIRST, found, LAST, newList, Operator, unwrapped, WAIT_MS } from "./operator.ts";

const HOSTS = ["n1", "n2"];
const CONF = "/etc/ceph/ceph.conf";
const RADOS = "timeout 20 rados -p data";

const osds = (lab: Lab): Application => ({
  hosts: HOSTS,
  names: ["ceph-osd@0.service on n1", "ceph-osd@1.service on n2"],
  unit: "ceph-osd@*",
  write: async (value) => (await lab.on("n1", `echo ${value} | ${RADOS} put ${value} -`)).code === 0,
  async read() {
    const script = `set -e; names=$(${RADOS} ls); for name in $names; do ${RADOS} get $name -; done`;
    const { code, stdout } = await lab.on("n2", script, { timeoutMs: WAIT_MS });
    return code === 0 ? stdout : undefined;
  },
});

Deno.test("OSDs keep their objects through the replacement of all monitors and a recovery", async () => {
  await using site = await Monitors.up("client-osds", 6);
  const { lab } = site;
  using operator = new Operator(site, osds(lab), { options: { createCluster: false } });
  await monitorsByHand(lab, FIRST, { conf: ["osd_pool_default_size = 2", "osd_pool_default_min_size = 2"] });
  await createOsds(lab, HOSTS);
  await lab.must("n1", "ceph osd pool create data 2");
  await operator.writes("installed");

  const plan = await operator.replacesTwo();
  await operator.isRefusedBecauseOf(CONF);
  await lab.each(FIRST, `sed -i 's|^mon_host.*|${newList(plan)}|' ${CONF}`);
  await operator.replacesLast();
  await operator.restartsAndReads("restarted");

  await operator.types("backup storage");
  const survivor = await operator.losesMajority();
  await lab.must(survivor, `systemctl stop ${site.unitOn(survivor)}`);
  // osd.0 starts while no monitor runs, and reaches its start limit. The setting makes each start wait 1 s
  // for a monitor, instead of 300 s.
  await lab.must("n1", `echo 'client_mount_timeout = 1' >>${CONF}; systemctl restart ceph-osd@0`);
  await lab.awaits("n1", "systemctl is-failed ceph-osd@0", WAIT_MS);
  await lab.must("n1", `sed -i /client_mount_timeout/d ${CONF}`);
  await lab.must(survivor, `systemctl start ${site.unitOn(survivor)}`);
  await operator.advised("recover");
  operator.mustSay(await operator.types("restore storage --yes-lose-writes", 3), /OSDs.*restoreBesideOsds/);
  const recovery = await operator.follows("recover");
  await site.mustBe(...LAST);
  operator.mustSay(await operator.types("status --check", 3), /ceph-osd@0.service on n1 has failed/);
  await lab.must("n1", found(unwrapped(recovery), /run `([^`]+)` on n1/));
  await operator.writes("recovered");
  await operator.restartsAndReads("restarted-again");
});
