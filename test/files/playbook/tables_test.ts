/** Tests the phase tables of the built-in playbooks, and the errors for a table that was not type-checked. */
import assert from "node:assert/strict";
import { quorumHeld, step, wait } from "quorate";
import { cephMon, cephMonPhases, cephMonTable } from "quorate/plugins/ceph-mon";
import { builtInTables, listsOf } from "../../../scripts/docs/tables.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { stagesOf } from "../../../src/engine/steps/parallel_lanes.ts";
import { playbookSources } from "../../../src/manager/playbook_sources.ts";
import { loadPlugins, plugins } from "../../../src/manager/registry.ts";
import { caseNames } from "../../../src/model/runs/change.ts";
import { sampleCase, samplesOf } from "../../../src/plan/sample.ts";
import { planChange } from "../../../src/plan/steps.ts";
import { baseId } from "../../../src/playbook/dsl/step.ts";
import { rowOf, tableCases } from "../../../src/playbook/standard/table.ts";
import { files } from "../imports.ts";

await loadPlugins();

const quoted = (text: string): readonly string[] => [...text.matchAll(/`([a-z-]+)`/g)].map((m) => m[1] ?? "");

Deno.test("`quorate playbook` and the docs have every built-in playbook", () => {
  const texts = files.filter((f) => /^plugins\/.*\/playbook\.ts$/.test(f))
    .map((f) => Deno.readTextFileSync(new URL(`../../../${f}`, import.meta.url)));
  assert.deepEqual(new Set(playbookSources.map(({ text }) => text)), new Set(texts));
  assert.deepEqual(Object.keys(builtInTables), playbookSources.map(({ name }) => name));
});

for (const { name, plugin: pluginName, text } of playbookSources) {
  Deno.test(`${name}: the table names every case`, () => {
    const table = text.slice(text.indexOf("export default"));
    assert.deepEqual(
      tableCases.filter((kind) => !new RegExp(`^  ${kind}: ([[{]|null,)`, "m").test(table)),
      [],
    );
    assert.doesNotMatch(table, /\.\.\.|=>/, "a list has only names");
  });

  Deno.test(`${name}: the file names the steps of each plan, in their order`, () => {
    const table = builtInTables[name];
    const plugin = plugins.find((p) => p.name === pluginName);
    assert.ok(table !== undefined && plugin !== undefined);
    const stepsOfPhase = new Map(
      [...text.matchAll(/^ {2}(\w+), +(\/\/.*\n(?: {3,}\/\/.*\n)*)/gm)].map((
        m,
      ) => [m[1], quoted(m[2] ?? "")]),
    );
    const header = text.slice(0, text.indexOf("*/"));
    const options = rowOf(table.playbook["add"])?.setUp?.sampleOptions ?? {};
    const { service, target } = bound({ plugin, options });
    const wrong = caseNames.filter((kind) => kind !== "task" && table.playbook[kind]).flatMap((kind) =>
      // The comments name the usual steps. A host that has to be set up first needs more.
      samplesOf(target, kind, kind === "add" ? "n4" : undefined).filter(({ about }) =>
        !about.startsWith("with a")
      )
        .flatMap(({ about, seen, change }) => {
          const planned = planChange(service, target, seen, change, false).planned.steps.map((s) =>
            baseId(s.id)
          );
          // Quorate adds `wait-all` and moves `snapshot`, but phases have these steps too.
          const own = planned.filter((id) => !quoted(header).includes(id) || /snapshot|wait-all/.test(id));
          const fits = listsOf(table, kind).some(({ variant, order }) => {
            if (change.case === "replace" && variant.startsWith("dead") !== change.dead) return false;
            const phases = order.flat();
            const moved = kind === "repairWiped" && phases.includes("snapshot");
            return follows(
              own,
              (moved ? [...phases.filter((p) => p !== "snapshot"), "snapshot"] : phases).map((p) =>
                stepsOfPhase.get(p) ?? []
              ),
            );
          });
          return fits ? [] : [`${kind} ${about}: ${planned.join(" ")}`];
        })
    );
    assert.deepEqual(wrong, []);
  });
}

/** Whether each step belongs to the phase of the step before it, or to a later phase. */
function follows(steps: readonly string[], phases: readonly (readonly string[])[]): boolean {
  let at = 0;
  return steps.every((id) => (at = phases.findIndex((ids, i) => i >= at && ids.includes(id))) >= 0);
}

const everyCase = (list: readonly unknown[]): object =>
  Object.fromEntries(caseNames.map((kind) => [kind, list]));

Deno.test("only phases within the same brackets run in parallel", () => {
  const [a, b, c, d] = ["a", "b", "c", "d"].map((id) => () => [step(id, wait(quorumHeld))]);
  const playbook = cephMonTable({ ...everyCase([]), add: [[a, b], () => [], [c, d]] } as never);
  const { service, target } = bound({ plugin: cephMon, playbook });
  const { seen, change } = sampleCase(target, "add");
  const steps = service.steps(change, { seen, desired: target.desired, backup: false, joinTimeoutMs: 1 });
  assert.deepEqual(stagesOf(steps).map((all) => all.map((one) => one.step.id).join()), ["a,b", "c", "d"]);
});

Deno.test("a table with a wrong form is an error that says what is expected", () => {
  const { join } = cephMonPhases;
  const whole = everyCase([join]);
  const mistakes: readonly (readonly [object, RegExp])[] = [
    [{ ad: [join] }, /there is no case ad; the cases are bootstrap, /],
    [{ remove: null }, /the table lacks the case remove$/],
    [{ add: join }, /add must be a list of phases/],
    [{ add: [join, [join, undefined]] }, /entry 3 of add is not a phase/],
    [{ replace: { dead: [join] } }, /replace needs one list of phases, or one for each of dead, healthy$/],
    [{ replace: { dead: ["join"], healthy: [] } }, /entry 1 of replace dead is not a phase/],
  ];
  for (const [rows, error] of mistakes) {
    assert.throws(() => cephMonTable({ ...whole, ...rows } as never), error);
  }
});
