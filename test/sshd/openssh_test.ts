/** Tests the features that only the system's `ssh` has, and which of the two SSH clients Quorate chooses. */
import assert from "node:assert/strict";
import { type LocalEnvironment, readSurroundings } from "../../src/ssh/config/endpoint.ts";
import {
  builtIn,
  children,
  command,
  descendants,
  exists,
  fleetOf,
  keygen,
  kill,
  openSsh,
  processesWith,
  type Sshd,
  startAgent,
  startManager,
  startSshd,
  text,
  timeoutMs,
  until,
  USER,
} from "./sshd.ts";
import type { SshFleetOptions } from "../../src/ssh/fleet.ts";
import type { SshSettings } from "../../src/ssh/config/settings.ts";
import type { Reply, Trouble } from "../../src/model/io/fleet.ts";

/** An isolated management node: a home folder with an ssh_config that both clients read. */
interface Manager {
  readonly home: string;
  /**
   * Runs `true` on a host through a new fleet. In the result, `why` has the messages that `-v` would print.
   */
  tries(host: string, ssh?: SshSettings): Promise<{ readonly reply: Reply; readonly why: readonly string[] }>;
  fleet(host: string, ssh?: SshSettings, options?: SshFleetOptions): ReturnType<typeof fleetOf>;
}

async function manager(sshd: Sshd, config: string, agent?: string): Promise<Manager> {
  const home = await Deno.makeTempDir({ dir: sshd.directory });
  await Deno.mkdir(`${home}/.ssh`, { mode: 0o700 });
  await Deno.writeTextFile(`${home}/.ssh/config`, config);
  const surroundings: LocalEnvironment = { ...readSurroundings(home), localUser: USER, agent };
  const fleet: Manager["fleet"] = (host, ssh = {}, options = {}) =>
    fleetOf([{ name: "n", host, ssh }], { surroundings, ...options });
  return {
    home,
    fleet,
    async tries(host, ssh) {
      const why: string[] = [];
      await using ours = fleet(host, ssh, { onFallback: (_, reason) => void why.push(reason) });
      return { reply: await ours.run("n", "true", { timeoutMs }), why };
    },
  };
}

function troubleOf(reply: Reply): Trouble {
  assert.ok(reply.kind === "unreachable", JSON.stringify(reply));
  return reply.trouble;
}

/**
 * Creates a login key with a certificate from a CA that the server trusts. The key itself is not in
 * authorized_keys.
 */
async function certified(sshd: Sshd, path: string, ...validity: readonly string[]): Promise<void> {
  await keygen(path, "ed25519");
  await command("ssh-keygen", [
    ...["-q", "-s", `${sshd.directory}/user-ca`, "-I", "ops", "-n", USER, ...validity],
    `${path}.pub`,
  ]);
}

const userCa = {
  config: (directory: string) => [`TrustedUserCAKeys ${directory}/user-ca.pub`, "AuthorizedKeysFile none"],
  before: (directory: string) => keygen(`${directory}/user-ca`, "ed25519"),
};

/** Returns the ssh_config lines for the host `db`. */
const db = (sshd: Sshd, ...more: readonly string[]): string =>
  ["Host db", "HostName 127.0.0.1", `Port ${sshd.port}`, `User ${USER}`, ...more].join("\n  ") + "\n";

builtIn.test(
  "a user certificate logs in where authorized_keys is empty, and an expired one is named",
  async ({ sshd }) => {
    const ours = await manager(sshd, db(sshd, `UserKnownHostsFile ${sshd.knownHosts}`));
    const key = `${ours.home}/.ssh/id_ed25519`;
    await certified(sshd, key);
    const { reply, why } = await ours.tries("db");
    assert.equal(reply.kind, "exited", JSON.stringify(reply));
    assert.deepEqual(why, [`${key} has a certificate`]);
    const without = troubleOf((await ours.tries("db", { client: "built-in" })).reply);
    assert.equal(without.code, "authRefused");

    // The certificate expires during a run. The open connection keeps working, and a new connection is
    // refused.
    await using fleet = ours.fleet("db");
    assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
    await Deno.remove(`${key}-cert.pub`);
    await command("ssh-keygen", [
      ...["-q", "-s", `${sshd.directory}/user-ca`, "-I", "ops", "-n", USER, "-V", "20200101:20200102"],
      `${key}.pub`,
    ]);
    assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
    sshd.signalSessions();
    await until("it is gone", () => sshd.sessions().length === 0);
    const expired = troubleOf(await fleet.run("n", "true", { timeoutMs }));
    assert.equal(expired.code, "authRefused");
    assert.match(expired.detail, /the certificate .*id_ed25519-cert\.pub expired at 2020-01-0/);
    assert.match(expired.unblock, /new certificate/);
  },
  userCa,
);

