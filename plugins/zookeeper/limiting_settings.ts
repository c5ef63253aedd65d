/**
 * Refuses the changes that one of ZooKeeper's settings would make fail, or after which no server would take clients (S22).
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  allObjections,
  below,
  type Change,
  type Member,
  type NodeFacts,
  type Objection,
  type Observation,
  parseVersion,
  type Refusal,
  type Settings,
  voters,
} from "quorate";
import { LEADER_SERVES, turnsClientsAway } from "./check/dedicated_leader.ts";
import { isTrue } from "./check/member_list.ts";
import { detailsOf } from "./details.ts";
import { isStatic, type ZooKeeperOptions } from "./options.ts";
import { ALLOW_PAUSE, hasNoneToSpare, restartsByHand } from "./restart_advice.ts";
import { valueOn } from "./settings/given.ts";
import { flagValue } from "./settings/java_flags.ts";

const DIGEST_LOGIN = "DigestAuthenticationProvider.enabled";

export const limitingSettingsForbid = (
  options: ZooKeeperOptions,
  change: Change,
  seen: Observation,
): Objection | undefined =>
  allObjections(
    [lastServerForbids, unknownLeadersListForbids, digestForbids, unifiedPortForbids]
      .map((forbids) => forbids(options, change, seen)),
  );

/** Whether these new settings end one of the refusals. A server that is to leave then needs them too, because it may lead or be asked. */
export function liftsLimit(settings: Settings, { health }: Member): boolean {
  const servesAsLeader = LEADER_SERVES in settings && !turnsClientsAway(settings[LEADER_SERVES]);
  return health === "healthy" && (servesAsLeader || isTrue(settings[DIGEST_LOGIN]));
}

/** A setting of a server. A plan predicts only its zoo.cfg, which overrides the flags. */
export const currentValue = (facts: NodeFacts | undefined, key: string): string | undefined =>
  facts?.settings?.[key] ?? valueOn(facts, key);

/** The value that a server gets if Quorate configures it on this node. */
export const valueForNewServer = (
  { settings, jvm }: ZooKeeperOptions,
  facts: NodeFacts | undefined,
  key: string,
): string | undefined => settings[key] ?? currentValue(facts, key) ?? flagValue(jvm.split(" "), key);

/** The refusal because of `setting` on `node`. */
export const settingRefusal = (
  node: string,
  setting: string,
  evidence: string,
  advice: Pick<Refusal, "effect"> & { readonly unblock: AdviceText },
): Refusal => ({
  rule: "S22",
  evidence,
  ...advice,
  reason: { kind: "unsupported", what: "peerSetting", node, setting },
  preconditions: [{ kind: "hostSetting", node, setting }],
});

export const setInConfig = (key: string, value: string): AdviceText =>
  advise({ add: [`${key}: "${value}"`, "options.settings"] });

/** How the running servers get this value. */
export function setOnMembers({ configureMembers }: ZooKeeperOptions, key: string, value: string) {
  if (!configureMembers) return setInEachFile(key, value);
  const note = "the next apply then restarts one server at a time";
  return { unblock: advise(setInConfig(key, value), { note }) };
}

export const setInEachFile = (key: string, value: string) => ({
  unblock: advise({ set: `${key}=${value}`, in: "each zoo.cfg", which: "needs a restart" }),
  effect: restartsByHand(),
});

/** The nodes of the voters that run. One that only a plan expects has no id yet, and no settings. */
export const runningVoters = (seen: Observation): readonly NodeFacts[] =>
  voters(seen).filter(({ id }) => /^\d+$/.test(id))
    .flatMap(({ node = "" }) => seen.nodes[node] ?? [])
    .filter(({ process, settings }) => process === "yes" && settings !== undefined);

const removesVoter = (change: Change): change is Extract<Change, { readonly case: "remove" }> =>
  change.case === "remove" && change.member.role === "voter";

const joins = (change: Change): change is Extract<Change, { readonly case: "add" | "replace" }> =>
  change.case === "add" || change.case === "replace";

/** Whether the removal leaves one voter, or is a step on the way there. Two voters could not be restarted for a setting. */
export const shrinksToOne = (change: Change, seen: Observation): boolean =>
  removesVoter(change) && (change.towardsOne === true || voters(seen).length === 2);

export const runsDedicated = (facts: NodeFacts): boolean =>
  detailsOf(facts).takesNoClients === true || turnsClientsAway(currentValue(facts, LEADER_SERVES));

const wouldRunDedicated = (options: ZooKeeperOptions, facts: NodeFacts | undefined): boolean =>
  turnsClientsAway(valueForNewServer(options, facts, LEADER_SERVES));

