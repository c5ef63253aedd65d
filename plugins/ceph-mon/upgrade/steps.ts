/**
 * The steps that upgrade one monitor. A new release converts the store at its first start, and the former release cannot read
 * the result. So the new release first serves a copy of the store, while the monitor keeps running. Until the restart, the
 * former packages can be installed again.
 *
 * @module
 */
import {
  type Changes,
  endUpgradeStep,
  given,
  type HostNode,
  node,
  programId,
  restarts,
  run,
  sh,
  step,
} from "quorate";
import { type Context, layout } from "../context.ts";
import { detailsOf } from "../details.ts";
import { monitorOn } from "../options.ts";
import { isSpare, snapshot, untilSpare } from "../shared_steps.ts";

const releaseOf = (version: string): string => version.split(".")[0] ?? "";

/** The service's own steps of an upgrade. */
export function monitorUpgrade(f: Changes["upgrade"], c: Context) {
  const { node: n, from, to } = f;
  const [id, program] = [monitorOn(n, c.options), programId(c.options, to)];
  const warning = releaseOf(from) === releaseOf(to)
    ? ""
    : `. Ceph ${releaseOf(from)} cannot read the monitor's store after this` +
      (f.last ? ", and no monitor can join with that release" : "");
  return {
    program: { service: c.service, program: "ceph", sources: c.options },
    snapshot: snapshot(c),
    install: (how: string, howFormer: string) => ({
      title:
        `install Ceph ${to} on ${n.name} (also for its OSDs) without a restart, and test the new version on a copy of the store`,
      command: sh`ceph_install ${c.service} ${id} ${to} ${how} ${from} ${howFormer} ${program}`,
      timeoutMs: 1_800_000,
    }),
    restart: step(`restart:${n.name}`, run(sh`${isSpare(n, c)} && quorate_restart ${layout(c, n).unit}`), {
      title: `restart the monitor on ${n.name}: ${from} becomes ${to}; writes pause for up to 5 s${warning}`,
      on: node(n),
      effect: restarts(n, { elects: true }),
      timeoutMs: 90_000,
      idempotent: true,
      retry: untilSpare,
    }),
    end: endUpgrade(n, c),
  };
}

const endUpgrade = (n: HostNode, c: Context) =>
  endUpgradeStep(n, sh`ceph_upgraded ${c.service}`, `delete the leftover files of the upgrade on ${n.name}`);

/** Ends the interrupted upgrade of a monitor that runs the installed version. */
export function endInterruptedUpgrade(n: HostNode, c: Context) {
  const facts = c.seen.nodes[n.name];
  const isOver = detailsOf(facts).former !== undefined && facts?.view?.version === facts?.installed;
  return given(isOver, () => [endUpgrade(n, c)]);
}
