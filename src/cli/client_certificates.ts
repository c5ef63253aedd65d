/**
 * The part of `quorate certs` that issues, lists and stops tracking the certificates of clients.
 *
 * @module
 */
import { resolve } from "node:path";
import { endOf, pemOf, rootsOf, timeText } from "../features/certs/certificate.ts";
import { CertificateError, refusalOf } from "../features/certs/error.ts";
import { inventoriesIn } from "../features/certs/inventory.ts";
import type { CertificateListing } from "../features/certs/listing.ts";
import { mustBeNew, writeNew } from "../features/certs/new_files.ts";
import { type ManagedRun, observe, situationOf } from "../features/certs/situation.ts";
import { track, trackedClients, untrack } from "../features/certs/tracked_clients.ts";
import { advise } from "../model/advice/advise.ts";
import { reasonOf } from "../state/state_error.ts";
import { agreedCas } from "../features/certs/due_files.ts";
import {
  type Cli,
  EXIT,
  Exit,
  type GlobalFlags,
  printDocument,
  say,
  stateDir,
  UsageError,
  warningLine,
} from "./cli.ts";

export type CertsFlags = GlobalFlags & {
  readonly output: "text" | "json";
  readonly dryRun: boolean;
  readonly clientsReady: boolean;
  readonly withoutCn: boolean;
  readonly out?: string;
};

export async function issueClient(
  cli: Cli,
  flags: CertsFlags,
  run: ManagedRun,
  name: string,
): Promise<number> {
  if (!/^\w[\w.:@-]{0,63}$/.test(name)) {
    throw new UsageError(
      "NAME must have 1 to 64 letters, digits or `_.:@-`, and begin with a letter or digit",
    );
  }
  const dir = resolve(cli.cwd, flags.out ?? name);
  const files = { cert: `${dir}/client.crt`, key: `${dir}/client.key`, ca: `${dir}/ca.crt` };
  const print = async (prefix: string): Promise<number> => {
    await printDocument(cli, flags, files, () => Object.values(files).map((path) => [prefix, path]));
    return EXIT.ok;
  };
  try {
    mustBeNew(dir, ["client.key", "client.crt", "ca.crt"]);
    const { signer, inventories, nowMs, certificates, issue } = situationOf(
      run,
      inventoriesIn(run, await observe(run)),
    );
    if (flags.dryRun) return await print("would write ");
    const { key, chain } = await (await import("../features/certs/issuance.ts")).issueWithKey(signer, {
      identity: { subject: name, withoutCn: flags.withoutCn, names: [], serves: false, keyType: "ec" },
      lifetimeMs: issue.lifetime,
      nowMs,
    });
    // Take the CAs from the members' own CA file, which has both CAs during a rotation.
    const trusted = agreedCas(inventories, certificates.leaves[0]?.ca ?? "");
    const cas = [trusted, signer.anchors, chain.slice(1)].find(({ length }) => length > 0) ?? [];
    if (rootsOf(chain, cas).length === 0) {
      throw new CertificateError(`the members do not trust ${signer.name}`, advise({ see: "quorate certs" }));
    }
    writeNew(dir, { "client.key": key, "client.crt": pemOf(chain), "ca.crt": pemOf(cas) });
    const state = stateDir(cli, flags);
    await track(state, run.service.name, name, { fromMs: nowMs, untilMs: endOf(chain), folder: dir }).catch(
      (error) =>
        say(cli, flags, [
          warningLine(`its expiry is not tracked, because ${state} cannot be written: ${reasonOf(error)}`),
        ]),
    );
  } catch (error) {
    const { evidence, unblock } = refusalOf(error);
    say(cli, flags, [[["red", "quorate: "], `${evidence}; ${unblock}`]]);
    return EXIT.failed;
  }
  return await print("");
}

/**
 * The tracked client certificates. An unreadable state directory is not an error, because any user must be able to list
 * the nodes' certificates.
 */
export function clientsOf(cli: Cli, flags: CertsFlags, service: string): Pick<CertificateListing, "clients"> {
  const dir = stateDir(cli, flags);
  try {
    const clients = trackedClients(dir, service).flatMap(({ name, issued }) =>
      issued === undefined ? [] : [{ name, notAfter: timeText(issued.untilMs), folder: issued.folder }]
    );
    return clients.length === 0 ? {} : { clients };
  } catch (error) {
    say(cli, flags, [
      warningLine(`the client certificates in ${dir} cannot be listed: ${reasonOf(error, "read")}`),
    ]);
    return {};
  }
}

export async function stopTracking(
  cli: Cli,
  flags: CertsFlags,
  service: string,
  name: string,
): Promise<number> {
  const dir = stateDir(cli, flags);
  let names: readonly string[];
  try {
    names = trackedClients(dir, service).map((one) => one.name);
    if (names.includes(name) && !flags.dryRun) await untrack(dir, service, name);
  } catch (error) {
    throw new Exit(EXIT.failed, `the state directory ${dir} cannot be changed: ${reasonOf(error)}`);
  }
  if (!names.includes(name)) {
    throw new UsageError(
      `${service} tracks no client certificate named ${name}; tracked: ${names.join(", ") || "none"}`,
    );
  }
  const text = `${service}: ${name} ${
    flags.dryRun ? "would no longer be" : "is no longer"
  } tracked. The certificate is not revoked.`;
  await printDocument(cli, flags, { service, untracked: name }, () => [[text]]);
  return EXIT.ok;
}
