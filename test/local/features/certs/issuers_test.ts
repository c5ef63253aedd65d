import assert from "node:assert/strict";
import { certificatesIn, isIssuedBy } from "../../../../src/features/certs/certificate.ts";
import { validUntil } from "../../../../src/features/diagnosis/certificate_files.ts";
import { nearbyNotices } from "../../../../src/playbook/checks/nearby_certificates.ts";
import { type Fields, fieldsIn, namesIssuer } from "../../../../src/playbook/formats/certificate.ts";

const KEY_ID = "subjectKeyIdentifier=hash";
const NO_KEY_ID = "subjectKeyIdentifier=none";
const ISSUER_KEY_ID = "authorityKeyIdentifier=keyid";
const NO_SIGNING = "keyUsage=digitalSignature";

/** Makes certificates with openssl. Each has the key of the given name, and is self-signed unless `by` names a certificate. */
function workshop(curve = "P-256") {
  const cwd = Deno.makeTempDirSync();
  // With this mask, a name with an accent is a T61String.
  Deno.writeTextFileSync(`${cwd}/config`, "[req]\nstring_mask = default\n");
  const openssl = (...args: string[]): string => {
    const { success, stdout, stderr } = new Deno.Command("openssl", { args, cwd }).outputSync();
    assert.ok(success, new TextDecoder().decode(stderr));
    return new TextDecoder().decode(stdout);
  };
  for (const key of ["a", "b", "c"]) {
    openssl("genpkey", "-algorithm", "ec", "-pkeyopt", `ec_paramgen_curve:${curve}`, "-out", key);
  }
  return {
    make(name: string, key: string, extensions: readonly string[], { by = "", days = 90 } = {}): Fields {
      const pem = openssl(
        ...["req", "-x509", "-config", "config", "-utf8", "-subj", `/CN=${name}`],
        ...["-key", key, "-days", `${days}`],
        ...["basicConstraints=CA:TRUE", ...extensions].flatMap((extension) => ["-addext", extension]),
        ...by === "" ? [] : ["-CA", `${by}.crt`, "-CAkey", by],
      );
      Deno.writeTextFileSync(`${cwd}/${key}.crt`, pem);
      return fieldsIn(pem)[0]!;
    },
    [Symbol.dispose]: () => Deno.removeSync(cwd, { recursive: true }),
  };
}

// The runtime can neither verify a signature of P-521, nor print the name with the accent.
for (const [name, curve] of [["ca", "P-256"], ["ca", "P-521"], ["café", "P-256"]] as const) {
  Deno.test(`a certificate with its issuer's key id matches the CA "${name}" on ${curve} without a key id`, () => {
    using certificates = workshop(curve);
    const withKeyId = certificates.make(name, "a", [KEY_ID]);
    const leaf = certificates.make("leaf", "b", [ISSUER_KEY_ID], { by: "a" });
    assert.ok(namesIssuer(leaf, withKeyId));
    assert.ok(namesIssuer(leaf, certificates.make(name, "a", [NO_KEY_ID])));
    assert.ok(!namesIssuer(leaf, certificates.make(name, "c", [KEY_ID])), "another key");
    assert.ok(!namesIssuer(leaf, certificates.make("other", "c", [NO_KEY_ID])), "another name");
  });

  Deno.test(`the self-signed "${name}" on ${curve} is its own issuer, although it may not sign`, () => {
    using certificates = workshop(curve);
    const early = certificates.make(name, "a", [KEY_ID, NO_SIGNING], { days: 1 });
    const late = certificates.make(name, "b", [NO_KEY_ID]);
    assert.ok(namesIssuer(early, early));
    assert.equal(validUntil([early, late]), late.until);
    assert.deepEqual(nearbyNotices(`/tls/copy.crt\n${early.pem}\n`, [early, late], 0, []), []);
  });
}

Deno.test("a CA that may not sign is named as the issuer, but a renewal does not trust it", () => {
  using certificates = workshop();
  const ca = certificates.make("ca", "a", [KEY_ID, NO_SIGNING]);
  const leaf = certificates.make("leaf", "b", [ISSUER_KEY_ID], { by: "a" });
  assert.ok(namesIssuer(leaf, ca));
  assert.ok(!isIssuedBy(certificatesIn(leaf.pem)[0]!, certificatesIn(ca.pem)[0]!));
});
