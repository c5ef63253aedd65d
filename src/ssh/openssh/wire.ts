/**
 * Encodes the messages of the SSH connection protocol (RFC 4254) that commands need.
 *
 * @module
 */
import { Buffer } from "node:buffer";

/** Types of messages. */
export const MESSAGE = {
  open: 90,
  opened: 91,
  refused: 92,
  window: 93,
  data: 94,
  extended: 95,
  eof: 96,
  close: 97,
  request: 98,
  success: 99,
  failure: 100,
} as const;

export function uint32(value: number): Uint8Array {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/** A string of the protocol: its length, then its bytes. */
export function field(content: string | Uint8Array): Uint8Array {
  const bytes = Buffer.from(content);
  return Buffer.concat([uint32(bytes.length), bytes]);
}

/** The bytes of the string that begins at `at`. */
export const fieldAt = (message: Buffer, at: number): Buffer =>
  message.subarray(at + 4, at + 4 + message.readUInt32BE(at));
