import assert from "node:assert/strict";
import { Chooser } from "../../../src/ssh/client_choice.ts";
import { findEndpoint } from "../../../src/ssh/config/endpoint.ts";
import { HostKeys } from "../../../src/ssh/builtin/host_keys.ts";
import { isTrouble } from "../../../src/ssh/trouble.ts";
import type { SshOptions } from "../../../src/ssh/config/ssh_config.ts";
import type { SshSettings } from "../../../src/ssh/config/settings.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

const KEY = "AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB";

/** Returns the SSH client that Quorate chooses for the host `db`, with these files under `~/.ssh`. */
async function choiceFor(
  files: Readonly<Record<string, string>>,
  options: SshOptions = {},
  settings: SshSettings = {},
  others: Readonly<Record<string, SshOptions>> = {},
) {
  using home = tempFolder(files, ".ssh");
  const endpoint = await findEndpoint("db", settings, {
    home: home.path,
    localUser: "op",
    agent: undefined,
    options: (host) => Promise.resolve(host === "db" ? options : others[host] ?? {}),
  });
  assert.ok(!isTrouble(endpoint), JSON.stringify(endpoint));
  const choice = await new Chooser(new HostKeys()).choose(endpoint);
  const told = choice.client === "openssh" ? [choice.why] : choice.second.map(({ why }) => why);
  return [choice.client, ...told.map((why) => why.replace(`${home.path}/.ssh/`, ""))];
}

const plain = { id_rsa: "a key", "id_rsa.pub": "ssh-rsa AAAA op", known_hosts: `db ssh-ed25519 ${KEY}\n` };

Deno.test("a host without special SSH settings uses the built-in client", async () => {
  assert.deepEqual(await choiceFor({}), ["built-in"]);
  const off = ["no"];
  assert.deepEqual(
    await choiceFor(plain, {
      gssapiauthentication: off,
      verifyhostkeydns: ["false"],
      knownhostscommand: ["none"],
      revokedhostkeys: ["none"],
      pkcs11provider: ["none"],
      proxyusefdpass: ["yes"],
    }),
    ["built-in"],
  );
});

Deno.test("Debian's and Red Hat's GSSAPIAuthentication leaves a host with a plain key to the built-in client", async () => {
  const [client] = await choiceFor(plain, { gssapiauthentication: ["yes"] });
  assert.equal(client, "built-in", "with a Kerberos ticket or without");
});

Deno.test("SSH settings that the built-in client cannot honour select OpenSSH", async () => {
  assert.deepEqual(await choiceFor(plain, { revokedhostkeys: ["/etc/ssh/revoked"] }), [
    "openssh",
    "ssh_config sets RevokedHostKeys",
  ]);
  assert.deepEqual(await choiceFor(plain, { proxycommand: ["nc -F %h %p"], proxyusefdpass: ["yes"] }), [
    "openssh",
    "ssh_config sets ProxyUseFdpass",
  ]);
});

Deno.test("other sources of host keys select OpenSSH at once for an unknown host, and otherwise after a refusal", async () => {
  const cases: readonly (readonly [SshOptions, string])[] = [
    [{ knownhostscommand: ["/usr/bin/keys", "%H"] }, "ssh_config sets KnownHostsCommand"],
    [{ verifyhostkeydns: ["yes"] }, "ssh_config sets VerifyHostKeyDNS"],
  ];
  for (const [options, why] of cases) {
    assert.deepEqual(await choiceFor({}, options), ["openssh", why]);
    assert.deepEqual(await choiceFor(plain, options), ["built-in", why]);
  }
  const authority = `@cert-authority d* ssh-ed25519 ${KEY}\n`;
  const why = "known_hosts has a @cert-authority line for this host";
  assert.deepEqual(await choiceFor({ known_hosts: authority }), ["openssh", why]);
  assert.deepEqual(await choiceFor({ known_hosts: authority + plain.known_hosts }), ["built-in", why]);
  assert.deepEqual(await choiceFor({ known_hosts: authority.replace("d*", "web*") }), ["built-in"]);
});

Deno.test("a certificate or security key selects OpenSSH at once without a plain key, and otherwise after a refusal", async () => {
  const certified = {
    id_ed25519: "a key",
    "id_ed25519.pub": "ssh-ed25519 AAAA op",
    "id_ed25519-cert.pub": "ssh-ed25519-cert-v01@openssh.com AAAA op",
  };
  assert.deepEqual(await choiceFor(certified), ["openssh", "id_ed25519 has a certificate"]);
  assert.deepEqual(await choiceFor({ ...plain, ...certified }), ["built-in", "id_ed25519 has a certificate"]);
  const token = { id_ed25519_sk: "a handle", "id_ed25519_sk.pub": "sk-ssh-ed25519@openssh.com AAAA op" };
  assert.deepEqual(await choiceFor(token), ["openssh", "id_ed25519_sk is a security key"]);
  assert.deepEqual(await choiceFor({}, { certificatefile: ["~/c"] }), [
    "openssh",
    "ssh_config sets CertificateFile",
  ]);
  assert.deepEqual(await choiceFor({}, { pkcs11provider: ["/lib/p.so"] }), [
    "openssh",
    "ssh_config sets PKCS11Provider",
  ]);
});

Deno.test("jump hosts use the same SSH client as their target, and the config can force a client", async () => {
  const revoked = { hop: { revokedhostkeys: ["/r"] } };
  assert.deepEqual(await choiceFor(plain, {}, { jump: "hop" }, revoked), [
    "openssh",
    "ssh_config sets RevokedHostKeys (hop, which it goes through)",
  ]);
  assert.deepEqual(await choiceFor(plain, {}, { jump: "hop", client: "built-in" }, revoked), ["built-in"]);
  assert.deepEqual(await choiceFor(plain, {}, { client: "openssh" }), ["openssh", "ssh.client is openssh"]);
});
