// https://github.com/kubernetes-retired/etcdadm/issues/379: the clients' certificates expire with the members'.
import assert from "node:assert/strict";
import { pemOf } from "../../../../src/features/certs/certificate.ts";
import { fieldsIn } from "../../../../src/playbook/formats/certificate.ts";
import { askNearby, nearbyNotices } from "../../../../src/playbook/checks/nearby_certificates.ts";
import { DAY, NOW, testCa } from "../../../files/features/certs/signers.ts";

Deno.test("other certificates from the service's CA are reported, and influence no decision", async () => {
  using ca = await testCa("ca");
  using foreign = await testCa("foreign");
  const files = {
    "member.crt": pemOf(await ca.leaf()),
    "api client.pem": `${Deno.readTextFileSync(`${ca.dir}/ca.key`)}\n${pemOf(await ca.leaf())}`,
    "web.crt": pemOf(await foreign.leaf()),
    "copy-of-ca.crt": ca.pem,
  };
  for (const [name, text] of Object.entries(files)) Deno.writeTextFileSync(`${ca.dir}/${name}`, `${text}\n`);
  Deno.symlinkSync("member.crt", `${ca.dir}/own.crt`);
  const script = `ask() { shift 2; "$@"; }\n${askNearby([`${ca.dir}/own.crt`, `${ca.dir}/ca.crt`])}`;
  const out = new TextDecoder().decode(new Deno.Command("sh", { args: ["-c", script] }).outputSync().stdout);
  assert.doesNotMatch(out, /PRIVATE/);
  const client = `${ca.dir}/api client.pem`;
  const at = (days: number, ...watched: string[]) =>
    nearbyNotices(out, fieldsIn(ca.pem), NOW + days * DAY, watched)[0];
  assert.deepEqual(at(0)?.nearby?.map(({ path }) => path), [client]);
  assert.equal(at(59)?.minor, true);
  assert.ok(at(61)?.text.includes(`(expiring within 30 days: ${client})`));
  assert.ok(at(91)?.text.includes(`(expired: ${client})`));
  assert.deepEqual([at(91)?.minor, at(91)?.expiry], [undefined, undefined]);
  assert.equal(at(91, client), undefined);
});
