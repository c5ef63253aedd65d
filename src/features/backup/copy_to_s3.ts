/**
 * Copies in an S3 bucket. Each request is signed with the SHA-256 and the MD5 of its body, so the server rejects a damaged part.
 *
 * @module
 */
import { AwsV4Signer } from "aws4fetch";
import { createHash } from "node:crypto";
import type { CopyTarget } from "../../model/backup_policy.ts";
import { reasonOf } from "../../state/state_error.ts";
import { blocks, type Sink } from "./chunks.ts";
import type { Destination } from "./copy_target.ts";
import { isManifest } from "./manifest.ts";
import { CLEAN_UP_MS } from "./time_limit.ts";
import { release, uncopied } from "./transfer_memory.ts";

/** S3 takes 10,000 parts, so a copy may have 48 GiB. */
const PART = 5 * 1024 ** 2;
const TRIES = 3;
/** A request fails if a part, or the next chunk of a download, takes longer. */
const STALL_MS = 120_000;
const IN_FLIGHT = 4;
/** After a slower part, parts are sent one at a time: on a slow link, several would all reach `STALL_MS`. */
const QUICK_MS = STALL_MS / IN_FLIGHT / 2;

type Body = Uint8Array<ArrayBuffer>;
type Query = Readonly<Record<string, string>>;

interface Call {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  readonly key: string;
  readonly query?: Query;
  readonly body?: Body;
  /** The offset of the only part to read. */
  readonly from?: number;
  /** Replaces the signal to stop. */
  readonly signal?: AbortSignal;
}

/** An error that a retry does not fix. */
class Rejected extends Error {
  constructor(message: string, readonly status: number) {
    super(message);
  }
}

