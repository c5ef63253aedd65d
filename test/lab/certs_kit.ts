/**
 * What the tests of certificates on real hosts share.
 *
 * @module
 */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import { certificatesIn } from "../../src/certs/certificate.ts";
import { x509 } from "../../src/certs/library.ts";
import { signLocally } from "../../src/certs/local_ca.ts";
import type { Listing } from "../../src/certs/listing.ts";
import type { Managed, Ran } from "./managed.ts";

export const THREE = ["n1", "n2", "n3"];

/** Runs a command that must exit with this code. */
export async function exits(site: Managed, config: string, code: number, line: string): Promise<Ran> {
  const [command = "", ...args] = line.split(" ");
  const ran = await site.quorate(config, command, ...args);
  assert.equal(ran.code, code, `${line}:\n${ran.err}\n${ran.out}`);
  assert.doesNotMatch(ran.err + ran.out, /PRIVATE KEY-----\n/);
  return ran;
}

export async function listed(site: Managed, config: string): Promise<Listing> {
  return JSON.parse((await exits(site, config, 0, "certs -o json")).out).services[0];
}

/** The fingerprints of the certificates that are not CAs. */
export const leafIds = async (site: Managed, config: string): Promise<ReadonlySet<string | undefined>> =>
  new Set(
    (await listed(site, config)).certificates.filter(({ use }) => use !== "ca").map((one) => one.sha256),
  );

/** Sets the signer of a config's only service, and other keys of that service. */
export function setIssue(config: string, issue: object, more: object = {}): void {
  const all = parse(Deno.readTextFileSync(config));
  for (const service of Object.values<{ options: { tls?: object } }>(all.services)) {
    service.options.tls = { ...service.options.tls, issue };
    Object.assign(service, more);
  }
  Deno.writeTextFileSync(config, stringify(all));
}

/** Puts the files of a new client certificate where the lab's writer reads them. */
export async function newClient(site: Managed, config: string, service: string): Promise<string> {
  const dir = `${site.lab.dir}/tls/n1`;
  await Deno.remove(dir, { recursive: true }).catch(() => {});
  await exits(site, config, 0, `certs client ${service} app --out ${dir}`);
  return dir;
}

/** Replaces the certificate in a file on a host by one that has expired. `ca` is a folder of the lab. */
export async function expire({ lab }: Managed, host: string, path: string, ca: string): Promise<void> {
  const own = certificatesIn(await lab.must(host, `cat ${path}`))[0]!;
  const dir = `${lab.dir}/${ca}`,
    by = { keyFile: `${dir}/ca.key`, cas: certificatesIn(Deno.readTextFileSync(`${dir}/ca.crt`)) };
  const identity = { subject: own, names: own.names, serves: true, keyType: "ec" } as const;
  const stdin = own.x509.ca
    ? (await lab.exec(["openssl", "x509", "-in", `${dir}/ca.crt`, "-signkey", by.keyFile, "-days", "0"]))
      .stdout
    : await signLocally(
      by,
      new x509.X509Certificate(own.pem).publicKey,
      identity,
      60_000,
      Date.now() - 120_000,
    );
  await lab.must(host, `sed -i '/BEGIN CERT/,/END CERT/d' ${path} && cat >>${path}`, { stdin });
}
