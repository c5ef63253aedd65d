/**
 * `policy.reboot`: reboots the hosts on which an update asks for it, within a daily window. A call never waits for a host, so it
 * delays no repair: one call sends the reboot, and a later one ends the maintenance and goes on to the next host.
 *
 * @module
 */
import { checkReadOnly } from "../../engine/decision/read_only_check.ts";
import { withStatedPause } from "../../engine/memory/shared_pause.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import { advise } from "../../model/advice/advise.ts";
import type { Event } from "../../model/runs/event.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { inTimeWindow } from "../../model/policy/time_window.ts";
import { hostsOf, type MaintainedHost } from "./host.ts";
import { type RebootFailure, rebootUnattended } from "./reboot_by_policy.ts";
import { BY_POLICY, progressFile, progressLock } from "./reboot_progress.ts";
import type { HostPass } from "../job.ts";

/** Continues the reboots of `policy.reboot`, and returns the exit code. */
export async function rebootByPolicy(pass: HostPass): Promise<number> {
  const { dir, clock, stop } = pass;
  await using lock = await progressLock(dir);
  if (lock === undefined || stop.aborted) return 0;
  let failure: RebootFailure | undefined;
  const asOperator = pass.requester(
    (event) => failure ??= failureIn(event),
    (text) => failure ??= { evidence: text, unblock: advise({ check: "that host" }) },
  );
  const requester: typeof asOperator = {
    ...asOperator,
    perform: (service, request) =>
      asOperator.perform(
        service,
        request.do === "maintain" || request.do === "resume" ? { ...request, unattended: true } : request,
      ),
  };
  const hosts = hostsOf(requester, requester.runs().flatMap(membersAndSpares)).filter((host) =>
    policiesOn(host).every(({ reboot }) => reboot)
  );
  return await rebootUnattended(requester, progressFile(dir, BY_POLICY), {
    hosts,
    by: `policy.reboot@${Deno.hostname()}`,
    token: crypto.getRandomValues(new Uint8Array(8)).toHex(),
    nowMs: clock.wall(),
    isAllowed: (host) =>
      policiesOn(host).every((policy) =>
        !policy.paused && !policy.readOnly && inTimeWindow(policy.reboot?.window, clock.wall())
      ),
    isCalm: async () => (await Promise.all(requester.runs().map(isSteady))).every(Boolean),
    takeFailure() {
      const taken = failure;
      failure = undefined;
      return taken;
    },
    warn: (text) => pass.warn(`policy.reboot: ${text}`),
  });
}

function failureIn(event: Event): RebootFailure | undefined {
  if (event.event === "refused") return event.refusals[0];
  if (event.event !== "stepFailed") return undefined;
  const { what, output, on } = event.failure;
  return { evidence: output?.split("\n").at(-1) ?? what, unblock: advise({ fix: "that error", on }) };
}

const membersAndSpares = (
  { target }: ServiceRun,
): readonly HostNode[] => [...target.desired, ...target.spares ?? []];

const policiesOn = (host: MaintainedHost): readonly ServiceRun["target"]["policy"][] =>
  host.services().filter(({ run, node }) => membersAndSpares(run).some((n) => n.name === node)).map((
    { run },
  ) => withStatedPause(run).policy);

async function isSteady(run: ServiceRun): Promise<boolean> {
  const { verdict, seen, input } = await checkReadOnly({ ...run, service: { ...run.service, tasks: [] } });
  // `isAllowed` knows only the state directory. The next run copies a newer pause from the nodes into it.
  const hasNewPause = input.target.policy.paused && !withStatedPause(run).policy.paused;
  return !hasNewPause && verdict.kind === "steady" && seen.members.every((m) => m.health === "healthy");
}
