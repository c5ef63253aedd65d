/**
 * Describes a config, a playbook or a plugin that does not load, for alerts and for `status`.
 *
 * @module
 */
import { advise } from "../model/advice/advise.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import type { Config, ConfigProblem } from "./config.ts";

/** The message of an error in a line may quote a secret, so only its position is given. */
const errorPlace = ({ path, line, message }: ConfigProblem): string =>
  line === 0 ? `${path}: ${message}` : `${path} has an error in line ${line}`;

/** `subject`: what does not load, such as "the playbook". */
export const loadRefusal = (subject: string, error: ConfigProblem): Refusal => ({
  rule: "config",
  evidence: `${subject} does not load, so Quorate changes and repairs nothing (${errorPlace(error)})`,
  unblock: advise(
    { correct: "the error that `quorate validate` shows" },
    { note: "the next run reads the file again" },
  ),
  remedies: [{ do: "quorate", args: ["validate"] }],
});

/** Why no member of this service may be changed; undefined unless its playbook is broken. */
export function playbookRefusal(
  config: Pick<Config, "services"> | undefined,
  service: string,
): Refusal | undefined {
  const broken = config?.services.find(({ name }) => name === service)?.brokenPlaybook;
  return broken && loadRefusal("the playbook", broken);
}
