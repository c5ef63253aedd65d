/**
 * Turns auto-join off on voters, and verifies that before a removal.
 *
 * @module
 */
import * as q from "quorate";
import { type HostNode, type Member, type Observation, run, sh, step } from "quorate";
import type { Context } from "../context.ts";
import { detailsOf } from "../details.ts";
import { nodeIdIn } from "../options.ts";
import { toLines } from "../settings/lines.ts";
import { isStatic } from "../static/ids.ts";
import { AUTO_JOIN } from "../wire/requests.ts";
import { AUTO_JOIN_OFF, withoutAutoJoin } from "./setting.ts";

const AUTO_JOIN_FIX = `set ${AUTO_JOIN}=false there, and restart that controller: ${q.oneAtATime()}`;

/**
 * The setting that is written with the latch of a voter. Once its host is dead, Quorate can no longer keep it from adding itself at
 * its next boot. Another tool would undo the edit, and might restart Kafka for it.
 */
export function autoJoinAtLatch({ name }: Pick<HostNode, "name">, seen: Observation): q.Settings {
  const facts = seen.nodes[name];
  const isVoter = seen.state === "held" && q.memberOn(seen, name)?.role === "voter";
  return isVoter && !isStatic(seen) && detailsOf(facts).generated === undefined ? withoutAutoJoin(facts) : {};
}

/** A file that cannot be written must not keep the voter from its latch. `status` then reports the setting. */
const disableOrWarn = (config: string): q.Command =>
  sh`kafka_configure ${config} ${
    toLines(AUTO_JOIN_OFF)
  } || quorate_warn ${`${config} still enables auto-join, because Quorate cannot write it`}`;

export const disableForNextStart = (node: HostNode, { seen, options }: Context) =>
  q.given(AUTO_JOIN in autoJoinAtLatch(node, seen), () => [
    step(`no-auto-join:${node.name}`, run(disableOrWarn(options.config)), {
      title: `set ${AUTO_JOIN}=false on ${node.name}, for its next start`,
      on: q.node(node),
      effect: q.configures(node, "unchanged"),
      idempotent: true,
    }),
  ]);

/**
 * Checks, as the first step of a removal, that auto-join is off. The file may have changed since the start,
 * so the running process is asked. If SSH to its node fails, a voter's node asks.
 */
export const checkAutoJoin = (member: Member, host: HostNode | undefined, seen: Observation) =>
  q.given(member.health === "healthy" && host, (host) => [
    step(`auto-join:${host.name}`, run(needsNoAutoJoin(member)), {
      title: `check that ${host.name} would not add itself again`,
      ...seen.nodes[host.name]?.reached
        ? { on: q.node(host), effect: q.preflightOn(host) }
        : { on: q.anyVoter({ not: member.id }), effect: q.nothing },
      idempotent: true,
    }),
  ]);

const needsNoAutoJoin = ({ peerUrls, id }: Member): q.Command =>
  sh`kafka_needs_no_auto_join ${peerUrls[0] ?? ""} ${nodeIdIn(id)} ${AUTO_JOIN_FIX}`;

/**
 * Fails the restart that was to turn auto-join off, if a start script has written the file again. A failed change is repeated only
 * after a growing pause, while a successful one would restart the member in every run.
 */
export const verifyDisabled = ({ node, member, settings }: q.ChangeOf<"repairConfig">) =>
  q.given(AUTO_JOIN in settings, () => [
    step(`auto-join:${node.name}`, run(needsNoAutoJoin(member)), {
      title: `check that ${node.name} runs without auto-join`,
      on: q.node(node),
      effect: q.nothing,
      idempotent: true,
    }),
  ]);