/** A single voter is always the leader, so with `leaderServes=no` nobody would serve. */
function lastServerForbids(
  options: ZooKeeperOptions,
  change: Change,
  seen: Observation,
): Refusal | undefined {
  const evidence = (node: string): string =>
    `${node} would be the only server, and would take no clients, because of ${LEADER_SERVES}=no`;
  if (shrinksToOne(change, seen)) {
    const staying = runningVoters(seen).filter(({ node }) =>
      change.case !== "remove" || node !== change.member.node
    );
    const node = staying.find(runsDedicated)?.node;
    if (node === undefined) return undefined;
    const text = `with ${LEADER_SERVES}=no, which ${node} has, the last server would take no clients`;
    return settingRefusal(node, LEADER_SERVES, text, setOnMembers(options, LEADER_SERVES, "yes"));
  }
  const node = onlyServerAfter(change, seen);
  if (node === undefined) return undefined;
  const isDedicated = change.case === "repairConfig"
    ? turnsClientsAway(change.settings[LEADER_SERVES])
    : wouldRunDedicated(options, seen.nodes[node]);
  if (!isDedicated) return undefined;
  return settingRefusal(node, LEADER_SERVES, evidence(node), { unblock: setInConfig(LEADER_SERVES, "yes") });
}

/** The node that this change configures as the only voter. */
function onlyServerAfter(change: Change, seen: Observation): string | undefined {
  if (change.case === "bootstrap") return change.nodes.length === 1 ? change.nodes[0]?.name : undefined;
  const configures = change.case === "repairConfig" || change.case === "replace";
  return configures && voters(seen).length === 1 ? change.node.name : undefined;
}

/** Each restart of a static change is judged by the lists in use (static/server_list.ts), and any server may come to lead. */
function unknownLeadersListForbids(
  options: ZooKeeperOptions,
  change: Change,
  seen: Observation,
): Refusal | undefined {
  if (!isStatic(options) || !(joins(change) || removesVoter(change))) return undefined;
  const member = runningVoters(seen).find(runsDedicated)?.node;
  const isJoinerDedicated = joins(change) && wouldRunDedicated(options, seen.nodes[change.node.name]);
  const node = member ?? (isJoinerDedicated ? change.node.name : undefined);
  if (node === undefined) return undefined;
  const inConfig = setInConfig(LEADER_SERVES, "yes");
  const needsPause = options.configureMembers && !options.allowPause && hasNoneToSpare(seen);
  const onMembers = needsPause
    ? { unblock: advise(inConfig, "and", ALLOW_PAUSE) }
    : setOnMembers(options, LEADER_SERVES, "yes");
  return settingRefusal(
    node,
    LEADER_SERVES,
    `with ${LEADER_SERVES}=no, as on ${node}, the leader does not report its list of servers, ` +
      "so the members of a static ensemble cannot change safely",
    member === undefined ? { unblock: inConfig } : onMembers,
  );
}

/** Without its digest provider, a server closes the session of a client that logs in with a digest. */
function digestForbids(options: ZooKeeperOptions, change: Change, seen: Observation): Refusal | undefined {
  if (!joins(change) && change.case !== "remove") return undefined;
  const node = runningVoters(seen).find((facts) =>
    detailsOf(facts).logsInByDigest && !isTrue(currentValue(facts, DIGEST_LOGIN) ?? "true")
  )?.node;
  return node === undefined ? undefined : settingRefusal(
    node,
    DIGEST_LOGIN,
    `${node} has ${DIGEST_LOGIN}=false, so it rejects the digest login with which Quorate changes the members`,
    setOnMembers(options, DIGEST_LOGIN, "true"),
  );
}

const UNIFIED_PORT = "client.portUnification";
const KEY_STORE = "ssl.keyStore.location";

/**
 * From 3.9 on, Netty sets up TLS for each connection to a unified port, and fails without a key store (`ClientX509Util`). The server
 * then accepts no client, even without TLS. The test start has no clients, so it does not show that.
 */
function unifiedPortForbids(
  options: ZooKeeperOptions,
  change: Change,
  seen: Observation,
): Refusal | undefined {
  const restartsWithIt = change.case === "repairConfig" && UNIFIED_PORT in change.settings;
  if (!joins(change) && change.case !== "repairWiped" && !restartsWithIt) return undefined;
  const { name } = change.node;
  const facts = seen.nodes[name];
  const valueOf = (key: string): string | undefined => valueForNewServer(options, facts, key);
  const version = parseVersion(facts?.installed);
  const needsKey = version !== undefined && !below(version, [3, 9, 0]) && isTrue(valueOf(UNIFIED_PORT)) &&
    valueOf("serverCnxnFactory")?.endsWith(".NettyServerCnxnFactory") && !valueOf("ssl.authProvider");
  // If the servers get their key store as a flag, a script may compute it on this node too.
  const isSetByFlag = runningVoters(seen).some((peer) =>
    !peer.settings?.[KEY_STORE] && valueOn(peer, KEY_STORE)
  );
  if (!needsKey || valueOf(KEY_STORE) || isSetByFlag) return undefined;
  return settingRefusal(
    name,
    UNIFIED_PORT,
    `with ${UNIFIED_PORT}=true and without ${KEY_STORE}, ${name} would accept no client`,
    {
      unblock: advise(
        { set: `${KEY_STORE} and its password`, in: options.config, on: name },
        "or",
        { removeKey: UNIFIED_PORT },
      ),
    },
  );
}
