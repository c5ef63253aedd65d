/**
 * The program of witness.ts. It works on all lines of its input at the same time, and answers each with its ID and the time of day
 * at which it was done: `ID serves SERVICE ADDRESS` and `ID fill SERVICE ADDRESS FROM TO`.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import process from "node:process";
import { createInterface } from "node:readline";
import pTimeout from "p-timeout";
import { createRequest, EXISTS, GET_DATA, inSession, int, talk, text } from "./zookeeper_wire.ts";

const VALUE = 250_000;
const [READ_MS, WRITE_MS] = [1_000, 30_000];

/** A call to etcd's JSON gateway; whether it has succeeded. */
async function etcdCall(host: string, call: string, request: object, timeoutMs: number): Promise<boolean> {
  const answer = await fetch(`http://${host}:2379/v3/kv/${call}`, {
    method: "POST",
    body: JSON.stringify(request),
    signal: AbortSignal.timeout(timeoutMs),
  });
  return (await answer.json()).header !== undefined;
}

interface Client {
  serves(host: string): Promise<boolean>;
  put(host: string, key: string, value: Buffer): Promise<boolean>;
}

const clients: Readonly<Record<string, Client>> = {
  etcd: {
    // A learner refuses a linearizable read.
    serves: (host) => etcdCall(host, "range", { key: btoa("witness") }, READ_MS),
    put: (host, key, value) =>
      etcdCall(host, "put", { key: btoa(key), value: value.toString("base64") }, WRITE_MS),
  },
  zookeeper: {
    // A server that is not in the list of servers also reports itself as a follower.
    serves: async (host) =>
      /^Mode: (follower|leader)$/m.test(await talk(host, Buffer.from("srvr"), READ_MS)) &&
      (await inSession(host, READ_MS, [int(GET_DATA), text("/zookeeper/config"), Uint8Array.of(0)]))
        .includes(`=${host}:2888:3888:participant`),
    async put(host, key, value) {
      const path = text(`/${key}`);
      const create = createRequest(`/${key}`, value);
      // The answer to `exists` has the length of the znode's data.
      const said = await inSession(host, WRITE_MS, create, [int(EXISTS), path, Uint8Array.of(0)]);
      return said.includes(Buffer.from(int(value.length)).toString("latin1"));
    },
  },
};

/** An error means that the member does not listen yet. An attempt that outlasts its own timeouts is given up. */
async function until(succeeds: () => Promise<boolean>, timeoutMs: number): Promise<void> {
  while (!await pTimeout(succeeds(), { milliseconds: 3 * timeoutMs }).catch(() => false)) {
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

async function answer(line: string): Promise<void> {
  const [id, verb, service = "", host = "", from, to] = line.split(" ");
  const client = clients[service];
  if (client === undefined) throw new TypeError(`There is no client for "${service}"`);
  if (verb === "serves") await until(() => client.serves(host), READ_MS);
  for (let bytes = 1e6 * Number(from); bytes < 1e6 * Number(to); bytes += VALUE) {
    await until(() => client.put(host, `large-${bytes}`, randomBytes(VALUE)), WRITE_MS);
  }
  console.log(`${id} ${Date.now()}`);
}

for await (const line of createInterface({ input: process.stdin })) void answer(line);
