/**
 * The leading controller authorizes the changes that brokers forward, such as the deletion of a topic. A voter without the
 * authorizer of the others works until it leads, and then lets every client make such changes.
 *
 * @module
 */
import { advise, type Asks, type HostNode, type Objection, type Observation, voters } from "quorate";
import { settingsIn } from "../check/settings.ts";
import { detailsOf } from "../details.ts";
import type { KafkaKraftOptions } from "../options.ts";

const KEY = "authorizer.class.name";

export const authorizerIn = ({ authorizer }: Asks): string | undefined =>
  (authorizer && settingsIn({ settings: authorizer })?.[KEY]) || undefined;

/** Refuses a node that would get no authorizer, although all healthy voters have one. */
export function missingAuthorizer(
  { name }: HostNode,
  seen: Observation,
  { config, settings }: KafkaKraftOptions,
): Objection | undefined {
  const authorizerOn = (node: string): string | undefined => detailsOf(seen.nodes[node]).authorizer;
  if (authorizerOn(name) !== undefined || Object.hasOwn(settings, KEY)) return undefined;
  const peers = voters(seen).flatMap(({ node = "", health }) =>
    health === "healthy" && node !== name && seen.nodes[node]?.reached ? [node] : []
  );
  if (peers.length === 0 || peers.some((peer) => authorizerOn(peer) === undefined)) return undefined;
  return {
    rule: "S22",
    evidence: `${config} sets ${KEY} on ${
      peers.join(", ")
    }, but not on ${name}, which would ignore the ACLs as the leader`,
    unblock: advise({
      add: [`the others' ${KEY}, super.users and allow.everyone.if.no.acl.found`, "that file"],
      on: name,
    }),
    reason: { kind: "unsupported", what: "listenerSecurity", node: name },
    preconditions: [{ kind: "hostSetting", node: name, setting: KEY, file: config }],
  };
}
