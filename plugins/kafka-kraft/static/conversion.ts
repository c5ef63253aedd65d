/**
 * Makes a static quorum dynamic. That is one request, and no controller restarts. The properties files are updated
 * afterwards, by `repairConfig`.
 *
 * @module
 */
import * as q from "quorate";
import { run, sh, step } from "quorate";
import type { Bound } from "../context.ts";
import { endpointChecks, unadvertised } from "./advertise.ts";
import { isStatic } from "./ids.ts";
import { staticRefusal, tooOldToConvert } from "./refusals.ts";

export const conversion: q.Task<Bound> = {
  name: "convert-quorum",
  every: "1s",
  once: true,
  due({ options, seen, member, isPlanned }) {
    if (!options.kafka.convertStaticQuorum || !member.leader || !isStatic(seen)) return undefined;
    const cannot = (why: string, unblock: q.AdviceText) =>
      staticRefusal(`the static quorum cannot be made dynamic: ${why}`, unblock);
    const unhealthy = q.voters(seen).find((member) => member.health !== "healthy");
    if (unhealthy) {
      return cannot(`${q.memberText(unhealthy)} is not healthy`, q.advise({ repair: "that voter first" }));
    }
    const obstacle = tooOldToConvert(seen, options.kafka) ?? unadvertised(seen, options.kafka, isPlanned);
    if (obstacle === undefined) {
      return "the quorum is static, and the config asks for a dynamic one; this cannot be undone";
    }
    const refusal = cannot(obstacle.evidence, obstacle.unblock);
    return obstacle.effect ? { ...refusal, effect: obstacle.effect } : refusal;
  },
  steps: (facts) => [...endpointChecks(facts), ...convert(facts)],
};

const convert = ({ node, options }: q.Facts<"task", Bound>): readonly q.Step[] => [
  step("wait-reported", run(sh`kafka_wait_for_reports ${options.kafka.config}`), {
    title: "wait until every voter has reported its present directory id to the leader",
    on: q.node(node),
    effect: q.preflightOn(node),
    idempotent: true,
    timeoutMs: 300_000,
  }),
  step("convert", run(sh`kafka_make_dynamic ${q.derived("leader")}`), {
    title: "make the quorum dynamic (kraft.version=1); this cannot be undone",
    on: q.node(node),
    effect: q.configures(node, "unchanged"),
    idempotent: true,
    // A new leader refuses until every voter has reported its directory id.
    retry: { forMs: 30_000, everyMs: 1_000 },
  }),
];
