/** The advice when all data seems lost, but some was set aside. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import type { Aside, NodeFacts } from "../../../src/model/facts/node.ts";
import type { Way } from "../../../src/model/advice/way.ts";
import { sectionsOf } from "../../../src/report/first_screen.ts";
import { cluster, clusterId, down, empty, input, place, sick, target } from "../core_samples.ts";

const three = target("n1 n2 n3");
const HOUR_MS = 3_600_000;
const SET_ASIDE_MS = Date.UTC(2026, 0, 1, 12);
const SUFFIX = `.quorate-20260101T120000Z-${clusterId}-3`;
const aside: Aside = { clusterId, memberId: "3", at: "20260101T120000Z", path: place.dataPath + SUFFIX };

function waysWith(n3: Partial<NodeFacts>, newestBackupMs?: number, n1 = empty): readonly Way[] {
  const nodes = { n1, n2: empty, n3: { ...empty, ...n3 } };
  const lost = cluster(three, "n1 n2 n3", {
    state: "lost",
    nodes,
    members: { n1: sick, n2: sick, n3: sick },
  });
  const found = newestBackupMs === undefined ? [] : [{ name: "b", takenMs: newestBackupMs }];
  const seen = { ...lost, storedBackups: { found, isComplete: true } };
  return assess({ ...input(three, seen), wallMs: SET_ASIDE_MS + 2 * HOUR_MS, mayWait: false }).ways;
}
const isSetAside = ({ source }: Way): boolean => source === "setAside";
const pathsIn = (way: Way | undefined): string | undefined => way?.text.split("copy-data-back` on n3, ")[1];

Deno.test("assess() first advises data that was set aside after the newest backup", () => {
  const [first] = waysWith({ aside: [aside] }, SET_ASIDE_MS - HOUR_MS);
  assert.match(
    first?.text ?? "",
    /last changed 2h ago.*backup was taken 3h ago.*compares the two/,
  );
  assert.equal(pathsIn(first), `from ${aside.path} to ${place.dataPath}`);
});

Deno.test("assess() names that data last if its files are older than the backup", () => {
  const ways = waysWith(
    { aside: [{ ...aside, writtenMs: SET_ASIDE_MS - 5 * HOUR_MS }] },
    SET_ASIDE_MS - HOUR_MS,
  );
  assert.ok(ways.length > 1);
  assert.equal(ways.findIndex(isSetAside), ways.length - 1);
});

Deno.test("the first screen names older data that was set aside, even after two other ways", () => {
  const [restore, ...others] = waysWith({ aside: [aside] }, SET_ASIDE_MS + HOUR_MS);
  assert.ok(restore !== undefined);
  const ways = [{ ...restore, rung: "start" } as const, { ...restore, rung: "restore" } as const, ...others];
  const assessment = { availability: "notServing", problems: [], ways } as const;
  const sections = sectionsOf({ seen: cluster(three, "n1 n2 n3"), assessment });
  assert.ok(sections.some(({ paragraphs }) => paragraphs.join().includes(aside.path)));
});

Deno.test("assess() copies into a mount point, and brings a separate log back too", () => {
  const log = { dataPath: "/log", fsId: "2", mount: "/ /" };
  const way = waysWith({
    aside: [{ ...aside, path: `${place.dataPath}/${SUFFIX}` }],
    data: { state: "empty", identity: "none", place: { ...place, log } },
  }).find(isSetAside);
  assert.equal(
    pathsIn(way),
    `from ${place.dataPath}/${SUFFIX} to ${place.dataPath}, and from /log${SUFFIX} to /log`,
  );
});

Deno.test("assess() names no package's default, and nothing while a member has its data", () => {
  assert.ok(!waysWith({ aside: [{ ...aside, clusterId: "default" }] }).some(isSetAside));
  assert.ok(!waysWith({ aside: [aside] }, undefined, down).some(isSetAside));
});

Deno.test("assess() names the recovery too if all hosts were retired, and have no latch", () => {
  const retired = cluster(three, "", { nodes: { n3: { aside: [aside] } } });
  const base = input(three, retired);
  const { problems, ways } = assess({ ...base, memory: { ...base.memory, clusterId }, mayWait: false });
  assert.match(problems[0]?.evidence ?? "", /only data that was set aside is left/);
  assert.deepEqual([ways[0]?.source, ways[0]?.command], ["setAside", ["recover", "kv"]]);
});
