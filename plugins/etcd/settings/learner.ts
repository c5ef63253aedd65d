/**
 * With passwords, etcdctl 3.6 and later cannot read the status of a learner: it logs in at the learner, which accepts no logins.
 * The check then needs etcd's HTTP gateway, or a client certificate. Without either, a member that joins would never be promoted.
 *
 * @module
 */
import { type Change, minorOf, type Observation, parseVersion, type Refusal } from "quorate";
import type { EtcdOptions } from "../options.ts";
import { startOf } from "../versions.ts";
import { inEffect, placeOf } from "./effect.ts";
import { isOn, PASSWORDS } from "./told.ts";

/** Refuses a join that could not be finished, before a member is removed for it. */
export function unreadableLearner(
  options: EtcdOptions,
  change: Change,
  seen: Observation,
): Refusal | undefined {
  const start = startOf(change);
  if (start?.how !== "join" || options.tls?.clientCertAuth === true) return undefined;
  const { name } = start.node;
  const told = { ...seen.nodes[name]?.settings, ...options.env };
  const gateway = inEffect(told, "ETCD_ENABLE_GRPC_GATEWAY");
  const version = parseVersion(seen.nodes[name]?.installed);
  if (gateway === undefined || isOn(gateway.value) || version === undefined || minorOf(version) < 306) {
    return undefined;
  }
  if (!Object.values(seen.nodes).some((f) => f.settings?.[PASSWORDS] !== undefined)) return undefined;
  return {
    rule: "S22",
    evidence:
      `${name} could not be promoted: with passwords, etcd 3.6 and later report the status of a learner only over ` +
      `HTTP, and ${gateway.name} turns that off`,
    unblock: `remove ${gateway.name} from ${
      placeOf(gateway, told, options)
    } on ${name}, and from options.env`,
    reason: { kind: "unsupported", what: "setting", node: name },
  };
}
