/** CAs and certificates for tests. */
import { type Certificate, certificatesIn, pemOf } from "../../../../src/features/certs/certificate.ts";
import type { CertificateIdentity } from "../../../../src/features/certs/authority.ts";
import { createCa, signLocally } from "../../../../src/features/certs/local_ca.ts";
import { newKey, x509 } from "../../../../src/features/certs/library.ts";
import { writeNew } from "../../../../src/features/certs/new_files.ts";
import { signerOf } from "../../../../src/features/certs/signer.ts";
import { here } from "../../../../src/manager/local_exec.ts";

export const DAY = 86_400_000;
export const NOW = Date.now();
export const n1: CertificateIdentity = {
  subject: "n1",
  names: ["DNS:n1", "IP:10.0.0.1"],
  serves: true,
  keyType: "ec",
};

export async function testCa(name: string, days = 3650) {
  const dir = Deno.makeTempDirSync();
  const { cert, key } = await createCa(name, days * DAY, NOW);
  writeNew(dir, { "ca.crt": cert, "ca.key": key });
  const signer = signerOf({ ca: dir, lifetime: DAY }, "quorate.yaml", here);
  return {
    dir,
    signer,
    pem: pemOf(signer.cas),
    /** A certificate for 90 days, issued `age` days ago. */
    async leaf(identity: Partial<CertificateIdentity> = {}, age = 0): Promise<readonly Certificate[]> {
      const publicKey = await x509.PublicKey.create((await newKey()).keys.publicKey);
      const by = { keyFile: `${dir}/ca.key`, cas: signer.cas };
      return certificatesIn(
        await signLocally(by, publicKey, { ...n1, ...identity }, 90 * DAY, NOW - age * DAY),
      );
    },
    [Symbol.dispose]: () => Deno.removeSync(dir, { recursive: true }),
  };
}
