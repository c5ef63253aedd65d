/**
 * Asks an agent for its keys. ssh2 does so as well, but leaves out those that it cannot use.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { connect } from "node:net";
import { keyTypeOf } from "./known_hosts.ts";

/** A public key that an agent has, in wire form. */
export interface AgentKey {
  readonly type: string;
  readonly blob: Uint8Array;
}

/** SSH_AGENTC_REQUEST_IDENTITIES with its length. */
const LIST = Uint8Array.of(0, 0, 0, 1, 11);
const ANSWER = 12;
const ANSWER_MS = 2_000;

/** The keys of the agent at a socket; undefined if it does not answer. A locked agent has none. */
export function agentKeys(socket: string): Promise<readonly AgentKey[] | undefined> {
  return new Promise((resolve) => {
    const agent = connect(socket);
    let heard = Buffer.alloc(0);
    const done = (keys: readonly AgentKey[] | undefined) => {
      clearTimeout(timer);
      agent.destroy();
      resolve(keys);
    };
    const timer = setTimeout(done, ANSWER_MS, undefined);
    agent.on("error", () => done(undefined));
    agent.on("close", () => done(undefined));
    agent.on("data", (piece: Uint8Array) => {
      heard = Buffer.concat([heard, piece]);
      if (heard.length >= 4 && heard.length >= 4 + heard.readUInt32BE(0)) done(parse(heard));
    });
    agent.write(LIST);
  });
}

/** Reads an answer: a count, and for each key its bytes and a comment. One that is cut short is none. */
function parse(answer: Buffer): readonly AgentKey[] | undefined {
  if (answer[4] !== ANSWER) return undefined;
  const keys: AgentKey[] = [];
  let at = 9;
  const field = (): Buffer => {
    const from = at + 4;
    at = from + answer.readUInt32BE(at);
    return answer.subarray(from, at);
  };
  try {
    for (let left = answer.readUInt32BE(5); left > 0 && at < answer.length; left--) {
      const blob = new Uint8Array(field());
      field();
      keys.push({ type: keyTypeOf(blob) ?? "", blob });
    }
    return keys;
  } catch (thrown) {
    if (thrown instanceof RangeError) return undefined;
    throw thrown;
  }
}
