/** Which lines of a log are evidence for the present fault. */
import assert from "node:assert/strict";
import type { Gathered } from "../../../../src/features/diagnosis/gather.ts";
import { recentLines } from "../../../../src/features/diagnosis/log_reading.ts";
import { kindOf, scoreOf } from "../../../../src/features/diagnosis/log_scores.ts";
import { Secrets } from "../../../../src/features/diagnosis/secrets.ts";
import { settingFacts } from "../../../../src/features/diagnosis/setting_facts.ts";
import { host, journal, NOW_MS } from "./answers.ts";

const STARTED = "systemd[1]: Started kv.service.";
const FAILED = [
  "systemd[1]: Starting kv.service...",
  "kv[5]: ERROR earlier",
  "systemd[1]: Failed to start kv.service.",
];
const textOf = (own: Gathered): string => recentLines(own).map(({ text }) => text).join("\n");

Deno.test("each form of a start ends the errors of earlier starts", () => {
  assert.match(textOf(host(1, journal(...FAILED))), /earlier/);
  assert.match(textOf(host(1, journal(...FAILED.slice(0, 2), STARTED))), /earlier/);
  for (const start of [STARTED, "systemd[1]: kv.service: Failed to load environment files: No such file"]) {
    assert.doesNotMatch(textOf(host(1, journal(...FAILED, start))), /earlier/);
  }
});

Deno.test("the error of a crash counts until the next process has outlived it", () => {
  const restarted = { ...host(1, { ...journal(...FAILED, STARTED), state: "NRestarts=1" }), pid: "7" };
  assert.match(textOf({ ...restarted, nowMs: NOW_MS + 5_000 }), /earlier/);
  assert.doesNotMatch(textOf({ ...restarted, nowMs: NOW_MS + 60_000 }), /earlier/);
});

Deno.test("a log file is read from the last start, in any time zone", () => {
  const writtenAfter = (seconds: number): string => {
    const logs = [
      journal(STARTED).logs,
      "@@ /var/log/kv.log",
      "2027-01-15 03:00:00 ERROR earlier",
      "2027-01-15 03:01:00 ERROR present",
      "@@ paths",
      `/var/log/kv.log|kv:kv|644|regular file|9|${NOW_MS / 1000 + seconds}|0`,
    ].join("\n");
    return textOf(host(1, { logs })).match(/earlier|present/g)?.join(" ") ?? "";
  };
  assert.deepEqual([60, 0, -10].map(writtenAfter), ["earlier present", "present", ""]);
});

Deno.test("an error that a port test can cause ranks last", () => {
  const text = "IOException: Blocked insecure connection attempt";
  assert.equal(
    kindOf({ from: "log", text: "WARN Exception", thrown: [text] }, { text, count: 2 }, NOW_MS),
    "vague",
  );
});

Deno.test("the namespace of a static pod is not masked", () => {
  const secrets = new Secrets([]);
  settingFacts(host(1, { manifest: "  namespace: kube-system\n  other: private-word" }), secrets);
  assert.equal(secrets.scrub("kube-system/etcd private-word"), "kube-system/etcd (hidden)");
});

Deno.test("scoreOf() never quotes the error that Quorate's own test of large packets causes", () => {
  const scoreWith = (version: number) =>
    scoreOf({
      from: "log",
      text: "ERROR Initial message parsing error!",
      thrown: [`InitialMessageException: Got unrecognized protocol version ${version}`],
    }, "java");
  assert.equal(scoreWith(-1), 0);
  assert.ok(scoreWith(-65535) > 0);
});
