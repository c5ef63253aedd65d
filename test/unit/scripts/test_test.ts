/** What `deno task test` makes of its jobs and of Deno's reports. */
import assert from "node:assert/strict";
import { groupNames, jobsOf } from "../../../scripts/test/jobs.ts";
import { counted } from "../../../scripts/test/report.ts";
import times from "../../../scripts/test/times.json" with { type: "json" };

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

Deno.test("jobs are named by group, folder or file, and the longest begins", () => {
  const all = jobsOf([], true);
  assert.deepEqual([...new Set(all.map((job) => job.group))].sort(), groupNames.toSorted());
  const known: Readonly<Record<string, number>> = times;
  const seconds = all.map((job) => known[job.name] ?? 0);
  assert.deepEqual(seconds, seconds.toSorted((a, b) => b - a));
  assert.deepEqual(Object.keys(times).filter((name) => !all.some((job) => job.name === name)), [], "gone");
  assert.ok(jobsOf(["sim"]).every((job) => !job.real));
  assert.deepEqual(jobsOf(["test/lab/crash_test.ts"], true).map((job) => job.args.slice(-3)), [
    ["test/lab/crash_test.ts", "--", "--long"],
  ]);
  assert.deepEqual(jobsOf(["nothing"]), []);
});

Deno.test("a report counts steps as tests, and their time once", () => {
  const report = `<testsuites name="deno test" tests="4" failures="1" errors="0" time="3.500">
    <testsuite name="./a_test.ts" tests="2">
      <testcase name="one &amp; all" classname="./a_test.ts" time="2.000" line="1" col="6"></testcase>
      <testcase name="one &amp; all &gt; a step" classname="./a_test.ts" time="1.500" line="2" col="6"></testcase>
      <testcase name="two" classname="./a_test.ts" time="0.500" line="3" col="6"></testcase>
    </testsuite>
    <testsuite name="./b_test.ts"><testcase name="three" classname="./b_test.ts" time="1.000"></testcase></testsuite>
  </testsuites>`;
  assert.deepEqual(counted(report), { passed: 3, failed: 1, files: { "a_test.ts": 2.5, "b_test.ts": 1 } });
  assert.throws(() => counted(""), RangeError);
});
