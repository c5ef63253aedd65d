/**
 * Tests that a joining node and the voters accept each other. Each controller has its own trust store, SASL users and super
 * users, and an observer talks only to the leader. So a join can succeed, and the next election fail.
 *
 * @module
 */
import * as q from "quorate";
import { type HostNode, type Member, run, sh, step } from "quorate";
import { listenersIn } from "../broker/broker.ts";
import type { Context } from "../context.ts";
import { detailsOf } from "../details.ts";
import { endpoint, endpointOf } from "../options.ts";
import { hasLogin } from "./security.ts";

const clusterId = q.derived("clusterId");

/** A host that is no variable, and does not come from a config provider. */
const KNOWN_HOST = /^[\w.:-]+$/;

/** The healthy voters that stay. */
const stayingVoters = (joiner: HostNode, { seen }: Context, leaving: Member | undefined): readonly Member[] =>
  q.voters(seen).filter(({ id, node, health }) =>
    health === "healthy" && node !== joiner.name && id !== leaving?.id
  );

const isSecured = ({ name }: HostNode, { seen, options }: Context): boolean =>
  hasLogin(name, seen, options) || detailsOf(seen.nodes[name]).given?.["authorizer.class.name"] !== undefined;

/** The voters must accept a joining node's credentials before any member changes (S12). */
export function testLogin(node: HostNode, context: Context, leaving: Member | undefined) {
  const endpoints = stayingVoters(node, context, leaving).flatMap(({ peerUrls }) => peerUrls.slice(0, 1));
  const fix =
    `correct the security settings of ${node.name}, or the trust store, SASL users and super.users of that controller`;
  const logIn = sh`kafka_can_log_in ${q.derived("leader")}`;
  const askVoters = sh`kafka_needs_acceptance ${clusterId} ${node.name} ${fix} ${endpoints}`;
  return q.given(isSecured(node, context), () => [
    step(`login:${node.name}`, run(sh`${logIn} && ${askVoters}`), {
      title: `check that the voters accept the credentials of ${node.name}`,
      on: q.node(node),
      effect: q.preflightOn(node),
      unless: q.running(node),
    }),
  ]);
}

/** The endpoint that Kafka records for the node, soon after it has its vote (advertised.ts). */
function advertisedEndpoint(node: HostNode, { seen, options }: Context): string {
  const entry = listenersIn(seen.nodes[node.name]?.settings?.["advertised.listeners"])
    .find(({ name }) => name === options.listener);
  const isKnown = entry?.host !== undefined && KNOWN_HOST.test(entry.host);
  return isKnown ? endpoint(entry.host, entry.port) : endpointOf(node, options);
}

/** The other direction needs the node's process, so it is tested on the observer, before that gets a vote. */
export function testAcceptance(joiner: HostNode, context: Context, leaving: Member | undefined) {
  const { seen, nodes, options } = context;
  const advertised = advertisedEndpoint(joiner, context);
  // The network test has covered a connection without a login to the node's own address.
  if (!isSecured(joiner, context) && advertised === endpointOf(joiner, options)) return [];
  const voters = stayingVoters(joiner, context, leaving).map(({ node }) => node);
  const fix =
    `correct advertised.listeners, the certificate, the trust store, the SASL users or super.users in ${options.config} on ${joiner.name}`;
  return nodes.filter(({ name }) => voters.includes(name) && seen.nodes[name]?.reached).map((voter) =>
    step(
      `accepted:${voter.name}`,
      run(sh`kafka_accepted_by ${advertised} ${clusterId} ${voter.name} ${fix}`),
      {
        title: `check that ${joiner.name} accepts ${voter.name} at ${advertised}`,
        on: q.node(voter),
        effect: q.nothing,
        unless: q.voter(joiner),
      },
    )
  );
}