builtIn.test(
  "a key with a certificate gets its passphrase like any other key",
  async ({ sshd }) => {
    const ours = await manager(sshd, db(sshd, `UserKnownHostsFile ${sshd.knownHosts}`));
    const key = `${ours.home}/.ssh/id_ed25519`;
    await certified(sshd, key);
    await command("ssh-keygen", ["-q", "-p", "-a", "1", "-f", key, "-N", 'it\'s "open" $sesame']);
    const opened = await ours.tries("db", { passphrase: () => 'it\'s "open" $sesame' });
    assert.equal(opened.reply.kind, "exited", JSON.stringify(opened.reply));
    const without = troubleOf((await ours.tries("db", { passphrase: () => undefined })).reply);
    assert.match(without.detail, /id_ed25519 is encrypted, and no passphrase is set$/);
    assert.match(without.unblock, /QUORATE_SSH_PASSPHRASE/);
    const wrong = troubleOf((await ours.tries("db", { passphrase: () => "wrong" })).reply);
    assert.equal(wrong.code, "authRefused");
  },
  userCa,
);

builtIn.test(
  "a certificate that only the agent has logs in; once the agent is locked, that is named",
  async ({ sshd }) => {
    const key = `${sshd.directory}/short-lived`;
    await certified(sshd, key);
    await using agent = await startAgent(sshd, [key]);
    for (const file of [key, `${key}.pub`, `${key}-cert.pub`]) await Deno.remove(file);
    const ours = await manager(sshd, db(sshd, `UserKnownHostsFile ${sshd.knownHosts}`), agent.socket);
    const why: string[] = [];
    await using fleet = ours.fleet("db", {}, { onFallback: (_, reason) => void why.push(reason) });
    assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
    assert.deepEqual(why, ["the agent has a certificate"]);

    await agent.lock();
    assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited", "the connection is kept");
    sshd.signalSessions();
    await until("it is gone", () => sshd.sessions().length === 0);
    const locked = troubleOf(await fleet.run("n", "true", { timeoutMs }));
    assert.equal(locked.code, "authRefused");
    assert.match(locked.unblock, /ssh-add -X/);
    const afresh = troubleOf((await ours.tries("db")).reply);
    assert.match(afresh.unblock, /ssh-add -X/, "the built-in client says so as well");
  },
  userCa,
);

Deno.test("one known_hosts line for a host CA accepts every host, including a reinstalled one", async () => {
  const certify = async (directory: string) => {
    await command("ssh-keygen", [
      ...["-q", "-s", `${directory}/host-ca`, "-I", "db", "-h", "-n", "127.0.0.1,db"],
      `${directory}/host_ed25519.pub`,
    ]);
  };
  await using sshd = await startSshd({
    config: (directory) => [`HostCertificate ${directory}/host_ed25519-cert.pub`],
    before: async (directory) => {
      await keygen(`${directory}/host-ca`, "ed25519");
      await certify(directory);
    },
  });
  const known = `${sshd.directory}/authority`;
  await Deno.writeTextFile(
    known,
    `@cert-authority * ${await Deno.readTextFile(`${sshd.directory}/host-ca.pub`)}`,
  );
  const ours = await manager(sshd, db(sshd, `IdentityFile ${sshd.key}`, `UserKnownHostsFile ${known}`));
  const first = await ours.tries("db");
  assert.equal(first.reply.kind, "exited", JSON.stringify(first.reply));
  assert.deepEqual(first.why, [`${known} has a @cert-authority line for this host`]);

  await Deno.remove(`${sshd.directory}/host_ed25519`);
  await keygen(`${sshd.directory}/host_ed25519`, "ed25519");
  await certify(sshd.directory);
  await sshd.reload();
  assert.equal((await ours.tries("db")).reply.kind, "exited");

  // known_hosts also has the host's key from before its reinstallation. The built-in client refuses the new
  // key, but OpenSSH accepts it through the CA.
  await keygen(`${sshd.directory}/former`, "ed25519");
  const [type, blob] = (await Deno.readTextFile(`${sshd.directory}/former.pub`)).split(" ");
  await Deno.writeTextFile(known, `[127.0.0.1]:${sshd.port} ${type} ${blob}\n`, { append: true });
  assert.equal((await ours.tries("db")).reply.kind, "exited");
});

