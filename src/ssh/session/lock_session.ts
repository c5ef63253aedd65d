/**
 * A lock on a node, and the scripts that run while it is held (S20, S16).
 *
 * @module
 */
import { AnswerReader } from "./reply_frames.ts";
import { type CommandEnd, type Connection, lost } from "../client.ts";
import { agentInput, BUSY, newTag, pingFrame, quitFrame, runFrame } from "./login_shell_and_sudo.ts";
import { type ExecSettings, GRACE_MS, keepShellReady, RemoteShell, replyOf, withoutAnswer } from "./exec.ts";
import { withSystemLog } from "./system_log.ts";
import { isTrouble, unreachable } from "../trouble.ts";
import type { ReplyStreams } from "./reply_frames.ts";
import type { Reply, Session, SessionReply, Trouble } from "../../model/io/fleet.ts";

/** The timeout for taking a lock. A lock that is busy is not waited for. */
const LOCK_MS = 15_000;
/** The interval of keepalives. An unanswered keepalive ends the session before the agent on the node releases the lock. */
const PING_EVERY_MS = 10_000;
const PING_MS = 20_000;
/** By default, a script must start within this time. It must not start after its manager has abandoned it. */
const START_WITHIN_MS = 10_000;
const CLOSE_MS = 3_000;
/** A busy agent holds its lock at least this long after its last reply, because it waits 45 s for the next request. */
const WORKING_MS = 30_000;
/** The timeout for checking that the agent is alive. */
const ALIVE_MS = 5_000;

/** Takes a lock without waiting for it. A `Trouble` means that nothing was sent. */
export async function takeLock(
  connection: Connection,
  node: string,
  lockPath: string,
  holder: string,
  settings: ExecSettings,
): Promise<SessionReply | Trouble> {
  const tag = newTag();
  const input = agentInput(tag, lockPath, holder);
  const shell = await RemoteShell.open(connection, input, settings, LOCK_MS);
  if (!(shell instanceof RemoteShell)) return shell;
  const reader = new AnswerReader(tag, settings.maxOutput);
  const answer = await shell.ask(reader, input.bytes, LOCK_MS);
  if ("kind" in answer) {
    const reply = withoutAnswer(answer, reader.heard(), settings);
    return isTrouble(reply) ? reply : { kind: "failed", reply };
  }
  if (answer.code === 0) {
    keepShellReady(connection, shell.channel.ended);
    return { kind: "held", session: new AgentSession(node, shell, answer, settings) };
  }
  shell.channel.abandon("the lock was not free");
  if (answer.code === BUSY) {
    // For a moment after the lock is taken, and before it is released, the lock file's line begins with `free`.
    const line = new TextDecoder().decode(answer.stdout).trim();
    return { kind: "busy", holder: line.replace(/^free \d+ /, "") };
  }
  const { code, stdout, stderr } = answer;
  return { kind: "failed", reply: { kind: "exited", code, stdout, stderr } };
}

class AgentSession implements Session {
  readonly node: string;
  readonly found: string;
  readonly #shell: RemoteShell;
  readonly #settings: ExecSettings;
  readonly #pinger: ReturnType<typeof setInterval>;
  #over: string | undefined;
  #turn: Promise<unknown> = Promise.resolve();
  #pending = 0;
  /** The node's uptime in its last reply, in hundredths of a second, and when that reply arrived. */
  #uptime = 0;
  #repliedAt = 0;

  constructor(node: string, shell: RemoteShell, first: ReplyStreams, settings: ExecSettings) {
    this.node = node;
    this.found = new TextDecoder().decode(first.stdout).trim();
    this.#shell = shell;
    this.#settings = settings;
    this.#synchronise(first);
    this.#pinger = setInterval(() => {
      if (this.#pending === 0) this.#ask(pingFrame, PING_MS);
    }, PING_EVERY_MS);
    shell.channel.ended.then((ending) => {
      this.#over ??= endingText(ending);
      clearInterval(this.#pinger);
    });
  }

  get held(): boolean {
    return this.#over === undefined;
  }

  async run(
    script: string,
    { timeoutMs, notAfterMs = START_WITHIN_MS, maxOutput = this.#settings.maxOutput, log }: Parameters<
      Session["run"]
    >[1],
  ): Promise<Reply> {
    const latest = performance.now() + notAfterMs;
    let begun = 0;
    const answer = await this.#ask(
      (tag) => {
        begun = performance.now();
        // The node read its clock before its reply arrived. So at the time `latest`, its uptime is at least this value.
        const notAfter = this.#uptime + (latest - this.#repliedAt) / 10;
        return runFrame(tag, withSystemLog(script, log), timeoutMs, Math.max(1, Math.floor(notAfter)));
      },
      notAfterMs + timeoutMs + GRACE_MS,
      maxOutput,
    );
    if (isTrouble(answer)) return unreachable(answer);
    if ("kind" in answer) return lost(endingText(answer));
    return replyOf(answer, begun, timeoutMs, { ...this.#settings, maxOutput });
  }

  async alive(withinMs: number): Promise<boolean> {
    if (!this.held) return false;
    const silentMs = performance.now() - this.#repliedAt;
    if (silentMs <= withinMs) return true;
    // The agent does not reply while it runs a script, but keeps the lock. So a slow node delays no other node.
    if (this.#pending > 0) return silentMs <= WORKING_MS;
    return "uptime" in await this.#ask(pingFrame, ALIVE_MS);
  }

  /** Releases the lock. Resolves when the node confirms that, or after a few seconds. */
  async close(): Promise<void> {
    clearInterval(this.#pinger);
    const timer = setTimeout(() => this.#shell.channel.abandon("it was closed"), CLOSE_MS);
    await this.#ask(quitFrame, CLOSE_MS);
    clearTimeout(timer);
    this.#over ??= "it was closed";
    this.#shell.channel.abandon(this.#over);
  }

  /** Sends one request at a time, because the agent reads the next request only after it has replied. */
  #ask(
    frame: (tag: string) => Uint8Array,
    timeoutMs: number,
    maxOutput = this.#settings.maxOutput,
  ): Promise<ReplyStreams | CommandEnd | Trouble> {
    this.#pending++;
    const asked = this.#turn.then(async () => {
      try {
        if (this.#over !== undefined) return sessionEnded(this.node, this.#over);
        const tag = newTag();
        const answer = await this.#shell.ask(
          new AnswerReader(tag, maxOutput),
          frame(tag),
          timeoutMs,
        );
        if ("uptime" in answer) this.#synchronise(answer);
        return answer;
      } finally {
        this.#pending--;
      }
    });
    this.#turn = asked;
    return asked;
  }

  #synchronise({ uptime }: ReplyStreams): void {
    this.#uptime = uptime;
    this.#repliedAt = performance.now();
  }
}

const endingText = (ending: CommandEnd): string =>
  ending.kind === "lost" ? ending.detail : `the process that held the lock exited with code ${ending.code}`;

const sessionEnded = (node: string, why: string): Trouble => ({
  code: "unreachable",
  detail: `the session that held the lock on ${node} has ended: ${why}`,
  unblock: "check the status again; the next run takes a new lock",
});
