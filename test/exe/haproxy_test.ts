/** The example playbook drains a real HAProxy. The executable runs it from a real cron daemon. */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import { builtExecutable } from "../hosts/executable.ts";
import { etcdArchive, until } from "../hosts/mod.ts";
import { provide } from "../hosts/setup.ts";
import type { Event } from "../../src/model/runs/event.ts";
import { Site } from "../lab/kit.ts";
import { THREE } from "../lab/managed.ts";
import { furtherTest, releaseTest } from "../lab/scope.ts";

const LIMIT_MS = 600_000;
const MANAGER = "n5";
const VERSION = "3.7.4";
const STATES =
  "echo show stat | socat - /run/haproxy/admin.sock | awk -F, '$2 ~ /^n/ && $18 ~ /DRAIN|MAINT/ { print $2 }'";
const CLIENT = "while :; do curl -fsS -m 30 -o /dev/null localhost:12379/version && echo ok; sleep 0.1; done";

/**
 * The HAProxy config has no health checks and no retries, so only the hooks keep a client away from a stopped
 * member.
 */
const balancerConfig = (site: Site): string => `
listen etcd
  bind 127.0.0.1:12379
  mode tcp
  retries 0
${THREE.map((name) => `  server ${name} ${site.address(name)}:2379`).join("\n")}
  server n4 ${site.address("n4")}:2379 disabled
`;

/** Each completed change with the example's steps that HAProxy has accepted: "upgrade n2: lb-drain:n2 lb-ready:n2". */
const hooksOfChanges = (events: readonly Event[]): readonly string[] =>
  events.flatMap((done, end) => {
    if (done.event !== "changeDone") return [];
    const start = events.slice(0, end).findLastIndex(({ event }) => event === "changeStarted");
    const ids = events.slice(start, end).flatMap((one) => one.event === "stepDone" ? [one.step.id] : []);
    return [`${done.case} ${done.subject}: ${ids.filter((id) => id.startsWith("lb-")).join(" ")}`];
  });

const PACKAGES = { cron: "the scheduler", haproxy: "the load balancer", socat: "talks to HAProxy" };

/** Forms a cluster of three, and sets up the management node with the executable, the example and HAProxy. */
async function setUp(site: Site, playbook: string) {
  const executable = await Deno.readFile(builtExecutable());
  const { lab } = site;
  const manager = (script: string): Promise<string> => lab.must(MANAGER, script, { timeoutMs: LIMIT_MS });
  const install = (path: string, stdin: string | Uint8Array): Promise<string> =>
    lab.must(MANAGER, `install -D -m 700 /dev/stdin ${path}`, { stdin, timeoutMs: LIMIT_MS });
  const configure = (
    members: readonly string[],
    more: Parameters<Site["config"]>[1] = {},
  ): Promise<string> => {
    const config = parse(Deno.readTextFileSync(site.config(members, { nodes: [...THREE, "n4"], ...more })));
    config.services.metadata.playbook = playbook;
    const alerts = { command: ["/usr/bin/tee", "-a", "/root/alerts"] };
    return install("/etc/quorate/quorate.yaml", stringify({ ...config, ssh: { user: "root" }, alerts }));
  };
  await site.formed(THREE);
  await install("/usr/local/bin/quorate", executable);
  await install("/root/.ssh/id_ed25519", await Deno.readFile(`${lab.dir}/id_ed25519`));
  await install("/root/.ssh/known_hosts", await Deno.readFile(`${lab.dir}/known_hosts`));
  await install(
    "/etc/quorate/haproxy.ts",
    await Deno.readFile(new URL("../../examples/haproxy.ts", import.meta.url)),
  );
  await configure(THREE);
  await lab.must(MANAGER, "cat >>/etc/haproxy/haproxy.cfg && systemctl start haproxy cron", {
    stdin: balancerConfig(site),
  });
  return { manager, install, configure };
}

