/** `publish:` with real files. */
import assert from "node:assert/strict";
import { publisher } from "../../../src/manager/publisher.ts";
import { defaultInventory } from "../../../src/model/network/inventory.ts";
import { cluster, target } from "../../unit/core_samples.ts";

Deno.test("the publisher reports a change only if it has written its file", async () => {
  const dir = await Deno.makeTempDir();
  try {
    const subject = { service: {}, target: target("n1"), format: defaultInventory("kv") };
    const publish = publisher([{ format: "text", file: `${dir}/endpoints` }], subject, dir);
    const { members } = cluster(subject.target, "n1");
    const changes = async (url: string): Promise<boolean> => {
      let hasChanged = false;
      const listed = members.map((member) => ({ ...member, clientUrls: [url] }));
      assert.equal(await publish(listed, () => hasChanged = true), undefined);
      return hasChanged;
    };
    assert.deepEqual(
      [await changes("http://old:1"), await changes("http://old:1"), await changes("http://new:1")],
      [true, false, true],
    );
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});
