/** What `deno task test` makes of its jobs and of Deno's reports. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import config from "../../../deno.json" with { type: "json" };
import { groupNames, jobsOf, longTasks, releaseStages } from "../../../scripts/test/jobs.ts";
import { releaseInFull, releaseOnly } from "../../../scripts/test/release_suite.ts";
import { counted } from "../../../scripts/test/report.ts";
import times from "../../../scripts/test/times.json" with { type: "json" };
import { subjects } from "../../sim/subject.ts";

const root = new URL("../../../", import.meta.url);

Deno.test("every test file is in one job", () => {
  const files = (folder: string): readonly string[] =>
    [...Deno.readDirSync(new URL(folder, root))].flatMap(({ name, isDirectory }) =>
      isDirectory ? files(`${folder}/${name}`) : name.endsWith("_test.ts") ? [`${folder}/${name}`] : []
    );
  const jobs = jobsOf([], true).map((job) => job.name);
  const wrong = files("test").filter((file) =>
    jobs.filter((job) => job === file || file.startsWith(`${job}/`)).length !== 1
  );
  assert.deepEqual(wrong, []);
});

Deno.test("the default run loads every test file that --long runs", () => {
  const loaded = new Set(jobsOf([]).flatMap(({ name, args }) => [name, ...args]));
  const missing = jobsOf([], true).filter((job) => !loaded.has(job.name));
  assert.deepEqual(missing, longTasks, "and the runner lists these");
  const shared = jobsOf([]).find(({ name }) => name === "left out")?.args ?? [];
  assert.deepEqual(["backup", "upkeep"].map((name) => shared.includes(`test/lab/${name}_test.ts`)), [
    true,
    false,
  ]);
});

Deno.test("jobs are named by group, folder or file, and the longest begins", () => {
  const all = jobsOf([], true), known: Readonly<Record<string, number>> = times;
  assert.deepEqual(all.filter((job) => !groupNames.includes(job.group)), []);
  const seconds = jobsOf([]).map((job) => known[job.name] ?? 0);
  assert.deepEqual(seconds, seconds.toSorted((a, b) => b - a));
  const names = new Set([...all, ...jobsOf([])].map((job) => job.name));
  assert.deepEqual(Object.keys(times).filter((name) => !names.has(name)), [], "gone");
  assert.ok(jobsOf(["sim"]).every((job) => !job.real));
  assert.deepEqual(
    jobsOf(["test/lab/crash_test.ts", "test/unit"], true).map((job) => job.args.slice(-3)).sort(),
    [
      ["--", "test/unit", "--long"],
      ["test/lab/crash_test.ts", "--", "--long"],
    ],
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
  assert.deepEqual(first.map(({ args }) => args), jobsOf([]).map(({ args }) => args));
  assert.deepEqual(releaseOnly.filter((name) => !jobsOf([]).some((job) => job.name === name)), [], "gone");
  assert.deepEqual(releaseInFull.filter((name) => jobsOf([name], true).length === 0), [], "gone");
  const wanted = [
    ...["etcd", "zookeeper", "ceph", "kafka"].map((service) => `release/conformance/${service}`),
    ...Object.keys(subjects).map((model) => `release/seeds/faults/${model}`),
    ...jobsOf(["mutants"], true).map(({ name }) => name),
  ];
  assert.deepEqual(wanted.filter((one) => !names.some((name) => name.startsWith(one))), []);
  const scenarios = Deno.readTextFileSync(new URL("test/conformance/scenarios.ts", root));
  const keys = second.flatMap(({ args }) => /^--only=(.*)/.exec(args.at(-1) ?? "")?.[1]?.split(",") ?? []);
  assert.deepEqual(keys.filter((key) => !scenarios.includes(`"${key}: `)), []);
});

Deno.test("a report counts steps as tests, and their time once; what is ignored has not passed", () => {
  const report = `<testsuites name="deno test" tests="5" failures="1" errors="0" time="3.500">
    <testsuite name="./a_test.ts" tests="2">
      <testcase name="one &amp; all" classname="./a_test.ts" time="2.000" line="1" col="6"></testcase>
      <testcase name="one &amp; all &gt; a step" classname="./a_test.ts" time="1.500" line="2" col="6"></testcase>
      <testcase name="one &amp; all &gt; a further step" classname="./scope.ts" time="0.000" line="9" col="6">
        <skipped/>
      </testcase>
      <testcase name="two" classname="./a_test.ts" time="0.500" line="3" col="6"></testcase>
    </testsuite>
    <testsuite name="./b_test.ts"><testcase name="three" classname="./b_test.ts" time="1.000"></testcase></testsuite>
  </testsuites>`;
  assert.deepEqual(counted(report), {
    passed: 3,
    failed: 1,
    leftOut: ["a_test.ts: one & all > a further step"],
    files: { "a_test.ts": 2.5, "b_test.ts": 1 },
  });
  assert.throws(() => counted(""), RangeError);
});
