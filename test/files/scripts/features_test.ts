/** The table of features in docs/testing.md is complete, and each of its tests is in the release gate. */
import assert from "node:assert/strict";
import { releaseStages } from "../../../scripts/test/jobs.ts";
import { keyOf } from "../../../src/authoring/conformance/scenarios.ts";
import { groups } from "../../../src/cli/help/groups.ts";
import { caseNames } from "../../../src/model/runs/change.ts";
import { lives } from "../../conformance/lives.ts";

const textOf = (path: string): string => Deno.readTextFileSync(new URL(`../../../${path}`, import.meta.url));
const quotedIn = (text: string): readonly string[] =>
  [...text.matchAll(/`([^`]+)`/g)].map(([, word = ""]) => word);

const [section = ""] = /^## Features in the gate\n[^]*?^## /m.exec(textOf("docs/testing.md")) ?? [];
const rows = section.split("\n").filter((line) => line.startsWith("|")).slice(2).map((line) => {
  const [, feature = "", commands = "", cases = "", tests = ""] = line.split("|").map((cell) => cell.trim());
  return { feature, commands: quotedIn(commands), cases: quotedIn(cases), tests: quotedIn(tests) };
});
const distinct = (names: readonly string[]): readonly string[] => [...new Set(names)].sort();

Deno.test("the table of features has each command, and no other", () => {
  const commands = groups.flatMap(([, names]) => names);
  assert.deepEqual(distinct(rows.flatMap((row) => row.commands)), distinct(commands));
});

Deno.test("the table of features has each case, and no other", () => {
  assert.deepEqual(distinct(rows.flatMap((row) => row.cases)), distinct(caseNames));
});

const gate = releaseStages().flat();
/** A kit's `test` method counts only at the start of a line, where it cannot be that of a regular expression. */
const REGISTERS_TEST = /\b(Deno\.test|releaseTest)\(|^\w+\.test\(|\? releaseTest\b|usual:/m;

/**
 * `name` is a lifecycle scenario (`life/…`), a job of the gate's second stage, or a test file without its
 * folder and suffix.
 */
function isInGate(name: string): boolean {
  const [, life = "", key = ""] = /^life\/(.+):(.+)$/.exec(name) ?? [];
  if (key !== "") {
    const { plays = "", own = {} } = lives[life] ?? {};
    return isInGate(`life/${life}`) && [...plays.split(/\s+/), ...Object.keys(own).map(keyOf)].includes(key);
  }
  if (gate.some((job) => `${job.name}/`.startsWith(`release/${name}/`))) return true;
  const file = `test/${name}_test.ts`;
  const hasTestOfGate = (): boolean => REGISTERS_TEST.test(textOf(file));
  return gate.some(({ files, scope }) => files.includes(file) && (scope === "--long" || hasTestOfGate()));
}

Deno.test("each feature has a test, and the gate runs all tests of the table", () => {
  assert.deepEqual(rows.filter(({ tests }) => tests.length === 0).map(({ feature }) => feature), []);
  assert.deepEqual(rows.flatMap(({ tests }) => tests).filter((name) => !isInGate(name)), []);
  assert.deepEqual(Object.keys(lives).filter((name) => !isInGate(`life/${name}`)), []);
});

Deno.test("a test that only --long runs does not count as a test of the gate", () => {
  const outside = ["lab/large_join", "lab/spares", "life/etcd:five", "life/nothing:add", "crash"];
  assert.deepEqual(outside.filter(isInGate), []);
});
