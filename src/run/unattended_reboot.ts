/**
 * `policy.reboot`: reboots the hosts on which an update asks for it, within a daily window. A call never waits for a host, so it
 * delays no repair: one call sends the reboot, and a later one ends the maintenance and goes on to the next host.
 *
 * @module
 */
import { lookAt } from "../engine/read_only_check.ts";
import type { ServiceRun } from "../engine/outside.ts";
import { exitCodeOf } from "../model/exit_codes.ts";
import type { HostNode } from "../model/node.ts";
import { inTimeWindow } from "../model/time_window.ts";
import { type Host, hostsOf } from "../operations/host.ts";
import { rebootHosts } from "../operations/reboot.ts";
import { progressFile, progressLock } from "../operations/reboot_progress.ts";
import { clock } from "./compose.ts";
import { deskOf } from "./operations.ts";
import { Manager } from "./manager.ts";

/** The manager has all services of the config. Returns the exit code. */
export async function rebootByPolicy(manager: Manager, stop: AbortSignal): Promise<number> {
  const { composed, settings } = manager;
  await using local = await progressLock(settings.dir);
  if (local === undefined || stop.aborted) return 0;
  const problems: string[] = [];
  const desk = deskOf(
    new Manager(composed, { ...settings, configs: [] }),
    stop,
    () => {},
    (text) => problems.push(text),
  );
  const runs = desk.runs();
  const hosts = hostsOf(desk, runs.flatMap(listed)).filter((host) =>
    policiesOn(host).every(({ reboot }) => reboot)
  );
  const code = await rebootHosts(desk, progressFile(settings.dir, "reboot-by-policy.json"), {
    hosts,
    ifNeeded: true,
    by: `policy.reboot@${Deno.hostname()}`,
    token: crypto.getRandomValues(new Uint8Array(8)).toHex(),
    nowMs: clock.wall(),
    unattended: {
      isAllowed: (host) =>
        policiesOn(host).every((p) =>
          !p.paused && !p.readOnly && inTimeWindow(p.reboot?.window, clock.wall())
        ),
      isCalm: async () => (await Promise.all(desk.runs().map(isSteady))).every(Boolean),
    },
  });
  // Anything else is either temporary, or found and reported by the next pass.
  if (code !== exitCodeOf.failed) return 0;
  const why = `policy.reboot: ${problems[0] ?? "a step has failed; see `quorate journal`"}`;
  return await manager.pass((_, emit) => {
    emit({ event: "runEnded", outcome: "failed", changed: 0, ms: 0, why });
    return Promise.resolve(code);
  }, {
    stop,
    only: new Set(runs.filter(({ target }) => target.policy.reboot).slice(0, 1).map((r) => r.service.name)),
  });
}

const listed = ({ target }: ServiceRun): readonly HostNode[] => [...target.desired, ...target.spares ?? []];

const policiesOn = (host: Host): readonly ServiceRun["target"]["policy"][] =>
  host.services().filter(({ run, node }) => listed(run).some((n) => n.name === node)).map(({ run }) =>
    run.target.policy
  );

async function isSteady(run: ServiceRun): Promise<boolean> {
  const { verdict, seen } = await lookAt({ ...run, service: { ...run.service, tasks: [] } });
  return verdict.kind === "steady" && seen.members.every((m) => m.health === "healthy");
}
