/**
 * Seeds that once violated an invariant, and that lie outside the usual range. The list is played without the faults that aim at
 * a step, which would change their schedules.
 */
import { playSchedule } from "../../src/sim/scenario.ts";
import { subjects } from "./subject.ts";
import { allHold } from "./seeds.ts";

const pinned: readonly (readonly [keyof typeof subjects, number, string])[] = [
  ["zookeeper", 2496, "a recovery follows an unfinished bootstrap"],
  ["zookeeper", 2837, "the data diverges while another service answers"],
  ["zookeeper", 5445, "a dead server is replaced while an observer cannot be promoted"],
  ["zookeeper", 5519, "the leader of a cluster without latches is rebuilt"],
  ["zookeeper", 7644, "a diverged server is removed while another one is down"],
  ["zookeeper", 8500, "a server behind a firewall is to leave while another one is down"],
  ["zookeeper", 9903, "the data diverges without a majority during an unfinished bootstrap"],
  ["static", 584, "a diverged leader is rebuilt while the others have different lists"],
  ["static", 1726, "a bootstrap is resumed for a server that never started, while the others serve"],
  ["pausing", 549, "a dead server is removed with a pause while a former member leads"],
  ["pausing", 3269, "a server that could not start again misses the check before a rolling restart"],
  ["pods", 8631, "the others are upgraded while the founder holds an empty cluster"],
  ["ceph-mon", 4940, "an operator removes the only member that the config keeps during a replacement"],
  ["static", 7884, "a new server crashes while the leader's list is two changes behind the record"],
  ["pausing", 7884, "the same, and the host of the dead server then takes its id over"],
  ["pausing", 4026, "a server is reinstalled during a change of the list"],
  ["passwords", 2233, "the node that is to replace a member has a version that cannot join"],
  ["adopted", 241, "a server of an unnamed ensemble has lost its data, and no node is free"],
  ["adopted", 769488643, "one server never starts, and the data of another is damaged during the bootstrap"],
  ["adopted", 8312, "an observer has copied the data of a diverged leader"],
  ["passwords", 4156, "the new node has the version of the leader, but needs that of another member"],
  ["adopted", 8445, "a stopped observer keeps an ensemble with a diverged server from being named"],
  ["passwords", 6075, "an operator has upgraded all members but one from 3.4"],
  ["passwords", 8092, "a join fails while a voter that cannot write has an older member list"],
  ["worst", 7596, "a leader's timeout ends at a moment that is rounded"],
  ["ceph-mon", 6641, "a monitor was removed by hand while it was off, and the quorum is then lost"],
  ["ceph-mon", 6783, "one run fails at two changes"],
  ["ceph-mon", 6500, "a monitor without a latch is rebuilt"],
  ["ceph-mon", 8023, "the first of two new nodes is too old to replace a dead monitor"],
  ["ceph-mon", 8719, "a dead and a healthy monitor leave, and the only new node is four releases too old"],
  ["kafka-kraft", 5126, "the removal of a voter times out and is repeated"],
  ["pods", 840, "a learner starts in the last second of its join time"],
  ["pods", 1427, "the first node never starts, and later forms an empty cluster"],
  ["pods", 4146, "the last voter restarts without a quorum, and does not answer"],
  ["pods", 4897, "the only voter is replaced"],
  ["pods", 5274, "the key of the new node cannot be read"],
  ["pods", 7047, "an operator registers a learner on the node of an empty cluster"],
  ["pods", 8414, "a dead member is to be replaced by a node that kubeadm has not joined yet"],
  ["passwords", 149350024, "the only member runs 3.4, and has 3.5 installed"],
  ["zookeeper", 149350368, "the only disk that says whose it is has logged damage because of its host"],
  ["worst", 149350448, "a former server stays counted, because the others cannot be restarted"],
  ["ceph-mon", 149350137, "a monitor that has just left is ignored for longer than policy.restartAfter"],
  ["etcd", 1248320103, "a member logs damage because of its host during the bootstrap"],
  ["etcd", 1248320380, "a node with 3.7 is to join during a downgrade to 3.5"],
  ["ceph-mon", 1248320109, "an operator removes a monitor during the bootstrap"],
  ["ceph-mon", 149350363, "the config lists only a monitor that has never finished its join"],
  ["zookeeper", 931760074, "an ensemble serves before it has a name, while one server still has no leader"],
  ["worst", 931760024, "all servers of an ensemble serve before it has a name"],
  ["adopted", 869471739, "a frozen observer is removed with the locks of two of three voters"],
  ["ceph-mon", 869471654, "two joins are interrupted, and an operator removes their last witness"],
  ["ceph-mon", 273, "an operator disables a member while the adoption writes the latches"],
  ["adopted", 201, "only unconfirmed joiners and a removed server answer"],
  ["static", 187, "the list of a reinstalled server is unknown while the data is diverged"],
];

for (const [service, seed, situation] of pinned) {
  Deno.test(`${service}, seed ${seed}: the invariants hold: ${situation}`, async () => {
    await allHold(playSchedule, { ...subjects[service](), aimed: [] }, [seed]);
  });
}

Deno.test("etcd, seed 1129, with the aimed faults: a resumed join takes its postponed snapshot", async () => {
  await allHold(playSchedule, subjects.etcd(), [1129]);
});

Deno.test("a run that has started the members takes the locks of the members that it then finds", async () => {
  await allHold(playSchedule, subjects.tls(), [402841184]);
});

Deno.test("a join is not confirmed while the servers use different lists, and the refusal is true", async () => {
  await allHold(playSchedule, subjects.worst(), [402841196]);
});
