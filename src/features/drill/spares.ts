/**
 * Tests each spare: the readiness checks, and then the preflight that its playbook runs before it replaces a dead member (S12).
 *
 * @module
 */
import { provisionReason } from "../../classify/membership/provision.ts";
import { nodeLocks } from "../../engine/locks/node_locks.ts";
import { advise, adviseAll } from "../../model/advice/advise.ts";
import { type DrillCheck, preflightSubject } from "../../model/policy/drill.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn, type Observation, stepContext, voters } from "../../model/facts/observation.ts";
import type { Readiness } from "../../model/problems/readiness.ts";
import { preflightNodeOf } from "../../playbook/dsl/effect.ts";
import { isActing, titleOf } from "../../playbook/dsl/step.ts";
import { readinessProblems } from "../readiness/problems.ts";
import { checkReadiness } from "../readiness/readiness.ts";
import { nodeObjection } from "../../classify/objections.ts";
import { eachOf } from "../../model/problems/refusal.ts";
import {
  type DrillRun,
  failed,
  findingOf,
  passed,
  postponed,
  runHarmless,
  type TestResult,
  timed,
  unproven,
} from "./test_run.ts";
import { imagine } from "../../classify/imagine.ts";

export async function testSpares(drill: DrillRun): Promise<readonly DrillCheck[]> {
  const { spares = [] } = drill.run.target;
  if (spares.length === 0) {
    return [{ part: "spare", subject: "", result: "unused", evidence: "the service has no spares" }];
  }
  const seen = await drill.view.observe();
  const readiness = await checkReadiness(drill.run, seen);
  const checks: DrillCheck[] = [];
  for (const spare of spares) {
    if (drill.stop.aborted) break;
    const finding = judgeSpare(drill, seen, readiness, spare);
    checks.push({ part: "spare", subject: spare.name, ...finding });
    if (finding.result !== "passed") continue;
    checks.push(
      await timed(drill, "spare", preflightSubject(spare.name), () => preflight(drill, seen, spare)),
    );
  }
  return checks;
}

function judgeSpare(
  { run }: DrillRun,
  seen: Observation,
  readiness: Readiness | undefined,
  spare: HostNode,
): TestResult {
  const { name } = spare;
  const facts = seen.nodes[name];
  const { service, policy } = run.target;
  if (memberOn(seen, name) !== undefined) {
    return unproven(
      `${name} is in use as a member`,
      advise({ add: ["another host", "`spares:`"] }, "or", { run: `quorate failback ${service}` }),
    );
  }
  const masked = eachOf(nodeObjection(spare, facts, "start")).find(({ rule }) => rule === "masked");
  if (masked !== undefined) return (facts?.hold ? unproven : failed)(masked.evidence, masked.unblock);
  const unreached = facts?.reached && !facts.notRoot ? undefined : nodeObjection(spare, facts);
  if (unreached !== undefined) return failed(unreached.evidence, unreached.unblock);
  if (policy.readOnly !== undefined) {
    return unproven(
      "policy.readOnly forbids any replacement",
      advise({ removeKey: "policy.readOnly or the spares" }),
    );
  }
  if (readiness === undefined) {
    return postponed(
      "a spare is tested only while all members are healthy",
      advise({ see: `quorate status ${service}` }),
    );
  }
  const input = imagine({ target: run.target, judge: run.service, seen, wallMs: run.outside.clock.wall() });
  const whyProvision = provisionReason(input, spare);
  if (whyProvision !== undefined) {
    return unproven(
      `${whyProvision}, and a drill does not run the provision command`,
      advise({ to: "test that command once", replaceMember: ["a member", name] }),
    );
  }
  // Include the members' results, because a replacement also needs rights and tools on the members.
  const results = readiness.results.filter(({ node, neededFor }) =>
    neededFor.includes("replace") && (node === name || memberOn(seen, node) !== undefined)
  );
  const problems = readinessProblems({ ...readiness, results });
  if (problems.length > 0) {
    return (problems.every(({ result }) => result === "unknown") ? unproven : failed)(
      problems.map(({ evidence }) => evidence).join("; "),
      adviseAll(problems.map(({ unblock }) => unblock)),
    );
  }
  const replaced = results.flatMap(({ replaces }) => replaces ?? []);
  return replaced.length < voters(seen).length
    ? unproven(
      `the safety rules cannot judge every replacement by ${name} yet`,
      advise("first", { run: `quorate apply ${service}` }),
    )
    : passed(
      `the safety rules let ${name} replace any of ${
        replaced.join(", ")
      }; its tools and network were checked`,
    );
}

/** Runs only the tests among the steps of a replacement. Those that install or configure something on the spare are left out. */
async function preflight(drill: DrillRun, seen: Observation, spare: HostNode): Promise<TestResult> {
  const { service, target } = drill.run;
  const { name } = spare;
  const member = voters(seen).find((m) => !m.leader) ?? voters(seen)[0];
  const oldNode = target.nodes.find((n) => n.name === member?.node);
  const steps = member === undefined ? [] : service.steps(
    { case: "replace", member, ...oldNode && { oldNode }, node: spare, dead: true },
    stepContext(target, seen),
  );
  const [first] = steps;
  if (first?.action.do === "refuse") return failed(first.action.why, first.action.unblock);
  const tests = steps.filter(({ effect, action }) => preflightNodeOf(effect) === name && isActing(action));
  const last = tests.at(-1);
  if (last === undefined) {
    return {
      result: "unsupported",
      evidence: "the playbook has no test start before a replacement in this set-up",
    };
  }
  // A drill installs nothing, and the test start needs the unit.
  if (seen.nodes[name]?.unit.load === "not-found" && steps.some(({ id }) => id === `unit:${name}`)) {
    return {
      result: "unsupported",
      evidence:
        `${name} has no unit for a test start; a replacement writes the unit, and then makes that test`,
    };
  }
  // A real preflight uses the same temporary files, so take the service's lock on the spare, which no other repair
  // needs. Then check again, because the previous holder of the lock may have made the spare a member.
  const isFree = (now: Observation): boolean => now.state === "held" && memberOn(now, name) === undefined;
  const subject = `drill: preflight on ${name}`;
  const end = await runHarmless(drill, nodeLocks(drill.run), name, subject, tests, isFree);
  if (end.kind === "done") {
    const doubts = end.events.flatMap((happening) => {
      if (happening.event === "warned") return happening.text;
      return happening.event === "stepSkipped" ? happening.why : [];
    });
    return doubts.length === 0
      ? passed(tests.map(titleOf).join("; "))
      : unproven(doubts.join("; "), advise({ start: "the service once by hand", on: name }));
  }
  const finding = findingOf(end);
  const omitted = steps.slice(0, steps.indexOf(last))
    .filter((step) => step.on.on === "node" && step.on.node === name && !tests.includes(step));
  return finding.result !== "failed" || omitted.length === 0 ? finding : unproven(
    `${finding.evidence}. A drill leaves out the steps that a replacement runs first: ${
      omitted.map(titleOf).join("; ")
    }`,
    advise({ install: "what those steps provide", on: `${name} in advance` }),
  );
}
