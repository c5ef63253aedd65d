/** Tests which results of the release gate count, in real git repositories. */
import assert from "node:assert/strict";
import { Gate } from "../../../scripts/test/gate.ts";
import { FINAL, type Job } from "../../../scripts/test/jobs.ts";
import { GATE_FILE, TestRecord } from "../../../scripts/test/record.ts";
import { repository } from "./repository.ts";

const [ETCD, CEPH, UNIT] = ["release/life/etcd", "release/life/ceph", `${FINAL}unit`];
const ALL = [ETCD, CEPH, UNIT];
const jobs = ALL.map((name): Job => (
  { name, group: "test", level: "local", args: [], files: name === CEPH ? ["test/lab/mon_test.ts"] : [] }
));

const openIn = (gate: Gate): readonly string[] => gate.openJobs().map(({ job }) => job.name).sort();

function run(gate: Gate, names: readonly string[], passed = true): void {
  const commit = gate.testedCommit();
  for (const name of names) gate.add({ name, commit, date: "2026-01-01", passed, seconds: 1, figures: {} });
}

/** A repository whose second commit is the candidate. */
function withCandidate() {
  const repo = repository();
  repo.sh(`git init -q; mkdir -p scripts/test; echo '{"version":"1.0.0"}' >deno.json`);
  repo.commit();
  const fix = (message = "fix"): void => {
    repo.sh("echo 1 >>code.ts");
    repo.commit(message);
  };
  const clone = (...flags: readonly string[]): Gate => {
    repo.sh('rm -rf .git/clone; git clone -q "$@" "file://$PWD" .git/clone', ...flags);
    return new Gate(new TestRecord(`${repo.record.root}/.git/clone`), jobs);
  };
  fix("candidate");
  const gate = new Gate(repo.record, jobs);
  gate.nameCandidate("HEAD");
  return { ...repo, gate, fix, clone };
}

Deno.test("the gate continues in a fresh clone, and a release names the missing jobs", () => {
  using repo = withCandidate();
  run(repo.gate, [ETCD]);
  run(repo.gate, [CEPH], false);
  repo.commit();
  const gate = repo.clone();
  assert.throws(
    () => gate.requirePass(),
    /failed at \w+:\n {2}release\/life\/ceph\nhas not run:\n {2}final\/unit\n.* lacks 2 of 3 jobs/,
  );
  run(gate, [CEPH, UNIT]);
  assert.deepEqual(openIn(gate), []);
});

Deno.test("a release needs committed results and source, and no failure after a pass", () => {
  using repo = withCandidate();
  const { gate, sh } = repo;
  run(gate, ALL);
  assert.throws(() => gate.requirePass(), /uncommitted/);
  repo.commit();
  repo.clone().requirePass();
  sh("echo 2 >code.ts");
  assert.throws(() => gate.requirePass(), /uncommitted/);
  sh("git checkout -q code.ts");
  run(gate, [ETCD], false);
  assert.deepEqual(openIn(gate), [ETCD]);
});

Deno.test("a fix repeats the failed job and the default run, and a page only the jobs that read it", () => {
  using repo = withCandidate();
  const { gate } = repo;
  run(gate, ALL);
  run(gate, [ETCD], false);
  repo.fix();
  assert.deepEqual(openIn(gate), [UNIT, ETCD]);
  run(gate, [ETCD, UNIT]);
  repo.sh("echo 1 >README.md");
  repo.commit();
  gate.requirePass();
});

Deno.test("a commit repeats the jobs that it names as affected, and all jobs for an unknown name", () => {
  using repo = withCandidate();
  const { gate } = repo;
  const cases = [
    ["Affects: life/etcd", [ETCD]],
    ["Affects: lab/mon", [CEPH]],
    ["Affects: none", []],
    ["Affects: life/etcd,\n  life/ceph", [CEPH, ETCD]],
    ["    affects: life/etcd\n\nThe body of the next squashed commit.\n\nAffects: ceph", [CEPH, ETCD]],
    ["Affects:\n- life/etcd", [CEPH, ETCD]],
    ["Affects: life/ectd", [CEPH, ETCD]],
  ] as const;
  for (const [trailer, affected] of cases) {
    run(gate, ALL);
    repo.fix(`fix\n\n${trailer}`);
    repo.fix("a later fix");
    assert.deepEqual(openIn(gate), [UNIT, ...affected], trailer);
  }
  assert.throws(() => gate.requirePass(), /whose "life\/ectd" is no job/);
});

Deno.test("a commit that only stores results can name a job that a fix has forgotten", () => {
  using repo = withCandidate();
  run(repo.gate, ALL);
  repo.commit("results\n\nAffects: life/etcd");
  assert.deepEqual(openIn(repo.gate), [ETCD]);
  run(repo.gate, [ETCD]);
  assert.deepEqual(openIn(repo.gate), []);
});

Deno.test("a pass at a rewritten commit does not count, whether or not the clone still has that commit", () => {
  using repo = withCandidate();
  run(repo.gate, [CEPH]);
  repo.fix();
  run(repo.gate, [ETCD, UNIT]);
  repo.sh("git commit -qa --amend -m squashed");
  for (const gate of [repo.gate, repo.clone()]) {
    assert.deepEqual(openIn(gate), [UNIT, ETCD]);
    assert.throws(() => gate.requirePass(), /which is not in this branch's history/);
  }
});

Deno.test("commits that only store results can be squashed", () => {
  using repo = withCandidate();
  for (const name of ALL) {
    run(repo.gate, [name]);
    repo.commit();
  }
  repo.sh("git reset -q --soft HEAD~3");
  repo.commit("squashed");
  repo.clone().requirePass();
});

Deno.test("a new candidate keeps only the passes at or after it", () => {
  using repo = withCandidate();
  const { gate } = repo;
  run(gate, [CEPH]);
  const early = gate.results().get(CEPH) ?? assert.fail();
  repo.fix();
  run(gate, [ETCD, UNIT]);
  gate.nameCandidate("HEAD");
  assert.deepEqual([...gate.results().keys()], [UNIT, ETCD]);
  gate.add(early);
  assert.match(gate.openText(gate.openJobs()), /which lacks the candidate:\n {2}release\/life\/ceph\nThe/);
});

Deno.test("a candidate that is missing, rewritten or of another version allows no release", () => {
  using repo = withCandidate();
  const { gate, sh } = repo;
  run(gate, ALL);
  repo.commit();
  assert.throws(() => gate.nameCandidate("nothing"), /There is no commit nothing/);
  assert.throws(() => repo.clone("--depth", "1").requirePass(), /git fetch --unshallow/);
  sh(`echo '{"version":"1.1.0"}' >deno.json`);
  repo.commit();
  assert.throws(() => gate.requirePass(), /has version 1\.0\.0, but 1\.1\.0 needs its own/);
  sh("git reset -q --hard HEAD~; git reset -q --soft HEAD~2");
  repo.commit("squashed");
  assert.throws(() => gate.requirePass(), /candidate \w+ is not in this branch's history/);
  sh(`echo '<<<<<<<' >>${GATE_FILE}`);
  repo.commit();
  assert.throws(() => gate.requirePass(), /is damaged/);
  sh(`git rm -q ${GATE_FILE}`);
  repo.commit();
  assert.throws(() => gate.requirePass(), /has no candidate/);
});
