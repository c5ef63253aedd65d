/**
 * The interfaces through which the engine runs shell scripts on nodes. `src/ssh` implements them for real hosts, and
 * `src/sim` for simulated ones.
 *
 * @module
 */
import type { AdviceText } from "../advice/advice_text.ts";

/** Why no command could be sent to a node. `detail` is the error text for the operator; `unblock` says what to do. */
export interface Trouble {
  readonly code:
    | "unreachable" // no route, refused, timed out while connecting, name not found
    | "hostKeyUnknown"
    | "hostKeyChanged"
    | "hostKeyRevoked"
    | "authRefused"
    | "keyUnusable" // a key file that is missing, unreadable, of an unsupported kind, or needs a passphrase
    | "becomeRefused"; // sudo asks for a password, or the user may not use sudo
  readonly detail: string;
  readonly unblock: string;
  /** Despite `unreachable`, the host has answered, if only by rejecting the connection. It changes only the advice. */
  readonly hasAnswered?: true;
}

/** The result of one script on one node. A `Fleet` returns failures, and does not throw them. */
export type Reply = Outcome & {
  /** Set if this is the result of the command on another node that supplies the step's input. */
  readonly of?: { readonly on: string; readonly text: string };
};
type Outcome =
  /** The script ran to its end. The output is byte-exact. */
  | {
    readonly kind: "exited";
    readonly code: number;
    readonly stdout: Uint8Array;
    readonly stderr: Uint8Array;
    /**
     * Set if the failure is on the management node, and not on the target node. It says what the operator has to do
     * there.
     */
    readonly here?: AdviceText;
  }
  /** The script was killed on the node when its deadline passed. */
  | { readonly kind: "timedOut"; readonly stdout: Uint8Array; readonly stderr: Uint8Array }
  /** Nothing was sent: the node was not touched. */
  | { readonly kind: "unreachable"; readonly trouble: Trouble }
  /**
   * The connection was lost after the script was sent, so it is unknown whether the script ran. The node must be
   * checked before the next decision (S13).
   */
  | { readonly kind: "lost"; readonly detail: string };

/**
 * The step that a script belongs to, and the step's declared effect. A simulated node applies that effect if it does
 * not know the command.
 */
export interface About {
  readonly step: string;
  readonly effect: { readonly does: string };
}

/** What a node writes to its system log before and after a script. */
export interface SystemLogEntry {
  /** The fields of both lines, without control characters. */
  readonly text: string;
  /** An earlier script of this step has written the first line. */
  readonly isContinued?: boolean;
  /** The exit code after which the step goes on with another script, so that this one writes no result. */
  readonly unfinishedCode?: number;
}

/** A shell on a node that holds a lock for as long as its connection lives (S20). */
export interface Session {
  readonly node: string;
  /** The line in the lock file before this session took it; empty if there was none. */
  readonly found: string;
  /** False as soon as the connection is known to be lost. Another manager may then hold the lock. */
  readonly held: boolean;
  /**
   * Runs a script as a child of the session that holds the lock. The script does not start later than `notAfterMs` from
   * now, measured on the node's clock, so a delayed command does nothing (S16). The reply is then `timedOut`.
   */
  run(
    script: string,
    options: {
      readonly timeoutMs: number;
      readonly notAfterMs?: number;
      readonly about?: About;
      readonly log?: SystemLogEntry;
      /** The maximum number of output bytes to keep. It overrides the fleet's limit. */
      readonly maxOutput?: number;
    },
  ): Promise<Reply>;
  /**
   * Whether the agent that holds the lock has answered within the last `withinMs`, or answers now. The agent keeps the lock
   * much longer than that after its last contact.
   */
  alive(withinMs: number): Promise<boolean>;
  close(): Promise<void>;
}

export type SessionReply =
  | { readonly kind: "held"; readonly session: Session }
  /** Another process holds the lock. `holder` is the line that it wrote into the lock file ("host:pid since …"), or "". */
  | {
    readonly kind: "busy";
    readonly holder: string;
    /** The holder is other work of this process, whose session is still connected. */
    readonly isInUseHere?: boolean;
  }
  | { readonly kind: "failed"; readonly reply: Reply };

export interface RunOptions {
  readonly timeoutMs: number;
  /** The script only waits for an event, so it does not count towards the limit of scripts on one node. */
  readonly isIdle?: boolean;
  /** It is safe to send the script twice, so it can use a shell that was started in advance. */
  readonly isRepeatable?: boolean;
  /** Set for a step that runs without a lock. */
  readonly about?: About;
  readonly log?: SystemLogEntry;
}

/** A long-lived shell on a node that answers each line of input with one line of output. */
export interface Dialog {
  /** Sends one line, and waits for the answer without a deadline; undefined if the shell is gone. One question at a time. */
  ask(line: string): Promise<string | undefined>;
  close(): void;
}

/** All nodes of a config. Each node gets one connection at its first use, which stays open until `close`. */
export interface Fleet {
  /** Clears the cached host keys and failed name lookups. Open connections stay open. */
  renew?(): void;
  /** Runs a POSIX sh script on a node as root. The script is sent on standard input. */
  run(node: string, script: string, options: RunOptions): Promise<Reply>;
  /** Opens a shell on a node that holds `flock` on `lockPath` (made if missing) without waiting for it. */
  lock(node: string, lockPath: string): Promise<SessionReply>;
  /**
   * Reads a file on a node as root, and passes it to `sink` in pieces. Resolves when `sink` has processed every piece.
   * A piece is valid only until `sink` is done with it. `isLarge`: use a separate connection for the transfer.
   */
  fetch(
    node: string,
    path: string,
    sink: (piece: Uint8Array) => void | Promise<void>,
    options: { readonly timeoutMs: number; readonly isLarge?: boolean },
  ): Promise<Reply>;
  /**
   * Opens a shell on a node, as root, for frequent questions that change nothing. The script defines the function `answer`, which
   * gets a question and sets `$said` to one line. Undefined if the node cannot be reached.
   */
  converse?(node: string, script: string): Promise<Dialog | undefined>;
  /** The size of a file on a node in bytes; undefined if it cannot be read. */
  sizeOf?(node: string, path: string): Promise<number | undefined>;
  /** Streams a large file to a node as root. Undefined if that is not possible; then nothing was sent. */
  upload?(
    node: string,
    path: string,
    pieces: AsyncIterable<Uint8Array>,
    options: { readonly timeoutMs: number },
  ): Promise<Reply | undefined>;
  close(): Promise<void>;
}

/** From this file size on, a separate connection saves more time than its login costs. */
export const LARGE_FILE = 32 * 1024 ** 2;
