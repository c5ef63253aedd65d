/**
 * The input and the results of the checks of `quorate check`.
 *
 * @module
 */
import type { ConfigProblem } from "../../config/config.ts";
import type { Target } from "../../model/facts/observation.ts";
import type { Sample } from "../../plan/sample.ts";
import type { Plugin } from "../../playbook/contract/define_plugin.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import type { Step } from "../../playbook/dsl/step.ts";

/** A variant of a case, with its steps. */
export interface Variant extends Sample {
  readonly steps: readonly Step[];
}

export interface ServiceUnderCheck {
  /** Exceptions from the author's file are not caught: the functions of this service pass them on. */
  readonly service: Service;
  readonly target: Target;
  readonly variants: readonly Variant[];
  /** Undefined if the plugin is built in. */
  readonly plugin: Plugin | undefined;
}

/** A problem whose position is not known yet. */
export interface AuthoringFinding
  extends Pick<ConfigProblem, "severity" | "message" | "hint" | "didYouMean"> {
  /**
   * Texts to search for in the author's files, the most specific first. If a text has several lines, the last is
   * marked.
   */
  readonly near?: readonly string[];
  /** An exception, which has the position in its stack. Its text follows the message. */
  readonly thrown?: unknown;
  /** An error that was created only for the position in its stack. */
  readonly at?: Error;
  /** The case whose row of a table has the mistake. */
  readonly row?: string;
}
