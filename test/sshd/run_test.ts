import assert from "node:assert/strict";
import { connect as connectTcp, createServer, type Socket } from "node:net";
import type { SshSettings } from "../../src/ssh/config/settings.ts";
import {
  bare,
  bothClients,
  builtIn,
  exists,
  exited,
  fleetOf,
  freePort,
  type Sshd,
  text,
  timeoutMs,
  until,
} from "./sshd.ts";
import type { Fleet } from "../../src/model/io/fleet.ts";
import { within } from "../hosts/process.ts";

/** A timeout so long that it never expires during a test. */
const NEVER_MS = 3_600_000;

/** The kernel accepts connections for it, and nothing is ever sent. No test waits for one, because a client may give up first. */
const silentServer = () => Deno.listen({ hostname: "127.0.0.1", port: 0 });

bothClients.test("a script's exit code and streams come back as they are", async ({ fleet }) => {
  const reply = await fleet.run("n", "echo out; echo err >&2; exit 7", { timeoutMs });
  assert.deepEqual(exited(reply), { code: 7, stdout: "out\n", stderr: "err\n" });
});

bothClients.test("output is byte-exact, with or without a newline at its end", async ({ fleet }) => {
  const every = await fleet.run(
    "n",
    `i=0; while [ $i -lt 256 ]; do printf "\\\\$(printf %03o $i)"; i=$((i+1)); done`,
    { timeoutMs },
  );
  assert.ok(every.kind === "exited");
  assert.deepEqual([...every.stdout], Array.from({ length: 256 }, (_, i) => i));
  const umlauts = await fleet.run("n", "yes 'größer — 日本語 🙂' | head -n 40000", { timeoutMs });
  assert.equal(exited(umlauts).stdout, "größer — 日本語 🙂\n".repeat(40_000));
  assert.equal(exited(await fleet.run("n", "printf x; printf y >&2", { timeoutMs })).stdout, "x");
  assert.equal(exited(await fleet.run("n", "printf 'a\\n\\n\\n'", { timeoutMs })).stdout, "a\n\n\n");
  assert.equal(exited(await fleet.run("n", ":", { timeoutMs })).stdout, "");
});

bothClients.test("a script of any bytes and any length arrives whole", async ({ fleet }) => {
  const word = `it's "a" \\ $b \`c\` ! ${"ü".repeat(300_000)}`;
  const script = `cat <<'END'\n${word}\nEND\nexit 3`;
  assert.deepEqual(exited(await fleet.run("n", script, { timeoutMs })), {
    code: 3,
    stdout: `${word}\n`,
    stderr: "",
  });
});

builtIn.test("a script's commands find an empty standard input, and no secret in any argument", async ({ fleet }) => {
  const script = "cat; echo after; SECRET=hunter2; ps -eo args | grep -c '[h]unter2'";
  assert.deepEqual(exited(await fleet.run("n", script, { timeoutMs })).stdout, "after\n0\n");
});

builtIn.test("a script gets no arguments from its wrapper, and its death by a signal is reported", async ({ fleet }) => {
  assert.equal(exited(await fleet.run("n", 'echo "$#"', { timeoutMs })).stdout, "0\n");
  assert.equal(exited(await fleet.run("n", "kill -TERM $$", { timeoutMs })).code, 143);
});

const says = "Please login as the user ubuntu rather than the user root.";
bothClients.test(
  "a login with a forced command is reported with that command's output",
  async ({ fleet }) => {
    const reply = await fleet.run("n", "true", { timeoutMs });
    assert.ok(reply.kind === "unreachable", JSON.stringify(reply));
    assert.equal(reply.trouble.code, "authRefused");
    assert.ok(reply.trouble.detail.endsWith(says), reply.trouble.detail);
  },
  { config: () => [`ForceCommand echo '${says}'; exit 142`] },
);

bothClients.test("the login shell's own output is not part of a script's output", async ({ fleet }) => {
  const reply = await fleet.run("n", "echo out", { timeoutMs });
  assert.deepEqual(exited(reply), { code: 0, stdout: "out\n", stderr: "" });
}, { config: () => ['ForceCommand echo noise; echo noise >&2; exec bash -c "$SSH_ORIGINAL_COMMAND"'] });

