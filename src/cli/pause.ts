/**
 * `quorate maintain SERVICE --pause` and `--resume`.
 *
 * @module
 */
import { type PauseResult, setPause } from "../features/maintenance/pause.ts";
import { compose } from "../manager/compose.ts";
import { inOwnState } from "../manager/own_cluster.ts";
import type { Target } from "../model/facts/observation.ts";
import { type Pause, pauseText, resumeCommand } from "../model/policy/pause.ts";
import { fileJournal } from "../state/journal.ts";
import { messageOf } from "../state/state_error.ts";
import { type Cli, EXIT, Exit, say, stateDir, UsageError, viaSsh, warningLine } from "./cli.ts";
import { readFiles, selectCheckable } from "./config.ts";
import { operatorOf, type RequestFlags } from "./request_run.ts";

/** Pauses the service as `stated`, or else ends its pause. Returns the exit code. */
export async function pauseOrResume(
  cli: Cli,
  flags: RequestFlags,
  service: string,
  stated: { readonly forMs: number; readonly reason: string } | undefined,
): Promise<number> {
  const files = await readFiles(cli, flags, false);
  const all = selectCheckable(files, []);
  const isNode = all.configs.some(({ nodes }) => nodes.some(({ name }) => name === service));
  if (isNode && all.services.every((chosen) => chosen.service.name !== service)) {
    throw new UsageError(
      `${service} is a node, not a service. Its maintenance begins with \`quorate maintain ${service}\`, and ends with --done`,
    );
  }
  const { services } = selectCheckable(files, [service]);
  const dir = stateDir(cli, flags);
  await using composed = compose(services, dir, cli, viaSsh(cli, flags));
  const [listed] = composed.runs();
  if (listed === undefined) return EXIT.config;
  const run = await inOwnState(listed, false);
  const sinceMs = run.outside.clock.wall();
  const pause = stated &&
    { by: operatorOf(cli), reason: stated.reason, sinceMs, untilMs: sinceMs + Math.round(stated.forMs) };
  const result = await setPause(run, pause, flags.dryRun);
  if (result.stateError !== undefined && result.storedOn.length === 0) {
    const nodes = result.lacking.map(({ node, error = "no answer" }) => `${node}: ${error}`);
    throw new Exit(EXIT.failed, `nothing was stored: ${[result.stateError, ...nodes].join("; ")}`);
  }

  const outcome = outcomeText(service, pause, result, flags.dryRun);
  const warnings = [...warningsAbout(run.target, pause, result)];
  if (!flags.dryRun && (pause !== undefined || result.wasPaused)) {
    const text = pause ? outcome : `${outcome} (ended by ${operatorOf(cli)})`;
    const event = { time: new Date(sinceMs).toISOString(), run: crypto.randomUUID(), service };
    try {
      // Without `runStarted`, no report takes this for the last run of the service.
      const journal = fileJournal(dir);
      journal.append({ ...event, event: "warned", text });
      journal.append({ ...event, event: "runEnded", outcome: "converged", changed: 0, ms: 0, why: text });
    } catch (error) {
      warnings.push(`the journal in ${dir} could not be written: ${messageOf(error)}`);
    }
  }
  if (flags.output === "json") {
    const { storedOn, lacking } = result;
    const paused = pause !== undefined || run.target.policy.paused;
    const document = { service, paused, storedOn, lacking: lacking.map(({ node }) => node) };
    cli.out.write(`${JSON.stringify(document)}\n`);
  } else if (!flags.quiet) {
    const next = pause && !flags.dryRun ? [[`To end the pause: ${resumeCommand(service)}`]] : [];
    say(cli, flags, [[outcome], ...storedText(pause, result, flags.dryRun), ...next]);
  }
  say(cli, flags, warnings.map(warningLine));
  // A node that keeps a damaged mark also keeps the service paused.
  const hasFailed = result.stateError !== undefined ||
    (pause === undefined && run.target.policy.readOnly === undefined &&
      result.lacking.some(({ error }) => error));
  return hasFailed ? EXIT.failed : EXIT.ok;
}

function outcomeText(
  service: string,
  pause: Pause | undefined,
  result: PauseResult,
  isDryRun: boolean,
): string {
  if (pause !== undefined) {
    const stated = pauseText({ pause, isOverdue: false, damagedOn: [] });
    return `${service} ${isDryRun ? "would be" : "is"} paused ${stated}`;
  }
  if (!result.wasPaused) return `${service} has no pause to end`;
  return `the pause of ${service} ${isDryRun ? "would end" : "has ended"}`;
}

function storedText(pause: Pause | undefined, result: PauseResult, isDryRun: boolean): readonly [string][] {
  const places = [...result.stateError === undefined ? ["the management node"] : [], ...result.storedOn];
  if (places.length === 0 || (pause === undefined && !result.wasPaused)) return [];
  return [[`This ${isDryRun ? "would be" : "is"} stored on ${places.join(", ")}.`]];
}

function* warningsAbout(
  { policy }: Target,
  pause: Pause | undefined,
  result: PauseResult,
): Generator<string> {
  const { stateError, lacking, storedOn, wasPaused, isRunActive } = result;
  const what = pause ? "the pause" : "the end of the pause";
  if (stateError !== undefined) yield `${what} is not stored on the management node: ${stateError}`;
  for (const { node, error } of lacking) if (error) yield `${what} is not stored on ${node}: ${error}`;
  const silent = lacking.filter(({ error }) => error === undefined).map(({ node }) => node).join(", ");
  if (silent !== "") {
    yield pause || wasPaused
      ? `${what} is not stored on ${silent}: no answer. A later run copies it there`
      : `no answer from ${silent}, where another management node may have stored a pause`;
  }
  if (pause && storedOn.length === 0) {
    yield "no node has the pause yet, so only the runs that use this state directory obey it";
  }
  if (pause && isRunActive) yield "a run is active, and finishes the change that it has begun";
  if (!pause && policy.paused) yield "the service stays paused, because the config has `policy.paused: true`";
}
