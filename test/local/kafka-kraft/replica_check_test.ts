/** The check before a broker stops, from the plugin's command through the node's shell to brokers on loopback. */
import assert from "node:assert/strict";
import type { Command, GivenSettings, HostNode, Judgement } from "quorate";
import { checkReplicas } from "../../../plugins/kafka-kraft/broker/replica_check.ts";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";
import { sampleNode } from "../../../src/plan/sample.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { cluster, target } from "../../unit/core_samples.ts";
import { tempFolder } from "../../unit/temp_folder.ts";
import { hexOf, intOf, type MockKafka, mockKafka, onNode } from "./mock_kafka.ts";

const size = (value: number): string =>
  value < 127 ? intOf(1, value + 1) : intOf(1, (value + 1) | 128) + intOf(1, (value + 1) >> 7);
const text = (value: string): string => size(value.length) + hexOf(value);
const list = (elements: readonly string[]): string => size(elements.length) + elements.join("");
const ids = (...all: readonly number[]): string => list(all.map((id) => intOf(4, id)));
const ANSWER = "000000010000000000";

interface Faults {
  /** Topics with one partition, and its replicas. */
  readonly topics?: Readonly<Record<string, readonly number[]>>;
  readonly folders?: readonly string[];
  readonly running?: GivenSettings;
  /** The id of a broker that belongs to another cluster. */
  readonly foreign?: number;
  /** Whether the broker closes the connection, instead of answering this request. */
  readonly closes?: (broker: number, request: string) => boolean;
}

/** Checks whether broker 1 of two may stop. Returns the verdict, and the sleeps that the test skipped. */
async function judgeStop({ topics = { t: [1, 2] }, folders = [], running = {}, foreign, closes }: Faults) {
  const metadata = (clusterId: string): string =>
    ANSWER +
    list(brokers.map(({ port }, i) => `${intOf(4, i + 1)}${text("127.0.0.1")}${intOf(4, port)}0000`)) +
    `${text(clusterId)}00000001` +
    list(
      Object.entries(topics).map(([name, replicas]) =>
        `0000${text(name)}00020000000000000000000100000000${ids(...replicas).repeat(2)}01008000000000`
      ),
    ) + "8000000000";
  const minimums = (request: string): string =>
    ANSWER +
    list(
      ["quorate-no-such-topic", ...Object.keys(topics)].filter((name) =>
        request.includes(`02${text(name)}02`)
      )
        .map((name) =>
          name in topics
            ? `00000102${text(name)}02${text("min.insync.replicas")}${text("1")}0005000103000000`
            : `00030102${text(name)}0100`
        ),
    ) + "00";
  const broker = (id: number): MockKafka =>
    mockKafka((request) => {
      if (closes?.(id, request)) return undefined;
      return request.startsWith("00030009")
        ? metadata(id === foreign ? "theirs" : "ours")
        : minimums(request);
    });
  await using one = broker(1);
  await using two = broker(2);
  const brokers = [one, two];
  using data = tempFolder(Object.fromEntries(folders.map((name) => [`${name}/0.log`, ""])));

  const nodes = brokers.map((_, index): HostNode => ({
    name: `n${index + 1}`,
    host: "h",
    address: "127.0.0.1",
    labels: {},
  }));
  const facts = brokers.map(({ address }, index) => {
    const settings = {
      "process.roles": "broker,controller",
      "node.id": `${index + 1}`,
      listeners: `PLAINTEXT://${address}`,
      "log.dirs": data.path,
    };
    return [`n${index + 1}`, { ...sampleNode(`n${index + 1}`), process: "yes", settings, running }] as const;
  });
  const { service } = bound({ plugin: kafkaKraft });
  const seen = { ...cluster(target("n1 n2"), "n1 n2"), nodes: Object.fromEntries(facts) };
  const pauses: string[] = [];
  for (
    let command: Command = checkReplicas("stop", nodes[0] ?? assert.fail(), "1", nodes, seen, "/opt/kafka");;
  ) {
    const shell = renderCommand(command, () => "ours").replace(
      /sleep \d+/,
      (pause) => (pauses.push(pause), ":"),
    );
    const output = await onNode(`quorate_has_judge=yes\n${shell}`);
    const judgement: Judgement = service.judge?.(command.judged?.question ?? assert.fail(), output) ??
      assert.fail();
    if (judgement.is !== "open") return { said: Object.values(judgement).join(": "), pauses };
    command = judgement.next;
  }
}

const MANY = Array.from({ length: 60 }, (_, i) => `t${i}`);
const topicsOn = (...replicas: readonly number[]) => Object.fromEntries(MANY.map((name) => [name, replicas]));

Deno.test("a broker may stop if another one has each of its partitions", async () => {
  const topics = { ...topicsOn(1, 2), ["long".repeat(50)]: [1, 2] };
  assert.deepEqual(await judgeStop({ topics, folders: ["t0-0"] }), { said: "passed", pauses: [] });
});

Deno.test("a broker without controlled shutdown may stop, with a warning", async () => {
  const running = { "controlled.shutdown.enable": { value: "false", source: "file" } };
  assert.match((await judgeStop({ running })).said, /^passed: controlled\.shutdown\.enable is false/);
});

Deno.test("the refusal to stop a broker names the first affected partitions", async () => {
  const { said } = await judgeStop({ topics: topicsOn(1) });
  assert.match(said, /^refused: stopping n1 would take t0-0, .*, t7-0 and 52 more offline/);
});

Deno.test("a broker that fails between two requests counts as not in sync", async () => {
  const closes = (broker: number, request: string) => broker === 2 && request.includes(text("t59"));
  assert.match(
    (await judgeStop({ topics: topicsOn(1, 2), closes })).said,
    /^failed: waiting: not all replicas/,
  );
});

Deno.test("the partitions come from the next broker if the first does not describe this cluster", async () => {
  const closes = (broker: number, request: string) => broker === 1 && request.startsWith("0003");
  assert.deepEqual(await judgeStop({ closes }), { said: "passed", pauses: [] });
  const { said } = await judgeStop({ foreign: 2, closes });
  assert.match(said, /^refused: the partitions of n1 are unknown: \S+ closed the connection/);
});

Deno.test("a partition that the brokers do not show is asked about again, and then forbids the stop", async () => {
  const { said, pauses } = await judgeStop({ folders: ["hidden-0"] });
  assert.match(
    said,
    /^refused: the partitions of n1 are unknown: the brokers at .* did not describe hidden-0/,
  );
  assert.deepEqual(pauses, ["sleep 2", "sleep 4", "sleep 8"]);
});
