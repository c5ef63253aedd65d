/** A file that is uploaded to a node must have the hash that its step specifies. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { putFile } from "../../../src/engine/steps/upload.ts";
import { hashing, world } from "./world.ts";

const content = new TextEncoder().encode("etcd");
const hash = createHash("sha256").update(content).digest("hex");

/**
 * Runs an upload step that specifies this hash. Returns the result, and whether the file was renamed into
 * place on the node.
 */
async function putting(sha256: string) {
  const ran: string[] = [];
  const store = {
    open: () =>
      Promise.resolve({
        size: content.length,
        read: () => Promise.resolve(new Uint8Array(content)),
        sha256: () => Promise.resolve(hash),
        [Symbol.dispose]: () => {},
      }),
  };
  const step = { do: "put", from: "/srv/a.tar.gz", to: "/var/a.tar.gz", sha256 } as const;
  const run = world("n1 n2 n3").runWith({ store });
  const reply = await putFile(run, hashing("sha256sum", hash, ran), step, 1_000);
  assert.ok(reply.kind === "exited");
  return { reply, named: ran.some((script) => script.startsWith("mv ")) };
}

Deno.test("an uploaded file gets its final name if its hash matches", async () => {
  const { reply, named } = await putting(hash);
  assert.deepEqual([reply.code, named], [0, true]);
});

Deno.test("a file with another hash is not renamed, and the advice names the management node", async () => {
  const { reply, named } = await putting("1".repeat(64));
  assert.deepEqual([reply.code, named], [1, false]);
  const said = new TextDecoder().decode(reply.stderr);
  assert.equal(
    said,
    `/srv/a.tar.gz should have the SHA-256 ${"1".repeat(64)}, but the uploaded file has ${hash}`,
  );
  assert.match(reply.here ?? "", /sha256sum \/srv\/a\.tar\.gz` on this machine/);
});
