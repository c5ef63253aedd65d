/**
 * One cluster gets diverged data, damaged data, a dependent unit and a firewall. The other etcd_field tests
 * have the variants.
 */
import assert from "node:assert/strict";
import { provide } from "../hosts/setup.ts";
import { addDependent, counts, damage, diverge, KEYS, THREE, ZEROED } from "./etcd_field_kit.ts";
import { DATA, Site } from "./kit.ts";

Deno.test("etcd survives diverged data, damaged data, a dependent unit and a firewall", async (test) => {
  await provide({ iptables: "a firewall on a new host" });
  await using site = await Site.up("etcd-field", { hosts: 4, etcd: "3.5" });
  const { lab } = site;
  const three = await site.formed(THREE);

  await test.step("a diverged leader is reported, blocks other changes, and is rebuilt", async () => {
    await diverge(site, "n3", "n1", "first");
    await site.lead("n3", THREE);
    await site.refuses(site.config(["n4", "n2", "n3"]), "S27", /quorate rebuild metadata n3/);
    await site.prints(three, 0, "rebuild metadata n3");
    await site.mustBe(...THREE);
    assert.deepEqual(await counts(site, THREE, "first"), [KEYS, KEYS, KEYS]);
    await lab.must("n3", `test -s ${DATA}.quorate-*/member/snap/db`);
  });

  await test.step("a member with a dependent unit is not removed", async () => {
    await addDependent(site, "n2");
    await site.refuses(site.config(["n1", "n3"]), "S29", /patroni\.service/);
  });

  await test.step("a dependent unit runs again after its member was rebuilt", async () => {
    await site.prints(three, 0, "rebuild metadata n2");
    await lab.awaits("n2", "systemctl is-active -q patroni");
  });

  await test.step("a member with a damaged database is repaired", async () => {
    await damage(site, "n1", ZEROED);
    assert.match((await site.quorate(three, "status")).out, /invalid database/);
    await site.reaches(three, ...THREE);
    assert.deepEqual(await counts(site, ["n1"], "first"), [KEYS]);
  });

  for (const verdict of ["REJECT", "DROP"]) {
    await test.step(`a new host whose firewall has ${verdict} for the peer port gets no vote`, async () => {
      const rule = `INPUT ! -i lo -p tcp --dport 2380 -j ${verdict}`;
      await lab.must("n4", `iptables -A ${rule}`);
      await site.refuses(site.config([...THREE, "n4"]), "S28", /n1[^]*n4[^]*2380/);
      await lab.must("n4", `iptables -D ${rule}`);
    });
  }

  await test.step("the host joins once its firewall is open", async () => {
    await site.applied(site.config([...THREE, "n4"]));
    await site.mustBe(...THREE, "n4");
  });
});
