/**
 * The interface that both SSH clients implement: node-ssh (`builtin/`) and the system's `ssh` (`openssh/`).
 *
 * @module
 */
import type { Reply } from "../model/io/fleet.ts";

/** Decides when the connections of a fleet end. */
export interface ConnectionLifetime {
  /** The interval of keepalives. A peer that misses two of them counts as dead at the third. */
  readonly keepaliveMs: number;
  /** Aborts the connections that are being opened. */
  readonly signal: AbortSignal;
}

/** An established connection. It stays open until `close`, or until it is `gone`. */
export interface Connection {
  /** The remote host, for messages. */
  readonly name: string;
  /** Why the connection was lost or closed. Undefined while it is open. */
  readonly gone: string | undefined;
  /** It has no free session, so the next command needs another connection. */
  readonly full: boolean;
  /**
   * Starts a command. Rejects if the connection or the server does not accept the command within `timeoutMs`. In that case
   * the node has received no byte of the command's standard input.
   */
  exec(command: string, receiver: OutputSink, timeoutMs: number): Promise<Channel>;
  /** Starts a command as a process of `ssh`, whose pipes carry its data. Only the system's `ssh` has this. */
  spawn?(command: string): Promise<Spawned>;
  close(): Promise<void>;
}

/** A command in a process of `ssh`. The exit code 255 means that the connection has failed. */
export interface Spawned {
  readonly process: Deno.ChildProcess;
  kill(): void;
}

/** Receives the output of a command. While a returned promise is pending, no more stdout is read. */
export interface OutputSink {
  stdout(piece: Uint8Array): void | Promise<void>;
  stderr(piece: Uint8Array): void;
}

/** A command that was started. */
export interface Channel {
  readonly ended: Promise<CommandEnd>;
  write(bytes: Uint8Array): void;
  /** Ends its standard input. */
  end(): void;
  /** Closes the channel; a command that has not ended by now is lost. */
  abandon(detail: string): void;
}

/** How a command ended. `lost`: the result is unknown, for example because the connection dropped. */
export type CommandEnd =
  | { readonly kind: "exited"; readonly code: number }
  | { readonly kind: "lost"; readonly detail: string };

/** The reply for a command whose result is unknown. */
export const lost = (detail: string): Reply => ({ kind: "lost", detail });

/** Whether `timeout` has killed a command. A script may exit with 124 itself, so the elapsed time is checked too. */
export function timedOut(code: number, begun: number, timeoutMs: number): boolean {
  return (code === 124 || code === 137) && performance.now() - begun >= timeoutMs;
}
