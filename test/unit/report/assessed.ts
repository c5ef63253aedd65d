import { assessVerdict } from "../../../src/classify/assessment/assess.ts";
import type { CheckedService } from "../../../src/features/status/json_and_exit_code.ts";
import type { Verdict } from "../../../src/model/runs/change.ts";
import { input } from "../core_samples.ts";

type Sample = Omit<CheckedService, "assessment"> & { readonly verdict: Verdict };

/** Adds the assessment to a made-up check. */
export function assessed(sample: Sample): Sample & CheckedService {
  const { target, seen, verdict, memory = { attempts: {} } } = sample;
  return { ...sample, assessment: assessVerdict(input(target, seen, { memory }), verdict) };
}
