/**
 * Tests etcd with flags beside Quorate's variables, and with a CA that requires client certificates. Also
 * tests the alerts and metrics that operators get.
 */
import assert from "node:assert/strict";
import { stringify } from "yaml";
import { until } from "../hosts/mod.ts";
import type { Message } from "../../src/alerts/message.ts";
import { DATA, Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";
import { commandsOf } from "./procedures.ts";

const three = ["n1", "n2", "n3"];

furtherTest(
  "members that flags configure in part survive their next restart, and come back after a wipe",
  async (test) => {
    await using site = await Site.up("told", { hosts: 3, etcd: "3.4" });
    const { lab } = site;
    const peers = lab.hosts.map((h) => `${h.name}=http://${h.address}:2380`).join(",");
    await Promise.all(lab.hosts.map(({ name, address }) =>
      lab.must(
        name,
        `cat >/etc/default/etcd <<'END'
ETCD_NAME=${name}
ETCD_LISTEN_PEER_URLS=http://${address}:2380
ETCD_LISTEN_CLIENT_URLS=http://${address}:2379,http://127.0.0.1:2379
ETCD_ADVERTISE_CLIENT_URLS=http://${address}:2379
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://${address}:2380
ETCD_INITIAL_CLUSTER=${peers}
DAEMON_ARGS="--initial-cluster-state=new --quota-backend-bytes=4294967296"
END
systemctl enable -q --now etcd`,
      )
    ));
    await site.serving("n1");
    const env = { ETCD_QUOTA_BACKEND_BYTES: "8589934592", ETCD_HEARTBEAT_INTERVAL: "150" };
    const config = site.config(three, { options: { env } });

    await test.step("settings from flags get no variables, and each member starts again", async () => {
      await site.apply(config);
      for (const host of three) {
        await lab.must(host, "grep -q HEARTBEAT_INTERVAL=150 /etc/default/etcd");
        await lab.must(
          host,
          "! grep -qE '^ETCD_(QUOTA_BACKEND_BYTES|INITIAL_CLUSTER_STATE)=' /etc/default/etcd",
        );
        await lab.must(host, "timeout 30 systemctl restart etcd");
        await site.serving(host);
      }
      await site.mustBeSteady(config, ...three);
    });

    await test.step(
      "a variable that was written beside its flag is taken out, also where it has ended a member",
      async () => {
        for (const host of ["n1", "n2"]) {
          await lab.must(host, "echo ETCD_INITIAL_CLUSTER_STATE=existing >>/etc/default/etcd");
        }
        await lab.must("n1", "! timeout 30 systemctl restart etcd");
        await site.converges(config, ...three);
        await lab.must("n2", "! grep -q ^ETCD_INITIAL_CLUSTER_STATE= /etc/default/etcd");
      },
    );

    await test.step("a member that was wiped joins again beside a flag that says otherwise", async () => {
      await lab.must("n3", `systemctl stop etcd && find ${DATA} -mindepth 1 -delete`);
      await site.converges(config, ...three);
      await lab.must("n3", "grep -q -- --initial-cluster-state=new /etc/default/etcd");
      await lab.must("n3", "timeout 30 systemctl restart etcd");
      await site.serving("n3");
    });
  },
);

furtherTest("clients without a certificate are served where the config lets them in", async () => {
  await using site = await Site.up("toldtls", { hosts: 3, tls: true, etcd: "3.4" });
  const { lab } = site;
  const strict = await site.formed(three);
  const anonymous = (host: string) =>
    lab.on(host, `ETCDCTL_API=3 etcdctl --endpoints=${site.url(host)} --cacert=/etc/etcd/tls/ca.crt get x`);
  assert.notEqual((await anonymous("n1")).code, 0);
  const text = await Deno.readTextFile(strict);
  const open = `${strict}.open.yaml`;
  const lax = text.replace(/( *)tls:\n/, "$&$1  clientCertAuth: false\n$1  peerClientCertAuth: true\n")
    .replace(/( *)options:\n/, "$&$1  env: { ETCD_TRUSTED_CA_FILE: none }\n");
  await Deno.writeTextFile(open, lax);
  await site.apply(open);
  await until(
    "a client without a certificate is served",
    async () => (await anonymous("n1")).code === 0,
    30_000,
  );
  await site.mustBeSteady(open);
});

/** Checks the input of `alerts.command` and the metrics after each run. */
Deno.test("locked-out hosts, a NOSPACE alarm and a cut-off manager: one alert each, one at the end, true metrics", async (test) => {
  await using site = await Site.up("alerted", { hosts: 3 });
  const { lab } = site;
  const told = `${lab.dir}/told`;
  const textfile = `${lab.dir}/quorate.prom`;
  await Deno.writeTextFile(`${lab.dir}/notify`, '#!/bin/sh\ncat >>"$1"\n', { mode: 0o755 });
  /** Writes the config of the same service with alerts, metrics and this `alertAfter`. */
  const signalling = async (alertAfter: string): Promise<string> => {
    const path = site.config(three, { policy: { alertAfter } });
    const more = stringify({ alerts: { command: [`${lab.dir}/notify`, told] }, metrics: { textfile } });
    await Deno.writeTextFile(path, more, { append: true });
    return path;
  };
  const [later, now] = [await signalling("1h"), await signalling("0s")];
  /** Runs `apply`, and returns the alerts that this run has sent. */
  const run = async (config: string, code = 0): Promise<readonly Message[]> => {
    await Deno.writeTextFile(told, "");
    await site.apply(config, code);
    return (await Deno.readTextFile(told)).split("\n").filter(Boolean).map((line) => JSON.parse(line));
  };
  const kinds = async (run: Promise<readonly Message[]>): Promise<readonly string[]> =>
    (await run).map((m) => m.kind);
  const measured = async (...lines: readonly string[]): Promise<void> => {
    const text = await Deno.readTextFile(textfile);
    for (const line of lines) assert.ok(text.includes(`\n${line}\n`), `${line} in\n${text}`);
  };
  const metric = (name: string, value: number, more = ""): string =>
    `quorate_${name}{service="metadata"${more}} ${value}`;
  const manageable = (node: string, value: number): string =>
    metric("node_manageable", value, `,node="${node}"`);

  assert.deepEqual(await kinds(run(later)), ["change"]);

  await test.step("two of three hosts are locked out, and their members serve", async () => {
    for (const host of ["n2", "n3"]) await lab.must(host, "mv /root/.ssh/authorized_keys /root/.ssh/aside");
    assert.deepEqual(await kinds(run(later)), [], "a blip until it has lasted");
    await measured(
      manageable("n1", 1),
      manageable("n2", 0),
      manageable("n3", 0),
      metric("quorum_held", 1),
      metric("voters_healthy", 3),
    );
    for (const command of ["plan", "status"]) {
      const { out } = await site.quorate(later, command);
      for (const host of ["n2", "n3"]) {
        assert.match(
          out,
          new RegExp(`member on ${host} is serving, but Quorate cannot manage its host`),
          command,
        );
      }
    }
    const [message, ...others] = await run(now);
    assert.deepEqual([message?.kind, others], ["refusal", []]);
    assert.match(message?.text ?? "", /n2 .*n3 /);
    assert.deepEqual(await kinds(run(now)), []);
    for (const host of ["n2", "n3"]) await lab.must(host, "mv /root/.ssh/aside /root/.ssh/authorized_keys");
    assert.deepEqual(await kinds(run(now)), ["recovery"]);
    await measured(manageable("n2", 1), manageable("n3", 1));
  });

  await test.step("the cluster refuses writes until a person has typed what the alert says", async () => {
    const raise = `const answer = await fetch("${site.url("n1")}/v3/maintenance/alarm", {
      method: "POST", body: JSON.stringify({ action: "ACTIVATE", alarm: "NOSPACE" })
    });
    if (!answer.ok) throw new Error(await answer.text());`;
    await lab.mustExec([Deno.execPath(), "eval", raise]);
    const [message, ...others] = await run(later, 3);
    assert.deepEqual([message?.kind, others], ["refusal", []]);
    await measured(metric("writes_refused", 1), metric("quorum_held", 1));
    assert.deepEqual(await kinds(run(later, 3)), []);
    const [, host = "", ctl = ""] =
      /compact-history` on (n\d).*\n(.*)/.exec(message?.refusals[0]?.unblock ?? "") ?? [];
    await lab.must(host, [ctl, ...commandsOf("compact-history", { copy: "/root/full.db" })].join("\n"));
    await site.put("n1", "room", "yes");
    assert.deepEqual(await kinds(run(later)), ["recovery"]);
    await measured(metric("writes_refused", 0));
  });

  await test.step("the manager has no network", async () => {
    for (const host of three) await lab.cutManagement(host);
    assert.deepEqual(await kinds(run(later, 3)), []);
    const [message, ...others] = await run(now, 3);
    assert.deepEqual([message?.kind, message?.severity, others], ["quorumLost", "critical", []]);
    assert.match(message?.details ?? "", /No host can be reached.*network of this machine/);
    await measured(manageable("n1", 0), metric("quorum_held", 0), metric("voters", 3));
    await measured(metric("refused", 1, ',rule="reach"'));
    assert.deepEqual(await kinds(run(now, 3)), []);
    await lab.heal();
    assert.deepEqual(await kinds(run(now)), ["recovery"]);
    await measured(manageable("n1", 1), metric("quorum_held", 1));
  });
});