bothClients.test("a script is ended at its deadline, with everything it started, and what it said till then is kept", async ({ sshd, fleet }) => {
  const script = `echo said; sleep 300 & echo $! >${sshd.directory}/pid; wait`;
  const reply = await fleet.run("n", script, { timeoutMs: 2_000 });
  assert.ok(reply.kind === "timedOut", JSON.stringify(reply));
  assert.equal(text(reply.stdout), "said\n");
  const pid = Number(await Deno.readTextFile(`${sshd.directory}/pid`));
  await until("the child is gone", () => !exists(`/proc/${pid}/exe`));
});

builtIn.test("a script that does not heed SIGTERM is killed", async ({ fleet }) => {
  const reply = await fleet.run("n", "trap '' TERM; while :; do sleep 0.1; done", { timeoutMs: 200 });
  assert.equal(reply.kind, "timedOut");
});

builtIn.test("a script's own exit code 124 is not a passed deadline", async ({ fleet }) => {
  assert.equal(exited(await fleet.run("n", "exit 124", { timeoutMs })).code, 124);
  assert.equal(exited(await fleet.run("n", "timeout 0.1 sleep 5", { timeoutMs })).code, 124);
});

bothClients.test("a daemon that keeps the output streams open does not delay the script's result", async ({ fleet }) => {
  const reply = await fleet.run("n", "sleep 45 & echo $!", { timeoutMs });
  assert.match(exited(reply).stdout, /^\d+\n$/);
  assert.ok(exists(`/proc/${exited(reply).stdout.trim()}/exe`), "the daemon still runs");
});

builtIn.test("more output than the limit is an error, never a shorter output", async ({ fleet }) => {
  const big = await fleet.run("n", "head -c 20000000 /dev/zero", { timeoutMs });
  assert.ok(big.kind === "lost", big.kind);
  assert.match(big.detail, /more than 8388608 bytes/);
  const fits = await fleet.run("n", "head -c 8000000 /dev/zero; head -c 1000 /dev/zero >&2", { timeoutMs });
  assert.ok(fits.kind === "exited");
  assert.deepEqual([fits.stdout.length, fits.stderr.length], [8_000_000, 1_000]);
});

bothClients.test("large output on both streams at once does not block", async ({ fleet }) => {
  const script = "head -c 5000000 /dev/zero >&2 & head -c 5000000 /dev/zero; wait";
  const reply = await fleet.run("n", script, { timeoutMs });
  assert.ok(reply.kind === "exited", reply.kind);
  assert.deepEqual([reply.stdout.length, reply.stderr.length], [5_000_000, 5_000_000]);
});

bothClients.test("concurrent first uses share one connection, which is kept", async ({ sshd, fleet }) => {
  const numbers = Array.from({ length: 20 }, (_, i) => `${i}\n`);
  const replies = await Promise.all(numbers.map((_, i) => fleet.run("n", `echo ${i}`, { timeoutMs })));
  assert.deepEqual(replies.map((reply) => exited(reply).stdout), numbers);
  await fleet.run("n", "true", { timeoutMs });
  assert.equal(sshd.sessions().length, 1);
  await fleet.close();
  await until("the server sees it go", () => sshd.sessions().length === 0);
});

bothClients.test("a server that takes fewer sessions gets more connections", async ({ fleet }) => {
  const replies = await Promise.all(
    Array.from({ length: 6 }, (_, i) => fleet.run("n", `sleep 0.2; echo ${i}`, { timeoutMs })),
  );
  assert.deepEqual(replies.map((reply) => exited(reply).stdout), ["0\n", "1\n", "2\n", "3\n", "4\n", "5\n"]);
}, { config: () => ["MaxSessions 2"] });

