/** The node's exchanges with a controller. The requests are those that Kafka 3.9 and 4.4 accept, and the quorum's answers are real. */
import assert from "node:assert/strict";
import { votersOf } from "../../../plugins/kafka-kraft/recovery/survey.ts";
import { describeSettings } from "../../../plugins/kafka-kraft/wire/requests.ts";
import { tempFolder } from "../../unit/temp_folder.ts";
import captured from "../../unit/kafka-kraft/asks-4.4.0.json" with { type: "json" };
import { hexOf, intOf, mockKafka, onNode } from "./mock_kafka.ts";

const HEADER = "00000001000771756f7261746500";
const ANSWER = "0000000100";
const CLUSTER = "adb9523478d80d2f3766eA";
const CLUSTER_HEX = `17${hexOf(CLUSTER)}`;
const N1 = "3001:3175be2f31f0000003001A";
const N2 = "3002:3175be2f31f0000003002A";
const N3 = "3003:VdTYIiHLEx592OXoUtaFHw";
const N3_HEX = "00000bbb55d4d82221cb131e7dd8e5e852d6851f";
const DESCRIBE = `00370002${HEADER}02135f5f636c75737465725f6d657461646174610200000000000000`;

const answersOf = ({ quorum }: typeof captured.follower): readonly string[] => quorum.out.trim().split("\n");
const [FETCH = "", FIRST = "", LAST = ""] = answersOf(captured.follower);
/** Two recorded quorum responses, from a time when n3 had stopped fetching. */
const [, BEFORE = "", AFTER = ""] = answersOf(captured.besideDead);

/** Starts a mock controller that gives these answers in order, and then repeats the last answer. */
function answering(...answers: readonly string[]) {
  let next = 0;
  return mockKafka(() => answers[Math.min(next++, answers.length - 1)]);
}
/** Starts a mock follower, which reports that the leader is at this port. */
const following = (port: number) =>
  answering(
    FETCH.replace(
      `180200000bba0d${hexOf("10.90.186.12")}00002385`,
      `150200000bba0a${hexOf("127.0.0.1")}${intOf(4, port)}`,
    ),
  );
const keysOf = ({ requests }: { readonly requests: readonly string[] }): readonly number[] =>
  requests.map((request) => parseInt(request.slice(0, 4), 16));

Deno.test("a check follows the leader, and waits until a new record has reached its member", async () => {
  await using leader = answering(FIRST, FIRST, LAST);
  await using own = following(leader.port);
  const { code, out } = await onNode(`kafka_quorum ${own.address} ${CLUSTER}.1700000000 12 ${N1}`);
  assert.deepEqual([code, out.split("\n").slice(1)], [0, [FIRST, LAST, ""]]);
  const fetch = `${"0".repeat(34)}ffffffff02${"0".repeat(31)}102${"0".repeat(40)}${"f".repeat(16)}${
    "0".repeat(12)
  }0101`;
  assert.deepEqual(own.requests, [`00010011${HEADER}${fetch}010017${CLUSTER_HEX}`]);
  assert.deepEqual(leader.requests, [DESCRIBE, DESCRIBE, DESCRIBE]);
});

Deno.test("a check asks its own controller for the settings, and still follows the leader", async () => {
  using folder = tempFolder({});
  await using leader = answering(FIRST, LAST);
  await using own = following(leader.port);
  const { out } = await onNode(
    `cd ${folder.path} && export kafka_settings_request='${describeSettings(["a"])}' && ` +
      `kafka_quorum ${own.address} ${CLUSTER} 12 ${N1}`,
  );
  assert.deepEqual(out.split("\n").slice(1), [FIRST, LAST, ""]);
  assert.match(Deno.readTextFileSync(`${folder.path}/.described`), /^[0-9a-f]+\n$/);
  assert.equal(own.requests[1], `00200004${HEADER}030405${hexOf("3001")}0202610004010000000000`);
});

Deno.test("a check waits its full time for a dead member, and asks only the leader's node for more", async () => {
  for (const [member, keys] of [[N1, [55, 55]], [N3, [55, 55, 55, 55]], [N2, [55, 55, 18, 60]]] as const) {
    await using leader = answering(BEFORE, AFTER);
    await using own = following(leader.port);
    await onNode(`kafka_quorum ${own.address} ${CLUSTER} 3 ${member}`);
    assert.deepEqual(keysOf(leader), keys, member);
  }
});

Deno.test("an urgent check asks the leader four times in each pause", async () => {
  await using leader = answering(BEFORE, AFTER);
  await using own = following(leader.port);
  await onNode(`export kafka_is_urgent=yes && kafka_quorum ${own.address} ${CLUSTER} 1 ${N3}`);
  assert.deepEqual(keysOf(leader), [55, 55, 55, 55, 55]);
});

