/** The advice and the prompts order disks and backups by the history of their data. */
import assert from "node:assert/strict";
import type { CephMonOptions } from "../../../plugins/ceph-mon/options.ts";
import { osdsInSnapshot } from "../../../plugins/ceph-mon/recovery/osds.ts";
import type { SnapshotSight } from "../../../src/playbook/contract/snapshot.ts";
import type { Copies } from "../../../src/classify/advice/copies.ts";
import { wayOut } from "../../../src/classify/advice/way_out.ts";
import { classify } from "../../../src/classify/classify.ts";
import { mayBackupBeNewest } from "../../../src/classify/no_quorum/data_sources.ts";
import type { Input } from "../../../src/classify/input.ts";
import { chooseRecovery, chooseRestore } from "../../../src/classify/no_quorum/recovery.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { StoredBackup, StoredBackups } from "../../../src/model/history/stored_backups.ts";
import type { Surveyed } from "../../../src/playbook/contract/plugin.ts";
import { ink } from "../../../src/report/lines.ts";
import { lossInShort, statement } from "../../../src/report/recovery_prompt.ts";
import { cluster, clusterId, empty, holds, input, latch, target, view } from "../core_samples.ts";

const THREE = "n1 n2 n3";
const LATCHED_MS = 1_000;
const id = (node: string) => ({ clusterId, memberId: `a${node.slice(1)}` });

function stopped(node: string, revision?: string): Partial<NodeFacts> {
  const written = latch(id(node), THREE).latch;
  assert.ok(typeof written === "object");
  const history = { clusterId, position: {}, atMs: LATCHED_MS, acceptance: 0, removed: [], served: [] };
  return {
    process: "no",
    ...holds(id(node)),
    latch: { ...written, history },
    view: undefined,
    ...revision && { storedPositions: [{ revision }] },
  };
}
const wiped = (node: string) => ({ ...empty, ...latch(id(node), THREE), view: undefined });

const backup = (more: Partial<StoredBackup> = {}): StoredBackup => (
  { name: "b", clusterId, takenMs: LATCHED_MS + 1, revision: "51", ...more }
);
const only = (more?: Partial<StoredBackup>): Partial<StoredBackups> => ({ found: [backup(more)] });
const survey = (more: Partial<Surveyed> = {}) => ({
  surveyed: { n1: { log: { term: 2n, index: 70n }, revision: 50n, answering: [], ...more } },
});

function outage(stored: Partial<StoredBackups>, nodes: Record<string, Partial<NodeFacts>> = {}): Input {
  const all = { n1: stopped("n1"), n2: wiped("n2"), n3: wiped("n3"), ...nodes };
  const seen = cluster(target(THREE), "", { nodes: all, state: "lost" });
  return input(target(THREE), { ...seen, storedBackups: { found: [], isComplete: true, ...stored } });
}
const waysOf = (state: Input, copies: Copies = {}) => wayOut(state, classify(state), copies).ways;

const DATABASE = { database: "db" };
const UNREAD = { name: "b", takenMs: LATCHED_MS + 2 };
const orders = [
  ["has a higher revision", only(), {}, "restore", /and the later writes in snapshot b/],
  ["has no manifest, and a higher revision", only({ clusterId: undefined }), {}, "restore", /snapshot b/],
  ["ends after the log", only({ logIndex: "71" }), DATABASE, "restore", /and the later writes/],
  ["is only ahead of the database", only({ logIndex: "70" }), DATABASE, "recover", /possibly the later/],
  ["cannot be compared with the log", only(), DATABASE, "recover", /possibly the later/],
  ["may be from before a rebuild", only({ takenMs: LATCHED_MS - 1 }), {}, "recover", /possibly the later/],
  ["may be from after a rebuild", { ...only({ revision: "2" }), isRebuilt: true }, {}, "recover", /possibly/],
  ["is of an unrelated cluster", only({ clusterId: "0ther" }), {}, "recover", /possibly the later/],
  [
    "is unread, but later than one with a higher revision",
    { found: [UNREAD, backup({ name: "a" })] },
    {},
    "recover",
    /possibly the later/,
  ],
  ["has the same revision", only({ revision: "50" }), {}, "recover", /^(?!.*snapshot)/],
] as const;

for (const [relation, stored, disk, first, loss] of orders) {
  Deno.test(`beside a backup that ${relation}, ${first} comes first`, () => {
    const ways = waysOf(outage(stored), survey(disk));
    assert.equal(ways[0]?.rung, first);
    assert.match(ways.find(({ source }) => source === "disk")?.loses ?? "", loss);
    assert.match(ways.find(({ source }) => source === "snapshot")?.loses ?? "", /since snapshot b/);
  });
}

