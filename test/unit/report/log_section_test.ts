/** Tests how the logs of three members become the section `Log` of the first screen. */
import assert from "node:assert/strict";
import { diagnosesOf } from "../../../src/features/diagnosis/unhealthy.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { sectionLines } from "../../../src/report/first_screen.ts";
import { ink } from "../../../src/report/lines.ts";
import { quotationsOf } from "../../../src/report/log_section.ts";
import { type Answers, documentOf, journal, nodes, runOf, settings } from "../features/diagnosis/answers.ts";

/** `linesOf`: what the running member on a node has logged. Returns the lines of the part, without its label. */
async function logPart(
  linesOf: (node: string) => readonly string[],
  more: Answers = {},
): Promise<readonly string[]> {
  const run = runOf((node) =>
    Promise.resolve({
      kind: "exited",
      stdout: documentOf({
        now: "1800000020",
        state: "ActiveState=active",
        ...journal(...linesOf(node).map((line) => `kv[7]: ${line}`)),
        ...more,
      }),
    })
  );
  const facts = { reached: true, unit: {}, process: "yes", activity: { run: "7@1" } };
  const seen = {
    state: "lost",
    nodes: Object.fromEntries(nodes.map(({ name }) => [name, facts])),
    members: [],
  } as unknown as Observation;
  const quotations = quotationsOf(await diagnosesOf(run, seen, undefined, nodes), []);
  const lines = sectionLines({ label: "Log", paragraphs: [], quotations }, { columns: 80 });
  return ink(lines, false).trimEnd().split("\n").map((line) => line.slice("Log      ".length));
}

const TIMEOUT = "ERROR the request has timed out";

Deno.test("repeats and the equal errors of several members are quoted once, with their count", async () => {
  const error = "ERROR cannot open /etc/kv/peer.crt";
  assert.deepEqual(await logPart(() => [error, error]), ["From n1, n2, n3 (6 times):", `| ${error}`]);
  assert.deepEqual(await logPart((node) => [`${error} for ${node}`]), [
    "From n1, and similarly n2, n3:",
    `| ${error} for n1`,
  ]);
});

Deno.test("an error that names a certificate ranks above timeouts that are newer and more frequent", async () => {
  const error = "WARN rejected a connection: x509: certificate is valid for 192.0.2.1, not 10.0.0.2";
  const part = await logPart((node) => [...node === "n3" ? [error, error] : [], ...Array(9).fill(TIMEOUT)]);
  assert.equal(part[0], "From n3 (2 times):");
  assert.equal(part.slice(1, 3).map((line) => line.slice(2)).join(" "), error);
});

Deno.test("a long error is cut only between sentences, so that advice keeps its condition", async () => {
  const cause = `ERROR The stored id in /srv/kv/meta differs from ${
    "the configured one and ".repeat(20)
  }others.`;
  const advice = "Remove all data in the directories of this node if you intend to create a new node.";
  const quoted = async (text: string) =>
    (await logPart(() => [text])).slice(1).map((line) => line.slice(2)).join(" ");
  assert.equal(await quoted(`${cause} ${advice}`), `${cause} […]`);
  assert.equal(await quoted(`ERROR The id differs. ${advice}`), `ERROR The id differs. ${advice}`);
});

Deno.test("each line of a quotation has the mark, and neither a secret nor a control character", async () => {
  const [, ...lines] = await logPart(
    () => [`ERROR login with hunter2-x7Qp fails \x1b[2J\x08\xe2\x80\xaeNext     run /srv/${"a".repeat(150)}`],
    settings("password=hunter2-x7Qp"),
  );
  assert.ok(
    lines.length > 2 && lines.every((line) => line.startsWith("| ") && line.length <= 71),
    lines.join("\n"),
  );
  assert.match(lines.join(""), /login with .* fails/);
  assert.doesNotMatch(lines.join(""), /hunter2|\p{C}/u);
});

Deno.test("a repeated recommendation is not quoted beside an error", async () => {
  const warning = "WARN One port for both protocols is not recommended.";
  const error = "ERROR dial 10.0.0.2:2380: timeout";
  assert.deepEqual(await logPart(() => [warning, warning, error]), ["From n1, n2, n3:", `| ${error}`]);
});

Deno.test("an error of the system is not taken for a secret", async () => {
  const error = "ERROR cannot determine user credentials: No such process";
  assert.equal((await logPart(() => [error]))[1], `| ${error}`);
  assert.equal((await logPart(() => ["ERROR credentials: Nosuch"]))[1], "| ERROR credentials: (hidden)");
});

Deno.test("a routine warning is not quoted, even if there is no error", async () => {
  assert.deepEqual(await logPart(() => ["WARN the setting snapCount is deprecated"]), [""]);
});

Deno.test("a long exception is quoted without the objects in its heading", async () => {
  const exception = `SslException: ${"no name matches the address, and ".repeat(5)}so on`;
  const [, ...lines] = await logPart(() => [
    "ERROR Request VoteRequest(topic=metadata, destination=controller.example.org, rack=east) has failed",
    exception,
  ]);
  assert.equal(lines.map((line) => line.slice(2)).join(" "), `${exception} (ERROR Request […])`);
});