bothClients.test("a script is lost with its connection, and the next script reconnects", async ({ sshd, fleet }) => {
  const running = fleet.run("n", `touch ${sshd.directory}/runs; sleep 60`, { timeoutMs: 60_000 });
  await until("the script runs", () => exists(`${sshd.directory}/runs`));
  sshd.signalSessions();
  assert.equal((await running).kind, "lost");
  assert.equal(exited(await fleet.run("n", "echo back", { timeoutMs })).stdout, "back\n");
});

bothClients.test("a connection that broke while idle does not fail the next script", async ({ sshd, fleet }) => {
  await fleet.run("n", "true", { timeoutMs });
  sshd.signalSessions();
  assert.equal(exited(await fleet.run("n", "echo back", { timeoutMs })).stdout, "back\n");
});

bothClients.test(
  "a peer that falls silent is taken for dead, and the script for lost",
  async ({ client, sshd, fleet }) => {
    const running = fleet.run("n", `touch ${sshd.directory}/runs; sleep 60`, { timeoutMs: 60_000 });
    await until("the script runs", () => exists(`${sshd.directory}/runs`));
    sshd.signalSessions("SIGSTOP");
    const reply = await running;
    assert.ok(reply.kind === "lost");
    assert.match(reply.detail, client === "openssh" ? /^Timeout, server .* not responding/ : /keepalive/i);
  },
  { fleet: { keepaliveMs: 1_000 } },
);

bothClients.test(
  "a pooled connection that is found dead before use is reopened",
  async ({ sshd, fleet }) => {
    await fleet.run("n", "true", { timeoutMs });
    sshd.signalSessions("SIGSTOP");
    assert.equal(exited(await fleet.run("n", "echo back", { timeoutMs })).stdout, "back\n");
  },
  { fleet: { keepaliveMs: 1_000 } },
);

bothClients.test(
  "a script on a frozen node returns soon after its deadline",
  async ({ sshd, fleet }) => {
    const running = fleet.run("n", `touch ${sshd.directory}/runs; sleep 60`, { timeoutMs: 3_000 });
    await until("the script runs", () => exists(`${sshd.directory}/runs`));
    sshd.signalSessions("SIGSTOP");
    assert.equal((await within(running, timeoutMs))?.kind, "lost");
  },
  { fleet: { keepaliveMs: NEVER_MS } },
);

Deno.test("a host that is silent, refuses or cannot be resolved is reported as unreachable, with the reason", async () => {
  using silent = silentServer();
  const { port } = silent.addr;
  await using fleet = fleetOf([
    { name: "silent", host: "127.0.0.1", ssh: { port, connectTimeoutMs: 300 } },
    { name: "refusing", host: "127.0.0.1", ssh: { port: freePort() } },
    { name: "nameless", host: "no-such-host.invalid", ssh: {} },
  ], { surroundings: bare("/nonexistent") });
  const expected = {
    silent: /no answer within 0.3 s/,
    refusing: /connection refused/,
    nameless: /the name is not known/,
  };
  for (const [name, detail] of Object.entries(expected)) {
    const reply = await fleet.run(name, "true", { timeoutMs });
    assert.ok(reply.kind === "unreachable");
    assert.equal(reply.trouble.code, "unreachable");
    assert.match(reply.trouble.detail, detail);
    assert.notEqual(reply.trouble.unblock, "");
  }
});

bothClients.test("a host that is too slow to log in is reported with the setting that waits longer", async ({ sshd }) => {
  await using fleet = sshd.fleet({ connectTimeoutMs: 1 });
  const reply = await fleet.run("n", "true", { timeoutMs });
  assert.ok(reply.kind === "unreachable");
  assert.match(reply.trouble.unblock, /`ssh\.connectTimeout`/);
});

Deno.test("running a script on an unknown target throws", async () => {
  await using fleet = fleetOf([], { surroundings: bare("/nonexistent") });
  await assert.rejects(fleet.run("n", "true", { timeoutMs }), RangeError);
});

