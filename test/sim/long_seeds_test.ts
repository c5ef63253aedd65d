/** The seeds with which `deno task test --long seeds` has found a fault of Quorate. */
import { playSchedule } from "../../src/sim/scenario.ts";
import { playBeside } from "./bystander/schedule.ts";
import { allHold } from "./seeds.ts";
import { playSpares } from "./spares_schedule.ts";
import { subjects } from "./subject.ts";

const pinned: readonly (readonly [keyof typeof subjects, number, string])[] = [
  ["zookeeper", 10107, "a config that is cut off while a removed voter joins again shrinks no cluster"],
  ["static", 11309, "a member whose data has passed its tests is started if its rebuild is refused"],
  ["pods", 11538, "a rebuild does not stop a member to which leadership has returned"],
  ["pods", 12200, "a recovery waits for the exit of a process that a wiped node has just started"],
  ["static", 12983, "the outdated latch of a leaving voter does not block the removal of a reinstalled one"],
  ["static", 13851, "a joiner that has reused an id is not taken for a copy during an outage"],
  ["pods", 13954, "a start without a quorum ends with the reason why the quorum is unknown"],
  ["pods", 15136, "a delayed latch does not record the empty cluster on an unmounted disk"],
  ["etcd", 17816, "a member that keeps exiting does not keep a run from reporting why the quorum is lost"],
  ["pods", 17469, "unreadable data of a removed member does not stop the join of its successor"],
  ["tls", 15824, "a restart whose reply was lost is repeated only after a new preflight"],
  ["zookeeper", 17906, "the rest of an interrupted bootstrap does not hide an unconfirmed join"],
];

for (const [service, seed, result] of pinned) {
  Deno.test(`${service}, seed ${seed}: ${result}`, async () => {
    await allHold(playSchedule, subjects[service](), [seed]);
  });
}

Deno.test("a member is not rebuilt while the one that has diverged is missing from the config", async () => {
  await allHold(playBeside, subjects.zookeeper(), [10789]);
});

Deno.test("a recovery of clones is finished after a kill just before the first start", async () => {
  await allHold(playBeside, subjects.static(), [10770]);
});

Deno.test("the memory of a killed first run is not applied to another cluster with the same id", async () => {
  await allHold(playBeside, subjects["kafka-kraft"](), [11175]);
});

Deno.test("a copy that answers late stores nothing in the memory of its original", async () => {
  await allHold(playBeside, subjects.static(), [11310]);
});

Deno.test("the outdated list of a removed member does not keep the voters from being started", async () => {
  await allHold(playBeside, subjects["kafka-kraft"](), [11944]);
});

Deno.test("a snapshot of an earlier try is not reused for a member that has failed again", async () => {
  await allHold(playSpares, subjects.zookeeper(), [12205]);
});
