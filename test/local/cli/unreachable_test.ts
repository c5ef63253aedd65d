/** Tests the output of the commands when no node answers. Everything except the hosts is real. */
import assert from "node:assert/strict";
import type { Event } from "../../../src/model/runs/event.ts";
import { emptyFolder, unreachable, withConfig } from "../../files/cli/run.ts";

withConfig.test("status exits with 0 even if hosts are unreachable, and its JSON has the documented shape", async ({ run, dir }) => {
  const { code, out } = await run("status", "-o", "json");
  assert.equal(code, 0);
  const { schemaVersion, services: [service] } = JSON.parse(out);
  assert.equal(schemaVersion, 1);
  assert.deepEqual([service.name, service.plugin, service.quorum], ["metadata", "etcd", "unknown"]);
  assert.deepEqual(service.nodes[3], { name: "n4", reachable: false, service: "unknown", data: "unknown" });
  assert.deepEqual(Object.keys(service).sort(), [
    "assessment",
    "backups",
    "case",
    "members",
    "name",
    "nodes",
    "paths",
    "plugin",
    "protections",
    "quorum",
    "urgency",
  ]);
  assert.deepEqual((await Array.fromAsync(Deno.readDir(dir))).map((e) => e.name), ["quorate.yaml"]);
});

withConfig.test("status names the nodes that could not be reached", async ({ run }) => {
  const { code, out } = await run("status");
  assert.equal(code, 0);
  assert.match(out, /^metadata: state unknown/);
  assert.match(out, /n1, n2, n3, n4 cannot be reached/);
});

withConfig.test("plan of a refusal ends with 3 in every format", async ({ run }) => {
  for (const format of ["text", "json", "yaml", "sh"]) {
    const { code, out } = await run("plan", "-o", format);
    assert.equal(code, 3, format);
    assert.match(out, format === "text" ? /cannot be reached/ : /\breach\b/, format);
  }
});

withConfig.test("apply refuses, says so on stderr, and leaves one run in the journal", async ({ run }) => {
  const { code, out, err } = await run("apply");
  assert.deepEqual([code, out], [3, ""]);
  assert.match(err, /^metadata: state unknown/);
  assert.match(err, /\nNext +First check the network/);
  const listed = /^\S+ \S+Z {2}([0-9a-f]{8}) {2}metadata {2}refused {2}[\d.]+m?s {2}reach: .*\n$/.exec(
    (await run("journal")).out,
  );
  assert.ok(listed?.[1] !== undefined);
  const shown = (await run("journal", listed[1])).out;
  assert.match(
    shown,
    /run [0-9a-f-]{36}\nmetadata: started by \S+@\S+: quorate.*\nmetadata: checking .*\nmetadata: observed [\s\S]*\nmetadata: no host can be reached\n/,
  );
  assert.equal((await run("journal", listed[1].slice(0, 3))).out, shown, "the start of an id is enough");
  const other = await run("journal", "other");
  assert.deepEqual([other.out, other.err.includes("has no run and no service other")], ["", true]);
});

withConfig.test("apply -o json writes one event a line, each with its time, run and service", async ({ run }) => {
  const { code, out, err } = await run("apply", "-o", "json");
  assert.deepEqual([code, err], [3, ""]);
  const events: readonly Event[] = out.trim().split("\n").map((line) => JSON.parse(line));
  assert.equal(events[0]?.event, "runStarted");
  assert.equal(events.at(-1)?.event, "runEnded");
  assert.ok(events.some((e) => e.event === "refused"));
  assert.equal(new Set(events.map((e) => e.run)).size, 1);
  assert.ok(events.every((e) => e.service === "metadata" && !Number.isNaN(Date.parse(e.time))));
  assert.deepEqual(
    (await run("journal", "-o", "json")).out.trim().split("\n").map((line) => JSON.parse(line).event).at(
      -1,
    ),
    "runEnded",
  );
});

withConfig.test("damaged state fails apply with advice, and plan reports it too", async ({ run, dir, write }) => {
  await Deno.mkdir(`${dir}/state/memory`, { recursive: true });
  await write("state/memory/metadata.json", "{");
  for (const command of ["apply", "plan"]) {
    const { code, err } = await run(command);
    assert.equal(code, 1, command);
    assert.match(err, /metadata\.json is damaged/, command);
  }
});

withConfig.test("a journal that cannot be written is reported once and changes nothing else", async ({ run, dir }) => {
  await Deno.mkdir(`${dir}/state/journal.jsonl`, { recursive: true });
  const { code, err } = await run("apply");
  assert.equal(code, 3);
  assert.equal(err.match(/journal in .* could not be written/g)?.length, 1);
});

withConfig.test("explain works out the steps of a case without touching a host", async ({ run }) => {
  const { code, out } = await run("explain", "add", "--node", "n4");
  assert.equal(code, 0);
  assert.match(out, /^add of metadata \(etcd\), with sample data; no host was contacted\n {2}when /);
  assert.match(out, /add n4\n {5}1\. /);
  assert.match(out, /etcdctl .*member add/);
  const json = JSON.parse((await run("explain", "add", "-o", "json")).out);
  assert.equal(json.services[0].changes[0].case, "add");
  assert.equal((await run("explain", "add", "--node", "n9")).code, 64);
});

