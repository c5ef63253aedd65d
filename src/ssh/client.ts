/**
 * What an SSH client gives to the commands on a node. There are two: node-ssh (`builtin.ts`) and the system's `ssh`
 * (`openssh.ts`).
 *
 * @module
 */
import type { Reply } from "../model/fleet.ts";

/** How long connections live. */
export interface Life {
  /** Milliseconds between two signs of life; a peer that leaves out two of them is taken for dead at the third. */
  readonly keepaliveMs: number;
  /** Ends what is being opened. */
  readonly signal: AbortSignal;
}

/** A connection that came about. It is kept until `close`, or until it is `gone`. */
export interface Connection {
  /** Whom it leads to, for messages. */
  readonly name: string;
  /** Why the connection is no more. */
  readonly gone: string | undefined;
  /** Whether another command should go over another connection. */
  readonly full: boolean;
  /**
   * Starts a command. Rejects if the connection or the server does not take it, or not within `timeoutMs`. In that case
   * the node got no byte of its standard input.
   */
  exec(command: string, taker: Taker, timeoutMs: number): Promise<Channel>;
  /** Starts a command as a process of `ssh`, whose pipes carry its data. Only the system's `ssh` has this. */
  spawn?(command: string): Promise<Spawned>;
  close(): Promise<void>;
}

/** A command in a process of `ssh`. The exit code 255 means that the connection has failed. */
export interface Spawned {
  readonly process: Deno.ChildProcess;
  kill(): void;
}

/** Where the output goes. While a returned promise is pending, no more stdout is read. */
export interface Taker {
  stdout(piece: Uint8Array): void | Promise<void>;
  stderr(piece: Uint8Array): void;
}

/** A command that was started. */
export interface Channel {
  readonly ended: Promise<Ending>;
  write(bytes: Uint8Array): void;
  /** Ends its standard input. */
  end(): void;
  /** Closes the channel; a command that has not ended by now is lost. */
  abandon(detail: string): void;
}

/** How a command ended. `lost`: nobody can say, e.g. because the connection went away. */
export type Ending =
  | { readonly kind: "exited"; readonly code: number }
  | { readonly kind: "lost"; readonly detail: string };

/** A reply that nobody can trust. */
export const lost = (detail: string): Reply => ({ kind: "lost", detail });

/**
 * Whether `timeout` ended a command: by its exit code, and because as much time has passed, so that a script's own
 * exit code 124 is not mistaken for it.
 */
export function timedOut(code: number, begun: number, timeoutMs: number): boolean {
  return (code === 124 || code === 137) && performance.now() - begun >= timeoutMs;
}
