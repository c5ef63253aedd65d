/** The path of a destination's URL is taken literally. */
import assert from "node:assert/strict";
import { bucket } from "../../../src/backup/copy_to_s3.ts";

Deno.test("spaces and accents in the prefix of an S3 destination are encoded once", async () => {
  const paths: string[] = [];
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => {
    paths.push(new URL(request.url).pathname);
    return new Response("");
  });
  const credentialsFile = await Deno.makeTempFile();
  try {
    await Deno.writeTextFile(credentialsFile, "AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=secret\n");
    const endpoint = `http://127.0.0.1:${server.addr.port}`;
    await using destination = await bucket({ url: "s3://copies/my café", endpoint, credentialsFile });
    await destination.remove("file");
    assert.deepEqual(paths, ["/copies/my%20caf%C3%A9/file"]);
  } finally {
    await Deno.remove(credentialsFile);
  }
});
