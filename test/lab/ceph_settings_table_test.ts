/** Compares the table of Ceph's settings with what a monitor of each supported release reports. */
import assert from "node:assert/strict";
import { settingsIn } from "../../plugins/ceph-mon/settings/effective.ts";
import { askRunning, runningIn } from "../../plugins/ceph-mon/settings/running.ts";
import { cephMonSettings, EQUAL_NAMES } from "../../plugins/ceph-mon/settings/table.ts";
import { cephMonShell } from "../../plugins/ceph-mon/shell.ts";
import type { Asked } from "../../mod.ts";
import { shellFor } from "../../src/node/shell.ts";
import { startMonitors } from "../hosts/ceph/by_hand.ts";
import { labUp } from "../hosts/mod.ts";
import { host } from "../unit/core_samples.ts";
import { RELEASES } from "./ceph_field_kit.ts";
import { furtherTest } from "./scope.ts";

const OPTIONS = { ids: {}, createCluster: false, port: 3300, legacyPort: 6789 };

for (const [release, system] of Object.entries(RELEASES)) {
  furtherTest(`each option and each field of the monmap of Ceph ${release} has a row`, async (test) => {
    await using lab = await labUp({ name: "ceph-table", hosts: 1, ceph: true, ...system });
    const ask = async (command: string): Promise<Asked> => {
      const stdin = `ask() { shift 2; "$@"; }\n${shellFor(command, cephMonShell)}\n${command}`;
      return { code: 0, out: await lab.must("n1", "cat >/tmp/ask; sh /tmp/ask", { stdin }), err: "" };
    };
    // From Ceph 18 on, a client cannot connect without the last flag, so `ceph_ask` has to use the drop-in too.
    await ask("ceph_set_flags n1 --default-mon-lease=7 --mds-beacon-grace=40 --default-ms-crc-data=false");
    await startMonitors(lab, ["n1"], {
      conf: [
        "mon election timeout = 5",
        "cephx_require_signatures = true",
        "rgw_keystone_admin_password = hidden",
        "[osd]",
        "mon_lease = 9",
      ],
    });
    for (const entry of ["mds_beacon_grace 30", "mon_osd_down_out_interval 900"]) {
      await ask(`ceph_ask n1 ${lab.address("n1")} 30 config set mon ${entry}`);
    }
    await lab.awaits("n1", "ceph daemon mon.n1 config get mon_osd_down_out_interval | grep 900");
    const asks = {
      status: await ask("ceph_socket n1 mon_status"),
      running: await ask(askRunning(host("n1"), OPTIONS)),
    };
    const running = runningIn(asks) ?? assert.fail("no settings were read");

    await test.step("the table is complete", async () => {
      const options = Object.keys(JSON.parse(await lab.must("n1", "ceph daemon mon.n1 config show")));
      assert.ok(
        options.includes("mon_lease") && "monmap.disallowed_leaders" in running &&
          "monmap.mons.weight" in running,
      );
      assert.deepEqual(
        [...options, ...Object.keys(running)].filter((name) => !cephMonSettings.rowOf(name)),
        [],
      );
    });

    await test.step("the table has the release's defaults", async () => {
      const shown = await lab.must("n1", "ceph-conf -c /dev/null --name mon.n1 --show-config");
      for (const name of EQUAL_NAMES) {
        const value = new RegExp(`^${name} = (.+)$`, "m").exec(shown)?.[1] ??
          assert.fail(`${name} does not exist`);
        assert.ok(cephMonSettings.isSame(name, value, undefined), `${name} = ${value}`);
      }
    });

    await test.step("the running monitor's values are read with their sources", () => {
      const names = [
        "mon_lease",
        "cephx_require_signatures",
        "mon_osd_down_out_interval",
        "mds_beacon_grace",
      ];
      assert.deepEqual(names.map((name) => running[name]), [
        { value: "7", source: "the --default flags of its unit" },
        { value: "true", source: "/etc/ceph/ceph.conf" },
        { value: "900", source: "the config database" },
        { value: "40", source: "the flags or CEPH_ARGS of its unit" },
      ]);
      assert.doesNotMatch(asks.running.out, /hidden/);
    });

    await test.step("the host's own settings are distinguished from Quorate's", async () => {
      const settings = await ask("ceph_settings n1 ceph-mon@n1.service host");
      const { hostSettings, writtenSettings } = settingsIn({ settings }, undefined, []).details;
      assert.deepEqual(hostSettings, { mon_election_timeout: "5", cephx_require_signatures: "true" });
      assert.deepEqual(writtenSettings, {
        mon_lease: "7",
        ms_crc_data: "false",
        mds_beacon_grace: "40",
      });
    });
  });
}
