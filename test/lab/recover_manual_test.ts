/** Follows "Restore etcd without Quorate" in docs/recovery.md as an operator would, after the disks of a majority are lost. */
import assert from "node:assert/strict";
import { shellOf } from "../docs.ts";
import { DATA, Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

const page = await Deno.readTextFile(new URL("../../docs/recovery.md", import.meta.url));
const typed = (heading: string): string => {
  const found = shellOf(page).find((s) => s.heading === heading);
  assert.ok(found, `a block under ${heading}`);
  return `set -e\n${found.text}`;
};

furtherTest("the page on recovery leads from a lost majority to three healthy members", async () => {
  await using site = await Site.up("recovery", { hosts: 3 });
  const { lab } = site;
  const one = site.config(["n1"]);
  const three = site.config(["n1", "n2", "n3"]);
  await site.formed(["n1", "n2"]);
  await site.put("n1", "early", "kept");
  await site.apply(three);
  await site.put("n1", "late", "lost");
  const [{ id } = { id: "" }] = await site.members("n1");

  for (const host of ["n2", "n3"]) {
    await lab.must(host, "systemctl stop etcd && rm -rf /var/lib/quorate");
    await lab.wipe(host, DATA);
  }
  await site.apply(three, 4);

  for (const host of ["n1", "n2", "n3"]) {
    await lab.must(host, typed("On every old member's host that can be reached"));
  }
  const folder = `${site.state}/snapshots/metadata`;
  const snapshots = [...Deno.readDirSync(folder)].map((e) => e.name).filter((name) =>
    name.endsWith(".snapshot")
  );
  const newest = snapshots.toSorted().at(-1);
  assert.ok(newest, `a snapshot in ${folder}`);
  const bytes = await Deno.readFile(`${folder}/${newest}`);
  await lab.must("n1", "cat >/root/snapshot.db", { stdin: bytes });
  await lab.must("n1", typed("On the host that begins again"));
  await site.serving("n1");

  await site.exits(one, 0, "accept-rollback metadata");
  await site.apply(three);
  await site.mustBeSteady(three, "n1", "n2", "n3");
  assert.equal(await site.get("n3", "early"), "kept");
  assert.equal(await site.get("n3", "late"), "", "what was written after the snapshot");
  assert.ok((await site.members("n1")).every((m) => m.id !== id), "another identity");
});
