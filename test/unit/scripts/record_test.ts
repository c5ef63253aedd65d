/** The record of `deno task test --long` in a real git repository, and its text in docs/proof.md. */
import assert from "node:assert/strict";
import { proofPage, resultOf } from "../../../scripts/docs/proof.ts";
import { type Pass, TestRecord } from "../../../scripts/test/record.ts";

const pass = (commit: string, day: number, more: Partial<Pass> = {}): Pass => (
  { commit, date: `2026-01-0${day}T00:00:00.000Z`, seconds: 90, figures: { kills: 600 }, ...more }
);

function repository() {
  const root = `${Deno.makeTempDirSync()}/`, record = new TestRecord(root);
  const sh = (script: string): void => {
    const { success, stderr } = new Deno.Command("sh", { args: ["-ec", script], cwd: root }).outputSync();
    assert.ok(success, new TextDecoder().decode(stderr));
  };
  const commit = (): string => {
    sh(
      "git add -A; git -c user.name=test -c user.email=test@localhost -c commit.gpgsign=false commit -qm test",
    );
    return record.cleanCommit() ?? assert.fail("the tree is clean");
  };
  sh("mkdir -p scripts/test; echo {} >scripts/test/record.json; echo /node_modules/ >.gitignore; : >code.ts");
  return { record, sh, commit, [Symbol.dispose]: () => Deno.removeSync(root, { recursive: true }) };
}

/** A machine with only Node and npm has no git, and then the runner records nothing. */
const hasGit = new Deno.Command("sh", { args: ["-c", "command -v git"] }).outputSync().success;

Deno.test("only a commit without changes to the source can be recorded", { ignore: !hasGit }, () => {
  using repo = repository();
  const { record, sh } = repo;
  assert.equal(record.cleanCommit(), undefined, "no repository");
  sh("git init -q");
  const first = repo.commit();
  record.add("a", { passed: pass(first, 1) });
  record.save();
  assert.equal(record.cleanCommit(), first, "the record itself is no source");
  for (const change of ["echo 1 >code.ts", ": >new.ts", "git rm -q code.ts"]) {
    sh(change);
    assert.equal(record.cleanCommit(), undefined, change);
    sh("git reset -q --hard; git clean -qf");
  }
});

Deno.test("a pass counts until the source changes or the test fails, also after a killed run", {
  ignore: !hasGit,
}, () => {
  using repo = repository();
  const { record, sh } = repo;
  sh("git init -q");
  const first = repo.commit();
  const done = (commit: string) =>
    ["a", "b", "c", "d"].filter((name) => record.hasPassedAt(record.current()[name], commit));
  record.add("a", { passed: pass(first, 1) });
  record.add("b", { passed: pass(first, 1) });
  record.add("b", { failed: { commit: first, date: pass(first, 2).date } });
  record.add("c", { passed: pass(first, 1, { source: "carried over" }) });
  assert.deepEqual([done(first), record.saved()], [["a"], {}]);

  assert.deepEqual([record.save(), record.save()], [true, false]);
  const saved = repo.commit();
  assert.deepEqual(done(saved), ["a"]);
  assert.deepEqual(record.saved().b?.passed, pass(first, 1), "a failure keeps the last pass");
  record.add("b", { passed: pass(saved, 3) });
  assert.deepEqual(done(saved), ["a", "b"]);

  sh("echo 1 >code.ts");
  assert.deepEqual(done(repo.commit()), []);
});

Deno.test("a result names its commit, and what has not passed", () => {
  const [a, b] = [{ passed: pass("aa", 1) }, { passed: pass("bb", 2, { source: "carried over" }) }];
  const failed = { commit: "cc", date: pass("cc", 3).date };
  assert.deepEqual(resultOf([undefined, undefined]), ["no recorded pass", ""]);
  assert.deepEqual(resultOf([{ failed }]), ["no recorded pass; **failed** at `cc`", ""]);
  assert.deepEqual(resultOf([{ ...a, failed }]), ["`aa`, 2026-01-01, 90 s; **failed** at `cc`", "600 kills"]);
  assert.deepEqual(resultOf([b, undefined, a]), [
    "2 at `aa`, 2026-01-01 or later, 3 min, 1 carried over; the others have no recorded pass",
    "1,200 kills",
  ]);
});

Deno.test("the page follows the record", async () => {
  assert.match(await proofPage({}), /^\| `kubeadm` .*\| no recorded pass +\|/m);
  assert.match(
    await proofPage({ kubeadm: { passed: pass("aa", 1) } }),
    /^\| `kubeadm` .*\| 2026-01-01 +\| 600 kills/m,
  );
  assert.match(
    await proofPage({ "campaign/x": { passed: pass("aa", 1) } }),
    /^\| campaign\/x .*\| 2026-01-01 /m,
  );
  const failed = { commit: "cc", date: pass("cc", 3).date };
  assert.match(
    await proofPage({ kubeadm: { passed: pass("aa", 1), failed } }),
    /\| 2026-01-01; \*\*1 failed\*\* /,
  );
});
