/** Formats each verdict as one line, for assertions. */
import { classify } from "../../../src/classify/classify.ts";
import type { Input } from "../../../src/classify/input.ts";
import { subjectOf, type Verdict } from "../../../src/model/runs/change.ts";
import { cluster, down, input, type Over, rulesOf, sick, target } from "../core_samples.ts";

export const hosts = "n1 n2 n3 n4 n5 n6";
/**
 * Formats a verdict as one line, such as "add n4", "replace n3→n4 dead", "refused S4 S7", "wait S24", "lost"
 * or "steady".
 */
export function text(verdict: Verdict): string {
  switch (verdict.kind) {
    case "change":
      return `${verdict.change.case} ${subjectOf(verdict.change)}` +
        ("dead" in verdict.change && verdict.change.dead ? " dead" : "") +
        ("latchOnly" in verdict.change && verdict.change.latchOnly ? " latch" : "");
    case "refused":
    case "wait":
      return [verdict.kind === "wait" ? "wait" : "refused", ...rulesOf(verdict.refusals)].join(" ");
    case "quorumLost":
      return `lost ${verdict.lost.join(",")}`;
    case "steady":
      return "steady";
  }
}
export const judge = (
  desired: string,
  recorded: string,
  over: Over = {},
  more: Partial<Input> = {},
): string => {
  const t = target(desired, hosts, more.target?.policy);
  return text(classify(input(t, cluster(t, recorded, over), { ...more, target: t })));
};
export const three = "n1 n2 n3";
export const crashed = (...nodes: string[]): Over => over(nodes, down);
export const over = (nodes: readonly string[], facts: NonNullable<Over["nodes"]>[string]): Over => ({
  members: Object.fromEntries(
    nodes.map((n) => [n, facts.reached === false ? { health: "unhealthy" } : sick]),
  ),
  nodes: Object.fromEntries(nodes.map((n) => [n, facts])),
});
