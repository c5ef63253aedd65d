/**
 * Runs one command over a connection of the system's `ssh`, with the SSH connection protocol (RFC 4254, sections 5 and 6).
 *
 * @module
 */
import type { Buffer } from "node:buffer";
import { signalCode } from "../builtin/channel.ts";
import type { Channel, CommandEnd, OutputSink } from "../client.ts";
import { field, fieldAt, MESSAGE, uint32 } from "./wire.ts";

/** The receive window and the largest message, in bytes. OpenSSH uses the same values. */
const WINDOW = 2 * 1024 * 1024;
const PACKET = 32 * 1024;

type Send = (type: number, ...fields: readonly Uint8Array[]) => void;

export class MuxChannel implements Channel {
  readonly ended: Promise<CommandEnd>;
  /** Resolves when the server has refused or closed the session. Until then it counts for `MaxSessions`. */
  readonly released: Promise<"refused" | "closed">;
  readonly #release: (how: "refused" | "closed") => void;
  readonly #settle: (ending: CommandEnd) => void;
  readonly #begun = Promise.withResolvers<void>();
  readonly #command: string;
  readonly #receiver: OutputSink;
  readonly #send: Send;
  /** The server's id of this channel, once it is open. */
  #remote: number | undefined;
  #closeSent = false;
  /** How many bytes the server accepts now, and how many in one message. */
  #remoteWindow = 0;
  #maxPacket = 0;
  readonly #outbox: Uint8Array[] = [];
  #state: "open" | "ending" | "ended" | "closed" = "open";
  /** Output that is not delivered yet. Nothing is delivered before the first `write`. */
  readonly #inbox: { readonly isError: boolean; readonly piece: Uint8Array }[] = [];
  #listening = false;
  #taking = false;
  #taken = 0;
  #readToEnd = false;
  #code: number | undefined;
  /** Why the command has no exit code. It is set once no further message can arrive. */
  #over: string | undefined;

  /** `id`: our id of this channel, which the server's messages carry. */
  constructor(id: number, command: string, receiver: OutputSink, send: Send) {
    const ended = Promise.withResolvers<CommandEnd>();
    this.ended = ended.promise;
    this.#settle = ended.resolve;
    const released = Promise.withResolvers<"refused" | "closed">();
    this.released = released.promise;
    this.#release = released.resolve;
    this.#command = command;
    this.#receiver = receiver;
    this.#send = send;
    send(MESSAGE.open, field("session"), uint32(id), uint32(WINDOW), uint32(PACKET));
  }

