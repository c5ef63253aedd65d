/**
 * Runs one command over an ssh2 channel, with binary input and output.
 *
 * @module
 */
import { constants } from "node:os";
// @ts-types="@types/ssh2"
import type { ClientChannel } from "ssh2";
import type { Channel, CommandEnd, OutputSink } from "../client.ts";

/** The exit status of a command. Create it as soon as the command starts, or the status may be missed. */
export class ExitStatus {
  code: number | undefined;

  constructor(channel: ClientChannel) {
    channel.on("exit", (status: number | null, signal?: string) => this.code = status ?? signalCode(signal));
  }
}

/** Wraps an ssh2 channel. `onGone` registers a listener for the loss of the connection, and returns a function that removes it. */
export function channelOf(
  channel: ClientChannel,
  status: ExitStatus,
  receiver: OutputSink,
  onGone: (listener: (detail: string) => void) => () => void,
): Channel {
  const ended = Promise.withResolvers<CommandEnd>();
  let readToEnd = false;
  const exited = (otherwise: string): CommandEnd =>
    status.code === undefined ? { kind: "lost", detail: otherwise } : { kind: "exited", code: status.code };
  const settle = (ending: CommandEnd) => {
    stopListening();
    ended.resolve(ending);
  };
  const abandon = (detail: string) => {
    settle({ kind: "lost", detail });
    channel.close();
    channel.resume(); // buffered output would keep the channel from closing
  };
  // A lost connection closes its channels without an error, but output may be missing.
  const stopListening = onGone((detail) => settle(readToEnd ? exited(detail) : { kind: "lost", detail }));
  channel.on("end", () => readToEnd = true);
  channel.on("close", () => settle(exited("it ended without an exit status")));
  channel.on("error", (error: Error) => abandon(error.message));
  channel.on("data", (piece: Uint8Array) => {
    const pending = receiver.stdout(piece);
    if (pending === undefined) return;
    channel.pause();
    pending.then(() => channel.resume(), () => abandon("its output was not wanted any more"));
  });
  // Both streams share one flow-control window, so an unread stream would block the other.
  channel.stderr.on("data", (piece: Uint8Array) => receiver.stderr(piece));
  return {
    ended: ended.promise,
    write: (bytes) => void channel.write(bytes),
    end: () => void channel.end(),
    abandon,
  };
}

/** The exit code that a shell reports for this signal. */
export function signalCode(signal: string | undefined): number {
  const found = Object.entries(constants.signals).find(([name]) => name === signal);
  return 128 + (found?.[1] ?? 0);
}
