/**
 * Runs a script on a node, and reads its framed reply.
 *
 * @module
 */
import { AnswerReader, type PartialAnswer, type ReplyStreams } from "./reply_frames.ts";
import { type Channel, type CommandEnd, type Connection, lost, timedOut } from "../client.ts";
import { KILL_AFTER_MS, newTag, runInput, type ShellInput } from "./login_shell_and_sudo.ts";
import { NextShell } from "./next_shell.ts";
import { messageOf } from "../trouble.ts";
import type { Reply, Trouble } from "../../model/io/fleet.ts";

/** The time for the round trip, in addition to the script's own timeout, in milliseconds. */
export const GRACE_MS = KILL_AFTER_MS + 3_000;

/** The settings of the commands on a node. */
export interface ExecSettings {
  /** Whether to become root by `sudo -n`. */
  readonly become: boolean;
  /** How many bytes of output are kept of one script. */
  readonly maxOutput: number;
}

/** The current receiver of the output. */
interface Listener {
  reader: AnswerReader | undefined;
}

/** A running program that takes requests and returns framed replies. */
export class RemoteShell {
  readonly channel: Channel;
  readonly #listener: Listener;

  private constructor(channel: Channel, listener: Listener) {
    this.channel = channel;
    this.#listener = listener;
  }

  /** Starts a program, without sending its input yet. A `Trouble` means that nothing has run on the node. */
  static async open(
    connection: Connection,
    input: ShellInput,
    settings: ExecSettings,
    timeoutMs: number,
  ): Promise<RemoteShell | Trouble> {
    try {
      const listener: Listener = { reader: undefined };
      const channel = await connection.exec(input.command(settings.become), {
        stdout: (piece) => listener.reader?.stdout(piece),
        stderr: (piece) => listener.reader?.stderr(piece),
      }, timeoutMs);
      return new RemoteShell(channel, listener);
    } catch (thrown) {
      return notStarted(connection, thrown);
    }
  }

  /** Sends bytes and waits for the reply. Abandons the channel after `timeoutMs`. */
  async ask(reader: AnswerReader, bytes: Uint8Array, timeoutMs: number): Promise<ReplyStreams | CommandEnd> {
    this.#listener.reader = reader;
    const timer = setTimeout(
      () => this.channel.abandon(`there was no answer within ${Math.round(timeoutMs / 1000)} s`),
      timeoutMs,
    );
    this.channel.write(bytes);
    try {
      return await Promise.race([reader.answer, this.channel.ended]);
    } finally {
      clearTimeout(timer);
    }
  }
}

/** The shell that each connection keeps ready. A connection gets its entry with its first repeatable script. */
const nextShells = new WeakMap<Connection, NextShell<RemoteShell>>();
const NEXT_SHELL_MS = 15_000;

function nextShellOf(connection: Connection, settings: ExecSettings): NextShell<RemoteShell> {
  return nextShells.getOrInsertComputed(connection, () =>
    new NextShell(async () => {
      if (connection.full) return undefined;
      const shell = await RemoteShell.open(connection, runInput("", "", 0), settings, NEXT_SHELL_MS);
      return shell instanceof RemoteShell ? shell : undefined;
    }));
}

/** Keeps a shell ready for repeatable scripts until a lock on this connection is released. */
export const keepShellReady = (connection: Connection, released: Promise<unknown>): void =>
  nextShells.get(connection)?.keepUntil(released);

/** Runs a script. A `Trouble` means that the script was not sent, or that it is repeatable and was not seen to start. */
export async function runScript(
  connection: Connection,
  script: string,
  timeoutMs: number,
  settings: ExecSettings,
  isRepeatable = false,
  parts: readonly AnswerReader[] = [],
): Promise<Reply | Trouble> {
  const tag = newTag();
  const input = runInput(tag, script, timeoutMs);
  const ready = isRepeatable ? await nextShellOf(connection, settings).take() : undefined;
  const shell = ready ?? await RemoteShell.open(connection, input, settings, timeoutMs + GRACE_MS);
  if (!(shell instanceof RemoteShell)) return shell;
  const reader = new AnswerReader(tag, settings.maxOutput, parts);
  const begun = performance.now();
  const asked = shell.ask(reader, input.bytes, timeoutMs + GRACE_MS);
  shell.channel.end();
  const answer = await asked;
  if ("kind" in answer) {
    if (ready === undefined || reader.heard().begun) return withoutAnswer(answer, reader.heard(), settings);
    // The shell or its connection may have ended while it waited.
    return performance.now() - begun < timeoutMs
      ? await runScript(connection, script, timeoutMs, settings)
      : notStarted(connection, "no answer");
  }
  shell.channel.abandon("it was answered"); // a daemon that the script started may keep the channel open
  return replyOf(answer, begun, timeoutMs, settings);
}

