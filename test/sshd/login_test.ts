import assert from "node:assert/strict";
import {
  bare,
  builtIn,
  command,
  keygen,
  type KeyType,
  type Sshd,
  startAgent,
  startSshd,
  timeoutMs,
  troubleWith,
} from "./sshd.ts";
import type { SshSettings } from "../../src/ssh/config/settings.ts";
import type { LocalEnvironment } from "../../src/ssh/config/endpoint.ts";

/** Returns the connection error that a new fleet gets with these settings, if any. */
const meets = (sshd: Sshd, settings: SshSettings, around: Partial<LocalEnvironment> = {}) =>
  troubleWith(sshd, { passphrase: () => undefined, ...settings }, {
    surroundings: { ...bare(sshd.directory), ...around },
  });

/** Creates a key that may log in, and returns its path. */
async function authorizedKey(
  sshd: Sshd,
  name: string,
  type: KeyType,
  ...more: readonly string[]
): Promise<string> {
  const path = `${sshd.directory}/${name}`;
  await keygen(path, type, ...more);
  await authorize(sshd, path);
  return path;
}

const authorize = (sshd: Sshd, path: string): Promise<void> =>
  Deno.writeTextFile(`${sshd.directory}/authorized`, Deno.readTextFileSync(`${path}.pub`), { append: true });

builtIn.test("keys of every type log in, in OpenSSH's form and in PEM", async ({ sshd }) => {
  const kinds = [["ed25519"], ["ecdsa"], ["rsa"], ["rsa", "-m", "PEM"], ["ecdsa", "-m", "PEM"]] as const;
  for (const [type, ...more] of kinds) {
    const key = await authorizedKey(sshd, `key-${type}-${more.length}`, type, ...more);
    assert.equal(await meets(sshd, { identityFiles: [key] }), undefined, key);
  }
});

builtIn.test("the passphrase of an encrypted key is asked for once, and a missing one is reported", async ({ sshd }) => {
  const key = await authorizedKey(sshd, "locked", "ed25519", "-N", "open sesame");
  let asked = 0;
  await using fleet = sshd.fleet({ identityFiles: [key], passphrase: () => (asked++, "open sesame") });
  assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
  sshd.signalSessions();
  assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
  assert.equal(asked, 1);

  const without = await meets(sshd, { identityFiles: [key] });
  assert.equal(without?.code, "keyUnusable");
  assert.match(without.detail, /locked: it is encrypted, and no passphrase is set/);
  assert.match(without.unblock, /QUORATE_SSH_PASSPHRASE.*ssh-add/);
  const wrong = await meets(sshd, { identityFiles: [key], passphrase: () => "wrong" });
  assert.equal(wrong?.code, "keyUnusable");
  assert.match(wrong.detail, /the passphrase does not decrypt the key/);
});

builtIn.test("the passphrase comes from the environment", async ({ sshd }) => {
  const key = await authorizedKey(sshd, "locked", "ed25519", "-N", "open sesame");
  Deno.env.set("QUORATE_SSH_PASSPHRASE", "open sesame");
  try {
    await using fleet = sshd.fleet({ identityFiles: [key] });
    assert.equal((await fleet.run("n", "true", { timeoutMs })).kind, "exited");
  } finally {
    Deno.env.delete("QUORATE_SSH_PASSPHRASE");
  }
});

builtIn.test("an encrypted key in PEM form is reported as unusable, with how to rewrite it", async ({ sshd }) => {
  for (const type of ["rsa", "ecdsa"] as const) {
    const key = `${sshd.directory}/pem-${type}`;
    await keygen(key, type, "-m", "PEM", "-N", "open sesame");
    const trouble = await meets(sshd, { identityFiles: [key], passphrase: () => "open sesame" });
    assert.equal(trouble?.code, "keyUnusable");
    assert.match(trouble.detail, /old PEM form/);
    await authorize(sshd, key);
    await command("sh", ["-c", `${trouble.unblock.split(": ")[1]} -P 'open sesame' -N 'open sesame'`]);
    assert.equal(await meets(sshd, { identityFiles: [key], passphrase: () => "open sesame" }), undefined);
  }
});

