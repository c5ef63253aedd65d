/**
 * With `controller.quorum.auto.join.enable`, a running observer adds itself to the voters. It does so within two seconds of its removal
 * (KAFKA-19850), and before Quorate has applied its rules to a join.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  type Change,
  type HostNode,
  type Member,
  type Objection,
  type Observation,
  oneAtATime,
} from "quorate";
import { anyVoter, given, node, nothing, preflightOn, run, sh, step } from "quorate";
import { isBroker } from "../broker/broker.ts";
import { nodeIdIn } from "../options.ts";

const KEY = "controller.quorum.auto.join.enable";
export const DISABLE_AUTO_JOIN: AdviceText = advise({ set: `${KEY}=false there`, which: "needs a restart" });
const AUTO_JOIN_FIX = `set ${KEY}=false there, and restart that controller: ${oneAtATime()}`;

export const hasAutoJoin = (settings: Readonly<Record<string, string>> | undefined): boolean =>
  settings?.[KEY]?.toLowerCase() === "true";

/** The line for the properties of a node that joins. */
export const withoutAutoJoin = ({ name }: HostNode, seen: Observation): readonly string[] =>
  hasAutoJoin(seen.nodes[name]?.settings) ? [`${KEY}=false`] : [];

/**
 * Whether the controller will stay stopped until the removal fences it, because systemd does not restart it.
 * That never holds for a broker, which is not fenced.
 */
function staysStopped({ node = "", health }: Member, seen: Observation): boolean {
  const facts = seen.nodes[node];
  if (health !== "unhealthy" || facts?.process !== "no" || isBroker(facts.settings)) return false;
  return facts.unit.active === "inactive" || facts.unit.active === "failed";
}

export function forbidsRemoval(change: Change, seen: Observation, config: string): Objection | undefined {
  if (change.case !== "remove" && change.case !== "replace") return undefined;
  if (staysStopped(change.member, seen)) return undefined;
  const { node } = change.member;
  return node === undefined || !hasAutoJoin(seen.nodes[node]?.settings) ? undefined : {
    rule: "S22",
    evidence: `${config} on ${node} enables auto-join, so that controller would undo its removal`,
    unblock: DISABLE_AUTO_JOIN,
    effect: { does: "restarts", nodes: [node] },
    reason: { kind: "unsupported", what: "autoJoin", node },
    preconditions: [{
      kind: "hostSetting",
      node,
      setting: "controller.quorum.auto.join.enable",
      value: null,
      file: config,
    }],
  };
}

/**
 * Checks, as the first step of a removal, that auto-join is off. The file may have changed since the start,
 * so the running process is asked. If SSH to its node fails, a voter's node asks.
 */
export const checkAutoJoin = (member: Member, host: HostNode | undefined, seen: Observation) =>
  given(member.health === "healthy" && host, (host) => [
    step(
      `auto-join:${host.name}`,
      run(sh`kafka_needs_no_auto_join ${member.peerUrls[0] ?? ""} ${nodeIdIn(member.id)} ${AUTO_JOIN_FIX}`),
      {
        title: `check that ${host.name} would not add itself again`,
        ...seen.nodes[host.name]?.reached
          ? { on: node(host), effect: preflightOn(host) }
          : { on: anyVoter({ not: member.id }), effect: nothing },
        idempotent: true,
      },
    ),
  ]);
