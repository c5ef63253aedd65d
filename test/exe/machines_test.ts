/**
 * Four services share three machines. One machine is reinstalled, and then each is destroyed and replaced. Only cron applies the
 * config, with the executable and the default policy.
 */
import assert from "node:assert/strict";
import { stringify } from "yaml";
import { builtExecutable } from "../hosts/executable.ts";
import { labUp, until } from "../hosts/mod.ts";
import { provide } from "../hosts/setup.ts";
import { Monitors } from "../lab/ceph_kit.ts";
import { Controllers } from "../lab/kafka_kit.ts";
import { Site } from "../lab/kit.ts";
import type { Managed } from "../lab/managed.ts";
import { furtherTest } from "../lab/scope.ts";
import { Ensemble } from "../lab/zookeeper_kit.ts";

const MANAGER = "n7";
const CONFIG = "/etc/quorate/quorate.yaml";

furtherTest(
  "cron repairs and replaces the machines of four services, and no write is lost",
  async (context) => {
    await provide({ cron: "runs Quorate" });
    const executable = builtExecutable();
    await using lab = await labUp({
      name: "machines-exe",
      hosts: 7,
      etcd: "3.5",
      zookeeper: "3.8",
      ceph: true,
      kafka: "4.4",
    });
    const etcd = new Site(lab, { hosts: 7 });
    const sites: Readonly<Record<string, Managed>> = {
      "etcd": etcd,
      "zookeeper": new Ensemble(lab, "dynamic", {}),
      "ceph-mon": new Monitors(lab),
      "kafka-kraft": new Controllers(lab),
    };
    const onEach = <T>(work: (site: Managed) => T) => Promise.all(Object.values(sites).map(work));
    const install = (path: string, stdin: string | Uint8Array, mode = "600"): Promise<string> =>
      lab.must(
        MANAGER,
        `mkdir -p $(dirname ${path}); cat >/root/new; chmod ${mode} /root/new; mv /root/new ${path}`,
        { stdin },
      );
    const configure = (members: readonly string[]): Promise<string> => {
      const ids = Object.fromEntries(members.map((name) => [name, `300${name.slice(1)}`]));
      const nodes = Object.fromEntries(members.map((name) => [name, { host: etcd.address(name) }]));
      const services = Object.fromEntries(
        Object.entries(sites).map((
          [plugin, site],
        ) => [plugin, {
          plugin,
          members: [...members],
          options: site instanceof Controllers ? { ids } : site.defaultOptions,
        }]),
      );
      return install(CONFIG, stringify({ version: 1, nodes, services }));
    };
    const written: string[] = [];
    const reach = async (title: string, members: readonly string[]): Promise<void> => {
      const isReached = await context.step(title, async () => {
        await configure(members);
        // Poll only every 15 s. Each `quorate wait` checks all services, which takes CPU time from the
        // repairs.
        const wait =
          `for round in $(seq 24); do sleep 15; quorate wait -c ${CONFIG} --timeout 1s && exit; done`;
        await lab.must(MANAGER, `${wait}; quorate journal >&2; exit 1`, { timeoutMs: 900_000 });
        const key = `key${written.length}`;
        await onEach((site) => until("a write is acknowledged", () => site.note(members[0] ?? "", key)));
        written.push(key);
      });
      assert.ok(isReached);
    };

    await install("/usr/local/bin/quorate", await Deno.readFile(executable), "755");
    for (const file of ["id_ed25519", "known_hosts"]) {
      await install(
        `/root/.ssh/${file}`,
        await Deno.readFile(`${lab.dir}/${file}`),
      );
    }
    let members = ["n1", "n2", "n3"];
    await configure(members);
    await lab.must(
      MANAGER,
      `mkdir -p /etc/cron.d; systemctl start cron; quorate schedule install --with cron -c ${CONFIG}`,
    );
    await reach("the clusters are created", members);
    const clients = await onEach((site) => site.client?.("n1"));

    await lab.freshDisk("n3");
    await reach("n3 is reinstalled", members);
    for (const [old, successor] of Object.entries({ n1: "n4", n2: "n5", n3: "n6" })) {
      await lab.kill(old);
      members = members.map((name) => name === old ? successor : name);
      await reach(`${successor} replaces the destroyed ${old}`, members);
    }

    await lab.boot("n3");
    const fenced = Object.keys(sites).map((service) => `test -e /var/lib/quorate/${service}/fenced`).join(
      " && ",
    );
    await lab.must("n3", `until ${fenced}; do sleep 3; done`, { timeoutMs: 360_000 });

    await onEach(async (site) => {
      await site.mustBe(...members);
      const kept = await site.noted("n6");
      assert.deepEqual(written.filter((key) => !kept.has(key)), []);
    });
    for (const client of clients) await client?.judged(members);
  },
);
