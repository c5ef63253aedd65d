/** Tests which snapshot `quorate restore` selects, before it contacts any host. */
import assert from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { emptyFolder, unreachable } from "../../files/cli/run.ts";

/** A snapshot of a cluster whose only member is on localhost. */
const packed = await Deno.readFile(new URL("../../unit/etcd/snapshots/3.5.30-71.gz", import.meta.url));
const own = new Uint8Array(gunzipSync(packed));

/** Returns the snapshot with `localhost` replaced by `otherhost`, and with a valid checksum. */
async function another(): Promise<Uint8Array<ArrayBuffer>> {
  const text = new TextDecoder("latin1").decode(own.subarray(0, -32)).replaceAll("localhost", "otherhost");
  const bytes = Uint8Array.from(text, (c) => c.charCodeAt(0));
  return new Uint8Array([...bytes, ...new Uint8Array(await crypto.subtle.digest("SHA-256", bytes))]);
}

emptyFolder.test("the newest snapshot is taken if it fits; otherwise a person chooses it, or an older one that does", async (folder) => {
  const dir = `${folder.dir}/state/snapshots/metadata`;
  await Deno.mkdir(dir, { recursive: true });
  await folder.write("quorate.yaml", unreachable.replace("127.0.0.1 }", "127.0.0.1, address: localhost }"));
  const file = (day: number) => `${dir}/snapshot-2026010${day}T000000000Z.snapshot`;
  const restore = async (...more: readonly string[]) =>
    (await folder.run("restore", "metadata", "--dry-run", ...more)).err;
  await Deno.writeFile(file(2), await another());
  const refused =
    /is refused: it is from a cluster of http:\/\/otherhost:2380.*add --foreign to use it anyway\n/;
  assert.match(await restore(), refused);
  assert.match(await restore("--foreign"), /S19/, "the hosts are asked");
  await Deno.writeFile(file(1), own);
  assert.match(
    await restore(),
    /otherhost.*or add --snapshot snapshot-20260101T000000000Z\.snapshot to use an older snapshot/s,
  );
  assert.match(await restore("--snapshot", "snapshot-20260101T000000000Z.snapshot"), /S19/);
  // A damaged snapshot cannot be selected.
  await Deno.writeTextFile(file(1), "damaged");
  assert.match(await restore(), refused);
  assert.match(await restore("--snapshot", file(2)), refused);
});
