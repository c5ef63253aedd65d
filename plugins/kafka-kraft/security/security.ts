/**
 * Listeners with TLS or SASL. The credentials are those of each node's properties file, and never leave the node.
 *
 * @module
 */
import * as q from "quorate";
import {
  advise,
  type Asks,
  type HostNode,
  lastErrorOf,
  type NodeFacts,
  type Objection,
  type Observation,
  quote,
} from "quorate";
import { answersIn } from "../check/answers.ts";
import type { Unsupported } from "../details.ts";
import type { KafkaKraftOptions } from "../options.ts";
import { ERRORS } from "../wire/errors.ts";
import relay from "./relay.py" with { type: "text" };
import shell from "./security.sh" with { type: "text" };

type Settings = NodeFacts["settings"];

/** security.sh, and the function `kafka_site`, which puts the service's options and the text of relay.py into variables. */
export const securityShell = (options: KafkaKraftOptions): string =>
  `kafka_site() {
\tkafka_config=${quote(options.config)} kafka_home=${quote(options.home)} kafka_unit=${quote(options.unit)}
\tkafka_listener=${quote(options.listener)} kafka_relay=${quote(relay)}
}
${shell}`;

/** A controller that Quorate cannot log in to may be healthy, so it must not be repaired. */
export function withoutLogin(
  node: HostNode,
  asks: Asks,
  options: KafkaKraftOptions,
): Unsupported | undefined {
  const { own, first } = answersIn(asks.quorum);
  if ([own?.error, first].includes(ERRORS.CLUSTER_AUTHORIZATION_FAILED)) {
    const evidence = `the ACLs do not allow the principal of ${node.name} to read the quorum`;
    const unblock = advise(
      { add: ["it", "super.users"] },
      "or",
      { give: ["it", "the ACLs ClusterAction, Describe, DescribeConfigs and Alter on the cluster"] },
    );
    return { what: "listenerSecurity", evidence, unblock };
  }
  const error = [asks.credentials, asks.quorum].map((asked) => asked && lastErrorOf(asked))
    .find((message) => message?.startsWith("cannot authenticate: "));
  return error === undefined ? undefined : {
    what: "listenerSecurity",
    evidence: `${node.name} ${error}`,
    unblock: advise(
      { correct: "the security settings", in: options.config, on: node.name },
      "or",
      { use: "Kafka's own tools" },
    ),
  };
}

const protocolOn = (node: string, seen: Observation, options: KafkaKraftOptions): string =>
  protocolIn(seen.nodes[node]?.settings, options);

/** The security protocol of the controllers' listener. */
export function protocolIn(settings: Settings, { listener }: KafkaKraftOptions): string {
  // Such as `CONTROLLER:SSL,INTERNAL:PLAINTEXT`. A listener without an entry may be named after its protocol.
  const map = settings?.["listener.security.protocol.map"] ?? "";
  const entry = map.toUpperCase().split(",").map((mapping) => mapping.split(":").map((part) => part.trim()))
    .find(([name]) => name === listener);
  const protocol = entry?.[1] ?? listener;
  return /^(SSL|SASL_SSL|SASL_PLAINTEXT)$/.test(protocol) ? protocol : "PLAINTEXT";
}

/** The SCRAM mechanism with which this node logs in to controllers, if it uses one. */
export function scramIn(settings: Settings, options: KafkaKraftOptions): string | undefined {
  const mechanism = settings?.["sasl.mechanism.controller.protocol"];
  return protocolIn(settings, options).startsWith("SASL") && mechanism?.startsWith("SCRAM")
    ? mechanism
    : undefined;
}

/** Whether the controllers' listener on this node uses TLS or SASL. */
export const hasLogin = (node: string, seen: Observation, options: KafkaKraftOptions): boolean =>
  protocolOn(node, seen, options) !== "PLAINTEXT";

/** Kafka keeps SCRAM's users in the metadata log, which a new quorum does not have yet. */
function foundedWithScram(
  names: readonly string[],
  seen: Observation,
  options: KafkaKraftOptions,
): Objection | undefined {
  const node = names.find((name) => scramIn(seen.nodes[name]?.settings, options) !== undefined);
  return node === undefined || seen.members.length > 0 ? undefined : {
    rule: "S22",
    evidence: `${node} logs in to controllers with SCRAM, but a new cluster has no SCRAM users`,
    unblock: advise({ use: "PLAIN or client certificates between controllers" }),
    reason: { kind: "unsupported", what: "listenerSecurity", node },
    preconditions: [{ kind: "hostSetting", node, setting: "sasl.mechanism.controller.protocol" }],
  };
}

/** Quorate copies no credentials, so a joining node must already have the protocol of the others. */
export function cannotJoin(
  joining: readonly HostNode[],
  seen: Observation,
  options: KafkaKraftOptions,
): Objection | undefined {
  const names = joining.map(({ name }) => name);
  const members = Object.keys(seen.nodes).filter((name) => q.memberOn(seen, name) !== undefined);
  const securedNode = [...members, ...names].find((name) => protocolOn(name, seen, options) !== "PLAINTEXT");
  if (securedNode === undefined) return undefined;
  const protocol = protocolOn(securedNode, seen, options);
  return q.allObjections(
    names.filter((name) => protocolOn(name, seen, options) !== protocol).map((node) => ({
      rule: "S22",
      evidence: `the listener ${options.listener} uses ${protocol} on ${securedNode}, but ${
        protocolOn(node, seen, options)
      } on ${node}`,
      unblock: advise({
        add: [`the security settings and the credentials of ${node}`, `${options.config} there`],
      }),
      reason: { kind: "unsupported", what: "listenerSecurity", node },
      preconditions: [{
        kind: "hostSetting",
        node,
        setting: "listener.security.protocol.map",
        file: options.config,
      }],
    })),
  ) ?? foundedWithScram(names, seen, options);
}
