/**
 * Sends requests to an S3 bucket. Each is signed with the SHA-256 and the MD5 of its body, so the server rejects a damaged part.
 *
 * @module
 */
import { AwsV4Signer } from "aws4fetch";
import { backOff } from "exponential-backoff";
import { createHash } from "node:crypto";
import type { CopyTarget } from "../../model/policy/backup_policy.ts";
import type { Sink } from "./chunks.ts";
import { credentialsOf, readTargetFile } from "./s3_credentials.ts";
import { answerIn, type S3Answer } from "./s3_xml.ts";
import { release, uncopied } from "./transfer_memory.ts";

/** The size of one part of an upload. S3 allows 10,000 parts, so a copy may have up to 48 GiB. */
export const PART_BYTES = 5 * 1024 ** 2;
const TRIES = 3;
/** A request fails if a part, or the next chunk of a download, takes longer than this. */
export const STALL_MS = 120_000;

export type S3Body = Uint8Array<ArrayBuffer>;
export type S3Query = Readonly<Record<string, string>>;

export interface S3Call {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  readonly key: string;
  readonly query?: S3Query;
  readonly body?: S3Body;
  /**
   * What confirms success: the root element of the answer, or for a `PUT` the header `ETag`. The status 200 does not,
   * because S3 sends it before it has completed an upload, and a proxy may send it with a page of its own.
   */
  readonly confirmedBy?: "ETag" | `${string}Result`;
  /** The offset of the only part to read. */
  readonly from?: number;
  /** An abort signal that replaces the run's stop signal for this call. */
  readonly signal?: AbortSignal;
}

/** An error that a retry does not fix. */
export class Rejected extends Error {
  constructor(message: string, readonly status: number) {
    super(message);
  }
}

interface S3Client {
  readonly host: string;
  /** Sends a request once, without retries. `sink` gets the body of a successful response. */
  send(call: S3Call, sink: Sink): Promise<Headers>;
  /** Sends a request with retries, and returns the parsed body. */
  request(call: S3Call): Promise<{ readonly headers: Headers; readonly answer: S3Answer }>;
  /** Reads `length` bytes at `call.from` into the buffer, with retries. */
  readPart(call: S3Call, buffer: S3Body, length: number): Promise<S3Body>;
  close(): void;
}

export async function s3Client(target: CopyTarget, stop?: AbortSignal): Promise<S3Client> {
  const { hostname: name } = new URL(target.url);
  // A bucket name with a dot needs path style, because AWS's TLS certificate covers only one label in front of its host
  // name.
  const { pathStyle = target.endpoint !== undefined || name.includes(".") } = target;
  const { region = Deno.env.get("AWS_REGION") || "us-east-1" } = target;
  const { protocol, host } = new URL(target.endpoint ?? `https://s3.${region}.amazonaws.com`);
  const base = pathStyle ? `${protocol}//${host}/${name}/` : `${protocol}//${name}.${host}/`;
  const credentials = await credentialsOf(target);
  const client = Deno.createHttpClient(
    target.ca === undefined ? {} : { caCerts: [await readTargetFile(target.ca)] },
  );

  async function send(
    { method, key, query, body, from, signal = stop }: S3Call,
    sink: Sink,
  ): Promise<Headers> {
    const { url, headers } = await new AwsV4Signer({
      ...credentials,
      method,
      region,
      service: "s3",
      url: `${base}${key.split("/").map(encodeURIComponent).join("/")}?${new URLSearchParams(query)}`,
      headers: {
        "x-amz-content-sha256": createHash("sha256").update(body ?? "").digest("hex"),
        // With Object Lock retention, AWS and B2 reject an object or a part without Content-MD5. SeaweedFS 4.18 checks
        // no other hash.
        ...body && { "content-md5": createHash("md5").update(body).digest("base64") },
        ...from !== undefined && { range: `bytes=${from}-${from + PART_BYTES - 1}` },
      },
    }).sign();
    const stalled = new AbortController();
    const startStallTimer = () =>
      setTimeout(() => stalled.abort(new Error(`no answer in ${STALL_MS / 1000} s`)), STALL_MS);
    let timer = startStallTimer();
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
        timer = startStallTimer();
      }
      return response.headers;
    } finally {
      clearTimeout(timer);
    }
  }

  const retried = <T>({ signal = stop }: S3Call, attempt: () => Promise<T>): Promise<T> =>
    backOff(attempt, {
      numOfAttempts: TRIES,
      startingDelay: 500,
      retry: (error) => !(error instanceof Rejected || signal?.aborted),
    });

  const request = (call: S3Call) =>
    retried(call, async () => {
      const decoder = new TextDecoder();
      let text = "";
      const headers = await send(call, (chunk) => void (text += decoder.decode(chunk, { stream: true })));
      const answer = answerIn(text);
      if (answer.root === "Error") throw new Error(`${host} answered ${answer.Code}`);
      const { confirmedBy } = call;
      const isConfirmed = confirmedBy === "ETag"
        ? Boolean(headers.get("etag")) && text.trim() === ""
        : confirmedBy === undefined || answer.root === confirmedBy;
      if (!isConfirmed) {
        throw new Error(`${host} does not answer like an S3 server: its answer has no valid ${confirmedBy}`);
      }
      return { headers, answer };
    });

  const readPart = (call: S3Call, buffer: S3Body, length: number): Promise<S3Body> =>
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

  return { host, send, request, readPart, close: () => client.close() };
}

/**
 * Builds the error for a failed request. It quotes only the error code and the region, because the rest of the response
 * may repeat the access key and the session token.
 */
async function errorOf(response: Response, host: string, region: string): Promise<Error> {
  const { status, headers } = response;
  const { Code: code, Region: named } = answerIn(await response.text());
  const why = `${host} answered ${status} ${code}`.trim();
  // Decide whether a retry may help. `RequestTimeout` is temporary, although it comes with the status 400.
  if (status >= 500 || [408, 429].includes(status) || code === "RequestTimeout") return new Error(why);
  const bucketRegion = /^[\w-]+$/.exec(
    headers.get("x-amz-bucket-region") ?? named,
  )?.[0];
  const isWrongRegion = bucketRegion === undefined
    ? ["PermanentRedirect", "AuthorizationHeaderMalformed"].includes(code)
    : bucketRegion !== region;
  if (isWrongRegion) {
    const fix = `Set \`region\` of this target to ${bucketRegion ?? "the bucket's region"}`;
    return new Rejected(`${why}: the request was for the region ${region}. ${fix}`, status);
  }
  const hint = status === 403 ? ": check the credentials, their permissions, and this machine's clock" : "";
  return new Rejected(why + hint, status);
}