builtIn.test(
  "a server with only a post-quantum key exchange is reached with the system's client",
  async ({ sshd }) => {
    const ours = await manager(
      sshd,
      db(sshd, `IdentityFile ${sshd.key}`, `UserKnownHostsFile ${sshd.knownHosts}`),
    );
    const { reply, why } = await ours.tries("db");
    assert.equal(reply.kind, "exited", JSON.stringify(reply));
    assert.deepEqual(why, ["sshd offers none of the built-in client's algorithms"]);
    assert.match(troubleOf((await ours.tries("db", { client: "built-in" })).reply).unblock, /ssh\.client/);
  },
  { config: () => ["KexAlgorithms sntrup761x25519-sha512@openssh.com"] },
);

builtIn.test("a host key that RevokedHostKeys names is refused, though known_hosts has it", async ({ sshd }) => {
  const lines = [`IdentityFile ${sshd.key}`, `UserKnownHostsFile ${sshd.knownHosts}`];
  const revoked = `${sshd.directory}/host_ed25519.pub`;
  const ours = await manager(sshd, db(sshd, ...lines, `RevokedHostKeys ${revoked}`));
  const { reply, why } = await ours.tries("db");
  assert.equal(troubleOf(reply).code, "hostKeyRevoked", JSON.stringify(reply));
  assert.deepEqual(why, ["ssh_config sets RevokedHostKeys"]);
});

builtIn.test("KnownHostsCommand gives the key of a host", async ({ sshd }) => {
  const script = `${sshd.directory}/known`;
  await Deno.writeTextFile(script, `#!/bin/sh\ncat ${sshd.knownHosts}\n`, { mode: 0o755 });
  const ours = await manager(sshd, db(sshd, `IdentityFile ${sshd.key}`, `KnownHostsCommand ${script}`));
  const { reply, why } = await ours.tries("db");
  assert.equal(reply.kind, "exited", JSON.stringify(reply));
  assert.deepEqual(why, ["ssh_config sets KnownHostsCommand"]);
});

builtIn.test("a host without special SSH settings uses the built-in client, and starts no process", async ({ sshd }) => {
  const ours = await manager(
    sshd,
    db(sshd, `IdentityFile ${sshd.key}`, `UserKnownHostsFile ${sshd.knownHosts}`),
  );
  const before = children(Deno.pid);
  const why: string[] = [];
  await using fleet = ours.fleet("db", {}, { onFallback: (_, reason) => void why.push(reason) });
  assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
  assert.deepEqual([why, children(Deno.pid)], [[], before]);
});

builtIn.test(
  "where plain keys may do, `ssh` is tried only after they were refused, and then kept",
  async ({ sshd }) => {
    const ours = await manager(sshd, db(sshd, `UserKnownHostsFile ${sshd.knownHosts}`));
    await certified(sshd, `${ours.home}/.ssh/id_ed25519`);
    await keygen(`${ours.home}/.ssh/id_ecdsa`, "ecdsa");
    const why: string[] = [];
    await using fleet = ours.fleet("db", {}, { onFallback: (_, reason) => void why.push(reason) });
    assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
    sshd.signalSessions();
    await until("it is gone", () => sshd.sessions().length === 0);
    assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
    assert.equal(why.length, 1);
    const log = await Deno.readTextFile(`${sshd.directory}/log`);
    assert.equal(
      log.match(
        /Connection closed by authenticating|Connection reset by authenticating|Disconnected from authenticating/g,
      )?.length ?? 0,
      1,
      log,
    );
  },
  userCa,
);

