/** An audit deletes the cache of tools only if its own checks have created it. */
import assert from "node:assert/strict";
import { withoutCache } from "../../../../src/features/audit/tool_cache.ts";
import { shellFor } from "../../../../src/node/shell.ts";
import { Host } from "../../../unit/node/host.ts";

const CACHE = "/var/cache/quorate";
const CREATES = `mkdir -p ${CACHE}/images/kv`;
const COPIES_TOOLS = `quorate_mark_new_cache && ${CREATES}`;

/** Whether the cache exists after an audit that runs this script. */
async function isLeft(script: string, existed: boolean): Promise<boolean> {
  await using host = new Host();
  if (existed) host.write("cache/other", "");
  const unused = () => assert.fail();
  {
    await using hosts = withoutCache(() => ({
      async run(_node, text) {
        const { code, bytes } = await host.sh(text.replaceAll(CACHE, host.path("cache")));
        assert.equal(code, 0);
        return { kind: "exited", code, stdout: bytes, stderr: new Uint8Array() };
      },
      lock: unused,
      fetch: unused,
      close: unused,
    }));
    await hosts.fleet([]).run("n1", shellFor(script, "") + script, { timeoutMs: 60_000 });
  }
  return host.list(".").includes("cache");
}

Deno.test("an audit deletes a cache that it has created, and no other", async () => {
  assert.equal(await isLeft(COPIES_TOOLS, false), false);
  assert.equal(await isLeft(COPIES_TOOLS, true), true);
  assert.equal(await isLeft(CREATES, false), true);
});
