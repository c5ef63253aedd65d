import assert from "node:assert/strict";
import {
  bare,
  bothClients,
  exists,
  fleetOf,
  sharedLogin,
  type Sshd,
  startSshd,
  text,
  timeoutMs,
  until,
  USER,
} from "./sshd.ts";
import type { SshSettings } from "../../src/ssh/config/settings.ts";

/** A fleet whose node `n` is reached through `hop`. */
const behind = (hop: Sshd, ssh: SshSettings) =>
  fleetOf([{ name: "n", host: "127.0.0.1", ssh: { ...ssh, jump: `127.0.0.1:${hop.port}` } }], {
    surroundings: bare(hop.directory),
  });

bothClients.test("nodes behind a jump host share one connection to it", async ({ client, sshd: hop }) => {
  await using one = await startSshd({ client });
  await using two = await startSshd({ client });
  const ssh = { ...await sharedLogin(hop, one, two), jump: `127.0.0.1:${hop.port}` };
  await using fleet = fleetOf([
    { name: "one", host: "127.0.0.1", ssh: { ...ssh, port: one.port } },
    { name: "two", host: "127.0.0.1", ssh: { ...ssh, port: two.port } },
  ], { surroundings: bare(hop.directory) });
  const replies = await Promise.all(
    ["one", "two"].map((name) => fleet.run(name, `echo ${name}`, { timeoutMs })),
  );
  assert.deepEqual(replies.map((reply) => reply.kind === "exited" && text(reply.stdout)), ["one\n", "two\n"]);
  assert.deepEqual([hop, one, two].map((sshd) => sshd.sessions().length), [1, 1, 1]);
  await fleet.close();
  await until("all are left", () => [hop, one, two].every((sshd) => sshd.sessions().length === 0));
});

bothClients.test("nodes with settings of their own share a jump host that these do not change", async ({ client, sshd: hop }) => {
  await using node = await startSshd({ client });
  const ssh = { ...await sharedLogin(hop, node), port: node.port, jump: `${USER}@127.0.0.1:${hop.port}` };
  await using fleet = fleetOf([
    { name: "one", host: "127.0.0.1", ssh },
    { name: "two", host: "127.0.0.1", ssh: { ...ssh, user: USER } },
  ], { surroundings: { ...bare(hop.directory), localUser: USER } });
  for (const name of ["one", "two"]) {
    assert.equal((await fleet.run(name, "true", { timeoutMs })).kind, "exited");
  }
  assert.equal(hop.sessions().length, 1);
});

bothClients.test("several jump hosts are used in order, even with a limit of one connection at a time", async ({ client, sshd: first }) => {
  await using second = await startSshd({ client });
  await using node = await startSshd({ client });
  const ssh = { ...await sharedLogin(first, second, node), port: node.port };
  const jump = `${USER}@127.0.0.1:${first.port}, ssh://127.0.0.1:${second.port}`;
  await using fleet = fleetOf([{ name: "n", host: "127.0.0.1", ssh: { ...ssh, jump } }], {
    surroundings: bare(first.directory),
    maxConnecting: 1,
  });
  const reply = await fleet.run("n", "echo there", { timeoutMs });
  assert.ok(reply.kind === "exited", JSON.stringify(reply));
  assert.deepEqual([first, second, node].map((sshd) => sshd.sessions().length), [1, 1, 1]);
  const peer = await fleet.run("n", "echo $SSH_CONNECTION", { timeoutMs });
  assert.ok(peer.kind === "exited");
});

bothClients.test("a jump host's key is verified like any other", async ({ client, sshd: hop }) => {
  await using node = await startSshd({ client });
  const ssh = await sharedLogin(hop, node);
  const known = `${hop.directory}/node-only`;
  await Deno.writeTextFile(known, await node.hostKeyLine("ed25519"));
  await using fleet = behind(hop, { ...ssh, port: node.port, knownHosts: [known] });
  const reply = await fleet.run("n", "true", { timeoutMs });
  assert.ok(reply.kind === "unreachable");
  assert.equal(reply.trouble.code, "hostKeyUnknown");
  assert.ok(reply.trouble.detail.includes(`[127.0.0.1]:${hop.port}`));
  assert.equal(node.sessions().length, 0);
});

bothClients.test("what a jump host cannot reach is reported with its name", async ({ sshd: hop }) => {
  const ssh = await sharedLogin(hop);
  await using fleet = behind(hop, { ...ssh, port: 1 });
  const reply = await fleet.run("n", "true", { timeoutMs });
  assert.ok(reply.kind === "unreachable");
  assert.match(reply.trouble.detail, /^127\.0\.0\.1:1 through 127\.0\.0\.1: .*refused/i);
});

bothClients.test("a script is lost with its jump host, and the next script reconnects", async ({ client, sshd: hop }) => {
  await using node = await startSshd({ client });
  await using fleet = behind(hop, { ...await sharedLogin(hop, node), port: node.port });
  const running = fleet.run("n", "sleep 60", { timeoutMs: 60_000 });
  await until("the script runs", () => node.sessions().length === 1);
  await until(
    "the command is there",
    async () => (await fleet.run("n", "true", { timeoutMs })).kind === "exited",
  );
  hop.signalSessions();
  assert.equal((await running).kind, "lost");
  assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
});

bothClients.test("a node that ends its connection behind a jump host is seen to be gone at once", async ({ client, sshd: hop }) => {
  await using node = await startSshd({ client });
  await using fleet = behind(hop, { ...await sharedLogin(hop, node), port: node.port });
  const running = fleet.run("n", `touch ${node.directory}/runs; sleep 60`, { timeoutMs });
  await until("the script runs", () => exists(`${node.directory}/runs`));
  node.signalSessions();
  const reply = await running;
  assert.ok(reply.kind === "lost");
  assert.doesNotMatch(reply.detail, /no answer within/);
  assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
});
