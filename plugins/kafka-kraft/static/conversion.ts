/**
 * Makes a static quorum dynamic. That is one request, and no controller restarts. The properties files follow with the latches.
 *
 * @module
 */
import * as q from "quorate";
import { node, run, sh, step } from "quorate";
import type { Bound } from "../context.ts";
import { detailsOf } from "../details.ts";
import { endpointChecks, unadvertised } from "./advertise.ts";
import { isStatic, staticRefusal, tooOldToConvert } from "./refusals.ts";

/** kraft.version=1 needs metadata.version 3.9-IV0. */
const LEAST_LEVEL = 21;

export const conversion: q.Task<Bound> = {
  name: "convert-quorum",
  every: "1s",
  once: true,
  due({ options, seen, member, host, isPlanned }) {
    if (!options.kafka.convertStaticQuorum || !member.leader || !isStatic(seen)) return undefined;
    const cannot = (why: string, unblock: string) =>
      staticRefusal(`the static quorum cannot be made dynamic: ${why}`, unblock);
    const unhealthy = q.voters(seen).find((m) => m.health !== "healthy");
    if (unhealthy) return cannot(`${q.memberText(unhealthy)} is not healthy`, "repair that voter first");
    const old = tooOldToConvert(seen);
    if (old) {
      return cannot(
        `${q.memberText(old)} runs Kafka ${old.version}`,
        "upgrade to 4.1 or later with `version:`",
      );
    }
    if ((detailsOf(host).metadataLevel ?? LEAST_LEVEL) < LEAST_LEVEL) {
      return cannot("metadata.version is below 3.9", "raise it with `kafka-features.sh upgrade`");
    }
    const lacking = unadvertised(seen, options.kafka, isPlanned);
    return lacking
      ? cannot(lacking.why, lacking.fix)
      : "the quorum is static, and the config asks for a dynamic one; this cannot be undone";
  },
  steps: (f) => [...endpointChecks(f), ...convert(f)],
};

const convert = ({ node: n, options }: q.Facts<"task", Bound>): readonly q.Step[] => [
  step("wait-reported", run(sh`kafka_wait_for_reports ${options.kafka.config}`), {
    title: "wait until every voter has reported its present directory id to the leader",
    on: node(n),
    effect: q.preflightOn(n),
    idempotent: true,
    timeoutMs: 300_000,
  }),
  step("convert", run(sh`kafka_make_dynamic ${q.derived("leader")}`), {
    title: "make the quorum dynamic (kraft.version=1); this cannot be undone",
    on: node(n),
    effect: q.configures(n, "unchanged"),
    idempotent: true,
    // A new leader refuses until every voter has reported its directory id.
    retry: { forMs: 30_000, everyMs: 1_000 },
  }),
];