/** Converts an answer to a reply. `begun`: when the script was sent. */
export function replyOf(
  answer: ReplyStreams,
  begun: number,
  timeoutMs: number,
  settings: Pick<ExecSettings, "maxOutput">,
): Reply {
  const { code, stdout, stderr } = answer;
  if (answer.late) return { kind: "timedOut", stdout: new Uint8Array(), stderr };
  if (answer.tooLong) return lost(`it wrote more than ${settings.maxOutput} bytes, which were not kept`);
  return timedOut(code, begun, timeoutMs)
    ? { kind: "timedOut", stdout, stderr }
    : { kind: "exited", code, stdout, stderr };
}

/** Interprets the exit of a program that has sent no answer. */
export function withoutAnswer(
  ending: CommandEnd,
  heard: Pick<PartialAnswer, "stdout" | "stderr"> & Partial<PartialAnswer>,
  settings: ExecSettings,
): Reply | Trouble {
  if (ending.kind === "lost") return ending;
  // The wrapper always reports the script's exit code, unless it was killed. The script may still be running then.
  if (heard.begun) return lost("its output was cut off");
  const said = new TextDecoder().decode(heard.stderr).trim();
  if (settings.become && /\bsudo\b/.test(said)) {
    return {
      code: "becomeRefused",
      detail: said,
      unblock: sudoAdvice(said),
    };
  }
  if (heard.begun !== false) {
    return { kind: "exited", code: ending.code, stdout: heard.stdout, stderr: heard.stderr };
  }
  const words = lastLines(new TextDecoder().decode(heard.stdout)) || lastLines(said);
  return {
    code: "authRefused",
    detail: "the login works, but the session runs no commands. " +
      (words === "" ? `It ends with exit code ${ending.code}` : `It says: ${words}`),
    unblock:
      "specify a user that has a login shell in `ssh.user`, and set `ssh.become: sudo` if that user is not root. If the " +
      "user already has a login shell, check that its shell startup files do not exit or read standard input",
  };
}

/** With I/O logging, sudo would store every snapshot and script that passes through it, unencrypted (sudoers(5)). */
export function sudoAdvice(said: string): string {
  const write = (lines: string): string => `printf '%s\\n' ${lines} | sudo tee -a /etc/sudoers.d/quorate`;
  // In double quotes, an interactive bash would expand the exclamation marks.
  const line = `"Defaults:$USER "'!requiretty, !log_input, !log_output'`;
  // sudo-rs lacks these settings, and would report the line at every call.
  const ifKnown = `echo ${line} | sudo visudo -cf - >/dev/null 2>&1 && ${write(line)}`;
  return /must have a tty/.test(said)
    ? "let this user run sudo without a terminal, or log in as root. Run this command in a shell of this user there: " +
      write(line)
    : "let this user run sh as root without a password, or log in as root. To allow passwordless sudo, run this command in a shell " +
      `of this user there: ${write('"$USER ALL=(ALL) NOPASSWD: ALL"')}; ${ifKnown}`;
}

/** The message of a forced command or nologin(8). A shell may print a greeting before it. */
const lastLines = (text: string): string =>
  text.split("\n").map((line) => line.trim()).filter(Boolean).slice(-3).join(" ");

/** Why a command could not be started. */
export function notStarted(connection: Connection, thrown: unknown): Trouble {
  const said = connection.gone ?? messageOf(thrown);
  return {
    code: "unreachable",
    detail: `the connection to ${connection.name} is open, but accepts no command: ${said}`,
    unblock: "see what sshd logs there (journalctl -u ssh), and MaxSessions in its sshd_config",
  };
}
