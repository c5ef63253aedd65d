/** Checks the version range of each known etcd bug against etcd's changelogs, blog and issues. */
import { parseVersion, type Version, versionText } from "../../../src/playbook/formats/version.ts";
import assert from "node:assert/strict";
import { etcdFaults } from "../../../plugins/etcd/versions/advisories.ts";

const version = (text: string): Version => parseVersion(text) ?? assert.fail(text);
const has = (text: string, code: string): boolean =>
  etcdFaults.of(version(text)).some((a) => a.code === code);

/** The last version with each fault, and the first without. */
const ends: Readonly<Record<string, string>> = {
  appliedWritesLost: "3.5.2 3.5.3",
  removedLearnerPanic: "3.6.3 3.6.4",
  defragmentedSnapshot: "3.4.37 3.4.38, 3.5.22 3.5.23, 3.6.4 3.6.5",
  partOfTransaction: "3.5.16 3.5.17",
  loneVoterLosesWrite: "3.4.20 3.4.21, 3.5.4 3.5.5",
  differentUsers: "3.4.21 3.4.22, 3.5.5 3.5.6",
  revisionsDiffer: "3.5.5 3.5.6",
  promotionsForgotten: "3.5.23 3.5.24",
  removedMembersReturn: "3.5.25 3.5.26",
  staleReads: "3.4.41 3.4.42, 3.5.27 3.5.28, 3.6.8 3.6.9",
  oldEntries: "3.7.3 3.7.4",
  foreignMessages: "3.4.31 3.4.32, 3.5.13 3.5.14",
  promotesUnstarted: "3.4.23 3.4.24, 3.5.6 3.5.7",
  defragmentationNotSynced: "3.5.36 3.5.37, 3.6.17 3.6.18, 3.7.4 3.7.5",
  addNeedsAll: "3.5.29 3.5.30, 3.6.10 3.6.11",
  updateMakesVoter: "3.5.30 3.5.31, 3.6.11 3.6.12",
  revokedCertificates: "3.5.31 3.5.32, 3.6.12 3.6.13",
  watchShowsMore: "3.5.32 3.5.33, 3.6.13 3.6.14, 3.7.0 3.7.1",
  storageVersionEmpty: "3.6.4 3.6.5",
  downgradeBySnapshot: "3.7.1 3.7.2",
};

for (const [code, versions] of Object.entries(ends)) {
  Deno.test(`the advisory ${code} does not apply from the version that fixes it`, () => {
    for (const [last = "", first = ""] of versions.split(", ").map((two) => two.split(" "))) {
      assert.deepEqual([has(last, code), has(first, code)], [true, false], `${last}, ${first}`);
      const own = etcdFaults.all.filter((a) => a.code === code);
      assert.equal(versionText(etcdFaults.mendedIn(version(last), own) ?? assert.fail()), first);
    }
  });
}

Deno.test("member changes are refused before etcd 3.4, and the advice is to upgrade", () => {
  assert.deepEqual([has("3.3.25", "noLearners"), has("3.4.0", "noLearners")], [true, false]);
  assert.match(etcdFaults.advice("3.3.25") ?? "", /: upgrade to 3\.4$/);
});

Deno.test("each advisory of etcd is tested, unique, and has a source", () => {
  assert.deepEqual(etcdFaults.all.map((a) => a.code).sort(), [...Object.keys(ends), "noLearners"].sort());
  for (const { source } of etcdFaults.all) assert.match(source, /^https:\/\//);
});