withConfig.test("a closed output pipe causes no error", async ({ start }) => {
  const child = start("apply", "-o", "json");
  await child.stdout.cancel();
  const { code } = await child.status;
  assert.equal(code, 3);
  await child.stderr.cancel();
});

withConfig.test("a state directory that cannot be made stops no check, and the refusal is reported all the same", async ({ run }) => {
  const { code, err } = await run("apply", "--state", "/sys/quorate");
  assert.equal(code, 3);
  assert.match(err, /^Problem .* cannot be reached/m);
  assert.match(err, /the journal in \S+ could not be written/);
});

emptyFolder.test("an unreachable webhook changes no exit code, and its secret is not printed", async ({ run, write, dir }) => {
  const at = unreachable.replace("100ms", "100ms, alertAfter: 0s");
  await write("quorate.yaml", `${at}alerts: { webhook: "http://127.0.0.1:9/s3cret" }\n`);
  const { code, out, err } = await run("apply", "-v");
  assert.equal(code, 3);
  assert.match(
    err,
    /quorate: the quorumLost alert of metadata was not sent: the webhook at 127\.0\.0\.1:9 was not reached/,
  );
  await write(
    "quorate.yaml",
    `${unreachable}alerts: { webhook: "http://h/s3cret", webhok: "http://h/s3cret", on: [] }\n`,
  );
  const wrong = await run("validate");
  assert.equal(wrong.code, 78);
  await write("quorate.yaml", `${unreachable}alerts: { webhook: hooks.example.org/s3cret }\n`);
  const worse = await run("validate");
  assert.match(worse.err, /webhook cannot be that\n[\s\S]*expected: an http or https URL/);
  const journal = await Deno.readTextFile(`${dir}/state/journal.jsonl`);
  assert.ok(![out, err, wrong.err, worse.err, journal].join().includes("s3cret"));
});

withConfig.test("journal --follow prints what runs write, and ends when nobody reads any more", async ({ run, start }) => {
  const child = start("journal", "--follow", "-o", "json", "--state", "followed");
  const reader = child.stdout.pipeThrough(new TextDecoderStream()).getReader();
  let seen = "";
  const first = reader.read().then(({ value }) => void (seen = value ?? "it has ended"));
  // The following process may start after a run has ended, so repeat the run until it prints an event.
  while (seen === "") await run("apply", "--state", "followed");
  await first;
  assert.match(seen, /^\{"time":"[^"]+","run":"[^"]+","service":"metadata","event":/);
  await reader.cancel();
  await child.stderr.cancel();
  await run("apply", "--state", "followed");
  assert.equal((await child.status).code, 0);
});

withConfig.test("status fails on damaged state, and the command that it advises works", async ({ run, dir }) => {
  await Deno.mkdir(`${dir}/state/memory`, { recursive: true });
  await Deno.writeTextFile(`${dir}/state/memory/metadata.json`, "{");
  const { code, out } = await run("status");
  assert.equal(code, 1);
  const [, advised = ""] =
    /members with `quorate (status --state DIR)`, where DIR is an empty folder/.exec(out) ?? [];
  const looked = await run(...advised.replace("DIR", `${dir}/none`).split(" "));
  assert.deepEqual([looked.code, looked.out.includes("metadata: state unknown")], [0, true]);
});

withConfig.test("restore refuses an invalid snapshot, and fails without a refusal if there is none", async ({ run, dir, write }) => {
  const restored = async (...more: readonly string[]) => {
    const { code, err } = await run("restore", "metadata", "--dry-run", ...more);
    return [code, err];
  };
  const none = "quorate: no snapshot of metadata is stored: pass a file with --snapshot\n";
  assert.deepEqual(await restored(), [1, none]);
  const missing = "quorate: none.db cannot be read: there is no such file\n";
  assert.deepEqual(await restored("--snapshot", "none.db"), [1, missing]);
  assert.deepEqual(await restored("--snapshot", dir), [
    1,
    `quorate: ${dir} cannot be read: it is a folder\n`,
  ]);
  await write("text.db", "no snapshot");
  const [code, err] = await restored("--snapshot", "text.db");
  assert.equal(code, 3);
  assert.match(`${err}`, /^quorate: text\.db is refused: it was cut off, or is not a snapshot/);
});

withConfig.test("a refused dry run of recover prints its refusals as a JSON plan", async ({ run }) => {
  const text = await run("recover", "metadata", "--dry-run");
  assert.deepEqual([text.code, text.out], [3, ""]);
  const { code, out, err } = await run("recover", "metadata", "--dry-run", "-o", "json");
  assert.equal(code, 3);
  assert.match(err, /refused by a safety rule/);
  const { services: [plan] } = JSON.parse(out);
  assert.deepEqual([plan.name, plan.case, plan.changes], ["metadata", "refused", []]);
  assert.match(plan.refusals[0].evidence, /n1/);
});
