/** Ceph monitors whose monmap restricts the elections: `disallowed_leaders`, and the tiebreaker of stretch mode. */
import assert from "node:assert/strict";
import { ceph, dataOf, quorumOf } from "../hosts/ceph/witness.ts";
import { THREE } from "./adopt_kit.ts";
import { FieldMonitors } from "./ceph_field_kit.ts";
import { mustHaveRefusal } from "./refusals.ts";
import { releaseTest } from "./scope.ts";

releaseTest(
  "Ceph monitors keep a leader, their entries in the monmap, and their tiebreaker",
  async (test) => {
    await using site = await FieldMonitors.field("ceph-lead", 3);
    const { lab } = site;
    await site.takeOver();
    const command = async (...lines: readonly string[]): Promise<void> => {
      for (const line of lines) {
        const { code, stderr } = await ceph(lab, "n2", line, 60);
        assert.equal(code, 0, `${line}: ${stderr}`);
      }
      await site.mustBe(...THREE);
    };
    const processes = () => lab.each(THREE, "pgrep -x ceph-mon");
    await command(
      "mon set election_strategy disallow",
      "mon add disallowed_leader n2",
      "mon add disallowed_leader n3",
      "mon set-weight n3 10",
      "mon set_location n3 datacenter=site3 rack=r1",
    );

    await test.step("the only monitor that may lead is neither removed, stopped nor restarted", async () => {
      const before = await processes();
      const noLeader = /no healthy voter could lead: disallowed_leaders keeps n2, n3 from leading/;
      await site.setMembers("n2", "n3");
      mustHaveRefusal(await site.says(3, noLeader, "apply", "-o", "json"), "S6", { kind: "quorumAtRisk" });
      await site.setMembers(...THREE);
      await site.says(3, noLeader, "maintain", "n1");
      await site.says(3, noLeader, "restart", "ceph-mon");
      assert.deepEqual(await processes(), before);
      // The edits of the monmap may have caused enough elections for S30. Beside a problem, only -v shows the predictions.
      await site.says(
        3,
        /the quorum would be lost with the leader, because disallowed_leaders/,
        "audit",
        "-v",
      );
    });

    await test.step("the monitor of a reinstalled host has the entry of its predecessor", async () => {
      await lab.freshDisk("n3");
      await site.says(0, /^/, "apply");
      await site.heals(...THREE);
      const { stdout } = await ceph(lab, "n1", "mon dump -f json");
      const map = JSON.parse(stdout);
      const { weight, crush_location: location } = map.mons.at(-1);
      assert.deepEqual(
        [map["disallowed_leaders: "], weight, location],
        ["n2,n3_gen2", 10, "{datacenter=site3,rack=r1}"],
      );
      await lab.must("n3", "test ! -e /var/lib/quorate/ceph-mon/entry");
    });

    await test.step("after the loss of that monitor's data, `recover` is advised, and works", async () => {
      await site.unit("stop", "n1");
      await lab.wipe("n1", dataOf("n1"));
      await site.recovers(/2 of 3 members can run, but disallowed_leaders keeps n2, n3 from leading/);
    });

    await test.step("the removal of the tiebreaker is refused before its first step", async () => {
      const { stdout } = await ceph(lab, "n2", "mon dump -f json");
      const names: string[] = JSON.parse(stdout).mons.map(({ name }: { name: string }) => name).sort();
      await command(
        "mon set election_strategy connectivity",
        ...names.map((name, at) => `mon set_location ${name} datacenter=site${at + 1}`),
        ...[1, 2].map((at) => `osd crush add-bucket site${at} datacenter root=default`),
        "osd crush rule create-replicated sites default datacenter",
        `mon enable_stretch_mode ${names[2]} sites datacenter`,
      );
      await site.setMembers("n1", "n2");
      const refused = await site.says(3, /ceph mon set_new_tiebreaker/, "apply", "-o", "json");
      mustHaveRefusal(refused, "S22", { kind: "unsupported", what: "tiebreaker" });
      assert.equal((await quorumOf(lab, "n1"))?.present.length, 3);
    });
  },
);
