/**
 * Sends the command of a step once. The caller has asked the rules, and holds the session.
 *
 * @module
 */
import type { Reply, Session, SystemLogEntry } from "../../model/io/fleet.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import { irreversible, isJoint, writesCertificates } from "../../playbook/dsl/effect_traits.ts";
import type { Acting, Step } from "../../playbook/dsl/step.ts";
import { fetchFile } from "./download.ts";
import { runJudged } from "./judged_command.ts";
import { logEntryOf } from "./log_entry.ts";
import { mayStartSlowly, STILL_STARTING } from "./slow_start.ts";
import { type InputCommand, withInput } from "./piped_input.ts";
import type { Progress } from "./progress.ts";
import { script } from "./command_text.ts";
import type { Execution } from "./step_context.ts";
import { putFile } from "./upload.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { historyOf } from "../../model/history/latch_history.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { rosterOf } from "../../model/quorum/roster.ts";
import { readPosition } from "../../observe/position.ts";
import { whyHistoryForbidsStart } from "../../rules/data/s32_rollback.ts";
import { quote } from "../../playbook/dsl/render.ts";

/** S16: an irreversible command starts on its node within this time, or never. Later, the facts that permitted it are too old. */
export const NOT_AFTER_MS = 10_000;

interface Delivery {
  /** The session that holds the node's lock. Undefined if the command runs on the management node. */
  readonly session: Session | undefined;
  readonly text: string;
  /** The observation on which the rules have allowed the command. */
  readonly seen: Observation;
  /** The command on another node whose output is this command's input. */
  readonly source: InputCommand | "none";
  readonly progress: Progress;
  /** The exit code with which the previous attempt has failed on this node, if there was one. */
  readonly previousCode?: number | undefined;
}

/**
 * Prefixes a command that writes a latch with the latch's roster and history. They are passed as shell variables, so
 * that a custom step which calls `quorate_latch` writes them too.
 */
function withLatchLines(command: string, node: string, seen: Observation, wallMs: number): string {
  if (!command.includes("quorate_roster") || seen.state !== "held") return command;
  const roster = rosterOf(seen);
  const rosterLine = roster.length === 0 ? "" : `quorate_roster=${quote(JSON.stringify(roster))}\n`;
  // A change also writes the latches of stopped voters. Do not update the history of one that must not start, because a
  // current history would permit its start.
  if (whyHistoryForbidsStart(seen, node) !== undefined) return rosterLine + command;
  // Accept a position of any age, because an old position was committed too.
  const reading = seen.conflicts.length === 0 ? readPosition(seen, () => true) : undefined;
  const history = historyOf(seen, reading?.lowest ?? {}, wallMs);
  return `${rosterLine}quorate_history=${quote(JSON.stringify(history))}\n${command}`;
}

/**
 * Prefixes a command that writes a latch with the id of the file system on which the last check has found the data. The
 * node refuses the latch on any other file system, however old that check is.
 */
function withCheckedDisk(command: string, { data }: Partial<NodeFacts> = {}): string {
  const fsId = data?.state === "present" ? data.place?.fsId : undefined;
  if (fsId === undefined || !command.includes("quorate_checked_fs")) return command;
  return `quorate_checked_fs=${quote(fsId)}\n${command}`;
}

/** A step may be tried a hundred times, so a further attempt is logged only if its result differs. */
function logOfAttempt(
  entry: SystemLogEntry,
  effect: Effect,
  previousCode: number | undefined,
): SystemLogEntry {
  if (mayStartSlowly(effect)) return { ...entry, unfinishedCode: STILL_STARTING };
  return previousCode === undefined ? entry : { ...entry, isContinued: true, unfinishedCode: previousCode };
}

export async function send(
  execution: Execution,
  step: Step,
  action: Acting,
  { session, text, seen, source, progress, previousCode }: Delivery,
): Promise<Reply> {
  const { run } = execution;
  const { effect, timeoutMs } = step;
  if (session === undefined) return await run.outside.here(text, { timeoutMs });
  const entry = logEntryOf(run, step.id);
  if (action.do === "fetch") return await fetchFile(execution, session, action, timeoutMs, progress, entry);
  if (action.do === "put") return await putFile(run, session, action, timeoutMs, progress, entry);
  if (action.command.judged !== undefined) return await runJudged(execution, step, session, action.command);

  // Set the deadline before fetching the step's input from another node, because the facts age during that time too.
  const latestStart = run.outside.clock.now() + NOT_AFTER_MS;
  const command = withLatchLines(
    withCheckedDisk(script(text, run, session.node), seen.nodes[session.node]),
    session.node,
    execution.view.newest,
    run.outside.clock.wall(),
  );
  const body = source === "none" ? command : await withInput(command, source, run, timeoutMs);
  if (typeof body !== "string") return body;
  const mustStartSoon = irreversible(effect) || writesCertificates(effect) || isJoint(effect);
  return await session.run(body, {
    timeoutMs,
    about: { step: step.id, effect },
    log: logOfAttempt(entry, effect, previousCode),
    ...mustStartSoon && { notAfterMs: Math.max(0, latestStart - run.outside.clock.now()) },
  });
}
