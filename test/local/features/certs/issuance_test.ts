import assert from "node:assert/strict";
import { isIssuedBy, pemOf } from "../../../../src/features/certs/certificate.ts";
import { issue, issueWithKey, subjectArgument } from "../../../../src/features/certs/issuance.ts";
import { writeNew } from "../../../../src/features/certs/new_files.ts";
import { authorityOf, signerOf } from "../../../../src/features/certs/signer.ts";
import { here } from "../../../../src/manager/local_exec.ts";
import { DAY, n1, NOW, testCa } from "../../../files/features/certs/signers.ts";

const order = { identity: n1, lifetimeMs: 90 * DAY, nowMs: NOW };

function shell(dir: string, script: string): string {
  const { success, stdout, stderr } = new Deno.Command("sh", { args: ["-ec", script], cwd: dir })
    .outputSync();
  assert.ok(success, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout);
}
const NEW = "openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout n1.key";
const request = (dir: string, subject = "/CN=n1", more = "") =>
  shell(dir, `${NEW} -subj '${subject}' -addext subjectAltName=DNS:n1,IP:10.0.0.1 ${more}`);

Deno.test("an existing RSA or P-384 CA signs, also under Kubespray's file names", async () => {
  using ca = await testCa("unused");
  for (const key of ["genrsa -traditional 2048", "ecparam -genkey -name secp384r1"]) {
    shell(
      ca.dir,
      `rm -f ca*; umask 077; openssl ${key} >ca-key.pem; openssl req -x509 -key ca-key.pem -subj /CN=etcd-ca >ca.pem`,
    );
    const signer = signerOf({ ca: ".", lifetime: DAY }, `${ca.dir}/quorate.yaml`, here);
    const chain = await issue(signer, request(ca.dir), order);
    Deno.writeTextFileSync(`${ca.dir}/n1.crt`, pemOf(chain));
    shell(ca.dir, "openssl verify -CAfile ca.pem -purpose sslserver -verify_ip 10.0.0.1 n1.crt");
    assert.equal(chain[0]?.until, signer.cas[0]?.until, "it ends with the CA, after 30 days");
  }
});

Deno.test("an adopted subject is kept, with all of its attributes", async () => {
  using ca = await testCa("ca");
  const subject = "/O=system:masters/OU=a\\/b/CN=näme/emailAddress=a@b.example";
  shell(ca.dir, `${NEW} -x509 -utf8 -subj '${subject}' >old.crt`);
  const [old] =
    signerOf({ command: ["true"], caFile: "old.crt", lifetime: DAY }, `${ca.dir}/q.yaml`, here).cas;
  const identity = { ...n1, subject: old! };
  const [next] = await issue(ca.signer, request(ca.dir, subjectArgument(identity), "-utf8"), {
    ...order,
    identity,
  });
  assert.equal(next?.subject, old?.subject);
  assert.ok(isIssuedBy(next!, ca.signer.cas[0]!));
});

Deno.test("a CA key that is missing, readable by others or of another CA is refused", async () => {
  using ca = await testCa("ca");
  using other = await testCa("other");
  const signs = () => issue(ca.signer, request(ca.dir), order);
  assert.throws(() => writeNew(ca.dir, { "ca.key": "x" }), /exists already/);
  Deno.chmodSync(`${ca.dir}/ca.key`, 0o640);
  await assert.rejects(signs, /other users have access/);
  Deno.renameSync(`${other.dir}/ca.key`, `${ca.dir}/ca.key`);
  await assert.rejects(signs, /is not the key of the CA/);
  Deno.removeSync(`${ca.dir}/ca.key`);
  await assert.rejects(signs, /ca.key does not exist/);
});

Deno.test("a request with another subject, or for a CA, is not signed", async () => {
  using ca = await testCa("ca");
  for (
    const pem of [
      request(ca.dir, "/CN=root"),
      request(ca.dir, "/CN=n1", "-addext basicConstraints=CA:TRUE"),
      "",
    ]
  ) {
    await assert.rejects(issue(ca.signer, pem, order), /did not return the certificate request/);
  }
});

Deno.test("the certificate that a signer command returns is validated", async () => {
  using ca = await testCa("ca");
  const pem = request(ca.dir);
  const by = (script: string, timeoutMs = 30_000) =>
    issue(signerOf({ command: ["sh", "-c", script], lifetime: DAY }, `${ca.dir}/q.yaml`, here), pem, {
      ...order,
      timeoutMs,
    });
  const sign = "openssl x509 -req -CA ca.crt -CAkey ca.key";
  const copying = `${sign} -copy_extensions copy`;
  assert.equal((await by(`test $QUORATE_LIFETIME = 7776000s && ${copying} && cat ca.crt`)).length, 2);
  Deno.writeTextFileSync(`${ca.dir}/other.crt`, pemOf(await ca.leaf()));
  Deno.writeTextFileSync(`${ca.dir}/server.ext`, "extendedKeyUsage=serverAuth");
  await assert.rejects(by("cat other.crt"), /for another key/);
  await assert.rejects(by(sign), /the names none instead of DNS:n1, IP:10.0.0.1/);
  await assert.rejects(by(`${copying} -subj /CN=x`), /the subject CN=x instead of CN=n1/);
  await assert.rejects(by(`${copying} -extfile server.ext`), /without both serverAuth and clientAuth/);
  await assert.rejects(by("echo {}"), /no PEM certificate/);
  await assert.rejects(by("echo denied >&2; exit 2"), /exited with code 2: denied/);
  await assert.rejects(by("sleep 20", 200), /did not finish/);
});

Deno.test("a client certificate can be without a common name, and a signer must not add one", async () => {
  using ca = await testCa("ca");
  const client = {
    ...order,
    identity: { ...n1, subject: "patroni", names: [], serves: false, withoutCn: true },
  };
  assert.equal((await issueWithKey(authorityOf(ca.signer), client)).chain[0]?.subject, "OU=patroni");
  const command = ["sh", "-c", "openssl x509 -req -CA ca.crt -CAkey ca.key -subj /OU=patroni/CN=x"];
  const adding = authorityOf(signerOf({ command, lifetime: DAY }, `${ca.dir}/q.yaml`, here));
  await assert.rejects(issueWithKey(adding, client), /the subject CN=x/);
});
