/**
 * The common part of `recover` and `restore`: it shows what would be done, asks for confirmation, and reports and
 * records the run like any other.
 *
 * @module
 */
import { signals } from "../alerts/notifier.ts";
import { type chooseRecovery, recoveryRuledOut } from "../classify/no_quorum/recovery.ts";
import type { Chosen, Config } from "../config/config.ts";
import type { ServiceRun } from "../engine/outside.ts";
import { runRecovery } from "../engine/recovery/recover_and_restore.ts";
import {
  isRefused,
  type Proposal,
  proposeRecovery,
  proposeRollback,
  type RecoveryMethod,
} from "../engine/recovery/recovery_proposal.ts";
import { hasSigner } from "../features/certs/job.ts";
import type { Work } from "../features/job.ts";
import { compose, type Composed, type Composition } from "../manager/compose.ts";
import { duration } from "../model/text/duration.ts";
import type { Event } from "../model/runs/event.ts";
import { exitCodeOf } from "../model/problems/exit_codes.ts";
import { type Observation, replacedClusters } from "../model/facts/observation.ts";
import { distinct, type Refusal } from "../model/problems/refusal.ts";
import { isRecovery } from "../report/headline.ts";
import type { ShownPlan } from "../report/impact.ts";
import { blank, type Line } from "../report/lines.ts";
import { planText } from "../report/plan_text.ts";
import {
  type ChosenSnapshot,
  dataAndLoss,
  lossInShort,
  sourceLines,
  statement,
} from "../report/recovery_prompt.ts";
import type { CommandFlags } from "../model/advice/command_line.ts";
import { refusalBlock } from "../report/refusal_text.ts";
import {
  type Cli,
  errorLine,
  EXIT,
  type GlobalFlags,
  isVerbose,
  say,
  stateDir,
  UsageError,
  viaSsh,
} from "./cli.ts";
import { selectServices } from "./config.ts";
import { confirmed } from "./confirm.ts";
import { oneNode, output, toggle } from "./flags.ts";
import { completeFlags, type MissingFlags } from "./missing_flags.ts";
import { printPlans } from "./plan_output.ts";
import { managerOf, openSession } from "./session.ts";
import { VERSION } from "./version.ts";
import { inStateOfGoneHosts } from "../manager/former_hosts/gone_hosts.ts";
import { SuccessionOfCluster } from "../manager/former_hosts/succession.ts";
import type { Surveyed } from "../playbook/contract/plugin.ts";
import { outsideHostLines, successionLines } from "../report/succession_text.ts";
import { alertKeyOf } from "../manager/own_cluster.ts";
import { abandonedIncidents } from "../manager/own_state/original.ts";
import { givenUpEarlier } from "../manager/former_hosts/mod.ts";

export type RecoveryFlags = GlobalFlags & CommandFlags["recover"] & {
  readonly output: "text" | "json" | "sh";
  readonly yesLoseWrites: boolean;
};
export const recoveryFlags = {
  output: output(["text", "json", "sh"]),
  gone: {
    ...oneNode,
    variadic: true,
    placeholder: "NODE|ADDRESS",
    brief: "This host and its disk are gone for good; the flag can be repeated",
  },
  dryRun: toggle("Only show the plan; -o sh implies this flag"),
  yesLoseWrites: toggle("Do not ask for confirmation"),
} as const;

/** How the new cluster is created. For a restore, `snapshot` describes the file. */
export interface Prepared {
  readonly how: Pick<RecoveryMethod, "change" | "obstacles"> & {
    judge(
      seen: Observation,
      surveyed: Readonly<Record<string, Surveyed>>,
      wishes: Parameters<typeof chooseRecovery>[3],
    ): ReturnType<RecoveryMethod["judge"]>;
  };
  readonly snapshot?: ChosenSnapshot;
  readonly missing?: MissingFlags;
}

/** Like `Prepared`, completed with the parts that `recover` and `restore` share. */
interface Method {
  readonly how: Omit<RecoveryMethod, "watching" | "waiting" | "confirm">;
  readonly snapshot: ChosenSnapshot | undefined;
}

