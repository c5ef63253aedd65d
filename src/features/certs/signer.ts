/**
 * Finds the signer that `options.tls.issue` names. Only its certificates are read here; its key is read when it signs.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { Outside } from "../../engine/outside.ts";
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { Issue } from "../../playbook/contract/capabilities/certificates.ts";
import { type Certificate, certificatesIn, isIssuedBy, pathOf } from "./certificate.ts";
import { CertificateError } from "./error.ts";
import type { Authority, Signer } from "./authority.ts";
import { readText } from "./ca_file.ts";

export const authorityOf = (signer: Signer): Authority => ({
  ...signer,
  subject: async (identity) => (await import("./issuance.ts")).subjectArgument(identity),
  certify: async (order, request) => (await import("./issuance.ts")).issue(signer, request, order),
});

/** Loads the signer that the config names. Relative paths start at the config's folder. Throws CertificateError. */
export function signerOf({ ca, command, caFile }: Issue, configPath: string, here: Outside["here"]): Signer {
  const cwd = dirname(resolve(configPath));
  if (command !== undefined) {
    const cas = caFile === undefined
      ? []
      : readCas(resolve(cwd, caFile), advise({ correct: "options.tls.issue.caFile" }));
    const anchors = cas.filter((one) => !cas.some((other) => other.id !== one.id && isIssuedBy(one, other)));
    return { by: { command, cwd, here }, name: `the command ${command[0]}`, cas, anchors };
  }
  const dir = resolve(cwd, ca ?? "");
  // Fall back to `ca.pem` and its key, the file names that Kubespray and cfssl use.
  const [cert, key] = !existsSync(join(dir, "ca.crt")) && existsSync(join(dir, "ca.pem"))
    ? ["ca.pem", "ca-key.pem"]
    : ["ca.crt", "ca.key"];
  const cas = pathOf(
    readCas(
      join(dir, cert),
      advise(
        { install: "the cluster's CA", in: dir },
        "or",
        { to: "create one", run: `quorate ca init ${dir}` },
      ),
    ),
  );
  return { by: { keyFile: join(dir, key) }, name: `the CA in ${dir}`, cas, anchors: cas.slice(-1) };
}

function readCas(path: string, unblock: AdviceText): readonly Certificate[] {
  const cas = certificatesIn(readText(path, unblock));
  if (cas.length > 0 && cas.every(({ x509 }) => x509.ca)) return cas;
  throw new CertificateError(`${path} is not the PEM certificate of a CA`, unblock);
}
