/** The executable as the hardened service of `schedule install --with watch`, under real systemd. */
import assert from "node:assert/strict";
import { stringify } from "yaml";
import { builtExecutable } from "../hosts/executable.ts";
import { labUp, until } from "../hosts/mod.ts";
import { furtherTest } from "../lab/scope.ts";

const UNIT = "quorate-watch.service";
const CONFIG = "/etc/quorate/quorate.yaml";

furtherTest(
  "the watch service repairs members, feeds its watchdog, and is restarted if it hangs",
  async () => {
    const exe = builtExecutable();
    const members = ["n1", "n2", "n3"];
    await using lab = await labUp({ name: "watch-exe", hosts: ["mg", ...members] });
    const on = (script: string): Promise<string> => lab.must("mg", script, { timeoutMs: 120_000 });
    const copy = (path: string, stdin: Uint8Array | string, mode = "600") =>
      lab.must("mg", `install -D -m ${mode} /dev/null ${path} && cat >${path}`, { stdin });
    await copy("/usr/local/bin/quorate", await Deno.readFile(exe), "755");
    for (const name of ["id_ed25519", "known_hosts"]) {
      await copy(`/root/.ssh/${name}`, await Deno.readFile(`${lab.dir}/${name}`));
    }
    await copy(
      CONFIG,
      stringify({
        version: 1,
        ssh: { user: "root" },
        nodes: Object.fromEntries(lab.hosts.slice(1).map(({ name, address }) => [name, { host: address }])),
        services: { metadata: { plugin: "etcd", members, policy: { stabilize: "300ms" } } },
      }),
    );
    await copy(
      `/etc/systemd/system/${UNIT}.d/quick.conf`,
      "[Service]\nWatchdogSec=30\nRestartSec=1\n",
      "644",
    );
    const shown = (property: string): Promise<string> => on(`systemctl show --value -p ${property} ${UNIT}`);
    const log = (): Promise<string> => on(`journalctl -u ${UNIT} -o cat`);
    const waitFor = (what: string, holds: () => Promise<boolean>) =>
      until(what, holds, 120_000).catch(async (error: Error) =>
        assert.fail(`${error.message}\n${await log()}`)
      );
    const journalHas = async (text: string): Promise<boolean> =>
      (await lab.on("mg", `grep -qF '${text}' /var/lib/quorate/journal.jsonl`)).code === 0;

    // Only a trigger can start a pass within the time that this test waits.
    await on(`quorate schedule install --with watch --every 10m -c ${CONFIG}`);
    await waitFor("the cluster is formed", () => journalHas('"outcome":"converged"'));

    await lab.must(
      "n1",
      `for i in $(seq 40); do head -c 1000000 /dev/urandom | ETCDCTL_API=3 etcdctl --endpoints=${
        lab.hosts[1]?.address
      }:2379 put large/$i; done`,
      { timeoutMs: 120_000 },
    );
    await lab.must("n2", "systemctl stop etcd && rm -rf /var/lib/etcd/default/*");
    await waitFor("n2 is repaired", () => journalHas('"changeDone","case":"repairWiped"'));
    assert.ok(await journalHas("(SHA-256 "), "the large snapshot was downloaded");

    const fed = await shown("WatchdogTimestampMonotonic");
    await waitFor("the watchdog is fed", async () => await shown("WatchdogTimestampMonotonic") !== fed);
    assert.equal(await shown("NRestarts"), "0", await log());
    await on(`systemctl kill --kill-who=main -s STOP ${UNIT}`);
    await waitFor("systemd restarts it", async () => await shown("NRestarts") === "1");
    await lab.must("n3", "systemctl stop etcd");
    await waitFor("n3 is repaired", () => journalHas('"changeDone","case":"repairCrashed"'));

    await on(`systemctl stop ${UNIT}`);
    assert.equal(await shown("Result"), "success", await log());
    await on("quorate schedule remove");
    assert.equal(await shown("LoadState"), "not-found");
  },
);
