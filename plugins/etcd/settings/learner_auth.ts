/**
 * With passwords, etcdctl 3.6 and later cannot read the status of a learner: it logs in at the learner, which accepts no logins.
 * The check then needs a client certificate, or etcd's HTTP gateway: a voter's for a token, and the learner's for its status.
 * Without these, a member that joins would never be promoted. This file refuses a gateway that is turned off, and
 * `readiness/learner_access.ts` tests the way to the others.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  adviseAll,
  type Change,
  minorOf,
  type Observation,
  parseVersion,
  type Refusal,
  voters,
} from "quorate";
import { type EtcdOptions, tlsFor } from "../options.ts";
import { startOf } from "../versions/rules.ts";
import { inEffect, placeOf } from "./effective.ts";
import { isOn } from "./sources.ts";
import { detailsOf } from "../details.ts";
import { ETCD_3_6 } from "../versions/minors.ts";

/** Whether only the gateway can report the status of a learner with this version. */
export function needsGateway(options: EtcdOptions, program: string | undefined, seen: Observation): boolean {
  const version = parseVersion(program);
  const hasPasswords = Object.values(seen.nodes).some((facts) => detailsOf(facts).passwords !== undefined);
  const hasClientCertificate = tlsFor(options, "clients")?.clientCertAuth === true;
  return version !== undefined && minorOf(version) >= ETCD_3_6 && hasPasswords && !hasClientCertificate;
}

/** Refuses a join that could not be finished, before a member is removed for it. */
export function unreadableLearner(
  options: EtcdOptions,
  change: Change,
  seen: Observation,
): Refusal | undefined {
  const start = startOf(change);
  if (start?.how !== "join") return undefined;
  const { name } = start.node;
  if (!needsGateway(options, seen.nodes[name]?.installed, seen)) return undefined;
  const settings = { ...seen.nodes[name]?.settings, ...options.env };
  const gateway = inEffect(settings, "ETCD_ENABLE_GRPC_GATEWAY");
  const others = voters(seen).filter((member) => member.health === "healthy" && member.node !== name);
  const hasNoToken = others.length > 0 &&
    others.every((member) => detailsOf(seen.nodes[member.node ?? ""]).noGateway !== undefined);
  // One voter with a gateway is enough to issue tokens. It needs a restart for that, so a follower is preferred.
  const issuer = hasNoToken ? (others.find(({ leader }) => !leader) ?? others[0])?.node : undefined;
  const edits: AdviceText[] = [];
  if (gateway !== undefined && !isOn(gateway.value)) {
    const place = placeOf(gateway, settings, options);
    edits.push(advise({ unset: [gateway.name, `${place} on ${name}, and from options.env`] }));
  }
  if (issuer !== undefined) {
    edits.push(
      advise({ removeSetting: "enable-grpc-gateway", on: issuer, which: "needs a restart" }),
    );
  }
  if (edits.length === 0) return undefined;
  return {
    rule: "S22",
    evidence:
      `${name} could not be promoted, because etcd's HTTP gateway is off. With password authentication ` +
      "on etcd 3.6 or later, Quorate needs that gateway to check a learner",
    unblock: adviseAll(edits),
    ...issuer !== undefined && { effect: { does: "restarts", nodes: [issuer] } },
    reason: { kind: "unsupported", what: "setting", node: name },
    preconditions: [{ kind: "hostSetting", setting: "enable-grpc-gateway", value: "true" }],
  };
}
