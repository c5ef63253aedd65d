/**
 * `--accept RULE` lets one command override an objection that protects only availability. The operator confirms each
 * objection at a terminal. No flag, variable or config key replaces that, so a copy of the command in a cron line or a
 * unit accepts nothing.
 *
 * @module
 */
import { resolve } from "node:path";
import type { Chosen } from "../config/config.ts";
import { operator } from "../features/history/origin.ts";
import type { AcceptingOperator } from "../manager/accepted_risks.ts";
import { type RuleName, ruleNames } from "../model/problems/refusal.ts";
import { covers, type Risk, riskTexts, ruleKinds } from "../model/problems/risk.ts";
import { blank, hang } from "../report/lines.ts";
import { changeWatch } from "../state/file_stamp.ts";
import type { Cli, GlobalFlags } from "./cli.ts";
import { confirmed } from "./confirm.ts";
import type { Reporter } from "./reporter.ts";

export type AcceptFlag = { readonly accept?: readonly RuleName[] };

const acceptable = ruleNames.filter((rule) => ruleKinds[rule].risks !== undefined);

export const acceptFlag = {
  kind: "parsed",
  parse: (input: string): readonly RuleName[] => input.split(",").map((word) => ruleNamed(word.trim())),
  optional: true,
  placeholder: "RULE",
  brief: "Ask whether to override this rule where it protects only availability; separate several by commas",
} as const;

function ruleNamed(word: string): RuleName {
  const rule = ruleNames.find((one) => one.toLowerCase() === word.toLowerCase());
  if (rule !== undefined && acceptable.includes(rule)) return rule;
  const why = rule === undefined ? "" : `${rule} can never be passed (see \`quorate explain ${rule}\`); `;
  throw new RangeError(`${why}it must be one of ${acceptable.join(", ")}`);
}

/**
 * The operator who confirms objections. Undefined without `--accept`, or without a terminal. The command then runs as
 * usual, because a timer with this flag must still repair.
 */
export function operatorFor(
  cli: Cli,
  { accept, noInput }: AcceptFlag & GlobalFlags,
  report: Pick<Reporter, "say" | "warn" | "hide">,
  services: readonly Chosen[],
): AcceptingOperator | undefined {
  if (accept === undefined) return undefined;
  if (cli.ask === undefined || noInput) {
    report.warn("--accept is ignored, because it needs a confirmation at a terminal");
    return undefined;
  }
  const declined: Risk[] = [];
  const isOutdated = changeWatch(services.map(({ config }) => resolve(cli.cwd, config.path)));
  return {
    name: operator((name) => cli.env[name]),
    accepts(service, { rule, evidence, risk }) {
      if (!accept.includes(rule) || declined.some((one) => covers(one, risk))) return false;
      report.say([
        blank,
        [["bold", `${service}: accept this risk?`]],
        ...hang(`  ${rule.padEnd(6)} `, evidence, "yellow"),
        ...hang("  risk   ", riskTexts[risk.name].mayHappen, "red"),
      ]);
      report.hide();
      const isConfirmed = confirmed(cli, `pass ${rule} once`, risk.of);
      // Accept nothing if the config has changed while the operator was answering. Another run may have applied it, and
      // this run would revert that.
      const isStale = isConfirmed && isOutdated();
      if (isStale) report.warn("nothing was accepted, because the config has changed; run the command again");
      if (isConfirmed && !isStale) return true;
      declined.push(risk);
      return false;
    },
  };
}
