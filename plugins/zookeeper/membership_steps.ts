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
import { lacksSuperUser } from "./super_user.ts";
import { unwrittenId } from "./late_values.ts";
import { isStatic, serverSpec } from "./options.ts";
import { wildcardIn } from "./settings/wildcard_address.ts";
import { takesOver } from "./static/server_list.ts";

const version = derived("version");
const ensemble = derived("clusterId");

/** Retries if another reconfiguration came first. The retry uses the new version of the list. */
const onVersionConflict = { forMs: 30_000, everyMs: 300, when: "is not valid" };

/** `next` is the key of the late value that a static ensemble records; see late_values.ts. */
const membershipCommand = (context: Context, next: string, reconfig: Command): Command =>
  through(
    context,
    isStatic(context.options) ? sh`zk_note ${version} ${derived(next)}` : sh`${reconfig} ${version}`,
  );

/**
 * Registers a new server. `id` is the id that it takes over in a static ensemble. The others count that id's
 * vote from its first start, so such a registration has no undo. The server stays recorded until it is a
 * voter, or is fenced (`removeStatic`).
 */
export function register(
  node: HostNode,
  context: Context,
  id = isStatic(context.options) ? takesOver(node, context.seen, context.nodes, context.options) : undefined,
) {
  const add = sh`zk_register ${ensemble} ${derived("nextId")} ${
    serverSpec(node, "observer", context.options)
  }`;
  const undo = membershipCommand(
    context,
    `leaving:${node.name}`,
    sh`zk_remove ${ensemble} ${memberId({ node: node.name })}`,
  );
  return registerStep(
    node,
    membershipCommand(context, `registering:${node.name}${id === undefined ? "" : `:${id}`}`, add),
    {
      title: `register ${node.name} as an observer`,
      retry: onVersionConflict,
      undo: id === undefined ? undo : undefined,
    },
  );
}

/**
 * Promotes an observer. The command fails if the server has only just begun to follow, and during an
 * election, so it is retried.
 */
export function promote(node: HostNode, context: Context) {
  const reconfig = sh`zk_promote ${memberId({ node: node.name })} ${
    serverSpec(node, "participant", context.options)
  }`;
  return promoteStep(node, membershipCommand(context, `promoting:${node.name}`, reconfig), {
    retry: { forMs: 30_000, everyMs: 500 },
  });
}

/** A leader is removed like any other server: the reconfiguration names its successor (S11). */
export const remove = (member: Member, context: Context) =>
  removeStep(
    member,
    membershipCommand(context, `removing:${member.id}`, sh`zk_remove ${ensemble} ${member.id}`),
    {
      title: `remove server ${member.id}${member.node === undefined ? "" : ` (${member.node})`}`,
      elects: true,
      retry: onVersionConflict,
    },
  );

/** Before the members of a dynamic ensemble change, addresses replace the wildcards in its list (settings/wildcard_address.ts). */
export const replaceWildcards = (context: Context) =>
  given(!isStatic(context.options) && wildcardIn(context.seen), (wildcard) => [
    step("replace-wildcards", run(through(context, sh`zk_replace_list ${version} ${derived("addressed")}`)), {
      title: `replace ${wildcard} in the list of servers with the addresses of the nodes`,
      on: anyVoter(),
      effect: nothing,
      idempotent: true,
      retry: onVersionConflict,
    }),
    waitSettled("wait-replaced", [], context.seen),
  ]);

/**
 * Records the ids that an operator has assigned, so that they are not reused after their servers are removed.
 * Without a super user they cannot be recorded, and that must not block the latches.
 */
export function recordIds(context: Context) {
  const hasSuperUser = !Object.values(context.seen.nodes).some(lacksSuperUser);
  return given(!isStatic(context.options) && hasSuperUser && unwrittenId(context.seen), (id) => [
    step("keep-ids", run(through(context, sh`zk_keep_id ${ensemble} ${id}`)), {
      title: `record server id ${id} as used`,
      on: anyVoter(),
      effect: nothing,
      idempotent: true,
    }),
  ]);
}
