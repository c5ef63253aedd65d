/** Tests the record of long test runs in a real git repository, and the decisions that are based on it. */
import assert from "node:assert/strict";
import { jobsOf } from "../../../scripts/test/jobs.ts";
import { type Result, resultText } from "../../../scripts/test/record.ts";
import { fits, longestWaiting } from "../../../scripts/test/rotation.ts";
import { withSeed } from "../../../scripts/test/seeds.ts";
import { repository } from "./repository.ts";

const result = (name: string, commit: string, day: number, passed = true): Result => (
  { name, commit, date: `2026-01-0${day}T00:00:00.000Z`, passed, seconds: 90, figures: { kills: 1600 } }
);

Deno.test("only a commit without changes to the source can be recorded", () => {
  using repo = repository();
  const { record, sh } = repo;
  assert.equal(record.cleanCommit(), undefined, "no repository");
  sh("git init -q");
  const first = repo.commit();
  record.add(result("a", first, 1));
  sh('test -z "$(git status --porcelain --ignored)"');
  for (const change of ["echo 1 >code.ts", ": >new.ts", "git rm -q code.ts"]) {
    sh(change);
    assert.equal(record.cleanCommit(), undefined, change);
    sh("git reset -q --hard; git clean -qf");
  }
});

Deno.test("a pass counts until the source changes or the test fails, also after a torn line", () => {
  using repo = repository();
  const { record, sh } = repo;
  sh("git init -q");
  const first = repo.commit();
  const done = (commit: string) =>
    ["a", "b", "c"].filter((name) =>
      record.hasPassedAt(record.latest().get(name), commit, (path) => path !== "page.md" || name === "b")
    );
  record.add(result("a", first, 1));
  record.add(result("b", first, 1));
  record.add(result("b", first, 2, false));
  assert.deepEqual(done(first), ["a"]);
  sh(`printf '\\n{"name":"c","comm' >>${record.path}`);
  record.add(result("b", first, 3));
  assert.deepEqual(done(first), ["a", "b"]);

  sh("echo 1 >page.md");
  assert.deepEqual(done(repo.commit()), ["a"]);
  sh("echo 1 >code.ts");
  assert.deepEqual(done(repo.commit()), []);
});

Deno.test("a result names its commit and its figures", () => {
  assert.equal(resultText(result("a", "aa", 1)), "passed at aa, 2026-01-01, 90 s, 1,600 kills");
  assert.match(resultText(result("a", "aa", 1, false)), /^FAILED at aa/);
});

Deno.test("the rotation takes failed jobs, new ones, and then the oldest pass, as far as they fit", () => {
  const jobs = jobsOf(["watch", "frozen", "soak", "kubeadm"], true);
  const results = [result("watch", "aa", 2), result("soak", "aa", 1), result("frozen", "aa", 3, false)];
  const order = longestWaiting(jobs, new Map(results.map((one) => [one.name, one])), 1);
  assert.deepEqual(order.map(({ name }) => name), ["frozen", "kubeadm", "soak", "watch"]);
  assert.deepEqual([fits(results[0], 89), fits(results[0], 91), fits(undefined, 1), fits(undefined, 0)], [
    false,
    true,
    true,
    false,
  ]);
  const firstOf = (seed: number) => longestWaiting(jobsOf([], true), new Map(), seed).slice(0, 5);
  assert.notDeepEqual(firstOf(1), firstOf(10_001));
});

Deno.test("a job's range of seeds begins at the seed of the run", () => {
  const [job = assert.fail()] = jobsOf(["seeds/faults/etcd"], true);
  assert.deepEqual(withSeed(job, 20_001).args.slice(2, 4), ["20001", "30000"]);
});