bothClients.test("closing the fleet ends running scripts and pending connections at once", async ({ sshd }) => {
  using silent = silentServer();
  const { port } = silent.addr;
  const fleet: Fleet = fleetOf([
    { name: "n", host: "127.0.0.1", ssh: sshd.ssh },
    { name: "silent", host: "127.0.0.1", ssh: { port, connectTimeoutMs: NEVER_MS } },
  ], { surroundings: bare(sshd.directory) });
  const running = fleet.run("n", `touch ${sshd.directory}/runs; sleep 3600`, { timeoutMs: NEVER_MS });
  const opening = fleet.run("silent", "true", { timeoutMs: NEVER_MS });
  await until("the script runs", () => exists(`${sshd.directory}/runs`));
  const replies = await within(fleet.close().then(() => Promise.all([running, opening])), timeoutMs);
  assert.deepEqual(replies?.map(({ kind }) => kind), ["lost", "unreachable"]);
  assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "unreachable");
});

builtIn.test("the number of connections that are opened at a time is limited", async ({ sshd }) => {
  const names = ["a", "b", "c", "d", "e", "f"];
  await using fleet = fleetOf(
    names.map((name) => ({ name, host: "127.0.0.1", ssh: sshd.ssh })),
    { surroundings: bare(sshd.directory), maxConnecting: 2 },
  );
  const replies = await Promise.all(names.map((name) => fleet.run(name, "true", { timeoutMs })));
  assert.ok(replies.every((reply) => reply.kind === "exited"));
  assert.equal(sshd.sessions().length, names.length);
});

bothClients.test("scripts that wait, announced or not, do not hold up other scripts on their node", async ({ sshd, fleet }) => {
  const file = `${sshd.directory}/go`;
  const waiting = Array.from(
    { length: 12 },
    (_, i) =>
      fleet.run("n", `until [ -e ${file} ]; do sleep 0.1; done`, { timeoutMs: 30_000, isIdle: i >= 4 }),
  );
  await fleet.run("n", `touch ${file}`, { timeoutMs });
  for (const reply of await Promise.all(waiting)) assert.equal(exited(reply).code, 0);
});

/**
 * Starts a TCP proxy to the server. `first` is called for each connection, and returns true if it has handled
 * the connection itself.
 */
async function doorTo(
  sshd: Sshd,
  first: (from: Socket, came: number) => boolean,
): Promise<AsyncDisposable & { readonly ssh: SshSettings; came: number }> {
  const sockets: Socket[] = [];
  const door = createServer((from) => {
    sockets.push(from);
    from.on("error", () => {});
    if (first(from, ++opened.came)) return;
    const to = connectTcp({ host: "127.0.0.1", port: sshd.port }).on("error", () => {});
    sockets.push(to);
    from.pipe(to).pipe(from);
  });
  await new Promise<void>((resolve) => door.listen(0, "127.0.0.1", resolve));
  const address = door.address();
  assert.ok(typeof address === "object" && address !== null);
  const known = `${sshd.directory}/door`;
  const line = await sshd.hostKeyLine("ed25519");
  await Deno.writeTextFile(known, line.replace(`:${sshd.port} `, `:${address.port} `));
  const opened = {
    ssh: { port: address.port, knownHosts: [known] },
    came: 0,
    async [Symbol.asyncDispose]() {
      // The server closes only after all its connections.
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => door.close(resolve));
    },
  };
  return opened;
}

// sshd's MaxStartups also rejects connections at random.
bothClients.test("a server that turns the first connections away is tried again", async ({ sshd }) => {
  await using door = await doorTo(sshd, (from, came) => came <= 2 && from.destroy().destroyed);
  await using fleet = sshd.fleet(door.ssh);
  assert.equal(exited(await fleet.run("n", "echo in", { timeoutMs })).stdout, "in\n");
  assert.equal(door.came, 3);
});

bothClients.test("a server that turns each connection away late is not tried again and again", async ({ sshd }) => {
  await using door = await doorTo(sshd, (from) => {
    setTimeout(() => from.destroy(), 2_000);
    return true;
  });
  await using fleet = sshd.fleet({ ...door.ssh, connectTimeoutMs: 4_000 });
  assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "unreachable");
  assert.ok(door.came > 1 && door.came < 5, `${door.came} tries`);
});
