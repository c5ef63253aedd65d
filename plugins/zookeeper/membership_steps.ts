/**
 * The steps that change the recorded members: by a reconfiguration in a dynamic ensemble, and by a write to `/quorate` in a
 * static one. Either fails unless the record still has the version that was checked.
 *
 * @module
 */
import {
  anyVoter,
  type Command,
  derived,
  given,
  type HostNode,
  type Member,
  memberId,
  nothing,
  promoteStep,
  registerStep,
  removeStep,
  run,
  sh,
  step,
  waitSettled,
} from "quorate";
import { type Context, through } from "./context.ts";
import { detailsOf } from "./details.ts";
import { unwrittenId } from "./late_values.ts";
import { isStatic, serverSpec } from "./options.ts";
import { wildcardIn } from "./settings/wildcard_address.ts";
import { takesOver } from "./static/server_list.ts";

const [version, ensemble] = [derived("version"), derived("clusterId")];

/** Another reconfiguration came first. The retry uses the new version. */
const overtaken = { forMs: 30_000, everyMs: 300, when: "is not valid" };

/** `next` is the key of the late value that a static ensemble records; see late_values.ts. */
const change = (c: Context, next: string, reconfig: Command): Command =>
  through(c, isStatic(c.options) ? sh`zk_note ${version} ${derived(next)}` : sh`${reconfig} ${version}`);

/**
 * `id`: the id that the server takes over in a static ensemble. The others count its vote from its first start, so such a
 * registration has no undo. The record names the server until it is a voter, or is fenced (`removeStatic`).
 */
export function register(
  n: HostNode,
  c: Context,
  id = isStatic(c.options) ? takesOver(n, c.seen, c.nodes, c.options) : undefined,
) {
  const add = sh`zk_register ${ensemble} ${derived("nextId")} ${serverSpec(n, "observer", c.options)}`;
  const undo = change(c, `leaving:${n.name}`, sh`zk_remove ${ensemble} ${memberId({ node: n.name })}`);
  return registerStep(n, change(c, `registering:${n.name}${id === undefined ? "" : `:${id}`}`, add), {
    title: `register ${n.name} as an observer`,
    retry: overtaken,
    undo: id === undefined ? undo : undefined,
  });
}

/** It fails while the server has only just begun to follow, and during an election. */
export function promote(n: HostNode, c: Context) {
  const reconfig = sh`zk_promote ${memberId({ node: n.name })} ${serverSpec(n, "participant", c.options)}`;
  return promoteStep(n, change(c, `promoting:${n.name}`, reconfig), {
    retry: { forMs: 30_000, everyMs: 500 },
  });
}

/** A leader is removed like any other server: the reconfiguration names its successor (S11). */
export const remove = (m: Member, c: Context) =>
  removeStep(m, change(c, `removing:${m.id}`, sh`zk_remove ${ensemble} ${m.id}`), {
    title: `remove server ${m.id}${m.node === undefined ? "" : ` (${m.node})`}`,
    elects: true,
    retry: overtaken,
  });

/** Before the members of a dynamic ensemble change, addresses replace the wildcards in its list (settings/wildcard_address.ts). */
export const replaceWildcards = (c: Context) =>
  given(!isStatic(c.options) && wildcardIn(c.seen), (wildcard) => [
    step("replace-wildcards", run(through(c, sh`zk_replace_list ${version} ${derived("addressed")}`)), {
      title: `replace ${wildcard} in the list of servers with the addresses of the nodes`,
      on: anyVoter(),
      effect: nothing,
      idempotent: true,
      retry: overtaken,
    }),
    waitSettled("wait-replaced", [], c.seen),
  ]);

/**
 * An id that an operator has assigned must not be used again either, even after its server is removed. Without a super user
 * it cannot be recorded, and that must not hold up the latches.
 */
export function recordIds(c: Context) {
  const hasSuperUser = Object.values(c.seen.nodes).every((f) => detailsOf(f).noSuperUser !== true);
  return given(!isStatic(c.options) && hasSuperUser && unwrittenId(c.seen), (id) => [
    step("keep-ids", run(through(c, sh`zk_keep_id ${ensemble} ${id}`)), {
      title: `record server id ${id} as used`,
      on: anyVoter(),
      effect: nothing,
      idempotent: true,
    }),
  ]);
}
