/** The digests by which the keys for JSON Web Tokens are compared. */
import assert from "node:assert/strict";
import { tokenKeysIn } from "../../../../plugins/etcd/settings/token_key.ts";
import { etcdShell } from "../../../../plugins/etcd/shell.ts";
import { nodeShell } from "../../../../src/node/shell.ts";
import { answered, Host } from "../../../unit/node/host.ts";

Deno.test("a key has one digest in all its forms, another key has another, and a missing key none", async () => {
  await using host = new Host();
  const made = await host.sh(`cd ${host.root} && set -e
    openssl ecparam -genkey -noout -name prime256v1 -out one
    openssl pkey -in one -out pkcs8 && openssl pkey -in one -pubout -out public`);
  assert.equal(made.code, 0, made.err);
  host.write("secret", "one");
  host.write("other-secret", "one\n");
  const values = [
    "ES256,priv-key=ROOT/one",
    "ES256,pub-key=ROOT/public,priv-key=ROOT/pkcs8,ttl=5m",
    "ES256,pub-key=ROOT/public",
    "HS256,priv-key=ROOT/secret",
    "HS256,priv-key=ROOT/other-secret",
    "ES256,priv-key=ROOT/missing",
  ].map((value) => `jwt,sign-method=${value.replaceAll("ROOT", host.root)}`);
  const { out } = await host.sh(`${nodeShell}\n${etcdShell}\netcd_token_keys simple ${values.join(" ")}\n`);
  const keys = tokenKeysIn(answered(out)) ?? {};
  const [one, pkcs8, onlyPublic, secret, otherSecret, missing] = values.map((value) => keys[value]);
  assert.match(one ?? "", /^ES256 with the key [0-9a-f]{4}$/);
  assert.deepEqual([pkcs8, onlyPublic, missing], [one, one, undefined]);
  assert.match(secret ?? "", /^HS256/);
  assert.notEqual(secret, otherSecret);
});