/** Runs `recover` or `restore`. `prepare` throws an {@linkcode Exit} if there is no data to start from. */
export async function confirmAndRun(
  cli: Cli,
  flags: RecoveryFlags,
  name: string,
  prepare: (run: Composition, one: Chosen) => Promise<Prepared>,
): Promise<number> {
  const dryRun = flags.dryRun || flags.output === "sh";
  const asks = cli.ask !== undefined && !flags.noInput;
  if (!flags.yesLoseWrites && !asks && !dryRun) {
    throw new UsageError(
      "this command asks for confirmation on a terminal; without a terminal, add --yes-lose-writes. --dry-run shows what would be lost",
    );
  }
  const read = await selectServices(cli, flags, [name], false);
  await using composed = compose(read.services, stateDir(cli, flags), cli, viaSsh(cli, flags));
  const [presumed] = composed.runs().map((run) => inStateOfGoneHosts(run, flags.gone ?? []));
  if (presumed?.origin === undefined) throw new TypeError(`${name} was not bound`);
  const { origin } = presumed;
  const refusal = recoveryRuledOut(presumed);
  if (refusal !== undefined) {
    say(cli, flags, refusalBlock([refusal]));
    return EXIT.refused;
  }
  using interrupts = exitOnSignal(cli);
  const prepared = await prepare(presumed, origin.chosen);
  const typed = new SuccessionOfCluster(presumed, origin, {
    gone: flags.gone ?? [],
    snapshot: prepared.snapshot,
  });
  const mayAsk = asks && !dryRun && !flags.yesLoseWrites && typed.attempt.gone.length === 0;
  const { succession, missing } = await completeFlags(cli, flags, typed, prepared.missing ?? {}, mayAsk);
  const run = await succession.inOwnState();
  const known = succession.withPredecessor(await run.outside.store.readMemory());
  const { how, snapshot } = prepared;
  const { from } = flags;
  const judge: RecoveryMethod["judge"] = (seen, surveyed, gone = succession.attempt.gone) =>
    how.judge(seen, surveyed, { gone, known, ...from !== undefined && { from } });
  const certificates = hasSigner(run)
    ? (await import("../features/certs/upkeep.ts")).issuedFirst(run)
    : undefined;
  const method = { how: { ...how, judge, succession, certificates, snapshot }, snapshot };
  if (missing.length > 0) return await refuseAll(cli, flags, run, method, missing);
  if (dryRun) return await show(cli, flags, run, read.services, method);
  // From here on, a signal lets the current step finish.
  interrupts.dispose();
  return await runWithPrompts(
    cli,
    flags,
    { ...composed, runs: () => [run] },
    run,
    origin.chosen.config,
    method,
  );
}

/** Turns a signal into an ordinary exit, which deletes a download. */
function exitOnSignal({ signals }: Cli): DisposableStack {
  const listeners = new DisposableStack();
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    listeners.defer(signals.on(name, () => signals.leave(EXIT.interrupted)));
  }
  return listeners;
}

const NO_PROMPTS = { watching: (): void => {}, confirm: (): Promise<boolean> => Promise.resolve(false) };

/** Names the missing flags together with whatever the rules would refuse next. */
async function refuseAll(
  cli: Cli,
  flags: RecoveryFlags,
  run: Composition,
  { how }: Method,
  missing: readonly string[],
): Promise<number> {
  say(cli, flags, missing.map(errorLine));
  const found = await proposeRecovery(run, { ...how, ...NO_PROMPTS });
  if (isRefused(found)) say(cli, flags, refusalBlock(found));
  return EXIT.refused;
}

async function show(
  cli: Cli,
  flags: RecoveryFlags,
  run: Composition,
  services: readonly Chosen[],
  { how, snapshot }: Method,
): Promise<number> {
  let judged: ReturnType<RecoveryMethod["judge"]> | undefined;
  let observed: Observation | undefined;
  const judge: RecoveryMethod["judge"] = (seen, surveyed, gone) => {
    // Keep only the first observation. A later one, for the rollback of a serving cluster, pretends that the cluster
    // was stopped.
    observed ??= seen;
    judged = how.judge(seen, surveyed, gone);
    return judged;
  };
  const withoutPrompts: RecoveryMethod = { ...how, ...NO_PROMPTS, judge };
  const found = await proposeRecovery(run, withoutPrompts);
  if (isRefused(found)) {
    const isRollback = snapshot !== undefined && found.some(({ reason }) => reason?.kind === "quorumHeld");
    const afterStop = isRollback ? await proposeRollback(run, withoutPrompts) : [];
    const refusals = isRefused(afterStop) ? distinct([...afterStop, ...found]) : found;
    if (flags.output === "json" && observed !== undefined) {
      await printPlans(cli, flags, [refusedPlan(run, observed, refusals)], services);
    }
    if (!isRefused(afterStop)) {
      say(cli, flags, [
        [[
          "bold",
          `${run.service.name}: the cluster still serves. Once it is stopped, this restore passes the rules`,
        ]],
        ...statement(afterStop.begins, snapshot, afterStop.seen, afterStop.consequences),
        ...refusalBlock(found),
      ]);
      return EXIT.refused;
    }
    // Still show the ranking of the logs if the plugin can rank them, but cannot recover from them.
    const onlyRanks = found.some(({ reason }) => reason?.kind === "unsupported" && reason.what === "recover");
    say(cli, flags, [
      ...onlyRanks && judged !== undefined && "kind" in judged ? dataAndLoss(judged) : [],
      ...sourceLines(snapshot),
      [["yellow", `${run.service.name}: refused by a safety rule`]],
      ...refusalBlock(refusals),
    ]);
    return EXIT.refused;
  }
  say(cli, flags, statementOf(run, found, snapshot));
  await printPlans(cli, flags, [planOf(run, found)], services);
  return EXIT.ok;
}