Deno.test("a restore is only a last resort beside an intact disk that is as new as every backup", () => {
  const isOffered = (state: Input, copies?: Copies): boolean =>
    !(waysOf(state, copies).find(({ source }) => source === "snapshot") ?? assert.fail()).isLastResort;
  const same = only({ revision: "50" });
  assert.ok(!isOffered(outage(same), survey()));
  assert.ok(!isOffered(outage({}), survey()));
  assert.ok(isOffered(outage({ ...same, isComplete: false }), survey()));
  assert.ok(isOffered(outage(only({ revision: "50", clusterId: "0ther" })), survey()));
  assert.ok(isOffered(outage(same)), "the member may have stopped long before the backup");
  const leaderless = view("a1", { linearizable: "no", local: "no", leaderless: "yes" });
  const running = (
    revision: string,
  ) => ({ n1: { ...stopped("n1", revision), process: "yes", view: leaderless } } as const);
  assert.ok(!isOffered(outage(same, running("50"))));
  assert.ok(isOffered(outage(same, running("49"))));
});

Deno.test("a newer backup that the plugin would refuse is named as a loss, and is not advised", () => {
  const state = outage(only({ counts: { osds: 3 } }));
  const options = { ids: {} } as CephMonOptions;
  const judge = { ...state.judge, cannotRestore: (sight: SnapshotSight) => osdsInSnapshot(sight, options) };
  const ways = waysOf({ ...state, judge }, survey());
  assert.deepEqual(ways.map(({ rung }) => rung), ["recover"]);
  assert.match(ways[0]?.loses ?? "", /the later writes in snapshot b/);
});

Deno.test("the disks have to be read unless the node check shows that one has the backup's revision", () => {
  const needsSurvey = (revision?: string) =>
    mayBackupBeNewest(outage(only(), { n1: stopped("n1", revision) }));
  assert.deepEqual([undefined, "50", "51"].map(needsSurvey), [true, true, false]);
  assert.ok(!mayBackupBeNewest(outage({})));
});

Deno.test("a start is not called free of loss beside a later backup of the cluster, or of its original", () => {
  const lossOfStart = (stored: Partial<StoredBackups>, revision: string) => {
    const nodes = Object.fromEntries(THREE.split(" ").map((node) => [node, stopped(node, revision)]));
    return (waysOf(outage(stored, nodes)).find(({ rung }) => rung === "start") ?? assert.fail()).loses;
  };
  assert.equal(lossOfStart(only(), "51"), null);
  assert.match(lossOfStart(only(), "50") ?? "", /later writes in snapshot b/);
  const ofOriginal = { name: "o", takenMs: 0, mayBeLater: true, mayBeMeant: false };
  assert.match(lossOfStart({ ofOriginal }, "50") ?? "", /original, in its backup o/);
  assert.equal(lossOfStart({ ofOriginal: { ...ofOriginal, mayBeLater: false } }, "50"), null);
});

Deno.test("the prompts of recover and restore say which of the disk and the backup is newer", () => {
  const { seen, target } = outage(only({ called: "zxid 0x33" }));
  const { surveyed } = survey();
  const none = { log: "none", answering: [] } as const;
  const disks = { ...surveyed, n2: none, n3: none };
  const textOf = (begins: ReturnType<typeof chooseRecovery | typeof chooseRestore>): string =>
    "kind" in begins
      ? ink(statement(begins), false).replaceAll(/\s+/g, " ")
      : assert.fail(begins[0]?.evidence);
  assert.match(
    textOf(chooseRecovery({ target, service: {} }, seen, disks, { gone: [] })),
    /b, which ends at zxid 0x33, has later writes than this disk/,
  );
  const sight = { revision: 51n, hash: undefined, damage: undefined };
  const restoreText = (revision: string): string =>
    textOf(
      chooseRestore(
        { target, service: {} },
        seen,
        disks,
        { gone: [] },
        sight,
        undefined,
        backup({ revision }),
      ),
    );
  assert.doesNotMatch(restoreText("51"), /recover would keep/);
  assert.match(restoreText("49"), /n1 may hold some of those writes/);
});

Deno.test("without a survey, the loss of a recovery names a backup that may be later", () => {
  const lossBeside = (revision?: string): string =>
    waysOf(outage(only(), { n1: stopped("n1", revision) })).find(({ rung }) => rung === "recover")?.loses ??
      "";
  assert.match(lossBeside(), /possibly the later writes in snapshot b/);
  assert.match(lossBeside("51"), /^any write(?!.*snapshot)/);
});

Deno.test("the question of recover names the writes of a backup in addition to those of the lost disks", () => {
  const { seen, target } = outage(only({ takenMs: LATCHED_MS - 1 }));
  const none = { log: "none", answering: [] } as const;
  const disks = { ...survey().surveyed, n2: none, n3: none };
  const begins = chooseRecovery({ target, service: {} }, seen, disks, { gone: [] });
  assert.ok("kind" in begins);
  assert.match(lossInShort(begins), /n1 never received, and possibly the later writes in snapshot b/);
});
