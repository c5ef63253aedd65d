/** The member list, read from a database without etcd. */
import assert from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { createHash } from "node:crypto";
import { diskIdShell } from "../../../plugins/etcd/check/disk_identity.ts";
import { storedMembers } from "../../../plugins/etcd/check/member_list.ts";
import { readSnapshot } from "../../../plugins/etcd/recovery/snapshot.ts";
import { etcdSurvey } from "../../../plugins/etcd/recovery/survey.ts";
import { shellFor } from "../../../src/node/shell.ts";
import { Host } from "../../unit/node/host.ts";
import { options } from "../../unit/etcd/options.ts";

const recorded = async (name: string): Promise<Uint8Array> =>
  new Uint8Array(
    gunzipSync(await Deno.readFile(new URL(`../../unit/etcd/snapshots/${name}.gz`, import.meta.url))),
  );
async function membersIn(database: Uint8Array) {
  await using host = new Host();
  host.write("data/member/snap/db", database);
  return storedMembers(
    await host.sh(`${shellFor("etcd_disk_members", diskIdShell)}etcd_disk_members ${host.path("data")}\n`),
  );
}

Deno.test("the shell finds the same members as the reader of snapshots, in 3.4 to 3.7", async () => {
  for (const name of ["3.4.23-151", "3.5.30-71", "3.6.17-41", "3.7.4-41"]) {
    const bytes = await recorded(name);
    const { members } = await readSnapshot({
      size: bytes.length,
      read: (at, length) => Promise.resolve(bytes.slice(at, at + length)),
      sha256: (length) =>
        Promise.resolve(createHash("sha256").update(bytes.subarray(0, length)).digest("hex")),
    });
    assert.ok(members, name);
    assert.deepEqual(await membersIn(bytes), members, name);
  }
});

Deno.test("a damaged database has no member list", async () => {
  const bytes = await recorded("3.5.30-71");
  for (
    const damaged of [
      new Uint8Array(),
      bytes.slice(0, 8192),
      bytes.slice().fill(0, 8192),
      bytes.slice().fill(1, 8192),
    ]
  ) {
    assert.equal(await membersIn(damaged), undefined);
  }
});

Deno.test("a learner in the database counts as a voter where etcd does not store promotions", () => {
  const role = (version: string) =>
    etcdSurvey(options).read({
      members: { code: 0, out: '{"id":10,"peerURLs":["http://a:2380"],"isLearner":true}\n', err: "" },
      version: { code: 0, out: `etcd Version: ${version}\n`, err: "" },
    }, []).members?.[0]?.role;
  assert.deepEqual(["3.4.23", "3.5.16", "3.5.30"].map(role), ["learner", "voter", "learner"]);
});

// https://github.com/etcd-io/etcd/issues/11949
Deno.test("a database that is empty, or that fails its test, is not offered for a restore", () => {
  const offered = (revision: string, errors: string) =>
    etcdSurvey(options).read({
      revision: { code: 0, out: `${revision}\n`, err: "" },
      errors: { code: 0, out: errors, err: "" },
    }, []).database !== undefined;
  assert.equal(offered("551", ""), true);
  assert.equal(offered("551", "Error: open member/snap/db: permission denied\n"), true);
  assert.equal(offered("551", "panic: freepages: failed to get all reachable pages\n"), false);
  assert.equal(offered("551", "Error: snapshot file integrity check failed. 6 errors found.\n"), false);
  assert.equal(offered("0", ""), false);
});
