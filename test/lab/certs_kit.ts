/**
 * What the tests of certificates on real hosts share.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { until } from "../hosts/mod.ts";
import { certificatesIn } from "../../src/features/certs/certificate.ts";
import { x509 } from "../../src/features/certs/library.ts";
import { signLocally } from "../../src/features/certs/local_ca.ts";
import type { CertificateListing } from "../../src/features/certs/listing.ts";
import { editConfig, type Managed } from "./managed.ts";

export const THREE = ["n1", "n2", "n3"];

export async function listed(site: Managed, config: string): Promise<CertificateListing> {
  return JSON.parse((await site.exits(config, 0, "certs -o json")).out).services[0];
}

/** The fingerprints of the certificates that the config names, except for CAs. */
export const leafIds = async (site: Managed, config: string): Promise<ReadonlySet<string | undefined>> =>
  new Set(
    (await listed(site, config)).certificates.filter(({ use, sha256 }) =>
      use !== "ca" && (use !== "client" || sha256 !== undefined)
    ).map((one) => one.sha256),
  );

/** Sets the signer of a config's only service, and other keys of that service. */
export function setIssue(config: string, issue: object, more: object = {}): void {
  editConfig(config, (service) => {
    service.options.tls = { ...service.options.tls, issue };
    Object.assign(service, more);
  });
}

/** Issues a new client certificate, and puts its files where the lab's writer reads them. */
export async function newClient(site: Managed, config: string, service: string): Promise<string> {
  const dir = `${site.lab.dir}/tls/n1`;
  await Deno.remove(dir, { recursive: true }).catch(() => {});
  await site.exits(config, 0, `certs client ${service} app --out ${dir}`);
  return dir;
}

/** Replaces the certificate in a file on a host by one that has expired. `ca` is a folder of the lab. */
export async function expire({ lab }: Managed, host: string, path: string, ca: string): Promise<void> {
  const own = certificatesIn(await lab.must(host, `cat ${path}`))[0]!;
  const dir = `${lab.dir}/${ca}`;
  const by = { keyFile: `${dir}/ca.key`, cas: certificatesIn(Deno.readTextFileSync(`${dir}/ca.crt`)) };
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

/** The command line of a program beside this file. */
const programOf = (path: string): readonly string[] => [
  Deno.execPath(),
  ..."run -A --no-check".split(" "),
  fileURLToPath(new URL(path, import.meta.url)),
];

/**
 * Runs `change` while a client keeps opening new connections. No attempt may need more than one retry.
 * Returns the number of retries.
 */
export async function probing(
  { lab }: Managed,
  service: "etcd" | "zookeeper",
  servers: readonly string[],
  change: () => Promise<unknown>,
): Promise<readonly string[]> {
  await using prober = lab.spawn([...programOf("certs_prober.ts"), `${lab.dir}/tls/n1`, service, ...servers]);
  const lines = (start: string) => prober.stdout().split("\n").filter((line) => line.startsWith(start));
  const connects = (count: number) =>
    until("the client connects", () => lines("ok").length >= count + 3, 60_000);
  await connects(0);
  await change();
  await connects(lines("ok").length);
  console.log(
    `${lines("ok").length} new connections succeeded at once, ${lines("retried").length} after one retry`,
  );
  assert.deepEqual(lines("failed"), []);
  return lines("retried");
}

/**
 * Runs a command, and kills it when a step begins for which `isTarget` is true. Another manager continues
 * with `apply`, and is killed at the next such step, until a run finishes. Returns the ids of those steps.
 */
export async function killedAt(
  site: Managed,
  config: string,
  line: string,
  isTarget: (id: string) => boolean,
): Promise<readonly string[]> {
  const killed: string[] = [];
  for (let isRecorded = false;;) {
    const [command = "", ...args] = (isRecorded ? "apply --wait" : line).split(" ");
    await using manager = site.start(config, command, ...args, "-o", "json");
    let code: number | undefined;
    const exited = manager.exited.then((end) => code = end.code);
    const next = () =>
      [...manager.stdout().matchAll(/"stepStarted","step":\{"id":"([^"]+)"/g)].map(([, id = ""]) => id)
        .find((id) => !killed.includes(id) && isTarget(id));
    await until("a step begins, or the run ends", () => code !== undefined || next() !== undefined, 400_000);
    const id = next();
    if (code !== undefined || id === undefined) {
      assert.equal(code, 0, manager.stdout());
      console.log(`killed at ${killed.join(" ")}`);
      return killed;
    }
    manager.kill("SIGKILL");
    await exited;
    killed.push(id);
    // The first step records the request on a node. Until then, another manager cannot know about the
    // request.
    isRecorded ||= manager.stdout().includes('"stepDone"');
    site.forget();
  }
}
