/** How the settings of a running controller follow from its file, its command line and its own answer. */
import assert from "node:assert/strict";
import type { Asked, Asks } from "quorate";
import { string } from "../../../plugins/kafka-kraft/wire/requests.ts";
import captured from "./asks-4.4.0.json" with { type: "json" };
import { n1, n2, serviceWith } from "./quorum.ts";

const SESSION = "broker.session.timeout.ms";
const ok = (out: string): Asked => ({ code: 0, out, err: "" });
const SOURCES = { node: "02", cluster: "03", start: "04", default: "05" } as const;
type Entry = readonly [name: string, value: string | null, source: keyof typeof SOURCES];

/** A DescribeConfigsResponse v4 for one controller, and for the cluster. */
function described(own: readonly Entry[], cluster: readonly Entry[] = [], error = "0000"): Asked {
  const entry = ([name, value, source]: Entry): string =>
    `${string(name)}${value === null ? "00" : string(value)}00${SOURCES[source]}0001020000`;
  const result = (id: string, entries: readonly Entry[]): string =>
    `${error}0004${string(id)}0${entries.length + 1}${entries.map(entry).join("")}00`;
  return ok(`00000001000000000003${result("3001", own)}${result("", cluster)}00`);
}

const read = (lines: readonly string[], more: Asks = {}, settings = {}) =>
  serviceWith({ settings }).read({ ...captured.follower, given: ok(lines.join("\n")), ...more }, n1);
const valuesOf = (...input: Parameters<typeof read>) =>
  Object.fromEntries(Object.entries(read(...input).running ?? {}).map(([name, { value }]) => [name, value]));

Deno.test("Kafka's command line takes precedence over its file, and is fixed", () => {
  const { running } = read([`${SESSION}=1`, "num.partitions=3", `--override:${SESSION}=2`, "-Da.b=c"]);
  assert.deepEqual(
    Object.entries(running ?? {}).map(([name, { value, isFixed }]) => [name, value, isFixed]),
    [[SESSION, "2", true], ["num.partitions", "3", undefined], ["-Da.b", "c", true]],
  );
});

Deno.test("an edit of Kafka's file counts only once the controller has loaded it", () => {
  const answer = described([[SESSION, "18000", "start"], ["num.partitions", "1", "default"]]);
  const file = [
    `${SESSION}=6000`,
    "num.partitions=3",
    "allow.everyone.if.no.acl.found=true",
    "num.io.threads=2",
  ];
  assert.deepEqual(valuesOf(file, { described: answer }), { [SESSION]: "18000", "num.io.threads": "2" });
});

Deno.test("a controller's file counts where Kafka withholds a value, respells it, or rejects the request", () => {
  const file = ["allow.everyone.if.no.acl.found=true", "log.cleanup.policy=Compact, delete"];
  const expected = { "allow.everyone.if.no.acl.found": "true", "log.cleanup.policy": "Compact, delete" };
  const answer = described([
    ["allow.everyone.if.no.acl.found", null, "start"],
    ["log.cleanup.policy", "compact,delete", "start"],
  ]);
  assert.deepEqual(valuesOf(file, { described: answer }, { "log.cleanup.policy": "x" }), expected);
  assert.deepEqual(valuesOf(file, { described: described([], [], "001f") }), expected);
});

Deno.test("Kafka's dynamic settings take precedence, those of the node first", () => {
  const answer = described([["min.insync.replicas", "3", "node"]], [
    ["min.insync.replicas", "2", "cluster"],
    ["log.retention.ms", "5", "cluster"],
  ]);
  const { running } = read(["min.insync.replicas=1"], { described: answer });
  assert.deepEqual(running, {
    "min.insync.replicas": { value: "3", source: "the dynamic settings of its node id", isFixed: true },
    "log.retention.ms": { value: "5", source: "the cluster's dynamic settings", isFixed: true },
  });
});

Deno.test("the value of a config provider is known only from the controller", () => {
  const file = [`${SESSION}=\${env:SESSION}`];
  assert.deepEqual(valuesOf(file, { described: described([[SESSION, "7000", "start"]]) }), {
    [SESSION]: "7000",
  });
});

Deno.test("Kafka's leader reports the finalized features, and a stopped controller no running settings", () => {
  const service = serviceWith({});
  const given = ok("num.partitions=3\n");
  // ApiVersionsResponse v4 without requests, with one finalized feature.
  const versions = `000000010000010000000001021702${string("metadata.version")}0015001500`;
  const quorum = ok(`${captured.leader.quorum.out}${versions}\n`);
  const { running } = service.read({ ...captured.leader, given, quorum }, n2);
  assert.equal(running?.["feature.metadata.version"]?.value, "21");
  assert.equal(service.read({ ...captured.stopped, given }, n2).running, undefined);
});

Deno.test("a broker without controlled shutdown gets a warning, and a dedicated controller none", () => {
  const file = ["controlled.shutdown.enable=False"];
  const settings = ok(`${captured.follower.settings.out}process.roles=broker,controller\n`);
  const textsOf = (more: Asks): string => read(file, more).notices?.map(({ text }) => text).join() ?? "";
  assert.match(textsOf({ settings }), /controlled\.shutdown\.enable is false.*9000 ms/);
  assert.equal(textsOf({}), "");
});
