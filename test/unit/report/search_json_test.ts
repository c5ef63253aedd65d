/** Without a config, the commands in JSON advice repeat the search. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { refusedJson } from "../../../src/cli/refused_adoption.ts";
import { assessUnmanaged } from "../../../src/classify/assessment/before_adoption.ts";
import { assessmentJson } from "../../../src/report/assessment_json.ts";
import { cluster, input, target } from "../core_samples.ts";

const invocation = { search: "--from n2" };
const problem = { kind: "stop", evidence: "n1 has failed", unblock: "see `quorate explain n1`" } as const;

Deno.test("the JSON of an unmanaged cluster advises explain with --from", () => {
  assert.match(JSON.stringify(refusedJson(assessUnmanaged([problem]), invocation)), /explain n1 --from n2`/);
});

Deno.test("the JSON of an assessment advises explain with --from only after a search", () => {
  const one = target("n1");
  const assessment = { ...assess(input(one, cluster(one, "n1"))), problems: [problem] };
  assert.equal(
    assessmentJson(assessment, invocation).problems[0]?.unblock,
    "see `quorate explain n1 --from n2`",
  );
  assert.equal(assessmentJson(assessment).problems[0]?.unblock, problem.unblock);
});
