/**
 * Asks a node when its member has won an election or lost its leader, and when and how it has exited.
 *
 * @module
 */
import type { NodeFacts } from "../model/facts/node.ts";
import type { ElectionTraits, Logged } from "../model/facts/stability.ts";
import { quote } from "../playbook/dsl/render.ts";
import { CLD_EXITED, CLD_KILLED, exitText } from "../supervisors/systemd/exit.ts";
import leaderlessShell from "./leaderless_log.sh" with { type: "text" };
import shell from "./disturbance_log.sh" with { type: "text" };

/** Matches the line that a new leader logs in the Raft libraries of etcd, HashiCorp and Open vSwitch. */
const WON_LINE = "became leader|entering leader state|elected leader by";

/** The lines for `askScript` that search the logs for elections and exits. The answer is named `disturbances`. */
export function disturbanceQuestion(
  { unit, activity }: Pick<NodeFacts, "unit" | "activity">,
  traits: ElectionTraits | undefined,
  lastMs: number,
): string {
  const seconds = Math.ceil(lastMs / 1000) + 2;
  const name = unit.name === undefined ? '"$unit"' : quote(unit.name);
  const pid = activity?.run.split("@")[0] ?? "";
  return `${shell}\nask disturbances 0 disturbance_log ${seconds} ${
    quote(traits?.wonLine ?? WON_LINE)
  } ${name} ${quote(pid)}`;
}

/**
 * The lines for `askScript` that find for how many seconds the member has had no leader. The answer is named
 * `leaderless`. Undefined if the plugin knows no such log line.
 */
export function leaderlessQuestion(
  { unit, activity }: Pick<NodeFacts, "unit" | "activity">,
  { lostLine, searchLine = lostLine }: ElectionTraits = {},
): string | undefined {
  if (lostLine === undefined || searchLine === undefined || activity === undefined) return undefined;
  const name = unit.name === undefined ? '"$unit"' : quote(unit.name);
  const patterns = [lostLine, searchLine].map(quote).join(" ");
  const pid = Number.parseInt(activity.run);
  return `${shell}\n${leaderlessShell}\nask leaderless 0 leaderless_seconds ${patterns} ${name} ${pid}`;
}

/**
 * Parses the answers of all nodes. Each time is converted through its age, so the nodes' clocks need not agree with
 * `wallMs`, the time of the question. Lines after `untilMs` are left out.
 */
export function readDisturbances(
  answers: Readonly<Record<string, string>>,
  wallMs: number,
  untilMs = wallMs,
): Logged {
  // The logs have whole seconds, so a line from before `untilMs` may seem up to a second later.
  const latestMs = Math.min(wallMs, untilMs + 1000);
  const inTime = Object.entries(answers).flatMap(([node, text]) => {
    const now = Number(/^now (\d+)$/m.exec(text)?.[1]);
    return text.split("\n").map((line) => {
      // A line is `won TIME`, `exit TIME exited 1` or `result TIME oom-kill`, with TIME in seconds since 1970.
      const [kind, time, word, status] = line.split(" ");
      return { node, kind, word, status, atMs: wallMs - 1000 * (now - Number(time)) };
    });
  }).filter(({ atMs }) => atMs <= latestMs);
  // A further exit in that last second may be the repair's own start, and must not replace the crash.
  const exitedBefore = inTime.filter(({ kind, atMs }) => kind === "exit" && atMs <= untilMs)
    .map(({ node }) => node);
  const lines = inTime
    .filter(({ kind, node, atMs }) => kind !== "exit" || atMs <= untilMs || !exitedBefore.includes(node))
    .map((line) => ({ ...line, atMs: Math.min(line.atMs, untilMs) }))
    .sort((one, other) => one.atMs - other.atMs);

  const won = lines.filter(({ kind }) => kind === "won").map(({ atMs }) => atMs);
  return {
    // Remove duplicates, because the same line may be in two log files.
    electionsMs: [...new Set(won)],
    exits: lines.filter(({ kind }) => kind === "exit").map(({ node, atMs, word, status }) => {
      const result = lines.find((line) => line.kind === "result" && line.node === node && line.atMs >= atMs);
      return {
        node,
        atMs,
        how: exitText(word === "exited" ? CLD_EXITED : CLD_KILLED, Number(status), result?.word) ??
          "exit code 0",
      };
    }),
  };
}
