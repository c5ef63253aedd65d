/** A firewall that rejects connections shows only at an open port, so a repair finds it while the learner runs. */
import assert from "node:assert/strict";
import { sh } from "../hosts/process.ts";
import { provide } from "../hosts/setup.ts";
import { DATA, Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

furtherTest("a wiped member gets no vote while it rejects the connections of a voter", async () => {
  await provide({ iptables: "a firewall that rejects connections" });
  await using site = await Site.up("learner-ports", { hosts: 3, etcd: "3.7" });
  const { lab } = site;
  const config = await site.formed(THREE, { policy: { replaceLimit: 10 } });
  const wiped = await site.follower();
  const others = THREE.filter((host) => host !== wiped);
  const firewall = (rule: string) => sh(`ip netns exec ql.${lab.name}.${wiped} iptables ${rule}`, []);

  // If the follower cannot connect, the learner still gets in sync. If the leader cannot connect, the
  // learner's start never finishes.
  for (const role of ["follower", "leader"] as const) {
    const voter = await site[role](others);
    await lab.must(wiped, `systemctl stop etcd; rm -r ${DATA}/member`);
    await firewall(
      `-A INPUT -s ${site.address(voter)} -p tcp --dport 2380 -j REJECT --reject-with tcp-reset`,
    );
    const refusal = new RegExp(`S28 .*${voter} cannot reach ${wiped} at .*, peer port 2380 \\(refused\\)`);
    assert.match((await site.apply(config, 5)).err, refusal);
    site.forget();
    // The next run writes the latches of the two voters, and refuses again.
    assert.match((await site.apply(config, 5)).err, refusal);
    assert.equal((await site.members(voter)).filter(({ learner }) => learner).length, 1);
    await firewall("-F INPUT");
    await site.reaches(config, ...THREE);
  }
});
