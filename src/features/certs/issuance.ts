/**
 * Turns a request into a checked certificate, with either kind of signer.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { type Certificate, certificatesIn, pathOf, timeText } from "./certificate.ts";
import { CertificateError } from "./error.ts";
import { attributesOf, namesIn, newKey, subjectOf, usagesOf, x509 } from "./library.ts";
import { signLocally } from "./local_ca.ts";
import type {
  Authority,
  CertificateIdentity,
  CertificateOrder,
  Signer,
  SigningCommand,
} from "./authority.ts";

const COMMAND_MS = 30_000;
/** The subject attributes that OpenSSL calls by another name. */
const OPENSSL: Readonly<Record<string, string>> = { E: "emailAddress", G: "GN", I: "initials", T: "title" };

/** The argument of `openssl req -subj`. */
export const subjectArgument = (identity: CertificateIdentity): string =>
  "/" +
  attributesOf(subjectOf(identity)).map(([type, value]) =>
    `${OPENSSL[type] ?? type}=${value.replace(/[\\/+]/g, "\\$&")}`
  ).join("/");

/** Returns the certificate and its chain, after a check of key, subject, names, usages and expiry. Throws CertificateError. */
export async function issue(
  signer: Signer,
  requestPem: string,
  order: CertificateOrder,
): Promise<readonly Certificate[]> {
  const { identity, lifetimeMs, nowMs } = order;
  const request = await checkedRequest(requestPem, identity);
  const text = "keyFile" in signer.by
    ? await signLocally({ ...signer.by, cas: signer.cas }, request.publicKey, identity, lifetimeMs, nowMs)
    : await signByCommand(signer.name, signer.by, request.toString("pem"), order);
  const chain = pathOf(certificatesIn(text));
  const [leaf] = chain;
  const flaw = leaf === undefined ? "no PEM certificate" : flawOf(leaf, request.publicKey, order);
  if (flaw === undefined) return chain;
  throw new CertificateError(
    `${signer.name} returned ${flaw}`,
    advise({ correct: "the signer's command or profile (docs/certificates.md)" }),
  );
}

/** Creates a key on this machine, and its certificate. */
export async function issueWithKey(
  signer: Authority,
  order: CertificateOrder,
): Promise<{ readonly key: string; readonly chain: readonly Certificate[] }> {
  const { keys, pem } = await newKey();
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    name: subjectOf(order.identity),
    keys,
    signingAlgorithm: { name: "ECDSA", hash: "SHA-256" },
  });
  return { key: pem, chain: await signer.certify(order, request.toString("pem")) };
}

const listed = (all: readonly string[]): string => all.toSorted().join(", ") || "none";
const subjectText = (name: x509.Name, only?: readonly string[]): string =>
  listed(
    attributesOf(name).flatMap(([type, value]) => only?.includes(type) === false ? [] : `${type}=${value}`),
  );

/**
 * The extensions that a request may have: subject key identifier, key usage and extended key usage. They may come from
 * the node's openssl.cnf, and grant no identity.
 */
const HARMLESS = ["2.5.29.14", "2.5.29.15", "2.5.29.37"];

/**
 * Parses a certificate request, and verifies that it contains only what the manager asked for, because an external
 * signer may copy anything from it.
 */
async function checkedRequest(
  pem: string,
  identity: CertificateIdentity,
): Promise<x509.Pkcs10CertificateRequest> {
  try {
    const request = new x509.Pkcs10CertificateRequest(pem);
    const hasHarmlessExtensions = request.extensions.every((one) =>
      one instanceof x509.SubjectAlternativeNameExtension || HARMLESS.includes(one.type) ||
      (one instanceof x509.BasicConstraintsExtension && !one.ca)
    );
    const hasSubject = subjectText(request.subjectName) === subjectText(subjectOf(identity));
    const hasNames = listed(namesIn(request.extensions)) === listed(identity.names);
    if (hasHarmlessExtensions && hasSubject && hasNames && await request.verify()) return request;
  } catch {
    // An unparsable request gets the same error as a wrong one, below.
  }
  throw new CertificateError(
    "the node did not return the certificate request that Quorate asked for",
    advise({ check: "openssl on the node, and `req_extensions` in its openssl.cnf" }),
  );
}

async function signByCommand(
  name: string,
  { command, cwd, here }: SigningCommand,
  request: string,
  { lifetimeMs, identity, timeoutMs = COMMAND_MS }: CertificateOrder,
): Promise<string> {
  const variables = `QUORATE_LIFETIME=${Math.ceil(lifetimeMs / 1000)}s QUORATE_USAGE=${
    identity.serves ? "server" : "client"
  }`;
  const reply = await here(
    `cd ${quote(cwd)} && printf '%s\\n' ${quote(request)} | env ${variables} ${command.map(quote).join(" ")}`,
    { timeoutMs },
  );
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes).trim();
  const failure = (what: string): CertificateError =>
    new CertificateError(
      `${name} ${what}`,
      advise({
        check: "options.tls.issue.command by hand, with a certificate signing request on its standard input",
      }),
    );
  if (reply.kind === "timedOut") throw failure(`did not finish within ${timeoutMs / 1000} s`);
  if (reply.kind !== "exited") throw failure("could not be started");
  if (reply.code === 0) return text(reply.stdout);
  const lastError = text(reply.stderr).split("\n").at(-1)?.slice(0, 300);
  throw failure(`exited with code ${reply.code}: ${lastError}`);
}

function flawOf(
  leaf: Certificate,
  key: x509.PublicKey,
  { identity, nowMs }: CertificateOrder,
): string | undefined {
  const cert = new x509.X509Certificate(leaf.pem);
  if (!cert.publicKey.equal(key)) return "a certificate for another key";
  if (leaf.x509.ca) return "a CA certificate";
  // Compare only CN and O, which determine the user and its groups. Signers often set the other attributes themselves.
  const wanted = subjectOf(identity);
  const decisive = ["CN", "O"].filter((type) =>
    wanted.getField(type).length > 0 || (type === "CN" && identity.withoutCn)
  );
  if (subjectText(cert.subjectName, decisive) !== subjectText(wanted, decisive)) {
    return `the subject ${subjectText(cert.subjectName)} instead of ${subjectText(wanted)}`;
  }
  // Also allow the common name as a DNS name, because some signers add it.
  const allowed = [...identity.names, ...wanted.getField("CN").map((name) => `DNS:${name}`)];
  if (
    identity.names.some((name) => !leaf.names.includes(name)) ||
    leaf.names.some((name) => !allowed.includes(name))
  ) {
    return `the names ${listed(leaf.names)} instead of ${listed(identity.names)}`;
  }
  const usages = cert.getExtension(x509.ExtendedKeyUsageExtension)?.usages;
  if (usages !== undefined && usagesOf(identity).some((one) => !usages.includes(one))) {
    return `a certificate without ${identity.serves ? "both serverAuth and clientAuth" : "clientAuth"}`;
  }
  return leaf.until <= nowMs ? `a certificate that expired on ${timeText(leaf.until)}` : undefined;
}