export async function bucket(target: CopyTarget, stop?: AbortSignal): Promise<Destination> {
  const { hostname: name, pathname } = new URL(target.url);
  const prefix = `${decodeURIComponent(pathname).slice(1)}/`;
  // AWS's certificate covers only one label in front of its host name.
  const { pathStyle = target.endpoint !== undefined || name.includes(".") } = target;
  const { region = Deno.env.get("AWS_REGION") || "us-east-1" } = target;
  const { protocol, host } = new URL(target.endpoint ?? `https://s3.${region}.amazonaws.com`);
  const base = pathStyle ? `${protocol}//${host}/${name}/` : `${protocol}//${name}.${host}/`;
  const credentials = await credentialsOf(target);
  const client = Deno.createHttpClient(
    target.ca === undefined ? {} : { caCerts: [await readSetting(target.ca)] },
  );

  /** One attempt. `sink` gets the body of a successful answer. */
  async function send({ method, key, query, body, from, signal = stop }: Call, sink: Sink): Promise<Headers> {
    const { url, headers } = await new AwsV4Signer({
      ...credentials,
      method,
      region,
      service: "s3",
      url: `${base}${key.split("/").map(encodeURIComponent).join("/")}?${new URLSearchParams(query)}`,
      headers: {
        "x-amz-content-sha256": createHash("sha256").update(body ?? "").digest("hex"),
        // With Object Lock retention, AWS and B2 reject an object or a part without it. SeaweedFS 4.18 checks no other hash.
        ...body && { "content-md5": createHash("md5").update(body).digest("base64") },
        ...from !== undefined && { range: `bytes=${from}-${from + PART - 1}` },
      },
    }).sign();
    const stalled = new AbortController();
    const watch = () =>
      setTimeout(() => stalled.abort(new Error(`no answer in ${STALL_MS / 1000} s`)), STALL_MS);
    let timer = watch();
    try {
      const response = await fetch(url, {
        method,
        headers,
        body: body === undefined ? null : uncopied(body),
        client,
        signal: AbortSignal.any([stalled.signal, ...signal ? [signal] : []]),
        redirect: "manual",
      })
        .catch((error: Error) => {
          const why = error.cause instanceof Error ? error.cause.message : error.message;
          throw new Error(`cannot reach ${host}: ${why.replace(/^error sending request.*?\): /, "")}`);
        });
      if (!response.ok) throw await errorOf(response, host, region);
      for await (const chunk of response.body ?? []) {
        clearTimeout(timer);
        await sink(chunk);
        release(chunk);
        timer = watch();
      }
      return response.headers;
    } finally {
      clearTimeout(timer);
    }
  }

  async function retried<T>({ signal = stop }: Call, attempt: () => Promise<T>): Promise<T> {
    for (let tries = 1;; tries++) {
      try {
        return await attempt();
      } catch (error) {
        if (error instanceof Rejected || tries === TRIES || signal?.aborted) throw error;
        await new Promise((resolve) => setTimeout(resolve, 500 * tries));
      }
    }
  }

  const request = (call: Call) =>
    retried(call, async () => {
      const decoder = new TextDecoder();
      let text = "";
      const headers = await send(call, (chunk) => void (text += decoder.decode(chunk, { stream: true })));
      // The completion of an upload may fail after the status 200 was sent.
      if (text.includes("<Error>")) throw new Error(`${host} answered ${valuesOf("Code", text)[0]}`);
      return { headers, text };
    });

  /** Requests that run at the same time. The first failure cancels the others, and so does the disposal. */
  function inFlight<T>() {
    const cancel = new AbortController();
    const running: Promise<T>[] = [];
    return {
      signal: AbortSignal.any([cancel.signal, ...stop ? [stop] : []]),
      count: (): number => running.length,
      add(one: Promise<T>): void {
        running.push(one);
        one.catch((error) => cancel.abort(error));
      },
      /** The result of the oldest request, or the first failure of any. */
      oldest: (): Promise<T> =>
        (running.shift() ?? Promise.reject(new RangeError("no request is in flight"))).catch((error) => {
          throw cancel.signal.reason ?? error;
        }),
      async [Symbol.asyncDispose](): Promise<void> {
        cancel.abort();
        await Promise.allSettled(running);
      },
    };
  }

  /** Reads `length` bytes at `call.from` into the buffer. */
  const readPart = (call: Call, buffer: Body, length: number): Promise<Body> =>
    retried(call, async () => {
      let filled = 0;
      const wrongSize = () => new Error(`${host} did not send the ${length} bytes at offset ${call.from}`);
      await send(call, (chunk) => {
        if (filled + chunk.length > length) throw wrongSize();
        buffer.set(chunk, filled);
        filled += chunk.length;
      });
      if (filled < length) throw wrongSize();
      return buffer.subarray(0, length);
    });

  return {
    async list() {
      const keys: string[] = [];
      for (let page: Query | undefined = {}; page !== undefined;) {
        const { text } = await request({
          method: "GET",
          key: "",
          query: { "list-type": "2", prefix, ...page },
        });
        if (!text.includes("<ListBucketResult")) throw new Error(`${host} does not answer like an S3 server`);
        keys.push(...valuesOf("Key", text).map((key) => key.slice(prefix.length)));
        const [next] = valuesOf("NextContinuationToken", text);
        page = next ? { "continuation-token": next } : undefined;
      }
      return keys;
    },
    async write(file, chunks) {
      const key = prefix + file;
      const sent: string[] = [];
      let uploadId: string | undefined;
      let width = 1;
      try {
        await using parts = inFlight<string>();
        const put = async (query: Query, body: Body): Promise<string> => {
          const began = performance.now();
          const { headers } = await request({ method: "PUT", key, query, body, signal: parts.signal });
          width = performance.now() - began < QUICK_MS ? IN_FLIGHT : 1;
          return `<Part><PartNumber>${query.partNumber}</PartNumber><ETag>${
            headers.get("etag")
          }</ETag></Part>`;
        };
        for await (const { bytes, isLast } of blocks(chunks, PART, IN_FLIGHT)) {
          if (uploadId === undefined && isLast) {
            return void await request({ method: "PUT", key, body: bytes });
          }
          uploadId ??=
            valuesOf("UploadId", (await request({ method: "POST", key, query: { uploads: "" } })).text)[0] ??
              "";
          parts.add(put({ partNumber: `${sent.length + parts.count() + 1}`, uploadId }, bytes));
          // This also frees the buffer of the next block.
          while (parts.count() >= (isLast ? 1 : width)) sent.push(await parts.oldest());
        }
        const body = new TextEncoder().encode(
          `<CompleteMultipartUpload>${sent.join("")}</CompleteMultipartUpload>`,
        );
        await request({ method: "POST", key, query: { uploadId: uploadId ?? "" }, body });
      } catch (error) {
        if (uploadId !== undefined) {
          // An upload is also aborted after a stop.
          const signal = AbortSignal.timeout(CLEAN_UP_MS);
          await request({ method: "DELETE", key, query: { uploadId }, signal }).catch(() => {});
        }
        throw error;
      }
    },
    async read(file, sink) {
      const key = prefix + file;
      if (isManifest(file)) return void await send({ method: "GET", key }, sink);
      const first = await send({ method: "GET", key, from: 0 }, sink).catch((error) => {
        // An empty object has no range.
        if (!(error instanceof Rejected && error.status === 416)) throw error;
      });
      // A server that ignores ranges has sent the whole object.
      const size = Number(/\/(\d+)$/.exec(first?.get("content-range") ?? "")?.[1] ?? 0);
      const buffers: Body[] = [];
      await using parts = inFlight<Body>();
      for (let from = PART; from < size; from += PART) {
        const buffer = buffers[from / PART % IN_FLIGHT] ??= new Uint8Array(PART);
        const call: Call = { method: "GET", key, from, signal: parts.signal };
        parts.add(readPart(call, buffer, Math.min(PART, size - from)));
        while (parts.count() >= (from + PART < size ? IN_FLIGHT : 1)) await sink(await parts.oldest());
      }
    },
    remove: async (file) => void await request({ method: "DELETE", key: prefix + file }),
    async abortUploads(isStale) {
      const { text } = await request({ method: "GET", key: "", query: { uploads: "", prefix } });
      for (const upload of text.split("<Upload>").slice(1)) {
        const [key = ""] = valuesOf("Key", upload);
        const [uploadId = ""] = valuesOf("UploadId", upload);
        if (key.startsWith(prefix) && isStale(key.slice(prefix.length))) {
          await request({ method: "DELETE", key, query: { uploadId } });
        }
      }
    },
    [Symbol.asyncDispose]: () => Promise.resolve(client.close()),
  };
}

