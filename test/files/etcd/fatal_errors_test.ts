/**
 * Uses the last log lines of etcd 3.4 to 3.7, recorded after each kind of data damage and after other
 * failures (`no-…`).
 */
import assert from "node:assert/strict";
import { etcdFatalLine } from "../../../plugins/etcd/check/damage.ts";

const causes: Readonly<Record<string, RegExp>> = {
  "db-cut": /database file is truncated/,
  "db-empty": /failed to find database snapshot file/,
  "db-missing": /failed to find database snapshot file/,
  "db-pages": /reachable pages|Page expected to be/,
  "db-short": /file size too small/,
  "db-zeroed": /invalid database/,
  "rolled-back": /^tocommit\(\d+\) is out of range/,
  "wal-crc": /^walpb: crc mismatch/,
  "wal-cut": /^tocommit\(\d+\) is out of range/,
  "wal-purged": /wal: file not found/,
  "no-bind": /^listen tcp .* cannot assign requested address$/,
  "no-db-rights": /db: permission denied/,
  "no-flag": /^flag provided but not defined/,
  "no-newer": /downgrade|is not supported/,
  "no-removed": /permanently removed/,
  "no-setting": /--election-timeout/,
  "no-space": /no space left on device/,
  "no-wal-rights": /wal: permission denied/,
};

for (const version of ["3.4.23", "3.5.30", "3.6.17", "3.7.4"]) {
  Deno.test(`the fatal line of etcd ${version} names the cause, and only damage counts as damage`, async () => {
    const logs: Readonly<Record<string, readonly string[]>> = JSON.parse(
      await Deno.readTextFile(new URL(`../../unit/etcd/fatal/${version}.json`, import.meta.url)),
    );
    assert.ok(Object.keys(logs).length >= 17);
    for (const [name, lines] of Object.entries(logs)) {
      const found = etcdFatalLine(lines.join("\n"));
      assert.match(found?.line ?? "", causes[name] ?? /no such case/, name);
      assert.doesNotMatch(found?.line ?? "", /stacktrace|"level"|\d\d:\d\d:\d\d/, name);
      assert.equal(found?.damaged, !name.startsWith("no-"), name);
      assert.equal(found?.lostWrites === true, ["rolled-back", "wal-cut"].includes(name), name);
    }
  });
}

Deno.test("the console format and a line that was cut off in its stack trace are read too", () => {
  const crc = { line: "walpb: crc mismatch", damaged: true };
  const console =
    '2026-01-02T03:04:05Z\tfatal\tetcdmain/etcd.go:183\tdiscovery failed\t{"error": "walpb: crc mismatch"}';
  assert.deepEqual(etcdFatalLine(console), crc);
  assert.deepEqual(
    etcdFatalLine(
      '{"level":"fatal","msg":"discovery failed","error":"walpb: crc mismatch","stacktrace":"go.et',
    ),
    crc,
  );
});

Deno.test("a log that cannot be repaired suggests damage only with an error of its content", () => {
  const unrepaired = (error: string) =>
    etcdFatalLine(`{"level":"fatal","msg":"failed to read WAL, cannot be repaired","error":"${error}"}`)
      ?.damaged;
  assert.deepEqual(
    ["file too large", "an error that nobody has imagined", "proto: illegal wireType 7"].map(unrepaired),
    [false, false, true],
  );
});

Deno.test("a warning, a crash without a cause and an earlier start prove no damage", () => {
  const crc = '"msg":"x","error":"walpb: crc mismatch"}';
  assert.equal(etcdFatalLine(`{"level":"warn",${crc}`), undefined);
  assert.equal(
    etcdFatalLine("panic: runtime error: invalid memory address or nil pointer dereference")?.damaged,
    false,
  );
  assert.equal(etcdFatalLine(`{"level":"fatal",${crc}\nflag provided but not defined: -x`)?.damaged, false);
});

Deno.test("in the journal, where 3.4 logs without a level, only the last line counts", () => {
  const failed = "etcd.service: Failed with result 'exit-code'.";
  assert.equal(etcdFatalLine(`initial cluster = \nwalpb: crc mismatch\n${failed}\n`)?.damaged, true);
  assert.equal(
    etcdFatalLine("walpb: crc mismatch\nlisten tcp 10.0.0.1:2380: bind: address already in use"),
    undefined,
  );
  assert.equal(etcdFatalLine("read wal error (no space left on device) and cannot be repaired"), undefined);
});
