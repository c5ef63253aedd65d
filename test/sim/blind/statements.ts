/**
 * Collects what `status` and `audit` state about one observation.
 *
 * @module
 */
import type { Input } from "../../../src/classify/input.ts";
import { outageOf } from "../../../src/classify/no_quorum/outage.ts";
import { wayOut } from "../../../src/classify/advice/way_out.ts";
import { copiesOf } from "../../../src/classify/no_quorum/data_copies.ts";
import { statusDocument } from "../../../src/features/status/json_and_exit_code.ts";
import type { Verdict } from "../../../src/model/runs/change.ts";
import type { Surveyed } from "../../../src/playbook/contract/plugin.ts";
import type { Statements } from "./judge.ts";
import { assessed } from "../../unit/report/assessed.ts";

/** `status` gives its advice without the survey of the disks, and `audit` with it. */
export function statementsOf(
  input: Input,
  verdict: Verdict,
  surveyed: Readonly<Record<string, Surveyed>>,
): Statements {
  const { target, seen, memory } = input;
  const quorum = statusDocument([assessed({ plugin: "", target, seen, verdict, memory })]).services[0]
    ?.quorum;
  const refusals = ["refusals" in verdict ? verdict.refusals : [], outageOf(seen, verdict) ?? []].flat();
  if (quorum === "held") return { quorum, refusals, tolerates: seen.quorum.margin };
  return {
    quorum,
    refusals,
    ways: [...wayOut(input, verdict, { surveyed }).ways, ...wayOut(input, verdict).ways],
    copies: copiesOf({ target }, seen, surveyed),
  };
}
