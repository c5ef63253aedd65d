/**
 * Finds the options of steps that Quorate would ignore, such as `timeout` for `timeoutMs`.
 *
 * @module
 */
import { nearest } from "../../model/advice/did_you_mean.ts";
import { baseId, type Retry, type Step } from "../../playbook/dsl/step.ts";
import type { AuthoringFinding, ServiceUnderCheck } from "./finding.ts";

/** Whether an author may set the field. The others are set by Quorate. */
const FIELDS: Readonly<Record<keyof Step, boolean>> = {
  on: true,
  effect: true,
  title: true,
  timeoutMs: true,
  lane: true,
  optional: true,
  unless: true,
  onlyIf: true,
  idempotent: true,
  verify: true,
  undo: true,
  retry: true,
  id: false,
  action: false,
  custom: false,
  afterChange: false,
  inHook: false,
  hook: false,
  beforeJoinOf: false,
};
const OF_RETRY: Readonly<Record<keyof Retry, boolean>> = {
  forMs: true,
  everyMs: true,
  when: true,
  unserved: true,
};
const OF_UNDO: Readonly<Record<keyof NonNullable<Step["undo"]>, boolean>> = {
  command: true,
  if: true,
  effect: true,
  until: false,
};

export const unknownOptions = ({ variants }: ServiceUnderCheck): readonly AuthoringFinding[] =>
  variants.flatMap(({ steps }) => steps).flatMap((step) => [
    ...unknownIn(step, FIELDS, `the step ${baseId(step.id)}`),
    ...unknownIn(step.retry, OF_RETRY, `retry of the step ${baseId(step.id)}`),
    ...unknownIn(step.undo, OF_UNDO, `undo of the step ${baseId(step.id)}`),
  ]);

function unknownIn(
  given: object | undefined,
  fields: Readonly<Record<string, boolean>>,
  owner: string,
): readonly AuthoringFinding[] {
  const options = Object.keys(fields).filter((name) => fields[name]);
  return Object.keys(given ?? {}).filter((name) => !Object.hasOwn(fields, name)).map((name) => ({
    severity: "error",
    message: `${owner} has the unknown option ${name}`,
    didYouMean: nearest(name, options),
    hint: `the options are ${options.join(", ")}`,
    near: [`${name}:`, name],
  }));
}
