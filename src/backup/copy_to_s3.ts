/**
 * Copies in an S3 bucket. Each request is signed with the SHA-256 of its body, so the server rejects a damaged part.
 *
 * @module
 */
import { AwsV4Signer } from "aws4fetch";
import { createHash } from "node:crypto";
import type { CopyTarget } from "../model/backup_policy.ts";
import { reasonOf } from "../state/state_error.ts";
import { blocks, type Destination } from "./copy_target.ts";

/** S3 takes 10,000 parts, so a copy may have 48 GiB. */
const PART = 5 * 1024 ** 2;
const TRIES = 3;
/** A request fails if a part, or the next chunk of a download, takes longer. */
const STALL_MS = 120_000;

type Body = Uint8Array<ArrayBuffer>;
type Query = Readonly<Record<string, string>>;

/** An error that a retry does not fix. */
class Rejected extends Error {}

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
  async function send(
    method: string,
    key: string,
    query: Query,
    body: Body | undefined,
    sink: (chunk: Uint8Array) => unknown,
  ) {
    const { url, headers } = await new AwsV4Signer({
      ...credentials,
      method,
      region,
      service: "s3",
      url: `${base}${key.split("/").map(encodeURIComponent).join("/")}?${new URLSearchParams(query)}`,
      headers: {
        "x-amz-content-sha256": createHash("sha256").update(body ?? "").digest("hex"),
        // With Object Lock retention, AWS and B2 reject an object or a part without it.
        ...body && { "content-md5": createHash("md5").update(body).digest("base64") },
      },
    }).sign();
    const stalled = new AbortController();
    const watch = () =>
      setTimeout(() => stalled.abort(new Error(`no answer in ${STALL_MS / 1000} s`)), STALL_MS);
    let timer = watch();
    try {
      // An upload is also aborted after a stop.
      const signal = AbortSignal.any([stalled.signal, ...stop && method !== "DELETE" ? [stop] : []]);
      const response = await fetch(url, {
        method,
        headers,
        body: body ?? null,
        client,
        signal,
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
        timer = watch();
      }
      return response.headers;
    } finally {
      clearTimeout(timer);
    }
  }

  async function request(method: string, key: string, query: Query = {}, body?: Body) {
    for (let tries = 1;; tries++) {
      try {
        const decoder = new TextDecoder();
        let text = "";
        const headers = await send(
          method,
          key,
          query,
          body,
          (chunk) => text += decoder.decode(chunk, { stream: true }),
        );
        // The completion of an upload may fail after the status 200 was sent.
        if (text.includes("<Error>")) throw new Error(`${host} answered ${valuesOf("Code", text)[0]}`);
        return { headers, text };
      } catch (error) {
        if (error instanceof Rejected || tries === TRIES || stop?.aborted) throw error;
        await new Promise((resolve) => setTimeout(resolve, 500 * tries));
      }
    }
  }

  return {
    async list() {
      const keys: string[] = [];
      for (let page: Query | undefined = {}; page !== undefined;) {
        const { text } = await request("GET", "", { "list-type": "2", prefix, ...page });
        if (!text.includes("<ListBucketResult")) throw new Error(`${host} does not answer like an S3 server`);
        keys.push(...valuesOf("Key", text).map((key) => key.slice(prefix.length)));
        const [next] = valuesOf("NextContinuationToken", text);
        page = next ? { "continuation-token": next } : undefined;
      }
      return keys;
    },
    async write(file, chunks) {
      const key = prefix + file, parts: string[] = [];
      let uploadId: string | undefined;
      try {
        for await (const block of blocks(chunks, PART)) {
          if (uploadId === undefined && block.length < PART) return void await request("PUT", key, {}, block);
          uploadId ??= valuesOf("UploadId", (await request("POST", key, { uploads: "" })).text)[0] ?? "";
          const partNumber = `${parts.length + 1}`;
          const { headers } = await request("PUT", key, { partNumber, uploadId }, block);
          parts.push(
            `<Part><PartNumber>${partNumber}</PartNumber><ETag>${headers.get("etag")}</ETag></Part>`,
          );
        }
        const list = new TextEncoder().encode(
          `<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`,
        );
        await request("POST", key, { uploadId: uploadId ?? "" }, list);
      } catch (error) {
        if (uploadId !== undefined) await request("DELETE", key, { uploadId }).catch(() => {});
        throw error;
      }
    },
    read: async (file, sink) => void await send("GET", prefix + file, {}, undefined, sink),
    remove: async (file) => void await request("DELETE", prefix + file),
    async abortUploads(isStale) {
      const { text } = await request("GET", "", { uploads: "", prefix });
      for (const upload of text.split("<Upload>").slice(1)) {
        const [key = ""] = valuesOf("Key", upload), [uploadId = ""] = valuesOf("UploadId", upload);
        if (key.startsWith(prefix) && isStale(key.slice(prefix.length))) {
          await request("DELETE", key, { uploadId });
        }
      }
    },
    [Symbol.asyncDispose]: () => Promise.resolve(client.close()),
  };
}

/** Quotes only the error code and the region: the rest of the answer may repeat the access key and the session token. */
async function errorOf(response: Response, host: string, region: string): Promise<Error> {
  const { status, headers } = response, text = await response.text(), [code = ""] = valuesOf("Code", text);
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
  return new Rejected(why + hint);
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
  const accessKeyId = value("AWS_ACCESS_KEY_ID"), secretAccessKey = value("AWS_SECRET_ACCESS_KEY");
  const sessionToken = value("AWS_SESSION_TOKEN");
  // The error of an invalid header would quote its value.
  if (!accessKeyId || !secretAccessKey || /[^!-~]/.test(`${accessKeyId}${sessionToken ?? ""}`)) {
    const place = credentialsFile ?? "the environment, or in a credentialsFile";
    throw new Error(`no valid credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in ${place}`);
  }
  return { accessKeyId, secretAccessKey, ...sessionToken && { sessionToken } };
}
