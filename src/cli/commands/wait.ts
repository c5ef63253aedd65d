/**
 * `quorate wait` blocks until services match their config and are healthy. It changes nothing.
 *
 * @module
 */
import { checkWithoutWaiting } from "../../engine/decision/read_only_check.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import { subjectOf } from "../../model/runs/change.ts";
import { exitCodeOf } from "../../model/problems/exit_codes.ts";
import { memberText } from "../../model/facts/observation.ts";
import { duration } from "../../model/text/duration.ts";
import { clock, compose } from "../../manager/compose.ts";
import { type Cli, errorLine, EXIT, type GlobalFlags, say, stateDir, viaSsh } from "../cli.ts";
import { command } from "../command.ts";
import { selectServices, withBroken } from "../config.ts";
import { services, time } from "../flags.ts";
import { asApplyWould } from "../../manager/own_cluster.ts";
import type { CheckResult } from "../../model/runs/plan.ts";

type WaitFlags = GlobalFlags & { readonly timeout?: number };

const POLL_MS = 1_000;
const DEFAULT_MS = 600_000;

export default command("wait", wait, {
  flags: { timeout: { ...time, brief: "Exit with 5 after this time [default: 10m]" } },
  positional: services,
});

async function wait(cli: Cli, flags: WaitFlags, ...names: string[]): Promise<number> {
  const read = await selectServices(cli, flags, names, false);
  await using composed = compose(read.services, stateDir(cli, flags), cli, viaSsh(cli, flags));
  const { timeout = DEFAULT_MS } = flags;
  const printed = new Set<string>();
  for (const until = clock.now() + timeout;; await clock.sleep(POLL_MS)) {
    const runs = await Promise.all(composed.runs().map(asApplyWould));
    const reasons = (await Promise.all(runs.map(whyNotReady))).flat();
    if (reasons.length === 0) return withBroken(read, EXIT.ok);
    if (clock.now() + POLL_MS > until) {
      say(cli, flags, reasons.map((why) => errorLine(`not ready after ${duration(timeout)}: ${why}`)));
      return exitCodeOf.unfinished;
    }
    for (const why of flags.quiet ? [] : reasons.filter((one) => !printed.has(one))) {
      printed.add(why);
      say(cli, flags, [[`waiting: ${why}`]]);
    }
  }
}

/** Why the service does not match its config yet, or is not healthy. A task that is due does not count. */
async function whyNotReady(run: ServiceRun): Promise<readonly string[]> {
  const { verdict, seen } = await checkWithoutWaiting({ ...run, service: { ...run.service, tasks: [] } });
  return reasonsIn({ verdict, seen }).map((why) => `${run.service.name}: ${why}`);
}

function reasonsIn({ verdict, seen }: Pick<CheckResult, "verdict" | "seen">): readonly string[] {
  switch (verdict.kind) {
    case "change":
      return [`apply has not done this yet: ${verdict.change.case} ${subjectOf(verdict.change)}`];
    case "quorumLost":
      return [verdict.refusal.evidence];
    case "steady":
      if (verdict.deferred) return verdict.deferred.map(({ evidence }) => evidence);
      return seen.members
        .filter(({ health, role }) => health !== "healthy" && role !== "observer")
        .map((member) => `${memberText(member)} is ${member.maintenance ? "in maintenance" : "not healthy"}`);
    default:
      return [verdict.refusals[0]?.evidence ?? "the service is not stable yet"];
  }
}