builtIn.test("the agent logs in, for a key whose file cannot be opened too", async ({ sshd }) => {
  const key = await authorizedKey(sshd, "locked", "rsa");
  await using agent = await startAgent(sshd, [key]);
  await command("ssh-keygen", ["-q", "-p", "-a", "1", "-f", key, "-N", "open sesame"]);
  assert.equal(await meets(sshd, { identityFiles: [] }, { agent: agent.socket }), undefined);
  assert.equal(await meets(sshd, { identityFiles: [key] }, { agent: agent.socket }), undefined);
});

builtIn.test("with IdentitiesOnly, of the agent's keys only the named ones are offered", async ({ sshd }) => {
  const keys = ["a", "b", "c", "d"].map((name) => `${sshd.directory}/key-${name}`);
  for (const key of keys) await keygen(key, "ed25519");
  const last = keys[3] ?? "";
  await authorize(sshd, last);
  await using agent = await startAgent(sshd, keys);
  await command("ssh-keygen", ["-q", "-p", "-a", "1", "-f", last, "-N", "open sesame"]);
  const all = await meets(sshd, { identityFiles: [] }, { agent: agent.socket });
  assert.equal(all?.code, "authRefused");
  assert.match(all.detail, /too many authentication failures/i);
  const options = () => Promise.resolve({ identitiesonly: ["yes"], identityfile: [last] });
  assert.equal(await meets(sshd, { identityFiles: [] }, { agent: agent.socket, options }), undefined);
}, { config: () => ["MaxAuthTries 2"] });

builtIn.test("a missing SSH agent does not prevent the login with a key file", async ({ sshd }) => {
  await Deno.mkdir(`${sshd.directory}/.ssh`);
  await Deno.copyFile(sshd.key, `${sshd.directory}/.ssh/id_ed25519`);
  assert.equal(await meets(sshd, { identityFiles: [] }, { agent: `${sshd.directory}/none` }), undefined);
});

builtIn.test("a refused login reports the keys that were offered", async ({ sshd }) => {
  const key = `${sshd.directory}/stranger`;
  await keygen(key, "ed25519");
  const trouble = await meets(sshd, { identityFiles: [key], user: "root" });
  assert.equal(trouble?.code, "authRefused");
  const [, fingerprint] = (await command("ssh-keygen", ["-lf", `${key}.pub`])).split(" ");
  assert.ok(trouble.detail.includes(`${key} (${fingerprint})`), trouble.detail);
  assert.match(trouble.unblock, /authorized_keys of root/);
});

builtIn.test(
  "a server that takes no keys, or wants more than a key, is reported as that",
  async ({ sshd: passwords }) => {
    const only = await meets(passwords, {});
    assert.equal(only?.code, "authRefused");
    assert.match(only.detail, /it only takes .*password/);
    await using both = await startSshd({
      config: () => ["PasswordAuthentication yes", "AuthenticationMethods publickey,password"],
    });
    const more = await meets(both, {});
    assert.equal(more?.code, "authRefused");
    assert.match(more.detail, /also asks for password/);
  },
  { config: () => ["PubkeyAuthentication no", "PasswordAuthentication yes"] },
);

builtIn.test("no key at all, and a key file that is not there, are reported", async ({ sshd }) => {
  const none = await meets(sshd, { identityFiles: [] });
  assert.equal(none?.code, "keyUnusable");
  assert.match(none.detail, /no SSH agent or key file provides one/);
  const missing = await meets(sshd, { identityFiles: ["/nonexistent/key"] });
  assert.equal(missing?.code, "keyUnusable");
  assert.match(missing.detail, /\/nonexistent\/key: there is no such file/);
});

builtIn.test(
  "a server without a common algorithm is reported as unreachable, with OpenSSH as the fix",
  async ({ sshd }) => {
    const trouble = await meets(sshd, {});
    assert.equal(trouble?.code, "unreachable");
    assert.match(trouble.unblock, /use the system's `ssh`/);
  },
  { config: () => ["KexAlgorithms ecdh-sha2-nistp521"] },
);
