/** For each plugin: a member that is started in another directory, and one that is started by hand. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { until } from "../hosts/mod.ts";
import { Monitors } from "./ceph_kit.ts";
import { Controllers } from "./kafka_kit.ts";
import { Site } from "./kit.ts";
import { type Managed, type Ran, runTool } from "./managed.ts";
import { overSsh, switchToPrintedUnit } from "./own_unit_kit.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const SHORT_FORM = fileURLToPath(new URL("short/etcd_plugin.ts", import.meta.url));

interface Subject {
  readonly name: string;
  readonly up: () => Promise<Managed>;
  /** The file, and the text in front of the path, that set the data directory. */
  readonly setting: readonly [string, string];
  readonly flags?: readonly string[];
  readonly needsNoGuard?: true;
}

const SUBJECTS: readonly Subject[] = [
  {
    name: "etcd",
    up: () => Site.up("starts", { hosts: 1 }),
    setting: ["/etc/default/etcd", "ETCD_DATA_DIR="],
  },
  {
    name: "the short form",
    up: async () => Object.assign(await Site.up("starts", { hosts: 1 }), { plugin: SHORT_FORM }),
    setting: ["/etc/default/etcd", "ETCD_DATA_DIR="],
    flags: ["--service", SHORT_FORM],
  },
  {
    name: "ZooKeeper",
    up: () => Ensemble.up("starts", 1),
    setting: ["/etc/zookeeper/quorate/zoo.cfg", "dataDir="],
  },
  {
    name: "Kafka",
    up: () => Controllers.up("starts", 1, "4.4"),
    setting: ["/etc/kafka/controller.properties", "log.dirs="],
  },
  {
    name: "Ceph",
    up: () => Monitors.up("starts", 1),
    setting: ["/etc/ceph/ceph.conf", "[mon]\nmon data = "],
    needsNoGuard: true,
  },
];

/** Starts the same command in the login's control group, and deletes what Quorate knows. */
const startByHand = (unit: string): string =>
  `set -e; pid=$(systemctl show -p MainPID --value ${unit}); user=$(systemctl show -p User --value ${unit})
  { grep -z = /proc/$pid/environ | grep -zvE '^(NOTIFY_SOCKET|JOURNAL_STREAM)'; cat /proc/$pid/cmdline; } >/run/words
  systemctl disable --now ${unit}; rm -rf /var/lib/quorate /etc/systemd/system/${unit}.service.d; cd /
  setsid -f xargs -0 -a /run/words setpriv --reuid=\${user:-root} --regid=\${user:-root} --init-groups env -i </dev/null >/dev/null 2>&1`;

for (const { name, up, setting: [file, key], flags = [], needsNoGuard } of SUBJECTS) {
  furtherTest(`${name}: Quorate notices where and how a member is started`, async (test) => {
    await using site = await up();
    const { lab } = site;
    const config = await site.formed(["n1"]);
    const unit = site.unitOn("n1");
    const data = site.dataOn("n1");
    const other = `${data}-other`;
    const onHost = (script: string): Promise<string> => lab.must("n1", script, { timeoutMs: 120_000 });
    const serves = (): Promise<unknown> =>
      until("n1 serves", () => site.mustBe("n1").then(() => true, () => false), 90_000);
    const start = `systemctl stop ${unit}; systemctl reset-failed; systemctl start ${unit}`;
    await onHost(
      `systemctl stop ${unit}; touch ${file}; cp ${file} /run/former; echo '${key}${other}' >>${file}`,
    );

    if (!needsNoGuard) {
      await test.step("the guard prevents a start in an empty directory", async () => {
        await onHost(`! systemctl start ${unit} && systemctl stop ${unit} && test ! -e ${other}`);
        await lab.awaits("n1", `journalctl -o cat | grep -F 'would use ${other}, which has no data'`);
      });
    }

    await test.step(
      "a member that serves from a copy is a problem, also after its settings are corrected",
      async () => {
        await onHost(`cp -a ${data} ${other}; ${start}`);
        await serves();
        await onHost(`cat /run/former >${file}`);
        const { out } = await site.exits(config, 3, "status --check");
        assert.ok(
          out.replaceAll(/\s+/g, " ").includes(`serves from ${other}, but Quorate has recorded`),
          out,
        );
        await site.apply(config, 3);
      },
    );

    await test.step("a member that was started by hand is audited, and the printed unit runs it", async () => {
      await onHost(`systemctl stop ${unit}; rm -r ${data}; mv ${other} ${data}; ${start}`);
      await serves();
      await overSsh(lab, "n1", startByHand(unit));
      await serves();
      await Deno.mkdir(`${lab.dir}/.ssh`, { recursive: true });
      for (const key of ["id_ed25519", "known_hosts"]) {
        await Deno.copyFile(`${lab.dir}/${key}`, `${lab.dir}/.ssh/${key}`);
      }
      const search = (...args: readonly string[]): Promise<Ran> =>
        runTool(lab, [...args, "--from", "root@n1", ...flags], lab.dir);
      const audit = await search("audit");
      assert.match(audit.out, /1 of 1 voter/, audit.out + audit.err);
      const { out, err } = await search("init", "-");
      assert.match(out, /readOnly: .*ssh\.service/s, err);
      await switchToPrintedUnit(lab, "n1", err);
      await serves();
      const adopted = await search("init", "-");
      assert.match(adopted.err, /would only record the identity of n1/);
    });
  });
}
