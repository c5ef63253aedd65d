/** What the compiler cannot check about advice: which files bypass `advise`, and what the arguments of a step contain. */
import assert from "node:assert/strict";
import { stepsIn } from "./advice_steps.ts";
import { codeOf, files } from "./imports.ts";

const read = (file: string) => Deno.readTextFileSync(new URL(`../../${file}`, import.meta.url));

/** The files that declare a text to be advice, and where that text comes from. */
const SOURCES = {
  "src/authoring/load/runtime_errors.ts": "the hint for an error in a custom file",
  "src/classify/advice/host_state.ts": "fills in the names of the service and the node",
  "src/classify/advice/manual_advice.ts": "adds the verdict of the rules to any problem, also to a warning",
  "src/classify/advice/wording.ts": "writes the text of an action, with the other files of its folder",
  "src/classify/repairs/data_fault.ts": "fills in the names of a container's test",
  "src/engine/probes/need_tests.ts": "shortens the cure that a failed test has printed",
  "src/engine/steps/failed_preflight.ts": "the cure that a failed test has printed on the node",
  "src/features/drill/record.ts": "a stored result",
  "src/features/maintenance/reboot_progress.ts": "a stored result",
  "src/features/readiness/record.ts": "a stored result",
  "src/model/advice/advice_text.ts": "defines the type",
  "src/model/advice/advise.ts": "joins the steps",
  "src/model/advice/manual_work.ts": "the cautions for manual work",
  "src/playbook/checks/remarks.ts": "the text of a custom plugin",
  "src/supervisors/container/mod.ts": "the cure that a failed test has printed on the node",
};

Deno.test("only the listed files declare a text to be advice", () => {
  const declaring = files.filter((file) => /\basAdvice\b|\bas (\w+\.)?AdviceText\b/.test(codeOf(file)));
  assert.deepEqual(declaring.toSorted(), Object.keys(SOURCES));
});

const steps = files.flatMap((file) => stepsIn(read(file)).map((found) => ({ file, ...found })));

const hasSecondSentence = ({ text }: { text: string }) => /[a-z`)][.!] [A-Z]/.test(text.split("\n")[0] ?? "");

Deno.test("no step has a second sentence in its arguments", () => {
  assert.ok(stepsIn('advise({ stop: "etcd. Then reinstall the host" })').some(hasSecondSentence));
  assert.deepEqual(steps.filter(hasSecondSentence).map(({ file, text }) => `${file}: ${text}`), []);
});

Deno.test("each section of the manual that advice names exists", () => {
  const named = steps.flatMap(({ step }) => step.manual ? [step.manual] : []);
  assert.notEqual(named.length, 0);
  assert.deepEqual(named.filter(([page, section]) => !read(`docs/${page}`).includes(`# ${section}\n`)), []);
});
