/**
 * The writing client of etcd: `deno run -A etcd.ts PAUSE_MS URL…`. It speaks gRPC, because etcd's JSON gateway refuses the users of
 * certificates. `WRITER_TLS` names a folder with ca.crt, client.crt and client.key, and `WRITER_PASSWORD` is that of root.
 *
 * Standard output has the lines that ../writer.ts describes. With `WRITER_REGISTER`, standard error has one `Operation` a line,
 * as JSON: the history of a register that is written and read through all hosts in turn.
 *
 * @module
 */
import type { Operation } from "../../explore/linear.ts";

const REGISTER_PAUSE_MS = 400;
/**
 * The timeouts of a call. The first attempts are short, to get past a dead host. Later attempts allow for a
 * slow disk or a busy machine.
 */
const ANSWER_MS = { first: 1_000, later: 4_000 };

const [pauseMs, ...urls] = Deno.args;
const tls = Deno.env.get("WRITER_TLS");
const password = Deno.env.get("WRITER_PASSWORD");
const read = (name: string): string => Deno.readTextFileSync(`${tls}/${name}`);
const connect = (): Deno.HttpClient =>
  Deno.createHttpClient({
    http1: false,
    http2: true,
    ...tls && { caCerts: [read("ca.crt")], cert: read("client.crt"), key: read("client.key") },
  });
const sessions = new Map<string, { readonly client: Deno.HttpClient; token?: string }>();

/** A gRPC message whose fields 1, 2, … are these short ASCII texts. */
function message(texts: readonly string[]): Uint8Array<ArrayBuffer> {
  const bytes = texts.flatMap((
    text,
    at,
  ) => [(at + 1) << 3 | 2, text.length, ...new TextEncoder().encode(text)]);
  return new Uint8Array([0, 0, 0, 0, bytes.length, ...bytes]);
}

/** Returns the bytes of a protobuf field. etcd's answers contain only varints and length-delimited fields. */
function field(bytes: Uint8Array, number: number): Uint8Array | undefined {
  let at = 0;
  const varint = (): number => {
    let value = 0;
    for (let scale = 1, byte = 128; byte >= 128; scale *= 128) {
      value += ((byte = bytes[at++] ?? 0) & 127) * scale;
    }
    return value;
  };
  while (at < bytes.length) {
    const tag = varint();
    const length = varint();
    if ((tag & 7) !== 2) continue;
    if (tag >> 3 === number) return bytes.subarray(at, at + length);
    at += length;
  }
}

/**
 * Makes a gRPC call. Returns the response, or undefined after any error. The connection of a failed call is
 * not reused.
 */
async function call(url: string, method: string, texts: readonly string[], ms: number) {
  const session = sessions.get(url) ?? { client: connect() };
  sessions.set(url, session);
  const post = async (method: string, texts: readonly string[]): Promise<Uint8Array> => {
    const answer = await fetch(`${url}/etcdserverpb.${method}`, {
      method: "POST",
      headers: {
        "content-type": "application/grpc",
        te: "trailers",
        ...session.token && { token: session.token },
      },
      body: message(texts),
      client: session.client,
      // Each call has its own timeout. A login is a write too, and one timeout for both calls would make a
      // slow cluster look stopped.
      signal: AbortSignal.timeout(ms),
    });
    const bytes = (await answer.bytes()).subarray(5);
    if (!answer.ok || field(bytes, 1) === undefined) throw new Error("etcd has refused the call");
    return bytes;
  };
  try {
    if (password !== undefined) {
      session.token ??= new TextDecoder().decode(
        field(await post("Auth/Authenticate", ["root", password]), 2),
      );
    }
    return await post(method, texts);
  } catch {
    if (sessions.get(url) === session) {
      sessions.delete(url);
      session.client.close();
    }
    return undefined;
  }
}

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const urlAt = (turn: number): string => urls[turn % urls.length] ?? "";

async function writeKeys(): Promise<never> {
  // A second writer must not repeat the keys of the first, or one's write would hide the loss of the other's.
  for (let number = Date.now() * 1_000, turn = 0, failures = 0;; await sleep(Number(pauseMs))) {
    const key = `writer/${number}`;
    const ms = failures < 2 * urls.length ? ANSWER_MS.first : ANSWER_MS.later;
    const isAcknowledged = await call(urlAt(turn), "KV/Put", [key, `${number}`], ms) !== undefined;
    console.log(`${isAcknowledged ? key : "-"} ${Date.now()}`);
    if (isAcknowledged) [number, failures] = [number + 1, 0];
    else [turn, failures] = [turn + 1, failures + 1];
  }
}

async function useRegister(): Promise<never> {
  const record = (operation: Operation) => console.error(JSON.stringify(operation));
  for (let turn = 0;; turn++, await sleep(REGISTER_PAUSE_MS)) {
    const start = performance.now();
    const url = urlAt(turn);
    // Every fifth operation is a write. Five is coprime with the number of hosts, so every host gets writes.
    if (turn % 5 === 0) {
      const answer = await call(url, "KV/Put", ["register", `${turn}`], ANSWER_MS.first);
      record({ start, end: answer === undefined ? null : performance.now(), does: { put: `${turn}` } });
      continue;
    }
    const answer = await call(url, "KV/Range", ["register"], ANSWER_MS.first);
    if (answer === undefined) continue;
    const found = field(answer, 2);
    const get = found === undefined ? null : new TextDecoder().decode(field(found, 5));
    record({ start, end: performance.now(), does: { get } });
  }
}

await Promise.all([writeKeys(), Deno.env.has("WRITER_REGISTER") && useRegister()]);
