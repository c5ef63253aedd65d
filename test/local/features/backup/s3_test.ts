/** Tests the S3 client against a mock on loopback, which enforces the requirements of AWS. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { bucket } from "../../../../src/features/backup/copy_to_s3.ts";
import { manager } from "../../../files/features/backup/manager.ts";
import { error, initiated, server } from "./s3_mock.ts";

Deno.test("objects and parts have the Content-MD5 that Object Lock requires", async () => {
  let puts = 0;
  await using s3 = server(({ method, headers }, body) => {
    if (method !== "PUT") return initiated(1);
    puts++;
    const isSummed = headers.get("content-md5") === createHash("md5").update(body).digest("base64");
    return isSummed ? new Response() : error(400, "InvalidRequest");
  });
  await using destination = await bucket(s3.target);
  for (const size of [10, 6 * 1024 ** 2]) await destination.write("file", [new Uint8Array(size)]);
  assert.equal(puts, 3);
});

Deno.test("a wrong region is reported with the setting and the bucket's region", async () => {
  for (const [status, code] of [[301, "PermanentRedirect"], [400, "AuthorizationHeaderMalformed"]] as const) {
    await using s3 = server(() => error(status, code, { "x-amz-bucket-region": "eu-west-1" }));
    await using destination = await bucket(s3.target);
    await assert.rejects(destination.list(), /region us-east-1\. Set `region` of this target to eu-west-1/);
  }
});

Deno.test("spaces and accents in the prefix are encoded once", async () => {
  const paths: string[] = [];
  await using s3 = server(({ url }) => {
    paths.push(new URL(url).pathname);
    return new Response();
  });
  await using destination = await bucket({ ...s3.target, url: "s3://copies/my café" });
  await destination.remove("file");
  assert.deepEqual(paths, ["/copies/my%20caf%C3%A9/file"]);
});

Deno.test("listed keys stay text, and their XML references are decoded", async () => {
  const keys = ["007", " a ", "a&amp;lt;b", "it&apos;s", "it&#39;s"]
    .map((key) => `<Contents><Key>quorate/${key}</Key></Contents>`).join("\n");
  await using s3 = server(() =>
    new Response(`<?xml version="1.0"?>\n<ListBucketResult xmlns="x">\n${keys}</ListBucketResult>\n`)
  );
  await using destination = await bucket(s3.target);
  assert.deepEqual(await destination.list(), ["007", " a ", "a&lt;b", "it's", "it's"]);
});

Deno.test("an S3 request that fails with RequestTimeout is retried", async () => {
  let tries = 0;
  await using s3 = server(() => ++tries === 1 ? error(400, "RequestTimeout") : new Response());
  await using destination = await bucket(s3.target);
  await destination.write("file", [new Uint8Array(1)]);
  assert.equal(tries, 2);
});

Deno.test("without the permission to list uploads, the warning names that permission", async () => {
  await using s3 = server(({ url }) =>
    url.includes("uploads") ? error(403, "AccessDenied") : new Response("<ListBucketResult/>")
  );
  using m = manager({ copyTo: [s3.target] });
  assert.equal(await m.run(), 0);
  assert.match(m.warnings.join(), /^interrupted uploads.*s3:ListBucketMultipartUploads/);
});

Deno.test("a bucket with a dot in its name is addressed by path", async () => {
  await using s3 = server(() => assert.fail("no request is sent"));
  const urls: string[] = [];
  const real = globalThis.fetch;
  globalThis.fetch = (url) => {
    urls.push(String(url).replace(/\?.*/, ""));
    return Promise.resolve(new Response("<ListBucketResult/>"));
  };
  try {
    const { endpoint: _, ...aws } = s3.target;
    for (const url of ["s3://a.b/c", "s3://ab/c"]) {
      await using destination = await bucket({ ...aws, url });
      await destination.list();
    }
  } finally {
    globalThis.fetch = real;
  }
  assert.deepEqual(urls, [
    "https://s3.us-east-1.amazonaws.com/a.b/",
    "https://ab.s3.us-east-1.amazonaws.com/",
  ]);
});