releaseTest(
  "the example playbook keeps HAProxy's clients away from stopped members, under cron",
  async () => {
    await provide(PACKAGES);
    await using site = await Site.up("haproxy", { hosts: 5, etcd: "3.6.17" });
    const { lab } = site;
    const { manager, install, configure } = await setUp(site, "./haproxy.ts");
    const journal = async (): Promise<readonly Event[]> =>
      (await manager("cat /var/lib/quorate/journal.jsonl")).split("\n").map((line) => JSON.parse(line));
    const awaitChange = async (change: string): Promise<void> => {
      await until(`cron has completed ${change}`, async () => {
        const events = await journal();
        assert.deepEqual(events.filter(({ event }) => event === "stepFailed"), []);
        const index = events.findIndex((one) =>
          one.event === "changeDone" && `${one.case} ${one.subject}`.startsWith(change)
        );
        return index >= 0 && events.slice(index).some(({ event }) => event === "runEnded");
      }, LIMIT_MS);
    };

    // Deleted history makes a defragmentation due.
    await lab.must(
      "n1",
      "for key in 1 2 3 4; do head -c 900000 /dev/zero | etcdctl put large; done; etcdctl del large",
    );
    await lab.must(
      "n1",
      `etcdctl compact --physical $(etcdctl put last 1 -w fields | awk '/"Revision"/ { print $3 }')`,
    );
    const [sha256, archive = ""] = (await etcdArchive(VERSION, lab.dir)).split(/\s+/);
    await install("/root/etcd.tar.gz", await Deno.readFile(archive));
    await manager(`systemd-run -u client -p StandardOutput=file:/root/client sh -c '${CLIENT}'`);

    // A killed run leaves a member drained. `status` says so, and cron's first run enables that member.
    await manager("systemd-run -u killed -E HOME=/root quorate restart metadata");
    await manager(`until ${STATES} | grep -qv n4; do sleep 0.1; done; systemctl kill -s KILL killed`);
    assert.match(await manager("quorate status || true"), /n\d may still be drained/);

    const goal = {
      version: VERSION,
      options: { archives: { [VERSION]: `${sha256}  /root/etcd.tar.gz` } },
      policy: { defrag: { minSizeMiB: 1 }, deadAfter: "5s", removeUnfenced: true },
    };
    await configure(["n2", "n3", "n4"], goal);
    await manager("quorate schedule install --with cron");
    await awaitChange("task defrag");
    await site.mustBe("n2", "n3", "n4");
    // A defragmentation refuses no connection, so only the journal shows that its member was drained.
    const changes = hooksOfChanges(await journal());
    assert.ok(changes.includes("replace n1→n4: lb-maint:n4 lb-drain:n1 lb-ready:n4"), changes.join("\n"));
    for (const [kind, least] of [["upgrade", 2], ["task defrag", 1]] as const) {
      const ofKind = changes.filter((change) => change.startsWith(kind));
      assert.ok(ofKind.length >= least, changes.join("\n"));
      for (const change of ofKind) assert.match(change, /(n\d)\b.*: lb-drain:\1 lb-ready:\1$/);
    }
    assert.equal(await manager(STATES), "n1");
    assert.equal(await manager("sort -u /root/client"), "ok");
    console.log([...changes, `${await manager("wc -l </root/client")} requests, none failed`].join("\n"));

    // As a control, show that the client notices a member that stops without a drain.
    await lab.kill("n2");
    await lab.awaits(MANAGER, "grep -qv '^ok$' /root/client");
    await manager("systemctl stop client haproxy");
    await configure(["n1", "n3", "n4"], goal);
    await awaitChange("replace n2→n1");
    await site.mustBe("n1", "n3", "n4");
    await lab.awaits(MANAGER, "grep -q 'optional step lb-drain:n2 did not succeed' /root/alerts");
    assert.match(await manager("quorate status || true"), /n1 may still be drained/);

    // HAProxy returns without the new member, and cron puts that member in.
    await manager(
      "sed -i '/server n4/s/ disabled//; /server n[12] /s/$/ disabled/' /etc/haproxy/haproxy.cfg",
    );
    await manager("systemctl start haproxy");
    await lab.awaits(MANAGER, `[ "$(${STATES})" = n2 ] && ! quorate status | grep 'not succeeded'`, LIMIT_MS);
  },
);

const SESSIONS =
  "echo show stat | socat - /run/haproxy/admin.sock | awk -F, '$2 ~ /^n/ && $5 > 0 { print $2 }'";

/** The example, with steps that note HAProxy's state right before a member stops, and before a learner is promoted. */
const OBSERVED = `
import { extend, management, nothing, run, sh, step, withHooks } from "quorate";
import example from "./haproxy.ts";
const note = (id: string, script: string, file: string) =>
  [step(id, run(sh\`sh -c \${script} >\${file}\`), { on: management, effect: nothing, idempotent: true })];
export default extend(
  withHooks(example, { beforeStop: (f) => note("sessions", ${
  JSON.stringify(SESSIONS)
}, "/root/connected-" + f.name) }),
  { repairWiped: { before: { promote: () => note("states", ${JSON.stringify(STATES)}, "/root/disabled") } } },
);
`;

furtherTest(
  "the example playbook moves watches, keeps a learner out, and enables a member after a kill",
  async (test) => {
    await provide(PACKAGES);
    await using site = await Site.up("haproxy-watch", { hosts: 5, etcd: "3.6.17" });
    const { lab } = site;
    const { manager, install, configure } = await setUp(site, "./observed.ts");
    await install("/etc/quorate/observed.ts", OBSERVED);
    const words = async (script: string): Promise<string> => (await manager(script)).split(/\s+/).join(" ");

    await test.step("each watch leaves a member before it stops, and misses no event", async () => {
      const watches = [1, 2, 3];
      for (const number of watches) {
        await manager(
          `systemd-run -u watch${number} -p StandardOutput=file:/root/watch${number} ` +
            "etcdctl --endpoints 127.0.0.1:12379 watch --rev 1 key",
        );
      }
      await lab.awaits(MANAGER, `[ "$(${SESSIONS} | xargs)" = "n1 n2 n3" ]`);
      await site.put("n1", "key", "before");
      await manager("quorate restart metadata");
      for (const name of THREE) {
        const connected = await words(`cat /root/connected-${name}`);
        assert.match(connected, /^n\d/);
        assert.ok(!connected.includes(name), `${name} still had a connection`);
      }
      await site.put("n1", "key", "after");
      for (const number of watches) {
        await lab.awaits(MANAGER, `grep -q after /root/watch${number}`);
        assert.equal(await words(`cat /root/watch${number}`), "PUT key before PUT key after");
      }
    });

    await test.step("a wiped member gets no clients while it is a learner", async () => {
      await lab.must("n3", "systemctl stop etcd && rm -r /var/lib/etcd/default");
      await manager("quorate apply");
      assert.deepEqual([await words("cat /root/disabled"), await words(STATES)], ["n3 n4", "n4"]);
    });

    await test.step("the run after a killed replacement enables the new member", async () => {
      await configure(["n2", "n3", "n4"]);
      await manager("systemd-run -u killed -E HOME=/root quorate apply");
      await manager(`until ${STATES} | grep -q n1; do sleep 0.1; done; systemctl kill -s KILL killed`);
      assert.equal(await words(STATES), "n1 n4");
      await manager("quorate apply --wait");
      await site.mustBe("n2", "n3", "n4");
      assert.equal(await words(STATES), "n1");
      assert.match(await manager("tail -n 1 /root/alerts"), /remove n1.*afterJoin for n4/);
    });
  },
);
