/** The test before a planned stop, and the start guard, with units that Quorate did not write. */
import assert from "node:assert/strict";
import { labUp } from "../hosts/mod.ts";
import { shellFor } from "../../src/node/shell.ts";
import { THREE } from "./etcd_field_kit.ts";
import { DATA, Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const DROP_IN = "/etc/systemd/system/etcd.service.d/own.conf";
const PID = "systemctl show -p MainPID --value etcd";
const WRONG = "echo ETCD_SNAPSHOT_COUNT=many >>/etc/default/etcd";
const withLines = (...lines: readonly string[]) =>
  `printf '%s\\n' ${lines.map((line) => `'${line}'`).join(" ")} >${DROP_IN}; systemctl daemon-reload`;

furtherTest(
  "the restart preflight of etcd 3.7 finds faults in a unit that an operator has changed",
  async (test) => {
    await using site = await Site.up("can-return", { hosts: 3, etcd: "3.7" });
    const { lab } = site;
    const config = await site.formed(THREE);
    await site.lead("n1", THREE);
    await lab.must("n2", "cp /etc/default/etcd /root/env");
    const undo = () =>
      lab.must("n2", `rm -f ${DROP_IN}; cp /root/env /etc/default/etcd; systemctl daemon-reload`);
    const refused = (cause: RegExp, edit: string) => async () => {
      const pid = await lab.must("n2", `${edit}; ${PID}`);
      const { code, err } = await site.quorate(config, "maintain", "n2");
      await undo();
      if (code === 0) await site.prints(config, 0, "maintain n2 --done");
      assert.equal(code, 3, err);
      assert.match(err, cause);
      assert.match(err, /policy\.startCheck/);
      assert.equal(await lab.must("n2", PID), pid);
      await site.mustBe(...THREE);
    };

    await test.step(
      "a wrong setting is found although the unit has a command of its own before etcd",
      refused(
        /starts it: failed to verify flags.*many/,
        `${withLines("[Service]", "ExecStartPre=/bin/true")}; ${WRONG}`,
      ),
    );
    await test.step(
      "a required unit that is gone",
      refused(/requires gone\.service/, withLines("[Unit]", "Requires=gone.service")),
    );
    // In https://github.com/confluentinc/cp-ansible/issues/2081, a restart followed such an edit.
    await test.step(
      "an edit of the unit that systemd has not loaded yet",
      refused(/requires gone\.service/, `printf '%s\\n' '[Unit]' Requires=gone.service >${DROP_IN}`),
    );
    // https://github.com/TOSIT-IO/tdp-collection/issues/754
    await test.step("another member that cannot write its data is named, and is not relied on", async () => {
      // etcd lists these directories every 30 s, and exits if it cannot read them.
      await lab.must("n3", `chmod -R go+rX ${DATA}; chown -R root: ${DATA}`);
      const status = await site.quorate(config, "status", "--check");
      const stop = await site.quorate(config, "maintain", "n2");
      await lab.must("n3", `chown -R etcd: ${DATA}; chmod -R go= ${DATA}`);
      assert.match(status.out, /n3: the member cannot write to/);
      assert.match(status.out, /3 of 3 voters healthy\. It tolerates no failure/);
      assert.deepEqual([status.code, stop.code], [3, 3], status.out + stop.err);
      assert.match(stop.err, /needs the vote of n3, which cannot write its data/);
      assert.match(stop.err, /has 3 of 3 voters and cannot lose any/);
    });
    await test.step("`audit` does not load such an edit", async () => {
      await lab.must("n2", `printf '%s\\n' '[Unit]' Description=edited >${DROP_IN}`);
      await site.quorate(config, "audit");
      assert.equal(await lab.must("n2", "systemctl show -p NeedDaemonReload --value etcd"), "yes");
      await undo();
    });
    await test.step(
      "a condition that fails",
      refused(/ConditionPathExists=\/etc\/gone failed/, withLines("[Unit]", "ConditionPathExists=/etc/gone")),
    );
    await test.step("a start script reaches neither the running member nor a home directory", async () => {
      await refused(
        /does not start/,
        `install -d -o etcd /home/etcd; touch /home/etcd/pid
      printf '%s\\n' '#!/bin/sh' 'exec 3>&2 2>/dev/null' 'rm -f /home/etcd/pid' 'kill -9 $(pgrep -x etcd)' 'exec /usr/bin/etcd 2>&3' >/opt/start
      chmod +x /opt/start; ${withLines("[Service]", "ExecStart=", "ExecStart=/opt/start")}; ${WRONG}`,
      )();
      await lab.must("n2", "test -e /home/etcd/pid");
    });
    await test.step("a test start that proves nothing is reported", async () => {
      await lab.must(
        "n2",
        withLines(
          "[Unit]",
          "ConditionPathExists=/etc",
          "[Service]",
          "ExecStart=",
          "ExecStart=+/usr/bin/etcd",
        ),
      );
      const said = await site.prints(config, 0, "maintain n2");
      await undo();
      await site.prints(config, 0, "maintain n2 --done");
      assert.match(said, /warning: whether etcd would start again on n2 is not known/);
    });

    await test.step("the guard follows data that an operator has moved", async () => {
      const moved = "/var/lib/etcd/moved";
      await lab.each(["n1", "n3"], `ln -s default ${moved}`);
      await lab.must("n2", `systemctl stop etcd; mv ${DATA} ${moved}`);
      const edited = site.config(THREE, { options: { dataDir: moved } });
      assert.match((await site.apply(edited, 5)).err, /the service uses/);
      assert.notEqual(
        (await lab.on("n2", "systemctl start etcd")).code,
        0,
        "its settings name the empty path",
      );
      await lab.must("n2", `systemctl stop etcd; sed -i s,${DATA},${moved}, /etc/default/etcd`);
      await site.reaches(edited, ...THREE);
      await lab.must("n2", `systemctl stop etcd; mv ${moved} /var/lib/etcd/gone`);
      assert.notEqual((await lab.on("n2", "systemctl start etcd")).code, 0, "the new path is guarded");
    });
  },
);

furtherTest("a ZooKeeper server is not stopped without the files that the test start replaces", async () => {
  await using site = await Ensemble.up("can-return", 3);
  const config = await site.formed(THREE);
  const list = "$(sed -n s/^dynamicConfigFile=//p /etc/zookeeper/quorate/zoo.cfg)";
  for (const file of [list, `${site.data}/myid`]) {
    await site.lab.must("n1", `mv ${file} /root/kept`);
    const { code, err } = await site.quorate(config, "maintain", "n1");
    await site.lab.must("n1", `mv /root/kept ${file}`);
    assert.equal(code, 3, err);
    assert.match(err, /dynamic|myid/);
  }
  assert.equal((await site.quorate(config, "maintain", "n1")).code, 0);
});

furtherTest(
  "a unit's first drop-in is tested before a stop, although systemd has not noticed it",
  async () => {
    await using lab = await labUp({ name: "first-drop-in", hosts: 1 });
    const command = "sv_can_start reload";
    for (const [name, file] of [["plain", "plain"], ["each@one", "each@"]] as const) {
      const path = `/etc/systemd/system/${file}.service`;
      const check = () => lab.on("n1", `${shellFor(command, "")}\nnode=n1 unit=${name}.service\n${command}`);
      await lab.must(
        "n1",
        `printf '%s\\n' [Service] 'ExecStart=/bin/sleep 999' >${path}; systemctl daemon-reload; systemctl start ${name}`,
      );
      assert.equal((await check()).code, 0);
      await lab.must(
        "n1",
        `mkdir ${path}.d; printf '%s\\n' [Service] ExecStartPre=/opt/missing >${path}.d/edit.conf`,
      );
      assert.match((await check()).stderr, /runs \/opt\/missing, which is missing/);
    }
  },
);
