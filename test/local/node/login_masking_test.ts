/** The logins of curl and etcdctl are masked in all their usual forms. */
import assert from "node:assert/strict";
import { preambleFor } from "../../../src/node/shell.ts";
import { Host, service } from "../../unit/node/host.ts";

async function masked(command: string): Promise<string> {
  await using host = new Host();
  host.write("unit", `ExecStartPost=/usr/bin/${command}\n`);
  const call = "quorate_mask_secrets <unit";
  const { code, out, err } = await host.sh(preambleFor(call, service(host)) + call);
  assert.equal(code, 0, err);
  return out;
}

const WITH_PASSWORD = [
  "curl -fsSLku admin:hunter",
  "curl -suadmin:hunter",
  "curl -u ${LOGIN}:hunter",
  'curl --user "$LOGIN:hunter two"',
  "curl -u :hunter",
  "curl -u 1234:hunter",
  "curl -u admin:admin",
  "etcdctl user add --interactive=false root:hunter",
  "etcdctl user add ${LOGIN}:hunter",
];

for (const command of WITH_PASSWORD) {
  Deno.test(`the password is masked in: ${command}`, async () => {
    const text = await masked(`${command} http://host:2379`);
    assert.doesNotMatch(text, /hunter|two/);
    assert.match(text, /\(secret\)"? http:\/\/host:2379\n$/);
  });
}

const WITHOUT_PASSWORD = [
  "docker run -u 1000:1000 image",
  "curl --url http://host:2379",
  "etcdctl user add --endpoints=host:2379 root",
];

for (const command of WITHOUT_PASSWORD) {
  Deno.test(`nothing is masked in: ${command}`, async () => {
    assert.equal(await masked(command), `ExecStartPost=/usr/bin/${command}\n`);
  });
}
