/** Simulated hosts have no units or files to probe, so the search for the cluster always finds the true config. */
import type * as real from "../../../../src/features/adopt/adopt.ts";
import { current } from "./current.ts";

export * from "../../../../src/features/adopt/adopt.ts";

export const adopt: typeof real.adopt = async (outside) => {
  const text = current().config;
  const plan = await outside.plan(text);
  if ("kind" in plan) return plan;
  await outside.readiness(text, plan.seen);
  return { kind: "config", text, plan, unseen: [], doubts: [], remarks: [] };
};