Deno.test("a check ends at a controller without a leader, and at a leader that has resigned", async () => {
  await using alone = answering(...answersOf(captured.lost));
  assert.equal(
    (await onNode(`kafka_quorum ${alone.address} ${CLUSTER} 3 ${N1}`)).out,
    captured.lost.quorum.out,
  );
  await using former = answering(answersOf(captured.justLost)[2] ?? "");
  await using own = following(former.port);
  await onNode(`kafka_quorum ${own.address} ${CLUSTER} 3 ${N1}`);
  assert.deepEqual(keysOf(former), [55]);
});

Deno.test("a voter is removed only if a majority of the others gets a new record", async () => {
  for (const [member, expected] of [[N3, 0], [N1, 1]] as const) {
    await using leader = answering(BEFORE, AFTER);
    const { code, err } = await onNode(`kafka_others_follow ${leader.address} ${member}`);
    assert.deepEqual([code, err.includes("would have no quorum")], [expected, expected === 1], member);
  }
});

Deno.test("each change is one request, and fails with Kafka's error", async () => {
  const long = "x".repeat(200);
  for (
    const [name, args, request] of [
      [
        "kafka_add_voter",
        `${CLUSTER}.17 ${N3} CONTROLLER n3 9093`,
        `00500000${HEADER}${CLUSTER_HEX}00001388${N3_HEX}020b${hexOf("CONTROLLER")}036e3323850000`,
      ],
      ["kafka_remove_voter", `${CLUSTER} ${N3}`, `00510000${HEADER}${CLUSTER_HEX}${N3_HEX}00`],
      ["kafka_make_dynamic", "", `00390002${HEADER}00002710020e${hexOf("kraft.version")}000101000000`],
      ["kafka_unregister", "3003", `005e0000${HEADER}00000bbb00`],
    ]
  ) {
    const results = ["00000000", "00070000", `007e03${hexOf("no")}00`, `007fc901${hexOf(long)}00`, ""];
    await using leader = answering(...results.map((result) => `${ANSWER}00000000${result}`));
    const { out } = await onNode(
      `for _ in 1 2 3 4 5; do ${name} ${leader.address} ${args} 2>&1 && echo done; done`,
    );
    assert.deepEqual(out.replaceAll(leader.address, "LEADER").trim().split("\n"), [
      "done",
      "the leader at LEADER answered with error 7",
      "the leader at LEADER answered with error 126: no",
      `the leader at LEADER answered with error 127: ${long}`,
      "the answer of LEADER is incomplete",
    ]);
    assert.equal(leader.requests[0], request);
  }
});

Deno.test("a controller passes the test for auto-join only if it shows its settings", async () => {
  const key = `23${hexOf("controller.quorum.auto.join.enable")}`;
  const showing = (value: string) =>
    `${ANSWER}00000000020000010405${hexOf("3001")}02${key}${value}0004000101000000`;
  for (
    const [answer, expected] of [
      [showing(`06${hexOf("false")}`), /^$/],
      [showing(`05${hexOf("true")}`), /still runs with auto-join/],
      [`${ANSWER}0000000002001f010405${hexOf("3001")}010000`, /does not show its settings \(error 31\)/],
      [ANSWER, /does not show its settings/],
    ] as const
  ) {
    await using controller = answering(answer);
    const { code, err } = await onNode(`kafka_needs_no_auto_join ${controller.address} 3001 fix`);
    assert.match(err, expected);
    assert.equal(code === 0, err === "");
    assert.deepEqual(controller.requests, [`00200004${HEADER}020405${hexOf("3001")}02${key}00000000`]);
  }
});

Deno.test("the record of a recovery names its member as the only voter", async () => {
  const { out } = await onNode(
    `kafka_voters_batch 5 9 ${N3} CONTROLLER n3 9093 | od -An -v -tx1 | tr -d ' \\n'`,
  );
  assert.match(out, new RegExp(`000002${N3_HEX}020b${hexOf("CONTROLLER")}036e332385000000000100000000$`));
});

Deno.test("Kafka's voters are read from the last voters record in the log", async () => {
  using folder = tempFolder({}, "__cluster_metadata-0");
  const log = `${folder.path}/__cluster_metadata-0`;
  const { out } = await onNode(
    `kafka_voters_batch 1 0 ${N1} CONTROLLER n1 9093 >${log}/0.checkpoint
    { kafka_voters_batch 2 5 ${N2} CONTROLLER n2 9093; kafka_voters_batch 5 9 ${N3} CONTROLLER n3.example.org 9093; } >${log}/0.log
    kafka_last_voters ${folder.path}`,
  );
  const read = (out: string) =>
    votersOf({ code: 0, out, err: "" }, "CONTROLLER").members?.map((m) => [m.id, m.peerUrls]);
  assert.deepEqual(read(out), [[N3, ["n3.example.org:9093"]]]);
  assert.equal(read(out.slice(0, -4)), undefined);
});
