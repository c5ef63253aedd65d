/** Tests the command that Quorate suggests when a host does not accept any key yet. */
import assert from "node:assert/strict";
import { findEndpoint } from "../../../src/ssh/config/endpoint.ts";
import { KeyFiles } from "../../../src/ssh/builtin/private_keys.ts";
import { login } from "../../../src/ssh/builtin/login.ts";
import { isTrouble } from "../../../src/ssh/trouble.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

async function unblockOf(methods: readonly string[], jump?: string): Promise<string> {
  using home = tempFolder();
  const key = `${home.path}/my key`;
  await new Deno.Command("ssh-keygen", { args: ["-q", "-t", "ed25519", "-N", "", "-f", key] }).output();
  const around = { home: home.path, localUser: "me", agent: undefined, options: () => Promise.resolve({}) };
  const settings = { user: "ops", port: 2222, identityFiles: [key], ...(jump === undefined ? {} : { jump }) };
  const endpoint = await findEndpoint("10.0.0.12", settings, around);
  assert.ok(!isTrouble(endpoint));
  const attempt = login(endpoint, new KeyFiles());
  const next = (left: readonly string[] | null) =>
    Reflect.apply(attempt.authHandler, undefined, [left, null, () => {}]);
  while (next(methods) !== false);
  const { code, unblock } = attempt.refused("no");
  assert.equal(code, "authRefused");
  return unblock.replace(home.path, "HOME");
}

Deno.test("the login advice is ssh-copy-id if the host accepts passwords", async () => {
  assert.match(
    await unblockOf(["publickey", "password"]),
    / \(`ssh-copy-id -i 'HOME\/my key' -p 2222 ops@10\.0\.0\.12` asks for the password\), or name another /,
  );
});

Deno.test("ssh-copy-id is not advised for a host that accepts only keys or is behind a jump host", async () => {
  assert.doesNotMatch(await unblockOf(["publickey"]), /ssh-copy-id/);
  assert.doesNotMatch(await unblockOf(["publickey", "password"], "bastion"), /ssh-copy-id/);
});
