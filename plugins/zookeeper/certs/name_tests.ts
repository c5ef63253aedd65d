/**
 * Tests the names in the servers' certificates before a join, an upgrade or a restart changes what is verified (S12).
 *
 * A server that rejects incoming connections still follows a leader, because it opens that connection itself. So it looks
 * healthy, and the fault shows only at the next election, which may then find no majority.
 *
 * Only requirements that a certificate for the host's DNS name can miss are tested, and the shared certificate that
 * 3.9.0 to 3.9.5 accept. A certificate that fails `ip-or-name` keeps its server from joining at all.
 *
 * @module
 */
import {
  type Changes,
  type Command,
  given,
  type HostNode,
  memberOn,
  type Need,
  node as onNode,
  type Observation,
  preflightOn,
  run,
  type Settings,
  sh,
  step,
  type TestOn,
  voters,
} from "quorate";
import { isTrue } from "../check/member_list.ts";
import type { Context } from "../context.ts";
import type { ZooKeeperOptions } from "../options.ts";
import { electionAddresses } from "../preflight/preflight.ts";
import { usesTls } from "../settings/quorum_tls.ts";
import { type SettingOf, settingsOn, verifiedNames } from "./verified_names.ts";

const KEY_STORE = "ssl.quorum.keyStore.location";

/** A server that verifies certificates. */
interface Verifier {
  readonly name: string;
  readonly release: string | undefined;
  readonly settingOf: SettingOf;
}

function requiredBy({ release, settingOf }: Verifier): readonly string[] {
  const { incoming, outgoing } = verifiedNames(release, settingOf) ?? {};
  return [incoming, outgoing].filter((name) => name !== undefined).filter((name) => name !== "ip-or-name");
}

/** The server on this node at its next start, with these changes of its settings. */
function nextStartOn(
  name: string,
  seen: Observation,
  options: ZooKeeperOptions,
  changes?: Settings,
): Verifier {
  const facts = seen.nodes[name];
  return { name, release: facts?.installed, settingOf: settingsOn(facts, options, changes) };
}

/** The server as it runs now. */
const runningOn = (name: string, seen: Observation, options: ZooKeeperOptions): Verifier => ({
  ...nextStartOn(name, seen, options),
  release: memberOn(seen, name)?.version ?? seen.nodes[name]?.installed,
});

const otherVoters = ({ name }: HostNode, seen: Observation): readonly string[] =>
  voters(seen).flatMap(({ node }) => node === undefined || node === name ? [] : node);

const described = ({ name, release }: Verifier): string => `ZooKeeper ${release} on ${name}`;

/** Tests that `verifier` would accept the certificates that the other servers present. Undefined if it adds no requirement. */
function acceptsPeers(
  node: HostNode,
  seen: Observation,
  verifier: Verifier,
  before?: Verifier,
): Command | undefined {
  const required = requiredBy(verifier).filter((name) => !before || !requiredBy(before).includes(name));
  const withTls = seen.members.filter(({ node = "" }) => usesTls(seen.nodes[node]?.settings ?? {}));
  const peers = electionAddresses({ ...seen, members: withTls }, node);
  if (required.length === 0 || peers.length === 0) return undefined;
  return sh`zk_accepts_peers ${described(verifier)} ${required.join(" ")} ${peers}`;
}

/** Tests that these servers would accept the certificate in the node's key store. Undefined if they require nothing. */
function isAccepted(
  node: HostNode,
  { config }: ZooKeeperOptions,
  store: string | undefined,
  verifiers: readonly Verifier[],
): Command | undefined {
  const byRequirement = new Map(verifiers.map((one) => [requiredBy(one).join(" "), one]));
  byRequirement.delete("");
  if (store === undefined || byRequirement.size === 0) return undefined;
  return [...byRequirement]
    .map(([required, one]) =>
      sh`zk_is_accepted ${described(one)} ${required} ${node.address} ${config} ${store}`
    )
    .reduce((all, next) => sh`${all} && ${next}`);
}

function asNeed(id: string, test: Command | undefined, more: Omit<Need, "id" | "test">): readonly Need[] {
  return test === undefined ? [] : [{ id, test, ...more }];
}

/** The tests in both directions for a node that joins. The first members of an ensemble verify as this node does. */
export const namesToJoin = (options: ZooKeeperOptions): TestOn<"join"> => (node, seen) => {
  const joiner = nextStartOn(node.name, seen, options, options.settings);
  if (!isTrue(joiner.settingOf("sslQuorum"))) return [];
  const others = otherVoters(node, seen).map((name) => runningOn(name, seen, options));
  const verifiers = seen.members.length === 0 ? [joiner] : others;
  const when = { neededFor: ["replace", "repair"], atBootstrap: true } as const;
  return [
    ...asNeed("peer-names", acceptsPeers(node, seen, joiner), when),
    ...asNeed("own-names", isAccepted(node, options, joiner.settingOf(KEY_STORE), verifiers), when),
  ];
};

/** Finds a member that serves, but rejects the other servers. Its repair would be refused. */
export const namesOfMember = (options: ZooKeeperOptions): TestOn<"member"> => (node, seen) => {
  const server = nextStartOn(node.name, seen, options);
  if (!isTrue(server.settingOf("sslQuorum"))) return [];
  return asNeed("peer-names", acceptsPeers(node, seen, server), { neededFor: ["repair"] });
};

/**
 * Before a restart that loads another release or stricter settings, tests the other servers. While TLS is turned on, they
 * present no certificate yet. So each node tests its own in the first round, before any server connects with TLS.
 */
export const namesToRestart = (options: ZooKeeperOptions): TestOn<"restart"> => (node, seen, changes) => {
  const present = runningOn(node.name, seen, options);
  const next = nextStartOn(node.name, seen, options, changes);
  if (isTrue(present.settingOf("sslQuorum"))) {
    return isTrue(next.settingOf("sslQuorum")) ? acceptsPeers(node, seen, next, present) : undefined;
  }
  if (!usesTls(changes) || !isTrue(options.settings.sslQuorum)) return undefined;
  const verifiers = otherVoters(node, seen).map((name) => nextStartOn(name, seen, options, options.settings));
  return isAccepted(node, options, next.settingOf(KEY_STORE), verifiers);
};

/** The test before an upgrade installs anything. */
export function testPeerCertificates(
  { node, from, to }: Changes["upgrade" | "downgrade"],
  { seen, options }: Context,
) {
  const server = nextStartOn(node.name, seen, options);
  const test = isTrue(server.settingOf("sslQuorum")) &&
    acceptsPeers(node, seen, { ...server, release: to }, { ...server, release: from });
  return given(test, (command) => [
    step(`peer-certificates:${node.name}`, run(command), {
      title: `check that ZooKeeper ${to} on ${node.name} accepts the certificates of the other servers`,
      on: onNode(node),
      effect: preflightOn(node),
      idempotent: true,
      timeoutMs: 120_000,
    }),
  ]);
}
