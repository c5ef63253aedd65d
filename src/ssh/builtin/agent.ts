/**
 * Lists the keys of an SSH agent. ssh2 can list them too, but omits the keys that it cannot use.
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

/** The request SSH_AGENTC_REQUEST_IDENTITIES, preceded by its length. */
const LIST = Uint8Array.of(0, 0, 0, 1, 11);
const ANSWER = 12;
const ANSWER_MS = 2_000;

/** The keys of the agent at a socket; undefined if it does not answer. A locked agent has none. */
export function agentKeys(socket: string): Promise<readonly AgentKey[] | undefined> {
  return new Promise((resolve) => {
    const agent = connect(socket);
    let received = Buffer.alloc(0);
    const done = (keys: readonly AgentKey[] | undefined) => {
      clearTimeout(timer);
      agent.destroy();
      resolve(keys);
    };
    const timer = setTimeout(done, ANSWER_MS, undefined);
    agent.on("error", () => done(undefined));
    agent.on("close", () => done(undefined));
    agent.on("data", (piece: Uint8Array) => {
      received = Buffer.concat([received, piece]);
      if (received.length >= 4 && received.length >= 4 + received.readUInt32BE(0)) done(parse(received));
    });
    agent.write(LIST);
  });
}

/** Parses the reply: a count, and then each key with its comment. Undefined if the reply is truncated. */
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
