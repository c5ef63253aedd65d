/** The example playbook drains a real HAProxy. The executable runs it from a real cron daemon. */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import { builtExecutable } from "../../lab/executable.ts";
import { etcdArchive, until } from "../../lab/mod.ts";
import { provide } from "../../lab/setup.ts";
import type { Event } from "../../src/model/event.ts";
import { Site } from "../lab/kit.ts";
import { THREE } from "../lab/managed.ts";
import { releaseTest } from "../lab/scope.ts";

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

releaseTest(
  "the example playbook keeps HAProxy's clients away from stopped members, under cron",
  async () => {
    await provide({ cron: "the scheduler", haproxy: "the load balancer", socat: "talks to HAProxy" });
    const executable = await Deno.readFile(builtExecutable());
    await using site = await Site.up("haproxy", { hosts: 5, etcd: "3.6.17" });
    const { lab } = site;
    const manager = (script: string): Promise<string> => lab.must(MANAGER, script, { timeoutMs: LIMIT_MS });
    const install = (path: string, stdin: string | Uint8Array): Promise<string> =>
      lab.must(MANAGER, `install -D -m 700 /dev/stdin ${path}`, { stdin, timeoutMs: LIMIT_MS });
    const configure = (
      members: readonly string[],
      more: Parameters<Site["config"]>[1] = {},
    ): Promise<string> => {
      const config = parse(Deno.readTextFileSync(site.config(members, { nodes: [...THREE, "n4"], ...more })));
      config.services.metadata.playbook = "./haproxy.ts";
      const alerts = { command: ["/usr/bin/tee", "-a", "/root/alerts"] };
      return install("/etc/quorate/quorate.yaml", stringify({ ...config, ssh: { user: "root" }, alerts }));
    };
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

    await site.formed(THREE);
    // Deleted history makes a defragmentation due.
    await lab.must(
      "n1",
      "for key in 1 2 3 4; do head -c 900000 /dev/zero | etcdctl put large; done; etcdctl del large",
    );
    await lab.must(
      "n1",
      `etcdctl compact --physical $(etcdctl put last 1 -w fields | awk '/"Revision"/ { print $3 }')`,
    );
    await install("/usr/local/bin/quorate", executable);
    await install("/root/.ssh/id_ed25519", await Deno.readFile(`${lab.dir}/id_ed25519`));
    await install("/root/.ssh/known_hosts", await Deno.readFile(`${lab.dir}/known_hosts`));
    const [sha256, archive = ""] = (await etcdArchive(VERSION, lab.dir)).split(/\s+/);
    await install("/root/etcd.tar.gz", await Deno.readFile(archive));
    await install(
      "/etc/quorate/haproxy.ts",
      await Deno.readFile(new URL("../../examples/haproxy.ts", import.meta.url)),
    );
    await configure(THREE);
    await lab.must(MANAGER, "cat >>/etc/haproxy/haproxy.cfg && systemctl start haproxy cron", {
      stdin: balancerConfig(site),
    });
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
    assert.ok(changes.includes("replace n1→n4: lb-drain:n1 lb-ready:n4"), changes.join("\n"));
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
  },
);
