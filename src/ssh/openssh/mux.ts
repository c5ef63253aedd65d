/**
 * Runs commands over a connection of the system's `ssh`, without a process for each. The control socket of that `ssh`
 * forwards the messages of SSH's connection protocol (PROTOCOL.mux of OpenSSH, "proxy mode", since 7.4).
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { connect, type Socket } from "node:net";
import type { OutputSink } from "../client.ts";
import { MuxChannel } from "./mux_channel.ts";
import { MESSAGE, uint32 } from "./wire.ts";

/** The messages of the control socket's handshake. */
const HELLO = 1;
const VERSION = 4;
const PROXY = 0x1000000f;
const IS_PROXY = 0x8000000f;

/** The control socket of one connection, which all commands share. */
export class Mux {
  readonly #socket: Socket;
  readonly #whyGone: () => Promise<string | undefined>;
  readonly #channels = new Map<number, MuxChannel>();
  #count = 0;
  #held: Buffer = Buffer.alloc(0);
  #isProxy = false;
  #over: string | undefined;

  /** `whyGone` gives the reason why the connection ended. It is called once the socket is closed. */
  constructor(path: string, whyGone: () => Promise<string | undefined>) {
    this.#whyGone = whyGone;
    this.#socket = connect(path);
    this.#socket.on("data", (piece: Uint8Array) => this.#take(piece));
    this.#socket.on("error", (error: Error) => this.#over ??= error.message);
    this.#socket.on("close", () => this.#end());
    this.#send(uint32(HELLO), uint32(VERSION));
    this.#send(uint32(PROXY), uint32(0));
  }

  /** It accepts no further command. */
  get over(): boolean {
    return this.#over !== undefined;
  }

  /** Asks the server to start a command. */
  exec(command: string, receiver: OutputSink): MuxChannel {
    const id = this.#count++;
    // The second byte is the message's type; the first would be the length of its padding.
    const send = (type: number, ...fields: readonly Uint8Array[]) =>
      this.#send(Uint8Array.of(0, type), ...fields);
    const channel = new MuxChannel(id, command, receiver, send);
    this.#channels.set(id, channel);
    return channel;
  }

  close(): void {
    this.#socket.destroy();
  }

  #send(...fields: readonly Uint8Array[]): void {
    const length = fields.reduce((sum, field) => sum + field.length, 0);
    this.#socket.write(Buffer.concat([uint32(length), ...fields]));
  }

  #take(piece: Uint8Array): void {
    let bytes = this.#held.length === 0
      ? Buffer.from(piece.buffer, piece.byteOffset, piece.length)
      : Buffer.concat([this.#held, piece]);
    while (bytes.length >= 4 && bytes.length >= 4 + bytes.readUInt32BE(0)) {
      const end = 4 + bytes.readUInt32BE(0);
      this.#read(bytes.subarray(4, end));
      bytes = bytes.subarray(end);
    }
    this.#held = bytes;
  }

  #read(message: Buffer): void {
    if (this.#isProxy) {
      const [type, id] = [message.readUInt8(1), message.readUInt32BE(2)];
      this.#channels.get(id)?.take(type, message.subarray(6));
      if (type === MESSAGE.close || type === MESSAGE.refused) this.#channels.delete(id);
      return;
    }
    const type = message.readUInt32BE(0);
    this.#isProxy = type === IS_PROXY;
    if (this.#isProxy || type === HELLO) return;
    this.#over = "the OpenSSH client on this machine is older than 7.4";
    this.close();
  }

  async #end(): Promise<void> {
    const over = this.#over ??= "its socket was closed";
    const detail = await this.#whyGone() ?? over;
    this.#channels.forEach((channel) => channel.lose(detail));
    this.#channels.clear();
  }
}
