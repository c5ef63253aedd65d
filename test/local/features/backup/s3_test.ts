/** Tests the S3 client against a mock on loopback, which enforces the requirements of AWS. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { bucket } from "../../../../src/features/backup/copy_to_s3.ts";
import { manager } from "../../../files/features/backup/manager.ts";
import { completed, error, firstVersionPage, initiated, server, store, stored } from "./s3_mock.ts";

Deno.test("objects and parts have the Content-MD5 that Object Lock requires", async () => {
  let puts = 0;
  await using s3 = server(({ method, headers, url }, body) => {
    if (method !== "PUT") return url.includes("uploadId") ? completed() : initiated(1);
    puts++;
    const isSummed = headers.get("content-md5") === createHash("md5").update(body).digest("base64");
    return isSummed ? stored() : error(400, "InvalidRequest");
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
  await using s3 = server(() => ++tries === 1 ? error(400, "RequestTimeout") : stored());
  await using destination = await bucket(s3.target);
  await destination.write("file", [new Uint8Array(1)]);
  assert.equal(tries, 2);
});

Deno.test("without the permission to list uploads, the warning names that permission", async () => {
  await using s3 = store(({ url }) => url.includes("uploads") ? error(403, "AccessDenied") : undefined);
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

const PAGE = "<html><body>Please log in</body></html>";

/** Asserts that a file of this size is not stored if the matching request gets each of these answers. */
async function mustFail(
  size: number,
  matches: (request: Request) => boolean,
  answers: readonly (() => Response)[],
) {
  await Promise.all(answers.map(async (answer) => {
    await using s3 = store((request) => matches(request) ? answer() : undefined);
    await using destination = await bucket(s3.target);
    await assert.rejects(
      destination.write("file", [new Uint8Array(size)]),
      /has no valid|answered InternalError/,
    );
  }));
}

Deno.test("the status 200 without a result does not begin or complete an upload", async () => {
  const answers = [
    "",
    '<?xml version="1.0"?>\n    ',
    PAGE,
    '<Error xmlns="x"><Code>InternalError</Code></Error>',
    "<CompleteMultipartUploadResult><Bucket>copies</Bucket>",
  ].map((body) => () => new Response(body));
  await Promise.all(
    ["?uploads", "?uploadId"].map((query) =>
      mustFail(6 * 1024 ** 2, ({ method, url }) => method === "POST" && url.includes(query), answers)
    ),
  );
});

Deno.test("the result of an upload may follow padding", async () => {
  const body = '<?xml version="1.0" encoding="UTF-8"?>\n \n <CompleteMultipartUploadResult xmlns="x"/>\n';
  for (const padded of [body, `  \n${body}`]) {
    await using s3 = store(({ method, url }) =>
      method === "POST" && url.includes("uploadId") ? new Response(padded) : undefined
    );
    await using destination = await bucket(s3.target);
    await assert.doesNotReject(destination.write("file", [new Uint8Array(6 * 1024 ** 2)]));
  }
});

Deno.test("neither an object nor a part counts as stored without an ETag, or with a web page", async () => {
  const answers = [() => new Response(), () => new Response(PAGE, { headers: { etag: '"page"' } })];
  await Promise.all(
    [1, 6 * 1024 ** 2].map((size) => mustFail(size, ({ method }) => method === "PUT", answers)),
  );
});

Deno.test("a key that may only write stores its copies, with a warning that none expires", async () => {
  await using s3 = store(({ method }) => method === "PUT" ? undefined : error(403, "AccessDenied"));
  using m = manager({ copyTo: [s3.target] });
  assert.equal(await m.run(), 0);
  assert.deepEqual([s3.objects.size, m.schedule().dueCopies], [2, []]);
  assert.match(m.warnings.join(), /expired copies in s3:\S+ were not deleted/);
});

Deno.test("a listing without a token is continued, and one that stays incomplete is an error", async () => {
  const keys = ["a", "b", "c", "d", "e"];
  await using old = server((request) => firstVersionPage(keys.map((key) => `quorate/${key}`), request));
  await using destination = await bucket(old.target);
  assert.deepEqual(await destination.list(), keys);
  const page = "<ListBucketResult><Contents><Key>quorate/a</Key></Contents>";
  for (const body of [page, `${page}<IsTruncated>true</IsTruncated></ListBucketResult>`]) {
    await using s3 = server(() => new Response(body));
    await using incomplete = await bucket(s3.target);
    await assert.rejects(incomplete.list(), /no valid ListBucketResult|lists only a part/);
  }
});
