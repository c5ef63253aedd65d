/**
 * Three management nodes run the executable from cron, from the systemd timer and as `watch`. The same file breaks on all of them.
 */
import assert from "node:assert/strict";
import { stringify } from "yaml";
import { builtExecutable } from "../hosts/executable.ts";
import { type Lab, labUp, until } from "../hosts/mod.ts";
import { provide } from "../hosts/setup.ts";
import type { Message } from "../../src/alerts/message.ts";
import { furtherTest } from "../lab/scope.ts";

const SCHEDULERS = { mc: "--with cron", mt: "--with systemd --every 15s", mw: "--with watch --every 15s" };
const MANAGERS = Object.keys(SCHEDULERS);
const MEMBERS = ["n1", "n2", "n3"];
const FOLDER = "/etc/quorate";
const ALERTS = "/var/lib/quorate/received";
const METRICS = "/var/lib/metrics/quorate.prom";
const LIMIT_MS = 240_000;

const configOf = (lab: Lab): string =>
  stringify({
    version: 1,
    ssh: { user: "root" },
    nodes: Object.fromEntries(
      lab.hosts.filter(({ name }) => MEMBERS.includes(name)).map((
        { name, address },
      ) => [name, { host: address }]),
    ),
    services: {
      db: {
        plugin: "./plugin.ts",
        playbook: "./playbook.ts",
        members: MEMBERS,
        policy: { stabilize: "300ms", backup: { every: "1m" } },
      },
    },
    metrics: { textfile: METRICS },
    alerts: { command: ["/bin/sh", "-c", `cat >>${ALERTS}`], on: ["refusal", "recovery"] },
  });

async function install(lab: Lab, host: string, executable: Uint8Array): Promise<void> {
  const copy = (path: string, stdin: Uint8Array | string, mode = "600") =>
    lab.must(host, `install -D -m ${mode} /dev/null ${path} && cat >${path}`, { stdin });
  await copy("/usr/local/bin/quorate", executable, "755");
  for (const name of ["id_ed25519", "known_hosts"]) {
    await copy(`/root/.ssh/${name}`, await Deno.readFile(`${lab.dir}/${name}`));
  }
  await copy(`${FOLDER}/quorate.yaml`, configOf(lab));
  await copy(`${FOLDER}/playbook.ts`, 'export { etcdPlaybook as default } from "quorate/plugins/etcd";\n');
  await copy(
    `${FOLDER}/plugin.ts`,
    'import { etcd } from "quorate/plugins/etcd";\nexport default { ...etcd, name: "own-etcd" };\n',
  );
  await lab.must(host, "mkdir -p /etc/cron.d /var/lib/metrics; systemctl start cron; quorate validate", {
    timeoutMs: LIMIT_MS,
  });
}

furtherTest("each scheduler opens and resolves one incident for a file that does not load", async (test) => {
  await provide({ cron: "runs Quorate where systemd does not" });
  const executable = await Deno.readFile(builtExecutable());
  await using lab = await labUp({ name: "broken-config", hosts: [...MANAGERS, ...MEMBERS] });
  await Promise.all(MANAGERS.map((host) => install(lab, host, executable)));
  const on = (host: string, script: string) => lab.on(host, script, { timeoutMs: LIMIT_MS });
  const onAll = (script: string) =>
    Promise.all(MANAGERS.map((host) => lab.must(host, script, { timeoutMs: LIMIT_MS })));
  const alertsOf = async (host: string): Promise<readonly Message[]> =>
    (await on(host, `cat ${ALERTS}`)).stdout.split("\n").filter((line) => line !== "").map((line) =>
      JSON.parse(line)
    );
  const awaitAll = (what: string, holds: (alerts: readonly Message[]) => boolean) =>
    Promise.all(
      MANAGERS.map((host) =>
        until(`${host}: ${what}`, async () => holds(await alertsOf(host)), LIMIT_MS).catch(
          async (error: Error) => {
            const log = await on(host, `cat ${ALERTS}; journalctl -t quorate -o cat | tail -n 30`);
            assert.fail(`${error.message}\n${log.stdout}`);
          },
        )
      ),
    );
  const ofConfig = (alerts: readonly Message[]) => alerts.filter(({ config }) => config !== undefined);

  for (const [host, flags] of Object.entries(SCHEDULERS)) {
    await lab.must(host, `quorate apply --wait && quorate schedule install -q ${flags}`, {
      timeoutMs: LIMIT_MS,
    });
  }

  /** Breaks the file, does `meanwhile`, and corrects the file. Returns each manager's other alerts. */
  async function incident(
    file: string,
    text: RegExp,
    meanwhile?: () => Promise<void>,
  ): Promise<readonly Message[]> {
    await onAll(`: >${ALERTS}; cp ${FOLDER}/${file} /root/valid; echo '{(' >>${FOLDER}/${file}`);
    await awaitAll("the incident opens", (alerts) => ofConfig(alerts).length > 0);
    await onAll(`grep -x 'quorate_config_broken{config="${FOLDER}/quorate.yaml"} 1' ${METRICS}`);
    await meanwhile?.();
    await onAll(`cat /root/valid >${FOLDER}/${file}`);
    await awaitAll("the incident ends", (alerts) => ofConfig(alerts).length > 1);
    await onAll(`! grep quorate_config_broken ${METRICS}`);
    const all = await Promise.all(MANAGERS.map(alertsOf));
    for (const alerts of all.map(ofConfig)) {
      assert.deepEqual(alerts.map(({ kind }) => kind), ["refusal", "recovery"]);
      assert.match(alerts[0]?.text ?? "", text);
      assert.match(alerts[1]?.text ?? "", /^db: serving, .* Resolved: \S+ loads again/);
    }
    return all.flat().filter(({ config }) => config === undefined);
  }

  await test.step("a config", async () => {
    assert.deepEqual(
      await incident("quorate.yaml", /^db: state unknown.* \S+quorate\.yaml has an error/),
      [],
    );
  });

  await test.step("a plugin", async () => {
    assert.deepEqual(await incident("plugin.ts", /^db: state unknown.* \S+plugin\.ts has an error/), []);
  });

  await test.step("a playbook: a stopped member is reported and left alone, and backups continue", async () => {
    await incident("playbook.ts", /^db: serving, with 3 of 3 .* The playbook does not load/, async () => {
      await lab.must("mt", "touch /root/broken");
      await lab.must("n2", "systemctl stop etcd");
      await awaitAll(
        "n2 is reported",
        (alerts) => alerts.some(({ text }) => text.includes("healthy: n2 is down.")),
      );
      await onAll(`grep -x 'quorate_voters_healthy{service="db"} 2' ${METRICS}`);
      await lab.awaits(
        "mt",
        "find /var/lib/quorate/snapshots -name '*.snapshot' -newer /root/broken | grep .",
        LIMIT_MS,
      );
      assert.notEqual((await on("n2", "systemctl is-active etcd")).code, 0);
    });
    await lab.awaits("n2", "systemctl is-active etcd", LIMIT_MS);
  });

  await test.step("schedule remove leaves no run behind", async () => {
    await lab.awaits("mc", "! flock -n /var/lib/quorate/locks/.schedule true", LIMIT_MS);
    await onAll("quorate schedule remove -q");
    await onAll("! grep -saE 'main.js.(appl[y]|watc[h])' /proc/[0-9]*/cmdline");
  });
});
