import assert from "node:assert/strict";
import { withoutSecrets } from "../../../src/config/secrets.ts";
import { storedValue } from "../../../src/model/settings/settings.ts";
import { type Command, sh, text } from "../../../src/playbook/dsl/command.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { secretValuesIn, withoutSecretSettings } from "../../../src/playbook/dsl/secret_settings.ts";

const rendered = (command: Command): string => renderCommand(command, () => "");
const shown = (command: Command): string => rendered(withoutSecretSettings(command, {}));

Deno.test("a shown command has a variable in place of each secret setting", () => {
  const words = [
    text`${"ssl.keyStore.password"}=${"it's"}`,
    "ETCD_X=password=abc",
    'proxy="http://u:p@h"',
    "a=1",
  ];
  assert.equal(
    shown(sh`true && ${sh`set ${words}`}`),
    'true && set ssl.keyStore.password="${SECRET_SSL_KEYSTORE_PASSWORD:?}" ETCD_X="${SECRET_ETCD_X:?}" ' +
      `proxy='"'"\${SECRET_PROXY:?}"'"' a=1`,
  );
  assert.equal(
    shown(sh`unit ${"java -Da.password=x -cp y"}`),
    `unit 'java -Da.password='"\${SECRET_A_PASSWORD:?}"' -cp y'`,
  );
});

Deno.test("a shown command keeps flags, empty values and the token of a new etcd cluster", () => {
  const command = sh`x ${["--key=/pki/a.key", "a.password=", "token=abc", "ETCD_INITIAL_CLUSTER_TOKEN=abc"]}`;
  assert.equal(shown(command), rendered(command));
});

Deno.test("the secret values of a script are found in each quoting", () => {
  const script = rendered(
    sh`token=$1; set ${["a.password=plain", "b.secret=it's so", 'c-token="json"', "d=public"]}`,
  );
  assert.deepEqual(secretValuesIn(script), ["plain", "it's so", "json"]);
});

Deno.test("a stored secret shows an edit, and is not stored twice", () => {
  const stored = storedValue("a.password", "hunter2");
  assert.match(stored, /^\(secret\)\d+$/);
  assert.notEqual(storedValue("a.password", "hunter3"), stored);
  assert.equal(storedValue("a.password", stored), stored);
  assert.equal(storedValue("tickTime", "2000"), "2000");
});

Deno.test("a shown config hides secret settings, and keeps its length", () => {
  assert.equal(
    withoutSecrets('s: { a.password: abc, b: 1 }\nX: "password=a b"\ntls: { key: pki/k }\n'),
    "s: { a.password: ***, b: 1 }\nX: **************\ntls: { key: pki/k }\n",
  );
});
