/** The jobs of `deno task test`. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import config from "../../../deno.json" with { type: "json" };
import {
  AS_ROOT,
  FINAL,
  groupNames,
  type Job,
  jobsOf,
  LONG_TIMES,
  longTasks,
  releaseStages,
  searchJobs,
} from "../../../scripts/test/jobs.ts";
import { gateFiles, gateInFull, searchFiles } from "../../../scripts/test/suites.ts";
import { dependsOn, EMBEDDED_PAGES } from "../../../scripts/test/pages.ts";
import { programs, runnablePart } from "../../../scripts/test/programs.ts";
import { withSeed } from "../../../scripts/test/seeds.ts";
import times from "../../../scripts/test/times.json" with { type: "json" };
import { FIXED_SEED } from "../../seed.ts";
import { subjects } from "../../sim/subject.ts";

const root = new URL("../../../", import.meta.url);

const filesIn = (folder: string): readonly string[] =>
  [...Deno.readDirSync(new URL(folder, root))].flatMap(({ name, isDirectory }) =>
    isDirectory ? filesIn(`${folder}/${name}`) : `${folder}/${name}`
  );
const isTest = (path: string): boolean => /[/_.]test\.ts$/.test(path);
const tests = filesIn("test").filter(isTest).sort();
const filesOf = (jobs: readonly Job[] = []): readonly string[] => jobs.flatMap((job) => job.files).sort();

Deno.test("every test file is in one job of --long, of the search and, unless it is listed, of the other runs", () => {
  assert.deepEqual(filesOf(jobsOf([], true)), tests);
  assert.deepEqual(filesOf(searchJobs()), tests);
  const once = releaseStages()[0]?.filter(({ name }) => !name.endsWith(AS_ROOT));
  assert.deepEqual([...filesOf(once), ...searchFiles].sort(), tests);
  assert.deepEqual([...filesOf(jobsOf([])), ...gateFiles, ...searchFiles].sort(), tests);
  assert.deepEqual(jobsOf(["pure", "local", "hosts"]), jobsOf([]));
  assert.deepEqual(filesOf(jobsOf(gateFiles)), gateFiles.toSorted());
});

Deno.test("no source file is named like a test", () => {
  assert.deepEqual(["src", "plugins", "scripts", "test/hosts"].flatMap(filesIn).filter(isTest), []);
});

Deno.test("a missing program skips only the files that need it", () => {
  const [job = assert.fail()] = jobsOf(["shellcheck"]);
  const path = Deno.env.get("PATH") ?? "";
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
  const users = programs.flatMap((program) => program.users);
  const names = [...tests, ...groupNames];
  assert.deepEqual(users.filter((user) => !names.some((name) => name.startsWith(user))), [], "gone");
});

Deno.test("test jobs are selected by group, folder or file, and the longest starts first", () => {
  const all = jobsOf([], true);
  const known: Readonly<Record<string, number>> = times;
  assert.deepEqual(all.filter((job) => !groupNames.includes(job.group)), []);
  const seconds = jobsOf([]).map((job) => known[job.name] ?? 0);
  assert.deepEqual(seconds, seconds.toSorted((a, b) => b - a));
  const names = new Set([
    ...[...jobsOf([]), ...releaseStages().flat()].map((job) => job.name),
    ...[...all, ...longTasks].map((job) => LONG_TIMES + job.name),
  ]);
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

Deno.test("each long task exists and has a row in docs/testing.md, and each simulator model has its seeds", () => {
  const page = Deno.readTextFileSync(new URL("docs/testing.md", root));
  for (const { name, group, args } of longTasks) {
    const file = args.find((arg) => arg.endsWith(".ts"));
    assert.ok(file ? existsSync(new URL(file, root)) : Object.hasOwn(config.tasks, args[1] ?? ""), name);
    assert.ok(page.includes(`\n| \`${group}\` `), name);
  }
  const models = jobsOf(["seeds/faults"], true).map(({ args }) => args.at(-1));
  assert.deepEqual(models, Object.keys(subjects));
});

Deno.test("a changed page voids only the jobs of the gate that read it", () => {
  const gate = releaseStages().flat();
  const voided = (path: string) => gate.filter((job) => dependsOn(job, path));
  const onHosts = (path: string) => filesOf(voided(path).filter(({ level }) => level === "hosts"));
  assert.deepEqual(onHosts("docs/performance.md"), []);
  assert.ok(filesOf(voided("docs/performance.md")).includes("test/local/docs_test.ts"));
  assert.ok(onHosts("docs/install.md").includes("test/lab/older_version_test.ts"), "through an import");
  for (const path of ["src/main.ts", ...EMBEDDED_PAGES]) assert.deepEqual(voided(path), gate);
});

Deno.test("the pages that the product imports count as source", () => {
  const imported = ["src", "plugins"].flatMap(filesIn).flatMap((path) =>
    Deno.readTextFileSync(new URL(path, root)).match(/docs\/[^"]+(?=" with)/g) ?? []
  );
  assert.deepEqual(imported.sort(), EMBEDDED_PAGES);
});

Deno.test("the gate has the default run and the long jobs that it names", () => {
  const [first = [], second, last = []] = releaseStages();
  assert.deepEqual(last.map((job) => ({ ...job, name: job.name.replace(FINAL, "") })), jobsOf([]));
  assert.ok(first.every(({ scope }) => scope === "--release"));
  assert.deepEqual(filesOf(second), gateInFull.toSorted());
});

Deno.test("the gate runs each local test as an ordinary user, and those that need root also as root", () => {
  const local = releaseStages()[0]?.filter(({ level }) => level === "local") ?? [];
  const asRoot = local.filter(({ dropsRoot }) => !dropsRoot);
  assert.deepEqual(asRoot.map(({ name }) => name), [`default/${AS_ROOT}`]);
  assert.ok(filesOf(asRoot).includes("test/exe/unpack_test.ts"));
});

Deno.test("--long runs the jobs of the search only by name", () => {
  const groupsOf = (names: readonly string[]) => new Set(jobsOf(names, true).map(({ group }) => group));
  for (const group of ["seeds", "planner", "watch", "frozen"]) {
    assert.deepEqual([groupsOf([]).has(group), groupsOf([group]).has(group)], [false, true], group);
  }
});

Deno.test("consecutive seeds give a long job each of its versions, and the fixed seed the newest", () => {
  const [job = assert.fail()] = jobsOf(["crash/etcd"], true);
  const versions = [0, 1, 2, 3, 4].map((turn) => withSeed(job, FIXED_SEED + turn).args[3]);
  assert.deepEqual(versions, ["etcd-3.7", "etcd-3.4", "etcd-3.5", "etcd-3.6", "etcd-3.7"]);
});

Deno.test("the search has each service, each model and all planted bugs", () => {
  const names = searchJobs().map(({ name }) => name);
  const wanted = [
    ...["etcd", "zookeeper", "ceph", "kafka"].map((service) => `search/conformance/${service}`),
    ...Object.keys(subjects).map((model) => `search/seeds/faults/${model}`),
    ...jobsOf(["mutants", "planner", "watch", "frozen"], true).map(({ name }) => name),
  ];
  assert.deepEqual(wanted.filter((one) => !names.some((name) => name.startsWith(one))), []);
  const scenarios = ["test", "src/authoring"].map((folder) =>
    Deno.readTextFileSync(new URL(`${folder}/conformance/scenarios.ts`, root))
  ).join("");
  const keys = searchJobs().flatMap(({ args }) =>
    /^--only=(.*)/.exec(args.at(-1) ?? "")?.[1]?.split(",") ?? []
  );
  assert.deepEqual(keys.filter((key) => !scenarios.includes(`"${key}: `)), []);
});