/** Quotes only the error code and the region: the rest of the answer may repeat the access key and the session token. */
async function errorOf(response: Response, host: string, region: string): Promise<Error> {
  const { status, headers } = response;
  const text = await response.text();
  const [code = ""] = valuesOf("Code", text);
  const why = `${host} answered ${status} ${code}`.trim();
  // RequestTimeout comes with the status 400.
  if (status >= 500 || [408, 429].includes(status) || code === "RequestTimeout") return new Error(why);
  const own = /^[\w-]+$/.exec(headers.get("x-amz-bucket-region") ?? valuesOf("Region", text)[0] ?? "")?.[0];
  const isMisplaced = own === undefined
    ? ["PermanentRedirect", "AuthorizationHeaderMalformed"].includes(code)
    : own !== region;
  const hint = isMisplaced
    ? `: the request was for the region ${region}. Set \`region\` of this target to ${
      own ?? "the bucket's region"
    }`
    : status === 403
    ? ": check the credentials, their permissions, and this machine's clock"
    : "";
  return new Rejected(why + hint, status);
}

/** The names and tokens that are read here contain no markup. */
const valuesOf = (tag: string, xml: string): readonly string[] =>
  [...xml.matchAll(new RegExp(`<${tag}>([^<]*)</${tag}>`, "g"))].map(([, value = ""]) =>
    value.replaceAll("&amp;", "&")
  );

const readSetting = (path: string): Promise<string> =>
  Deno.readTextFile(path.replace(/^~(?=\/)/, Deno.env.get("HOME") ?? "~")).catch((error) => {
    throw new Error(`cannot read ${path}: ${reasonOf(error, "read")}`);
  });

/** The file has lines of `NAME=VALUE` with the names of the variables, in either case. Of AWS's own file, the default profile counts. */
async function credentialsOf({ credentialsFile }: CopyTarget) {
  const sections = credentialsFile === undefined
    ? undefined
    : (await readSetting(credentialsFile)).split(/^(?=\[)/m);
  const text = sections?.find((one) => one.startsWith("[default]")) ?? sections?.[0];
  const value = (name: string): string | undefined =>
    text === undefined
      ? Deno.env.get(name)?.trim()
      : new RegExp(`^[ \\t]*(?:export +)?${name}[ \\t]*=[ \\t]*["']?([^\\s"']+)`, "im").exec(text)?.[1];
  const accessKeyId = value("AWS_ACCESS_KEY_ID");
  const secretAccessKey = value("AWS_SECRET_ACCESS_KEY");
  const sessionToken = value("AWS_SESSION_TOKEN");
  // The error of an invalid header would quote its value.
  if (!accessKeyId || !secretAccessKey || /[^!-~]/.test(`${accessKeyId}${sessionToken ?? ""}`)) {
    const place = credentialsFile ?? "the environment, or in a credentialsFile";
    throw new Error(`no valid credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in ${place}`);
  }
  return { accessKeyId, secretAccessKey, ...sessionToken && { sessionToken } };
}
