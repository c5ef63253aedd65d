/** The jobs of `deno task test`. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import config from "../../../deno.json" with { type: "json" };
import { groupNames, type Job, jobsOf, longTasks, releaseStages } from "../../../scripts/test/jobs.ts";
import { releaseInFull, releaseOnly } from "../../../scripts/test/release_suite.ts";
import { programs, runnablePart } from "../../../scripts/test/programs.ts";
import times from "../../../scripts/test/times.json" with { type: "json" };
import { subjects } from "../../sim/subject.ts";

const root = new URL("../../../", import.meta.url);

const filesIn = (folder: string): readonly string[] =>
  [...Deno.readDirSync(new URL(folder, root))].flatMap(({ name, isDirectory }) =>
    isDirectory ? filesIn(`${folder}/${name}`) : `${folder}/${name}`
  );
const isTest = (path: string): boolean => /[/_.]test\.ts$/.test(path);
const tests = filesIn("test").filter(isTest).sort();
const filesOf = (jobs: readonly Job[] = []): readonly string[] => jobs.flatMap((job) => job.files).sort();

Deno.test("every test file is in one job of --long, of --release and, unless it is listed, of the default run", () => {
  assert.deepEqual(filesOf(jobsOf([], true)), tests);
  assert.deepEqual(filesOf(releaseStages()[0]), tests);
  assert.deepEqual([...filesOf(jobsOf([])), ...releaseOnly].sort(), tests);
  assert.deepEqual(jobsOf(["pure", "local", "hosts"]), jobsOf([]));
  assert.deepEqual(filesOf(jobsOf(releaseOnly)), releaseOnly.toSorted());
});

Deno.test("no source file is named like a test", () => {
  assert.deepEqual(["src", "plugins", "scripts", "lab", "bench"].flatMap(filesIn).filter(isTest), []);
});

Deno.test("a missing program skips only the files that need it", () => {
  const [job = assert.fail()] = jobsOf(["shellcheck"]), path = Deno.env.get("PATH") ?? "";
  Deno.env.set("PATH", "/nonexistent");
  try {
    assert.equal(runnablePart(job).part, undefined);
    const { part, needs } = runnablePart({
      ...job,
      level: "pure",
      files: ["a_test.ts", "test/exe/compile_test.ts"],
    });
    assert.deepEqual([part?.files, needs], [["a_test.ts"], ["the package git"]]);
  } finally {
    Deno.env.set("PATH", path);
  }
  const users = programs.flatMap((program) => program.users), names = [...tests, ...groupNames];
  assert.deepEqual(users.filter((user) => !names.some((name) => name.startsWith(user))), [], "gone");
});

Deno.test("jobs are named by group, folder or file, and the longest begins", () => {
  const all = jobsOf([], true), known: Readonly<Record<string, number>> = times;
  assert.deepEqual(all.filter((job) => !groupNames.includes(job.group)), []);
  const seconds = jobsOf([]).map((job) => known[job.name] ?? 0);
  assert.deepEqual(seconds, seconds.toSorted((a, b) => b - a));
  const names = new Set([...all, ...jobsOf([])].map((job) => job.name));
  assert.deepEqual(Object.keys(times).filter((name) => !names.has(name)), [], "gone");
  assert.ok(jobsOf(["sim"]).every((job) => job.level === "local"));
  assert.deepEqual(
    jobsOf(["test/lab/crash_test.ts", "test/unit"], true).map((job) => [job.name, job.scope]).sort(),
    [["test/lab/crash_test.ts", "--long"], ["test/unit", "--long"]],
  );
  assert.deepEqual(jobsOf(["nothing", "kubeadm"]), []);
  assert.deepEqual(jobsOf(["crash/zookeeper"], true).map((job) => job.name), ["crash/zookeeper"]);
  assert.ok(jobsOf(["crash/zoo"], true).length > 1);
});

Deno.test("each long task exists and has a row in docs/proof.md, and each simulator model has its seeds", () => {
  const page = Deno.readTextFileSync(new URL("docs/proof.md", root));
  for (const { name, group, args } of longTasks) {
    const file = args.find((arg) => arg.endsWith(".ts"));
    assert.ok(file ? existsSync(new URL(file, root)) : Object.hasOwn(config.tasks, args[1] ?? ""), name);
    assert.ok(page.includes(`\n| \`${group}\` `), name);
  }
  const models = jobsOf(["seeds/faults"], true).map(({ args }) => args.at(-1));
  assert.deepEqual(models, Object.keys(subjects));
});

Deno.test("the release suite has the default run, each service, each model and all planted bugs", () => {
  const [first = [], second = []] = releaseStages(), names = second.map(({ name }) => name);
  assert.ok(first.every(({ scope }) => scope === "--release"));
  assert.deepEqual(releaseInFull.filter((name) => jobsOf([name], true).length === 0), [], "gone");
  const wanted = [
    ...["etcd", "zookeeper", "ceph", "kafka"].map((service) => `release/conformance/${service}`),
    ...Object.keys(subjects).map((model) => `release/seeds/faults/${model}`),
    ...jobsOf(["mutants"], true).map(({ name }) => name),
  ];
  assert.deepEqual(wanted.filter((one) => !names.some((name) => name.startsWith(one))), []);
  const scenarios = ["test", "src/authoring"].map((folder) =>
    Deno.readTextFileSync(new URL(`${folder}/conformance/scenarios.ts`, root))
  ).join("");
  const keys = second.flatMap(({ args }) => /^--only=(.*)/.exec(args.at(-1) ?? "")?.[1]?.split(",") ?? []);
  assert.deepEqual(keys.filter((key) => !scenarios.includes(`"${key}: `)), []);
});
