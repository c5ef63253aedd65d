import assert from "node:assert/strict";
import { builtIn, command, fleetOf, keygen, type Sshd, timeoutMs, troubleWith, USER } from "./sshd.ts";
import type { Trouble } from "../../src/model/io/fleet.ts";

/** Returns the connection error that a new fleet gets with these known_hosts lines, if any. */
async function meets(sshd: Sshd, lines: readonly string[]): Promise<Trouble | undefined> {
  const file = `${sshd.directory}/known`;
  await Deno.writeTextFile(file, lines.map((line) => `${line}\n`).join(""));
  return await troubleWith(sshd, { knownHosts: [file] });
}

async function fingerprintOf(sshd: Sshd, type: string): Promise<string> {
  const printed = await command("ssh-keygen", ["-lf", `${sshd.directory}/host_${type}.pub`]);
  return printed.split(" ")[1] ?? "";
}

builtIn.test("an unknown host key is refused with its fingerprint, and the command that is named adds it", async ({ sshd }) => {
  const trouble = await meets(sshd, []);
  assert.equal(trouble?.code, "hostKeyUnknown");
  assert.ok(trouble.detail.includes(await fingerprintOf(sshd, "ed25519")), trouble.detail);
  assert.match(trouble.unblock, /ssh-keygen -lf \/etc\/ssh\/ssh_host_ed25519_key\.pub/);
  const add = trouble.unblock.split("if they are equal: ")[1] ?? "";
  await command("sh", ["-c", add]);
  assert.equal(await troubleWith(sshd, { knownHosts: [`${sshd.directory}/known`] }), undefined);
});

builtIn.test("a changed host key is refused with both fingerprints, and the commands that are named replace it", async ({ sshd }) => {
  await keygen(`${sshd.directory}/other`, "ed25519");
  const other = (await Deno.readTextFile(`${sshd.directory}/other.pub`)).split(" ").slice(0, 2).join(" ");
  const trouble = await meets(sshd, [`[127.0.0.1]:${sshd.port} ${other}`]);
  assert.equal(trouble?.code, "hostKeyChanged");
  assert.ok(trouble.detail.includes(await fingerprintOf(sshd, "ed25519")));
  const [, stored] = (await command("ssh-keygen", ["-lf", `${sshd.directory}/other.pub`])).split(" ");
  assert.ok(trouble.detail.includes(`${sshd.directory}/known:1 has ${stored}`), trouble.detail);
  await command("sh", ["-c", trouble.unblock.split("if they are equal: ")[1] ?? ""]);
  assert.equal(await troubleWith(sshd, { knownHosts: [`${sshd.directory}/known`] }), undefined);
});

builtIn.test("a revoked host key is refused, even when another line accepts it", async ({ sshd }) => {
  const line = await sshd.hostKeyLine("ed25519");
  const trouble = await meets(sshd, [line, `@revoked * ${line.split(" ").slice(1).join(" ")}`]);
  assert.equal(trouble?.code, "hostKeyRevoked");
  assert.match(trouble.detail, /known:2 marks as revoked/);
});

builtIn.test("a certificate authority does not vouch for a host, and the reason is reported", async ({ sshd }) => {
  const line = await sshd.hostKeyLine("ed25519");
  const trouble = await meets(sshd, [`@cert-authority ${line}`]);
  assert.equal(trouble?.code, "hostKeyUnknown");
  assert.match(trouble.detail, /only the system's `ssh` can use its @cert-authority line/);
});

builtIn.test("any known key of a host is accepted, whatever the host's order of keys", async ({ sshd }) => {
  for (const type of ["ed25519", "ecdsa", "rsa"] as const) {
    assert.equal(await meets(sshd, [await sshd.hostKeyLine(type)]), undefined, type);
  }
}, { hostKeys: ["ed25519", "ecdsa", "rsa"] });

builtIn.test("any known key of a host is accepted if its name is hashed", async ({ sshd }) => {
  for (const type of ["ed25519", "ecdsa", "rsa"] as const) {
    const file = `${sshd.directory}/hashed`;
    await Deno.writeTextFile(file, `${await sshd.hostKeyLine(type)}\n`);
    await command("ssh-keygen", ["-q", "-H", "-f", file]);
    const hashed = (await Deno.readTextFile(file)).trim();
    assert.match(hashed, /^\|1\|/);
    assert.equal(await meets(sshd, [hashed]), undefined, type);
  }
}, { hostKeys: ["ed25519", "ecdsa", "rsa"] });

builtIn.test(
  "a host that shows another type of key than the known one is named with the key it shows",
  async ({ sshd }) => {
    await keygen(`${sshd.directory}/other`, "ed25519");
    const other = (await Deno.readTextFile(`${sshd.directory}/other.pub`)).split(" ").slice(0, 2).join(" ");
    const trouble = await meets(sshd, [`[127.0.0.1]:${sshd.port} ${other}`]);
    assert.equal(trouble?.code, "hostKeyUnknown");
    assert.ok(trouble.detail.includes(await fingerprintOf(sshd, "rsa")));
    assert.match(trouble.detail, /only the host's ssh-ed25519 keys are known/);
  },
  { hostKeys: ["rsa"] },
);

builtIn.test("a name by HostKeyAlias is looked up without a port", async ({ sshd }) => {
  const [, type, key] = (await sshd.hostKeyLine("ed25519")).split(" ");
  const file = `${sshd.directory}/known`;
  await Deno.writeTextFile(file, `the-alias ${type} ${key}\n`);
  await using fleet = fleetOf([{ name: "n", host: "db", ssh: { ...sshd.ssh, knownHosts: [file] } }], {
    surroundings: {
      home: sshd.directory,
      localUser: USER,
      agent: undefined,
      options: () => Promise.resolve({ hostname: ["127.0.0.1"], hostkeyalias: ["the-alias"] }),
    },
  });
  assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
});

builtIn.test("a host does not have to prove each of its keys after every login", async ({ sshd, fleet }) => {
  for (let runs = 0; runs < 2; runs++) {
    assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
  }
  const log = await Deno.readTextFile(`${sshd.directory}/log`);
  assert.match(log, /Starting session: command/);
  assert.doesNotMatch(log, /hostkeys-prove/);
}, { hostKeys: ["ed25519", "ecdsa", "rsa"], config: () => ["LogLevel DEBUG1"] });