  /** Resolves when the command runs; rejects if the server does not start it, or not in time. */
  async begun(timeoutMs: number): Promise<this> {
    const late = `no answer within ${Math.round(timeoutMs / 1000)} s`;
    const timer = setTimeout(() => this.#begun.reject(new Error(late)), timeoutMs);
    try {
      await this.#begun.promise;
      return this;
    } catch (thrown) {
      this.abandon("it was not started");
      throw thrown;
    } finally {
      clearTimeout(timer);
    }
  }

  write(bytes: Uint8Array): void {
    if (bytes.length > 0) this.#outbox.push(bytes);
    this.#flush();
    this.#listening = true;
    this.#deliver();
  }

  end(): void {
    if (this.#state === "open") this.#state = "ending";
    this.#flush();
  }

  abandon(detail: string): void {
    this.#settle({ kind: "lost", detail });
    this.#inbox.length = this.#outbox.length = 0;
    this.#close();
  }

  /** The connection is gone. */
  lose(detail: string): void {
    this.#state = "closed";
    // If the whole output has arrived, the exit code still counts.
    if (!this.#readToEnd) this.#code = undefined;
    this.#finish(detail);
  }

  /** Handles a message of the server; `message` begins after the id. */
  take(type: number, message: Buffer): void {
    switch (type) {
      case MESSAGE.opened:
        this.#remote = message.readUInt32BE(0);
        this.#remoteWindow = message.readUInt32BE(4);
        this.#maxPacket = message.readUInt32BE(8);
        if (this.#state === "closed") return this.#sendMessage(MESSAGE.close); // the channel was abandoned in the meantime
        return this.#sendMessage(MESSAGE.request, field("exec"), Uint8Array.of(1), field(this.#command));
      case MESSAGE.refused:
        this.#release("refused");
        return this.#begun.reject(new Error(`it opens no session: ${fieldAt(message, 4)}`));
      case MESSAGE.success:
        return this.#begun.resolve();
      case MESSAGE.failure:
        return this.#begun.reject(new Error("it starts no command"));
      case MESSAGE.window:
        this.#remoteWindow += message.readUInt32BE(0);
        return this.#flush();
      case MESSAGE.data:
        return this.#receive(false, fieldAt(message, 0));
      case MESSAGE.extended:
        return this.#receive(true, fieldAt(message, 4));
      case MESSAGE.eof:
        this.#readToEnd = true;
        return;
      case MESSAGE.request:
        return this.#handleRequest(message);
      case MESSAGE.close:
        this.#close();
        this.#finish("it ended without an exit status");
    }
  }

  #handleRequest(message: Buffer): void {
    const name = fieldAt(message, 0);
    const after = 4 + name.length;
    if (`${name}` === "exit-status") this.#code = message.readUInt32BE(after + 1);
    else if (`${name}` === "exit-signal") this.#code = signalCode(`SIG${fieldAt(message, after + 1)}`);
    // A keepalive request of the server (ClientAliveInterval) needs a reply.
    else if (message.readUInt8(after) !== 0) this.#sendMessage(MESSAGE.failure);
  }

  #receive(isError: boolean, piece: Uint8Array): void {
    if (this.#state === "closed") return;
    this.#inbox.push({ isError, piece });
    this.#deliver();
  }

  #deliver(): void {
    while (this.#listening && !this.#taking) {
      const next = this.#inbox.shift();
      if (next === undefined) break;
      const { isError, piece } = next;
      const pending = isError ? this.#receiver.stderr(piece) : this.#receiver.stdout(piece);
      if (pending === undefined) this.#adjustWindow(piece.length);
      else {
        this.#taking = true;
        pending.then(() => {
          this.#taking = false;
          this.#adjustWindow(piece.length);
          this.#deliver();
        }, () => this.abandon("its output was not wanted any more"));
      }
    }
    if (this.#over === undefined || !this.#listening || this.#taking) return;
    this.#settle(
      this.#code === undefined ? { kind: "lost", detail: this.#over } : { kind: "exited", code: this.#code },
    );
  }

  #adjustWindow(taken: number): void {
    this.#taken += taken;
    if (this.#taken < WINDOW / 2) return;
    this.#sendMessage(MESSAGE.window, uint32(this.#taken));
    this.#taken = 0;
  }

  #finish(otherwise: string): void {
    this.#release("closed");
    this.#begun.reject(new Error(otherwise));
    this.#over ??= otherwise;
    this.#deliver();
  }

  #flush(): void {
    for (
      let piece = this.#outbox[0];
      piece !== undefined && this.#remoteWindow > 0;
      piece = this.#outbox[0]
    ) {
      const size = Math.min(piece.length, this.#remoteWindow, this.#maxPacket);
      this.#sendMessage(MESSAGE.data, field(piece.subarray(0, size)));
      this.#remoteWindow -= size;
      if (size === piece.length) this.#outbox.shift();
      else this.#outbox[0] = piece.subarray(size);
    }
    if (this.#state !== "ending" || this.#outbox.length > 0) return;
    this.#state = "ended";
    this.#sendMessage(MESSAGE.eof);
  }

  #close(): void {
    if (this.#state === "closed") return;
    this.#state = "closed";
    this.#sendMessage(MESSAGE.close);
  }

  /** No message may follow `close`: OpenSSH's server closes the connection if it gets a message for an unknown channel. */
  #sendMessage(type: number, ...fields: readonly Uint8Array[]): void {
    if (this.#remote === undefined || this.#closeSent) return;
    this.#closeSent = type === MESSAGE.close;
    this.#send(type, uint32(this.#remote), ...fields);
  }
}
