import assert from "node:assert/strict";
import {
  bare,
  bothClients,
  builtIn,
  children,
  descendants,
  exists,
  fleetOf,
  kill,
  processesWith,
  sharedLogin,
  type Sshd,
  startManager,
  startSshd,
  text,
  timeoutMs,
  until,
} from "./sshd.ts";
import type { SshSettings } from "../../src/ssh/config/settings.ts";
import type { SshOptions } from "../../src/ssh/config/ssh_config.ts";
import type { LocalEnvironment } from "../../src/ssh/config/endpoint.ts";
import type { Trouble } from "../../src/model/io/fleet.ts";

/**
 * A ProxyCommand that copies data in both directions. Like some versions of nc, it does not exit when its
 * input ends.
 */
const RELAY = `bash -c 'exec 3<>/dev/tcp/"$0"/"$1" 4<&0; cat <&4 >&3 & exec cat <&3' %h %p`;

/** The environment variable that marks all processes of a server's ProxyCommand. */
const markOf = (sshd: Sshd) => `QUORATE_TEST_PROXY=${sshd.directory}`;
const marked = (sshd: Sshd, command: string) => `env ${markOf(sshd)} ${command}`;

const around = (sshd: Sshd, options: Readonly<Record<string, SshOptions>>): LocalEnvironment => ({
  ...bare(sshd.directory),
  options: (host) => Promise.resolve(options[host] ?? {}),
});

/** A fleet whose node `n` is behind a ProxyCommand. */
const behind = (sshd: Sshd, command: string, settings: SshSettings = {}) =>
  sshd.fleet(settings, {
    surroundings: around(sshd, { "127.0.0.1": { proxycommand: [marked(sshd, command)] } }),
  });

/**
 * Returns the error of a connection through this ProxyCommand, and asserts that none of its processes remain.
 */
async function meets(sshd: Sshd, command: string, settings: SshSettings = {}): Promise<Trouble> {
  await using fleet = behind(sshd, command, settings);
  const reply = await fleet.run("n", "true", { timeoutMs });
  assert.ok(reply.kind === "unreachable", JSON.stringify(reply));
  await until("the command has ended", () => processesWith(markOf(sshd)).length === 0);
  return reply.trouble;
}

builtIn.test("a node is reached through the ProxyCommand of ssh_config", async ({ sshd }) => {
  const before = children(Deno.pid);
  const fleet = behind(sshd, RELAY);
  const script = "head -c 3000000 /dev/zero | tr '\\0' x; echo done >&2";
  const replies = await Promise.all([1, 2, 3].map(() => fleet.run("n", script, { timeoutMs })));
  for (const reply of replies) {
    assert.ok(reply.kind === "exited");
    assert.deepEqual([reply.stdout.length, text(reply.stderr)], [3_000_000, "done\n"]);
  }
  assert.equal(sshd.sessions().length, 1);
  assert.ok(processesWith(markOf(sshd)).length > 0);
  await fleet.close();
  assert.deepEqual(processesWith(markOf(sshd)), []);
  assert.deepEqual(children(Deno.pid), before);
});

builtIn.test("a hop is reached through its own ProxyCommand", async ({ sshd: hop }) => {
  await using node = await startSshd();
  const ssh = { ...await sharedLogin(hop, node), port: node.port, jump: "bastion" };
  await using fleet = fleetOf([{ name: "n", host: "127.0.0.1", ssh }], {
    surroundings: around(hop, {
      bastion: { hostname: ["127.0.0.1"], port: [String(hop.port)], proxycommand: [marked(hop, RELAY)] },
    }),
  });
  const reply = await fleet.run("n", "echo there", { timeoutMs });
  assert.ok(reply.kind === "exited", JSON.stringify(reply));
  assert.deepEqual([hop, node].map((sshd) => sshd.sessions().length), [1, 1]);
  assert.ok(processesWith(markOf(hop)).length > 0);
});

builtIn.test("a ProxyCommand may be OpenSSH's own client", async ({ sshd: hop }) => {
  const ssh =
    `ssh -F none -i ${hop.key} -o UserKnownHostsFile=${hop.knownHosts} -p ${hop.port} -W %h:%p 127.0.0.1`;
  await using node = await startSshd();
  await using fleet = behind(node, ssh);
  const reply = await fleet.run("n", "echo there", { timeoutMs });
  assert.ok(reply.kind === "exited" && text(reply.stdout) === "there\n", JSON.stringify(reply));
  assert.deepEqual([hop, node].map((sshd) => sshd.sessions().length), [1, 1]);
  await fleet.close();
  const closed = await meets(node, ssh, { port: 1 });
  assert.match(closed.detail, /ProxyCommand ended with exit code 255: .*refused/i);
});