builtIn.test("if both clients are refused, the advice still says how to authorize the plain key", async ({ sshd }) => {
  const ours = await manager(sshd, db(sshd, `UserKnownHostsFile ${sshd.knownHosts}`));
  await keygen(`${sshd.directory}/user-ca`, "ed25519");
  await certified(sshd, `${ours.home}/.ssh/id_ed25519`);
  await keygen(`${ours.home}/.ssh/id_ecdsa`, "ecdsa");
  const { code, unblock } = troubleOf((await ours.tries("db")).reply);
  assert.equal(code, "authRefused");
  assert.match(
    unblock,
    new RegExp(`\`ssh db\` works .*; or add one of the keys to the authorized_keys of ${USER}`),
  );
});

builtIn.test("host keys that ssh_config sends to /dev/null are named, with a file that keeps them", async ({ sshd }) => {
  const lines = [`IdentityFile ${sshd.key}`, "UserKnownHostsFile /dev/null", "StrictHostKeyChecking no"];
  const ours = await manager(sshd, db(sshd, ...lines));
  for (const client of ["built-in", "openssh"] as const) {
    const trouble = troubleOf((await ours.tries("db", { client })).reply);
    assert.equal(trouble.code, "hostKeyUnknown");
    assert.match(trouble.unblock, /ssh\.knownHosts/);
    assert.doesNotMatch(trouble.unblock, />> \/dev\/null/);
  }
});

for (const client of ["built-in", "openssh"] as const) {
  builtIn.test(`a bastion works by ProxyJump and by ProxyCommand, and a refused forwarding is reported: ${client}`, async ({ sshd: hop }) => {
    await using closed = await startSshd({ config: () => ["AllowTcpForwarding no"] });
    await using node = await startSshd();
    for (const sshd of [closed, node]) {
      await Deno.copyFile(`${hop.directory}/login.pub`, `${sshd.directory}/authorized`);
    }
    const known = `${hop.directory}/all`;
    const keys = await Promise.all([hop, closed, node].map((sshd) => sshd.hostKeyLine("ed25519")));
    await Deno.writeTextFile(known, `${keys.join("\n")}\n`);
    const hosts = Object.entries({ bastion: hop, closed }).map(([name, { port }]) =>
      `Host ${name}\n  HostName 127.0.0.1\n  Port ${port}\n`
    );
    const ways = {
      jumps: "ProxyJump bastion",
      pipes: `ProxyCommand ssh -F %d/.ssh/config -W [%%h]:%%p bastion`,
      refused: "ProxyJump closed",
      far: "ProxyJump pipes",
    };
    const home = await Deno.makeTempDir({ dir: hop.directory });
    const config = [
      ...hosts,
      ...Object.entries(ways).map(([name, way]) =>
        `Host ${name}\n  HostName 127.0.0.1\n  Port ${node.port}\n  ${
          way.replace("%d", home).replaceAll("%%", "%")
        }\n`
      ),
      `Host *\n  User ${USER}\n  IdentityFile ${hop.key}\n  UserKnownHostsFile ${known}\n`,
    ].join("");
    await Deno.mkdir(`${home}/.ssh`);
    await Deno.writeTextFile(`${home}/.ssh/config`, config);
    const surroundings = { ...readSurroundings(home), agent: undefined };
    await using fleet = fleetOf(
      Object.keys(ways).map((name) => ({ name, host: name, ssh: { client } })),
      { surroundings },
    );
    for (const name of ["jumps", "pipes", "far"]) {
      const reply = await fleet.run(name, "echo there", { timeoutMs });
      assert.ok(reply.kind === "exited" && text(reply.stdout) === "there\n", JSON.stringify(reply));
    }
    const refused = troubleOf(await fleet.run("refused", "true", { timeoutMs }));
    assert.equal(refused.code, "unreachable");
    assert.match(refused.detail, /through closed: .*prohibited/);
    assert.match(refused.unblock, /AllowTcpForwarding/);
  });
}

