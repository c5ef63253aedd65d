/**
 * A config that keeps none of the current members is usually the wrong file. So it is refused, unless it
 * explicitly allows the move.
 */
import assert from "node:assert/strict";
import { DATA, Site } from "./kit.ts";
import { furtherStep } from "./scope.ts";

Deno.test("a config that moves all members is refused, unless it says so", async (test) => {
  await using site = await Site.up("moves", { hosts: 6 });
  const { lab } = site;
  const before = ["n1", "n2", "n3"];
  const after = ["n4", "n5", "n6"];
  const old = site.config(before);
  const moved = site.config(after);
  await site.apply(old);
  await site.put("n1", "kept", "yes");

  await test.step("the old members hold the quorum", async () => {
    await site.refuses(moved, "S10", /keeps none of the current members \((n[123](, )?){3}\)/);
    site.forget();
    await site.refuses(moved, "S10", /keeps none of the current members \((n[123](, )?){3}\)/);
  });

  await furtherStep(test, "the old members are unknown to all that Quorate left", async () => {
    site.forget();
    for (const host of before) await lab.must(host, "rm -r /var/lib/quorate");
    await site.refuses(moved, "S1", /already answers on n1, n2, n3/);
    await site.apply(old);
  });

  await furtherStep(test, "the old members are stopped", async () => {
    for (const host of before) await lab.must(host, "systemctl stop etcd");
    site.forget();
    await site.refuses(moved, "S1", /n1 was member/);
    for (const host of before) await lab.must(host, "mv /var/lib/quorate /var/lib/former");
    await site.refuses(moved, "S1", /n1 holds data/);
    for (const host of before) await lab.must(host, "mv /var/lib/former /var/lib/quorate");
    await site.reaches(old, ...before);
  });

  await test.step("with moveAll, the members move one by one and keep the keys", async () => {
    const all = site.config(after, { policy: { moveAll: true } });
    await site.converges(all, ...after);
    assert.equal(await site.get("n6", "kept"), "yes");
    for (const host of before) {
      const said = await lab.must(
        host,
        `systemctl is-active etcd; ls -A ${DATA} | wc -l; ls -d ${DATA}.quorate-*`,
      );
      assert.match(said, /^inactive\n0\n\/\S+$/);
    }
    await site.mustBeSteady(moved);
  });
});
