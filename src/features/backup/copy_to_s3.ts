/**
 * Stores copies in an S3 bucket. A large file is uploaded and downloaded in parts, several at a time.
 *
 * @module
 */
import type { CopyTarget } from "../../model/policy/backup_policy.ts";
import { blocks } from "./chunks.ts";
import { type Destination, ListingDenied } from "./copy_target.ts";
import { isManifest } from "./manifest.ts";
import { CLEAN_UP_MS } from "./time_limit.ts";
import {
  PART_BYTES,
  Rejected,
  type S3Body,
  type S3Call,
  s3Client,
  type S3Query,
  STALL_MS,
} from "./s3_client.ts";
import type { S3Answer } from "./s3_xml.ts";

const IN_FLIGHT = 4;
/**
 * If a part takes longer than this, the following parts are sent one at a time. On a slow link, parallel parts would
 * all exceed `STALL_MS`.
 */
const QUICK_MS = STALL_MS / IN_FLIGHT / 2;

export async function bucket(target: CopyTarget, stop?: AbortSignal): Promise<Destination> {
  const prefix = `${decodeURIComponent(new URL(target.url).pathname).slice(1)}/`;
  const { host, send, request, readPart, close } = await s3Client(target, stop);
  return {
    async list() {
      const keys: string[] = [];
      const asked = new Set<string>();
      for (let page: S3Query | undefined = {}; page !== undefined;) {
        // A part of the list must not pass for all of it, because `restore` would miss the newest copies.
        if (asked.has(JSON.stringify(page))) throw new Error(`${host} lists only a part of the copies`);
        asked.add(JSON.stringify(page));
        const query = { "list-type": "2", prefix, ...page };
        const { answer } = await request({ method: "GET", key: "", query, confirmedBy: "ListBucketResult" })
          .catch((error) => {
            throw error instanceof Rejected && error.status === 403
              ? new ListingDenied(error.message)
              : error;
          });
        keys.push(...answer.Contents.map(({ Key }) => Key.slice(prefix.length)));
        page = pageAfter(answer);
      }
      return keys;
    },
    async write(file, chunks) {
      const key = prefix + file;
      const sent: string[] = [];
      let uploadId: string | undefined;
      let concurrency = 1;
      try {
        await using parts = inFlight<string>(stop);
        const put = async (query: S3Query, body: S3Body): Promise<string> => {
          const began = performance.now();
          const { headers } = await request({
            method: "PUT",
            key,
            query,
            body,
            confirmedBy: "ETag",
            signal: parts.signal,
          });
          concurrency = performance.now() - began < QUICK_MS ? IN_FLIGHT : 1;
          return `<Part><PartNumber>${query.partNumber}</PartNumber><ETag>${
            headers.get("etag")
          }</ETag></Part>`;
        };
        for await (const { bytes, isLast } of blocks(chunks, PART_BYTES, IN_FLIGHT)) {
          if (uploadId === undefined && isLast) {
            return void await request({ method: "PUT", key, body: bytes, confirmedBy: "ETag" });
          }
          uploadId ??= (await request({
            method: "POST",
            key,
            query: { uploads: "" },
            confirmedBy: "InitiateMultipartUploadResult",
          }))
            .answer.UploadId;
          parts.add(put({ partNumber: `${sent.length + parts.count() + 1}`, uploadId }, bytes));
          // Wait for the oldest parts to finish. That also frees the buffer for the next block.
          while (parts.count() >= (isLast ? 1 : concurrency)) sent.push(await parts.oldest());
        }
        const body = new TextEncoder().encode(
          `<CompleteMultipartUpload>${sent.join("")}</CompleteMultipartUpload>`,
        );
        await request({
          method: "POST",
          key,
          query: { uploadId: uploadId ?? "" },
          body,
          confirmedBy: "CompleteMultipartUploadResult",
        });
      } catch (error) {
        if (uploadId !== undefined) {
          // Use a separate signal, so that the upload is aborted on the server even after the run was stopped.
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
        // Status 416 means that the object is empty, so no range of it can be read.
        if (!(error instanceof Rejected && error.status === 416)) throw error;
      });
      // A server that ignores ranges has sent the whole object.
      const size = Number(/\/(\d+)$/.exec(first?.get("content-range") ?? "")?.[1] ?? 0);
      const buffers: S3Body[] = [];
      await using parts = inFlight<S3Body>(stop);
      for (let from = PART_BYTES; from < size; from += PART_BYTES) {
        const buffer = buffers[from / PART_BYTES % IN_FLIGHT] ??= new Uint8Array(PART_BYTES);
        const call: S3Call = { method: "GET", key, from, signal: parts.signal };
        parts.add(readPart(call, buffer, Math.min(PART_BYTES, size - from)));
        while (parts.count() >= (from + PART_BYTES < size ? IN_FLIGHT : 1)) await sink(await parts.oldest());
      }
    },
    remove: async (file) => void await request({ method: "DELETE", key: prefix + file }),
    async abortUploads(isStale) {
      const { answer } = await request({ method: "GET", key: "", query: { uploads: "", prefix } });
      for (const { Key: key, UploadId: uploadId } of answer.Upload) {
        if (key.startsWith(prefix) && isStale(key.slice(prefix.length))) {
          await request({ method: "DELETE", key, query: { uploadId } });
        }
      }
    },
    [Symbol.asyncDispose]: () => Promise.resolve(close()),
  };
}

/** The query for the next page of a listing, or undefined after the last page. */
function pageAfter({ NextContinuationToken, IsTruncated, Contents }: S3Answer): S3Query | undefined {
  if (NextContinuationToken !== "") return { "continuation-token": NextContinuationToken };
  // A server that knows only version 1 of the request sends no token. It continues after the key `marker`.
  return IsTruncated.trim() === "true" ? { marker: Contents.at(-1)?.Key ?? "" } : undefined;
}

/** Tracks requests that run in parallel. The first failure cancels the others, and so does disposing the result. */
function inFlight<T>(stop: AbortSignal | undefined) {
  const cancel = new AbortController();
  const running: Promise<T>[] = [];
  return {
    signal: AbortSignal.any([cancel.signal, ...stop ? [stop] : []]),
    count: (): number => running.length,
    add(pending: Promise<T>): void {
      running.push(pending);
      pending.catch((error) => cancel.abort(error));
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
