/**
 * The operations of the short form that change the member list or the leader, and the late values of their commands.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import { formerClusters, type Member } from "../../model/facts/observation.ts";
import type { Service } from "../contract/plugin.ts";
import { type Command, derived, memberId, sh } from "../dsl/command.ts";
import { resolveWhere } from "../dsl/late_values.ts";
import { all, healthy, member as memberWithId, running } from "../dsl/probe.ts";
import { run, type Step } from "../dsl/step.ts";
import { anyVoter, node as stepOn } from "../dsl/where.ts";
import { holdsItsData, latch } from "../standard/fence_latch_steps.ts";
import { promoteStep, registerStep, removeStep, transferSteps } from "../standard/membership_steps.ts";
import { nextLeader } from "../standard/next_leader.ts";
import type { AllOperations } from "../standard/operations.ts";
import type { PlanContext } from "../standard/steps.ts";
import { attributesOn, dropSavedAttributes, saveAttributes } from "./attributes.ts";
import { endpointOf, endpointOfMember, onNode, socketOf, urlHost } from "./endpoints.ts";
import { layoutOf, recordsIds } from "./identity.ts";
import { idPlaceholder, inTurn, placeholder, script } from "./scripts.ts";
import type { BaseOptions, OnVoter, RaftFacts, Spec } from "./spec.ts";

type Context = PlanContext<BaseOptions>;
type Operations = AllOperations<Context>;
type Subject = OnVoter<BaseOptions>["member"];

const LEADER = "leader-address";
const VOTER = "voter-address";
const VOTER_EXCEPT = `${VOTER}-except.`;
/** With this prefix, the key of an address gives that address as the host of a URL, so with brackets for IPv6. */
const IN_URL = "host-of.";
const SUCCESSOR: Subject = {
  id: placeholder("successor-id"),
  name: placeholder("successor-name"),
  address: placeholder("successor-address"),
  host: placeholder("successor-host"),
  url: placeholder("successor-url"),
};

/** A service may refuse a change until the previous one has settled. The step's guard is checked before each attempt. */
const retry = { forMs: 15_000, everyMs: 500 };

/** The values of this file's placeholders. */
export const derivedOf = (spec: Spec, facts: RaftFacts): Service["derived"] => (key, seen, desired) => {
  if (key.startsWith(IN_URL)) {
    const address = derivedOf(spec, facts)(key.slice(IN_URL.length), seen, desired);
    return address && urlHost(address);
  }
  const { nodes, options } = facts;
  if (seen.state !== "held") return undefined;
  const hostOf = (name: string | undefined): HostNode | undefined => nodes.find((node) => node.name === name);
  if (key === LEADER) {
    const leader = seen.members.find((member) => member.leader);
    return hostOf(leader?.node)?.address ?? socketOf(leader).address;
  }
  if (key.startsWith(VOTER)) {
    return hostOf(resolveWhere(anyVoter({ not: key.slice(VOTER_EXCEPT.length) }), seen))?.address;
  }
  const successor = nextLeader(seen, desired);
  const host = hostOf(successor?.node);
  if (successor === undefined || host === undefined) return undefined;
  const fields = Object.entries({ ...endpointOf(spec, host, options), id: successor.id });
  return fields.find(([field]) => key === `successor-${field}`)?.[1];
};

/** Writes the latch, and the ids that the data lacks. */
function latchSteps(spec: Spec, node: HostNode, context: Context): readonly Step[] {
  const standard: Step = latch(node, layoutOf(spec, context), [...formerClusters(context.seen.nodes)]);
  if (standard.action.do !== "run") return [standard];
  const ids = [derived("clusterId"), memberId({ node: node.name })];
  const command = inTurn(
    recordsIds(spec) ? sh`raft_complete_ids ${context.options.dataDir} ${ids}` : undefined,
    standard.action.command,
    dropSavedAttributes(node, context),
  );
  return [{ ...standard, action: run(command) }];
}

/** The ids of an adopted member are recorded before it stops. Afterwards nothing would show whose data is set aside (S15). */
export function latchBeforeStop(spec: Spec, member: Member, context: Context): readonly Step[] {
  const node = context.nodes.find(({ name }) => name === member.node);
  if (node === undefined || !recordsIds(spec) || !holdsItsData(context.seen, member)) return [];
  return context.seen.nodes[node.name]?.latch === "none" ? latchSteps(spec, node, context) : [];
}

/**
 * Lets a healthy member remove itself. That is a removal like any other, so the same rules apply. The step of `remove`
 * follows, and is skipped if the member has left.
 */
function leaveSteps(spec: Spec, member: Member, { nodes, seen, options }: Context): readonly Step[] {
  const node = nodes.find(({ name }) => name === member.node);
  if (!spec.leave || !node || member.health !== "healthy" || !seen.nodes[node.name]?.reached) return [];
  const command = sh`raft_run ${script("leave", spec.leave(onNode(spec, node, options)))}`;
  return [{
    ...removeStep(member, command, { retry, title: `let member ${member.id} (${node.name}) leave` }),
    id: `leave:${node.name}`,
    on: stepOn(node),
    // The command removes whichever member runs there. The planned one may have failed or been replaced since.
    onlyIf: all(healthy(memberWithId(member.id)), running(node)),
  }];
}

export function membershipOperations(spec: Spec): Pick<Operations, "remove" | "latch"> & Partial<Operations> {
  function request(
    name: "register" | "promote" | "remove" | "transfer",
    { options }: Context,
    member: Subject,
    runner = VOTER,
  ): Command {
    const on = {
      options,
      member,
      address: placeholder(runner),
      leaderAddress: placeholder(LEADER),
      host: placeholder(IN_URL + runner),
      leaderHost: placeholder(IN_URL + LEADER),
    };
    return sh`raft_run ${script(name, spec[name]?.(on))}`;
  }
  function joining(node: HostNode, { options, seen }: Context): Subject {
    const endpoint = endpointOf(spec, node, options);
    return {
      ...endpoint,
      id: spec.idOf?.(endpoint) ?? idPlaceholder(node.name),
      attributes: attributesOn(seen, node.name) ?? {},
    };
  }
  const register: Operations["register"] = (node, context) => {
    const member = joining(node, context);
    const undo = request("remove", context, member);
    return [registerStep(node, request("register", context, member), { retry, undo })];
  };
  const promote: Operations["promote"] = (node, context) => [
    promoteStep(node, request("promote", context, joining(node, context))),
  ];
  const transfer: Operations["transfer"] = (member, context) => {
    const runner = context.seen.nodes[member.node ?? ""]?.reached ? LEADER : VOTER_EXCEPT + member.id;
    return transferSteps(member, context.seen, request("transfer", context, SUCCESSOR, runner));
  };
  return {
    ...spec.register && { register },
    ...spec.promote && { promote },
    ...spec.transfer && { transfer },
    remove(member, context) {
      const subject = { ...endpointOfMember(member), id: member.id };
      const command = request("remove", context, subject, VOTER_EXCEPT + member.id);
      return [
        ...latchBeforeStop(spec, member, context),
        ...saveAttributes(member, context),
        ...leaveSteps(spec, member, context),
        removeStep(member, command, { retry }),
      ];
    },
    latch: (node, context) => latchSteps(spec, node, context),
  };
}