bothClients.test("a failed ProxyCommand is reported with its own error", async ({ sshd }) => {
  const refused = await meets(sshd, "sh -c 'echo nc: connection refused >&2; exit 3'");
  assert.equal(refused.code, "unreachable");
  assert.match(refused.detail, /: nc: connection refused$/);
  assert.match(refused.unblock, /[`"]ssh 127\.0\.0\.1[`"] works here/);
});

builtIn.test("a failed ProxyCommand is reported with the end of its output", async ({ sshd }) => {
  const refused = await meets(sshd, "sh -c 'echo nc: connection refused >&2; exit 3'");
  assert.equal(refused.code, "unreachable");
  assert.match(refused.detail, /ProxyCommand ended with exit code 3: nc: connection refused$/);
  assert.match(refused.unblock, /"ssh 127\.0\.0\.1" works here/);
  const silent = await meets(sshd, "false");
  assert.match(silent.detail, /ProxyCommand ended with exit code 1$/);
  const missing = await meets(sshd, "no-such-program");
  assert.match(missing.detail, /exit code 127: .*no-such-program/);
  const web = await meets(sshd, "echo HTTP/1.1 403 Forbidden");
  assert.match(web.detail, /exit code 0: HTTP\/1\.1 403 Forbidden$/);
  const endless = await meets(sshd, "yes login:");
  assert.match(endless.detail, /does not lead to an SSH server: .*login:/);
});

bothClients.test("a silent ProxyCommand is killed at the deadline, even if it ignores signals", async ({ sshd }) => {
  const stubborn = "sh -c 'trap \"\" TERM HUP; echo waiting for a token >&2; while :; do sleep 1; done'";
  const trouble = await meets(sshd, stubborn, { connectTimeoutMs: 3_000 });
  assert.match(trouble.detail, /no answer within 3 s/);
  assert.match(trouble.detail, /waiting for a token/);
});

bothClients.test("lines before the SSH protocol do no harm, in whatever pieces they come", async ({ sshd }) => {
  const pieces =
    `sh -c 'for part in Wel come "\n" S; do printf "$part"; sleep 0.05; done; printf "\n"; exec "$@"' sh`;
  await using fleet = behind(sshd, `${pieces} ${RELAY}`);
  const reply = await fleet.run("n", "echo there", { timeoutMs });
  assert.ok(reply.kind === "exited", JSON.stringify(reply));
});

bothClients.test("a script is lost if its ProxyCommand exits, and the next script starts a new proxy", async ({ client, sshd }) => {
  await using fleet = behind(sshd, `sh -c '"$@"; echo the tunnel broke >&2; exit 9' sh ${RELAY}`);
  const running = fleet.run("n", `touch ${sshd.directory}/runs; sleep 60`, { timeoutMs: 60_000 });
  await until("the script runs", () => exists(`${sshd.directory}/runs`));
  sshd.signalSessions();
  const reply = await running;
  assert.ok(reply.kind === "lost", JSON.stringify(reply));
  if (client === "built-in") {
    assert.match(reply.detail, /ProxyCommand ended with exit code 9: the tunnel broke/);
  }
  assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
});

for (const signal of ["SIGINT", "SIGKILL"] as const) {
  builtIn.test(`a manager that ends by ${signal} leaves no proxy behind`, async ({ sshd }) => {
    const mark = `QUORATE_TEST_MANAGER=${sshd.directory}`;
    const manager = await startManager(sshd, { QUORATE_TEST_MANAGER: sshd.directory }, {
      proxycommand: [RELAY],
    });
    assert.ok(processesWith(mark).length > 1);
    manager.kill(signal);
    await manager.status;
    await until("nothing is left", () => processesWith(mark).length === 0);
  });
}

builtIn.test("a proxy exits with its connection even if its supervising shell was killed", async ({ sshd }) => {
  const before = children(Deno.pid);
  const fleet = behind(sshd, `sh -c '"$@"; sleep 60' sh ${RELAY}`);
  assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
  const proxies = processesWith(markOf(sshd));
  const started = children(Deno.pid).filter((pid) => !before.includes(pid));
  const warden = started.filter((pid) => !descendants(pid).some((child) => proxies.includes(child)));
  assert.equal(warden.length, 1);
  warden.flatMap((pid) => [pid, ...descendants(pid)]).forEach((pid) => kill(pid, "SIGKILL"));
  await fleet.close();
  await until("the proxy has ended", () => processesWith(markOf(sshd)).length === 0);
});

bothClients.test("Ctrl-C in a terminal does not reach a proxy: the manager ends its step first", async ({ sshd }) => {
  await using fleet = behind(sshd, RELAY);
  assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
  const groupOf = (pid: number | "self") => {
    const stat = Deno.readTextFileSync(`/proc/${pid}/stat`);
    return stat.slice(stat.lastIndexOf(")") + 2).split(" ")[2];
  };
  const proxies = processesWith(markOf(sshd));
  assert.ok(proxies.length > 0);
  assert.ok(proxies.every((pid) => groupOf(pid) !== groupOf("self")));
});
