/** S3 servers on loopback. */
import { Buffer } from "node:buffer";

export const error = (status: number, code: string, headers: HeadersInit = {}): Response =>
  new Response(`<Error><Code>${code}</Code></Error>`, { status, headers });

export const initiated = (id: number): Response =>
  new Response(`<InitiateMultipartUploadResult><UploadId>${id}</UploadId></InitiateMultipartUploadResult>`);

export const stored = (): Response => new Response(null, { headers: { etag: '"1"' } });
export const completed = (): Response => new Response("<CompleteMultipartUploadResult/>");

/** A page of two keys, from a server that knows only version 1 of the request. */
export function firstVersionPage(keys: Iterable<string>, { url }: Request): Response {
  const marker = new URL(url).searchParams.get("marker") ?? "";
  const rest = [...keys].filter((key) => key > marker).sort();
  const page = rest.slice(0, 2).map((key) => `<Contents><Key>${key}</Key></Contents>`).join("");
  return new Response(
    `<ListBucketResult><IsTruncated>${rest.length > 2}</IsTruncated>${page}</ListBucketResult>`,
  );
}

type Answer<T> = (request: Request, body: Uint8Array<ArrayBuffer>) => T | Promise<T>;

export function server(answer: Answer<Response>) {
  const http = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {}, onError: () => error(500, "InternalError") },
    async (request) => await answer(request, await request.bytes()),
  );
  const credentialsFile = Deno.makeTempFileSync();
  Deno.writeTextFileSync(credentialsFile, "AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b\n");
  const endpoint = `http://127.0.0.1:${http.addr.port}`;
  return {
    target: { url: "s3://copies/quorate", endpoint, region: "us-east-1", credentialsFile },
    [Symbol.asyncDispose]: () => Deno.remove(credentialsFile).then(() => http.shutdown()),
  };
}

/** A bucket that keeps objects and uploads. `fault` may delay a request, or answer in its place. */
export function store(fault: Answer<Response | undefined> = () => undefined) {
  const objects = new Map<string, Uint8Array<ArrayBuffer>>();
  const uploads = new Map<string, Uint8Array[]>();
  let lastId = 0;
  const s3 = server(async (request, body) => {
    const faulty = await fault(request, body);
    if (faulty !== undefined) return faulty;
    const { method, headers } = request;
    const { pathname, searchParams: query } = new URL(request.url);
    const key = pathname.slice("/copies/".length);
    const id = query.get("uploadId");
    if (key === "") {
      const keys = query.has("uploads")
        ? []
        : [...objects.keys()].map((one) => `<Contents><Key>${one}</Key></Contents>`);
      return new Response(`<ListBucketResult>${keys.join("")}</ListBucketResult>`);
    }
    if (query.has("uploads")) {
      uploads.set(`${++lastId}`, []);
      return initiated(lastId);
    }
    if (id !== null) {
      const parts = uploads.get(id);
      const number = query.get("partNumber");
      if (parts === undefined) return error(404, "NoSuchUpload");
      if (number !== null) parts[Number(number)] = body;
      else uploads.delete(id);
      if (method === "POST") {
        const tags = [...new TextDecoder().decode(body).matchAll(/<ETag>(\d+)/g)];
        objects.set(key, new Uint8Array(Buffer.concat(tags.flatMap(([, tag]) => parts[Number(tag)] ?? []))));
        return completed();
      }
      return new Response(null, { headers: { etag: number ?? "" } });
    }
    if (method === "PUT") objects.set(key, body);
    if (method === "DELETE") objects.delete(key);
    if (method !== "GET") return stored();
    const object = objects.get(key);
    const [, from, to] = /(\d+)-(\d+)/.exec(headers.get("range") ?? "") ?? [];
    if (object === undefined) return error(404, "NoSuchKey");
    if (from === undefined) return new Response(object);
    if (Number(from) >= object.length) return error(416, "InvalidRange");
    return new Response(object.subarray(Number(from), Number(to) + 1), {
      status: 206,
      headers: { "content-range": `bytes ${from}-${to}/${object.length}` },
    });
  });
  return { ...s3, objects, uploads };
}
