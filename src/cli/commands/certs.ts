/**
 * `quorate certs` lists certificates, renews them, rotates the CA, and issues certificates for clients.
 *
 * @module
 */
import { resolve } from "node:path";
import { endOf, pemOf, rootsOf, timeText } from "../../features/certs/certificate.ts";
import { dueOn } from "../../features/certs/due.ts";
import { hasSigner } from "../../features/certs/job.ts";
import { CertificateError, refusalOf } from "../../features/certs/error.ts";
import { inventoriesIn, PHASES } from "../../features/certs/inventory.ts";
import { type Listing, listingOf, listingText, pendingText } from "../../features/certs/listing.ts";
import { mustBeNew, writeNew } from "../../features/certs/new_files.ts";
import { plannedSteps } from "../../features/certs/plan.ts";
import { CLIENTS_NEED } from "../../features/certs/rotation.ts";
import { type ManagedRun, observe, situationOf } from "../../features/certs/situation.ts";
import { track, trackedClients, untrack } from "../../features/certs/tracked_clients.ts";
import { reasonOf } from "../../state/state_error.ts";
import { agreedCas } from "../../features/certs/due_files.ts";
import { compose } from "../../manager/compose.ts";
import { stepsText } from "../../report/plan_change_block.ts";
import {
  type Cli,
  EXIT,
  Exit,
  type GlobalFlags,
  isVerbose,
  printDocument,
  say,
  stateDir,
  UsageError,
  viaSsh,
  warningLine,
} from "../cli.ts";
import { command } from "../command.ts";
import { selectServices, withBroken } from "../config.ts";
import { anyText, output, toggle } from "../flags.ts";
import { applyTo } from "./apply.ts";

type CertsFlags = GlobalFlags & {
  readonly output: "text" | "json";
  readonly dryRun: boolean;
  readonly clientsReady: boolean;
  readonly withoutCn: boolean;
  readonly out?: string;
};

const FORMS = {
  renew: "renew SERVICE [--dry-run]",
  rotate: "rotate SERVICE trust|reissue|drop [--clients-ready] [--dry-run]",
  client: "client SERVICE NAME [--out DIR] [--without-cn] [--dry-run]",
  untrack: "untrack SERVICE NAME [--dry-run]",
} as const;
const isAction = (word: string): word is keyof typeof FORMS => Object.hasOwn(FORMS, word);

export default command<CertsFlags, string[]>("certs", certs, {
  flags: {
    output: output(["text", "json"]),
    dryRun: toggle("With renew, rotate, client or untrack: only show what would be done"),
    clientsReady: toggle("With rotate: confirm that all clients are ready for this phase"),
    withoutCn: toggle("With client: issue a certificate without a common name"),
    out: {
      ...anyText,
      placeholder: "DIR",
      brief: "With client: the folder for the output files [default: ./NAME]",
    },
  },
  positional: {
    kind: "array",
    parameter: {
      parse: String,
      placeholder: "ARGUMENT",
      brief: `Services to list [default: all]; or ${Object.values(FORMS).join("; or ")}`,
      async proposeCompletions(this: Cli, partial: string) {
        return partial.startsWith("-") ? [] : [...Object.keys(FORMS), ...(await this.names()).services];
      },
    },
  },
});

async function certs(cli: Cli, flags: CertsFlags, ...args: string[]): Promise<number> {
  const [action = "", service = "", word = ""] = args;
  const misplaced = flags.dryRun && !isAction(action)
    ? "renew"
    : flags.clientsReady && action !== "rotate"
    ? "rotate"
    : (flags.out !== undefined || flags.withoutCn) && action !== "client"
    ? "client"
    : undefined;
  if (misplaced !== undefined) {
    throw new UsageError(`this flag is only valid with \`quorate certs ${FORMS[misplaced]}\``);
  }
  if (!isAction(action)) return await list(cli, flags, args);
  const phase = PHASES.find((one) => one === word);
  if (args.length !== (action === "renew" ? 2 : 3) || (action === "rotate" && phase === undefined)) {
    throw new UsageError(`the correct usage is \`quorate certs ${FORMS[action]}\``);
  }
  if (
    action === "rotate" && phase !== undefined && phase !== "trust" && !flags.clientsReady && !flags.dryRun
  ) {
    throw new UsageError(`before this phase, ${CLIENTS_NEED[phase]}. Confirm that with --clients-ready`);
  }
  const read = await selectServices(cli, flags, [service], false);
  if (action === "untrack") return await stopTracking(cli, flags, service, word);
  await using composed = compose(read.services, stateDir(cli, flags), cli, viaSsh(cli, flags));
  const request = { do: "certs", phase: phase ?? "renew" } as const;
  const [run] = composed.runs();
  if (run === undefined || !hasSigner(run)) {
    say(cli, flags, [[
      ["red", "quorate: "],
      `${service} has no signer: set options.tls.issue in ${read.path}`,
    ]]);
    return EXIT.config;
  }
  if (action === "client") return await client(cli, flags, run, word);
  if (flags.dryRun) {
    const requested = { ...run, request };
    const seen = await observe(run);
    const listing = listingOf(requested, seen);
    const steps = isVerbose(flags) ? await plannedSteps(run, dueOn(requested, seen), seen) : [];
    await printDocument(
      cli,
      flags,
      { services: [listing] },
      () => [...pendingText(listing), ...stepsText(steps)],
    );
    return listing.refusals.length > 0 ? EXIT.refused : EXIT.ok;
  }
  const code = await applyTo(cli, { ...flags, wait: true }, [service], request);
  if (phase !== undefined && code === EXIT.ok && !flags.quiet) {
    const { rotation } = listingOf(run, await observe(run));
    if (rotation !== undefined) say(cli, flags, [[`${service}: ${rotation.text}`]]);
  }
  return code;
}

async function list(cli: Cli, flags: CertsFlags, names: readonly string[]): Promise<number> {
  const read = await selectServices(cli, flags, names, false);
  await using composed = compose(read.services, stateDir(cli, flags), cli, viaSsh(cli, flags));
  const services = await Promise.all(
    composed.runs().filter((run) => run.service.certificates).map(async (run) => ({
      ...listingOf(run, await observe(run)),
      ...clientsOf(cli, flags, run.service.name),
    })),
  );
  await printDocument(
    cli,
    flags,
    { services },
    () =>
      services.length === 0
        ? [["The options name no certificates."]]
        : services.flatMap((one, at) => [...at === 0 ? [] : [[]], ...listingText(one, Date.now())]),
  );
  return withBroken(read, EXIT.ok);
}

async function client(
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
    const { key, chain } = await (await import("../../features/certs/issuance.ts")).issueWithKey(signer, {
      identity: { subject: name, withoutCn: flags.withoutCn, names: [], serves: false, keyType: "ec" },
      lifetimeMs: issue.lifetime,
      nowMs,
    });
    // During a rotation, the members' file has both CAs.
    const trusted = agreedCas(inventories, certificates.leaves[0]?.ca ?? "");
    const cas = [trusted, signer.anchors, chain.slice(1)].find(({ length }) => length > 0) ?? [];
    if (rootsOf(chain, cas).length === 0) {
      throw new CertificateError(`the members do not trust ${signer.name}`, "see `quorate certs`");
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

/** The listing of the nodes' certificates must also work for a user who cannot read the state directory. */
function clientsOf(cli: Cli, flags: CertsFlags, service: string): Pick<Listing, "clients"> {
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

async function stopTracking(cli: Cli, flags: CertsFlags, service: string, name: string): Promise<number> {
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