/** The full text that the operator confirms. */
const statementOf = (
  run: Composition,
  { begins, seen, consequences, succession }: Proposal,
  snapshot: ChosenSnapshot | undefined,
): readonly Line[] => [
  ...statement(begins, snapshot, seen, consequences),
  ...succession === undefined ? [] : successionLines(run.target, succession),
  ...outsideHostLines(givenUpEarlier(run, succession?.oldId)),
];

function refusedPlan({ service }: ServiceRun, seen: Observation, refusals: readonly Refusal[]): ShownPlan {
  return { name: service.name, plugin: service.plugin, case: "refused", seen, changes: [], refusals };
}

const planOf = (
  { service }: ServiceRun,
  { change, seen, planned, certificates, certificateSteps }: Proposal,
): ShownPlan => ({
  name: service.name,
  plugin: service.plugin,
  case: change.case,
  seen,
  changes: [planned],
  refusals: [],
  ...certificates.length > 0 && { certificates, certificateSteps },
});

async function runWithPrompts(
  cli: Cli,
  flags: RecoveryFlags,
  composed: Composed,
  run: Composition,
  config: Config,
  { how, snapshot }: Method,
): Promise<number> {
  const output = flags.output === "json" ? "json" : "text";
  using session = openSession(cli, { ...flags, output });
  const { report, stop } = session;
  const watching = (ms: number): void => {
    if (!flags.quiet) {
      report.say([[
        `${run.service.name}: watching for ${
          duration(ms)
        } to verify that no member serves (policy.deadAfter)`,
      ]]);
    }
  };
  const waiting = (other: string): void => {
    if (!flags.quiet) report.say([[`${run.service.name}: waiting for another run (${other})`]]);
  };
  const confirm = (proposal: Proposal): Promise<boolean> => {
    const isCopy = proposal.succession?.kind === "copy";
    const word = (isCopy ? undefined : replacedClusters(proposal.begins.former)[0]) ?? run.service.name;
    if (proposal.isRevised) {
      report.say([[[
        "yellow",
        `${run.service.name}: loading the disks has changed the plan. Nothing was stopped yet`,
      ]]]);
    }
    report.say([
      [[
        "bold",
        `${run.service.name}: a new cluster would ${isCopy ? "be a copy of" : "replace"} the old one`,
      ]],
      ...planText(planOf(run, proposal), isVerbose(flags)),
      blank,
      ...statementOf(run, proposal, snapshot),
    ]);
    report.hide();
    const what = isCopy
      ? "make this copy"
      : `replace the old cluster and risk losing ${lossInShort(proposal.begins, snapshot)}`;
    return Promise.resolve(flags.yesLoseWrites || confirmed(cli, what, word));
  };
  const { warn } = report;
  const dir = stateDir(cli, flags);
  // Send an alert only for a successful recovery. The operator sees a refusal or a failure at the terminal.
  const notifier = signals([{
    path: config.path,
    services: config.services,
    ...(config.alerts && { alerts: config.alerts }),
  }], {
    dir: run.stateDir ?? dir,
    clusterKeyOf: () => alertKeyOf(run),
    abandonedBy: () => abandonedIncidents(run.origin),
    host: Deno.hostname(),
    version: VERSION,
    warn,
    torn: false,
  });
  let recovered = false;
  const onEvent = (event: Event): void => {
    recovered ||= event.event === "changeDone" && isRecovery(event);
    report.onEvent(event);
    notifier.onEvent(event);
  };
  const work: Work = async (bound, emit) =>
    exitCodeOf[(await runRecovery(bound, { ...how, watching, waiting, confirm }, emit, stop.signal)).outcome];
  try {
    return await managerOf(composed, dir, { onEvent, warn }).pass(work, {
      stop: stop.signal,
      isTentative: true,
    });
  } finally {
    if (recovered) await notifier.ended(run.service.name).then(() => notifier.close());
  }
}
