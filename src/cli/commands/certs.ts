/**
 * `quorate certs` lists certificates, renews them, rotates the CA, and issues certificates for clients.
 *
 * @module
 */
import { dueOn } from "../../features/certs/due.ts";
import { hasSigner } from "../../features/certs/job.ts";
import { PHASES } from "../../features/certs/inventory.ts";
import { listingOf, listingText, pendingText } from "../../features/certs/listing.ts";
import { plannedSteps } from "../../features/certs/plan.ts";
import { CLIENTS_NEED } from "../../features/certs/rotation.ts";
import { observe } from "../../features/certs/situation.ts";
import { compose } from "../../manager/compose.ts";
import { stepsText } from "../../report/plan_change_block.ts";
import { type Cli, EXIT, isVerbose, printDocument, say, stateDir, UsageError, viaSsh } from "../cli.ts";
import { command } from "../command.ts";
import { selectServices, withBroken } from "../config.ts";
import { anyText, output, toggle } from "../flags.ts";
import { applyTo } from "./apply.ts";
import { type CertsFlags, clientsOf, issueClient, stopTracking } from "../client_certificates.ts";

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
  const misplaced = actionOfMisplacedFlag(flags, action);
  if (misplaced !== undefined) {
    throw new UsageError(`this flag is only valid with \`quorate certs ${FORMS[misplaced]}\``);
  }
  if (!isAction(action)) return await list(cli, flags, args);
  const phase = PHASES.find((one) => one === word);
  if (args.length !== (action === "renew" ? 2 : 3) || (action === "rotate" && phase === undefined)) {
    throw new UsageError(`the correct usage is \`quorate certs ${FORMS[action]}\``);
  }
  const affectsClients = action === "rotate" && phase !== undefined && phase !== "trust";
  if (affectsClients && !flags.clientsReady && !flags.dryRun) {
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
  if (action === "client") return await issueClient(cli, flags, run, word);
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

/** If a flag was given that belongs to another action than `action`, returns that other action. */
function actionOfMisplacedFlag(flags: CertsFlags, action: string): keyof typeof FORMS | undefined {
  if (flags.dryRun && !isAction(action)) return "renew";
  if (flags.clientsReady && action !== "rotate") return "rotate";
  const hasClientFlag = flags.out !== undefined || flags.withoutCn;
  return hasClientFlag && action !== "client" ? "client" : undefined;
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