/** The processes of `ssh` that this process has started, and what they started. */
const ourProcesses = (before: readonly number[]): readonly number[] =>
  children(Deno.pid).filter((pid) => !before.includes(pid)).flatMap((pid) => [pid, ...descendants(pid)]);
const commandOf = (pid: number): string => {
  try {
    return Deno.readTextFileSync(`/proc/${pid}/cmdline`).replaceAll("\0", " ");
  } catch {
    return "";
  }
};

/** Returns the folder that holds the control sockets of these processes. */
const folderOf = (processes: readonly number[]): string =>
  processes.map((pid) => / -M -S (\S+)\/\d+ /.exec(commandOf(pid))?.[1]).find(Boolean) ?? "";

openSsh.test("hosts are connected again after the runtime folder went with the user's last login", async ({ sshd }) => {
  await command("ssh-keygen", ["-q", "-p", "-a", "1", "-f", sshd.key, "-N", "sesame"]);
  const before = children(Deno.pid);
  await using fleet = sshd.fleet({ passphrase: () => "sesame" });
  assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
  await Deno.remove(folderOf(ourProcesses(before)), { recursive: true });
  sshd.signalSessions();
  const reply = await fleet.run("n", "true", { timeoutMs });
  assert.equal(reply.kind, "exited", JSON.stringify(reply));
});

openSsh.test("a step is reported as lost if the SSH master dies, and is not run twice", async ({ sshd }) => {
  const before = children(Deno.pid);
  const fleet = sshd.fleet();
  const taken = await fleet.lock("n", `${sshd.directory}/lock`);
  assert.ok(taken.kind === "held", JSON.stringify(taken));
  const step = taken.session.run(`echo x >>${sshd.directory}/ran; sleep 60`, { timeoutMs: 60_000 });
  await until("the step runs", () => exists(`${sshd.directory}/ran`));
  const masters = ourProcesses(before).filter((pid) => /^ssh .* -M /.test(commandOf(pid)));
  assert.equal(masters.length, 1);
  masters.forEach((pid) => kill(pid, "SIGKILL"));
  const reply = await step;
  assert.equal(reply.kind, "lost", JSON.stringify(reply));
  assert.equal(taken.session.held, false);
  const next = await taken.session.run(`echo x >>${sshd.directory}/ran`, { timeoutMs });
  assert.equal(next.kind, "unreachable", "its lock is gone");
  assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
  assert.equal(await Deno.readTextFile(`${sshd.directory}/ran`), "x\n");
  await fleet.close();
  assert.deepEqual(ourProcesses(before), []);
});

openSsh.test("no `ssh` process is left even if its supervising shell was killed", async ({ sshd }) => {
  const before = children(Deno.pid);
  const fleet = sshd.fleet();
  assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
  const processes = ourProcesses(before);
  const folder = folderOf(processes);
  assert.ok(exists(folder), folder);
  const wardens = processes.filter((pid) => commandOf(pid).includes("trap '' HUP INT TERM"));
  assert.ok(wardens.length > 0);
  wardens.forEach((pid) => kill(pid, "SIGKILL"));
  await fleet.close();
  await until("no process is left", () => ourProcesses(before).length === 0);
  assert.ok(!exists(folder));
});

for (const signal of ["SIGINT", "SIGKILL"] as const) {
  openSsh.test(`a manager that ends by ${signal} leaves no \`ssh\`, no socket and no folder behind`, async ({ sshd }) => {
    const [name, value] = ["QUORATE_TEST_MANAGER", sshd.directory];
    const runtime = `${sshd.directory}/run`;
    await Deno.mkdir(runtime);
    const started = await startManager(sshd, { [name]: value, XDG_RUNTIME_DIR: runtime });
    assert.equal([...Deno.readDirSync(runtime)].length, 1);
    started.kill(signal);
    await started.status;
    await until("no process is left", () => processesWith(`${name}=${value}`).length === 0);
    await until("no folder is left", () => [...Deno.readDirSync(runtime)].length === 0);
  });
}
