/**
 * Finds calls of `extend` that name an unknown case, key or step id. A type check would find them too, but playbooks are loaded
 * without one.
 *
 * @module
 */
import type { ConfigProblem } from "../../config/config.ts";
import { type Case, caseNames, type Changes, isCase } from "../../model/runs/change.ts";
import { nearest } from "../../model/advice/did_you_mean.ts";
import type { Target } from "../../model/facts/observation.ts";
import { samplesOf } from "../../plan/sample.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { baseId } from "../../playbook/dsl/step.ts";
import { BACKUP, backupStepIds } from "../../playbook/standard/backup.ts";
import { extended } from "./call_sites.ts";
import type { Modules } from "./modules.ts";
import { contextOf, REQUEST_CASES } from "./samples.ts";
import { spotOfKey } from "./source_positions.ts";

/** Where an amendment puts steps. `extend` reads only these keys, so the steps under a misspelt key would be lost. */
const PLACES = ["before", "after", "replace"];

/** `bindTo` gives the service with the playbook that `extend` was called on. */
export function unknownIds(
  bindTo: (playbook: unknown) => Service | undefined,
  target: Target,
  modules: Modules,
  path: string,
): readonly ConfigProblem[] {
  const imported = modules.reach(path);
  return extended().flatMap(({ base, ids, places, at }) => {
    const callSite = modules.problemOf(at, path);
    const isInThisPlaybook = callSite.line > 0 && imported.has(callSite.path);
    const service = isInThisPlaybook ? bindTo(base) : undefined;
    if (service === undefined) return [];

    const unknownKey = (key: string, known: readonly string[], message: string): ConfigProblem =>
      modules.problem(callSite.path, spotOfKey(callSite.text ?? "", key, callSite.line), {
        message,
        expected: `one of ${known.join(", ")}`,
        didYouMean: nearest(key, known),
      });
    const wrongPlaces = places.filter(({ case: kind, place }) => isCase(kind) && !PLACES.includes(place))
      .map(({ case: kind, place }) => unknownKey(place, PLACES, `${kind} cannot be amended by ${place}`));
    const wrongIds = ids.flatMap(({ case: kind, id }) => {
      const known = amendableIds(service, target, kind);
      if (known === undefined) {
        return unknownKey(kind, [...caseNames, ...REQUEST_CASES.keys(), BACKUP], `there is no case ${kind}`);
      }
      if (known.has(id)) return [];
      const hint =
        `\`extend\` takes the ids of steps, not the names of phases. \`quorate playbook\` prints both: ` +
        "the ids are in parentheses after each phase";
      return { ...unknownKey(id, [...known], `no step of ${kind} has the id ${id}`), hint };
    });
    return [...wrongPlaces, ...wrongIds];
  });
}

/** Undefined if there is no such case. */
function amendableIds(service: Service, target: Target, kind: string): ReadonlySet<string> | undefined {
  const requested = REQUEST_CASES.get(kind);
  if (requested !== undefined) return idsOf(service, target, "task", { requested });
  if (kind === BACKUP) {
    // The policy and the number of members decide which of the standard steps a backup has.
    return new Set([...backupStepIds, ...idsOf(service, target, "task", { task: BACKUP, disturbs: false })]);
  }
  return isCase(kind) ? idsOf(service, target, kind) : undefined;
}

function idsOf(
  service: Service,
  target: Target,
  kind: Case,
  task: Partial<Changes["task"]> = {},
): ReadonlySet<string> {
  const ids = samplesOf(target, kind).flatMap(({ seen, change: sample }) => {
    const change = sample.case === "task" ? { ...sample, ...task } : sample;
    try {
      return service.steps(change, { seen, ...contextOf(target, true) }).map((s) => baseId(s.id));
    } catch {
      return []; // the run of that case reports the exception
    }
  });
  return new Set(ids);
}
