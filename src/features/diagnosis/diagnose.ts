/**
 * Diagnoses members, and records the state of healthy ones. Both only read the hosts.
 *
 * No safety rule depends on a diagnosis. It reads only the files that the unit, the process, a config file or an
 * error names, those in `/etc/NAME` if the unit's name begins with NAME, and the `.sh` files that a start script
 * names in its own directory. The healthy state is recorded daily, and five minutes after a restart.
 *
 * @module
 */
import type { ServiceRun } from "../../engine/outside.ts";
import type { Diagnosis, LoggedError } from "../../model/problems/diagnosis.ts";
import { ownErrorOf } from "../../model/facts/member_process.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import { differencesOf } from "./differences.ts";
import { changesOf, laterEditsOf, processStateOf, stateOf } from "./events.ts";
import { type HostState, isoTime, MISSING } from "./fact.ts";
import { ALL_PARTS, gather, type Gathered, STATE_PARTS } from "./gather.ts";
import { hostStateOf, ownNamesOf } from "./host_state.ts";
import { reachedLimit } from "./limits.ts";
import { loggedErrorsIn, quotesOf } from "./logs.ts";
import { hasLostAddress } from "./lost_address.ts";
import { withNamedFiles } from "./named_files.ts";
import { errorsIn, expiredLead, inOrder, leadOf, type Ranked } from "./ranking.ts";
import { healthyRecord, type HealthyState, storedFact } from "./record.ts";
import { startObstacleOf, startSuspectOf } from "./requirements/start.ts";
import { Secrets } from "./secrets.ts";
import { inTime } from "./time_limit.ts";
import { withVersions } from "./versions.ts";

/** How many peers a host is compared with. Two are enough to show what differs by design, and more would only cost time. */
const MOST_PEERS = 2;

const secretsFor = ({ service, target }: ServiceRun, hosts: readonly Gathered[]): Secrets =>
  new Secrets([
    ...[service.name, service.plugin, ...service.process.split("-"), service.process],
    ...target.nodes.flatMap(({ name, host, address }) => [name, host, address]),
    ...hosts.flatMap((host) => [...ownNamesOf(host), ...host.asks.state?.out.match(/(?<=^User=).+/m) ?? []]),
  ]);

/**
 * One diagnosis for each of these nodes. `dir` is the state directory; without it, hosts are only compared with their
 * peers. Each host gets `limitMs`, so a slow host does not affect the answers of the others.
 */
export async function diagnose(
  run: ServiceRun,
  seen: Observation,
  nodes: readonly HostNode[],
  dir: string | undefined,
  limitMs: number,
): Promise<readonly Diagnosis[]> {
  const untilMs = performance.now() + limitMs;
  const ask = (node: HostNode, paths: readonly string[] = []) => {
    const facts = seen.nodes[node.name];
    // Without root, a file in a closed directory would look missing.
    return facts?.reached && !facts.notRoot
      ? gather(run, node, facts, ALL_PARTS, paths, untilMs - performance.now())
      : undefined;
  };
  const healthy = run.target.nodes.filter((node) =>
    !nodes.includes(node) && seen.nodes[node.name]?.reached && memberOn(seen, node.name)?.health === "healthy"
  ).slice(0, MOST_PEERS);
  const answersOf = async (some: readonly Promise<Gathered | undefined>[]) =>
    (await Promise.all(some)).flatMap((one) => one ?? []);
  const healthyAnswers = answersOf(healthy.map(async (node) => await ask(node)));
  const records = new Map(nodes.map(({ name }) => [
    name,
    dir === undefined ? undefined : healthyRecord(dir, run.service.name, name).read().value,
  ]));
  // A member that is down no longer shows which files it uses. Take them from its recorded healthy state, or else from
  // its healthy peers.
  const knownPaths = async ({ name }: HostNode): Promise<readonly string[]> => {
    const record = records.get(name);
    if (record !== undefined || seen.nodes[name]?.process === "yes") return pathsIn(record);
    const peers = await inTime(healthyAnswers, limitMs / 2) ?? [];
    return sharedPaths(peers.map((peer) => hostStateOf(peer, secretsFor(run, [peer]))));
  };
  // Query each host only once. In an outage, a host may be both diagnosed and used as a peer.
  const answers = new Map<string, Promise<Gathered | undefined>>();
  const readOnce = (node: HostNode): Promise<Gathered | undefined> =>
    answers.getOrInsertComputed(node.name, async () => await ask(node, await knownPaths(node)));
  return await Promise.all(nodes.map(async (node) => {
    const [host, peers, unhealthyPeers] = await Promise.all([
      readOnce(node),
      healthyAnswers,
      answersOf(healthy.length > 0 ? [] : outagePeers(run, seen, node).map(readOnce)),
    ]);
    const late = `no answer within ${limitMs / 1000} s`;
    if (host === undefined) {
      const { notRoot, trouble } = seen.nodes[node.name] ?? {};
      const why = notRoot ? "the SSH user is not root" : trouble?.detail ?? `${late}; it may be overloaded`;
      return { node: node.name, findings: [], peers: [], gaps: [`the host could not be read: ${why}`] };
    }
    const found = diagnosisOf(run, seen, host, { peers, unhealthyPeers }, records.get(node.name));
    const silent = healthy.filter(({ name }) => !found.peers.includes(name));
    return { ...found, gaps: [...found.gaps, ...silent.map(({ name }) => `the peer ${name} gave ${late}`)] };
  }));
}

/**
 * What a host is compared with if no peer is healthy: the members whose process runs, or else the other members. A member that runs
 * is not compared with stopped ones, because their faults would be reported as its own.
 */
function outagePeers({ target }: ServiceRun, seen: Observation, node: HostNode): readonly HostNode[] {
  if (seen.state === "held") return [];
  const runs = ({ name }: HostNode): boolean => seen.nodes[name]?.process === "yes";
  const others = target.desired.filter(({ name }) => name !== node.name && seen.nodes[name]?.reached);
  return (runs(node) || others.some(runs) ? others.filter(runs) : others).slice(0, MOST_PEERS);
}

const pathsIn = (state: HostState | undefined): readonly string[] =>
  state?.facts.filter(({ topic, name, value }) =>
    topic === "file" && name.startsWith("/") && value !== MISSING
  )
    .map(({ name }) => name) ?? [];

const sharedPaths = (states: readonly HostState[]): readonly string[] =>
  pathsIn(states[0]).filter((path) =>
    states.every((state) =>
      pathsIn(state).includes(path) && !state.ownNames.some((name) => path.includes(name))
    )
  );

/** The diagnosis from the answers of the hosts. A log line or an upgrade that an unhealthy peer shares may still be the cause. */
function diagnosisOf(
  run: ServiceRun,
  seen: Observation,
  host: Gathered,
  { peers, unhealthyPeers }: Readonly<Record<"peers" | "unhealthyPeers", readonly Gathered[]>>,
  healthy: HealthyState | undefined,
): Diagnosis {
  const compared = [...peers, ...unhealthyPeers];
  const secrets = secretsFor(run, [host, ...compared]);
  const node = host.node.name;
  const own = hostStateOf(host, secrets);
  const states = compared.map((peer) => hostStateOf(peer, secrets));
  const says = [...stateOf(host, secrets), ...quotesOf(host, peers, run.service, secrets, healthy)];
  const errors = errorsIn(says);
  // Missing data is expected on a node that has not joined yet, so it is not reported as a difference.
  const isExpected = ({ about }: Ranked): boolean =>
    seen.nodes[node]?.latch === "none" && about?.value === MISSING && about.name.startsWith(host.dataDir);
  const members = run.target.desired.map(({ name }) => name);
  const ofHost = [
    ...differencesOf({
      own,
      peers: states,
      isOutage: peers.length === 0,
      healthy,
      errors: errors.join("\n"),
      nowMs: host.nowMs,
    }),
    ...changesOf(host, peers, healthy?.atMs),
    ...laterEditsOf(host),
  ].filter((one) => !isExpected(one));
  const differs = withNamedFiles(withVersions(ofHost, node, members, seen), host, errors);
  const { changedSinceExit } = host.facts;
  const lead = changedSinceExit === undefined
    ? leadOf(differs, says, processStateOf(host))
    : expiredLead(says, changedSinceExit);
  const logged = loggedErrorsIn(says);
  const shown = withExitError(logged, ownErrorOf(host.facts), secrets);
  // The assessment has its own advice for damaged data, and for a host that has lost its address.
  const isExplained = says.some(({ showsDamage }) => showsDamage) || hasLostAddress(seen, node);
  const fatal = logged.find(({ kind }) => kind === "fatal")?.text;
  // Beside a quorum, Quorate gives a member without data all its files.
  const isTested = !isExplained && (seen.state !== "held" || host.facts.data.state === "present");
  const failure = isTested && changedSinceExit === undefined
    ? { host, facts: own.facts, errors, fatal }
    : undefined;
  const limit = changedSinceExit === undefined ? reachedLimit(shown) : undefined;
  const obstacle = limit ?? (failure && startObstacleOf(failure));
  const suspect = lead?.suspect ?? (failure && startSuspectOf(failure));
  return {
    node,
    findings: inOrder(differs, says),
    ...shown.length > 0 && { errors: shown },
    ...(lead || suspect) && { lead: { ...lead, ...suspect && { suspect } } },
    ...obstacle && { obstacle },
    peers: peers.map((peer) => peer.node.name),
    ...healthy && { healthyAt: isoTime(healthy.atMs) },
    gaps: gapsOf(host),
  };
}

/** A failed member never lacks its error. If the log shows no fatal one, that of the node check comes first. */
function withExitError(
  logged: readonly LoggedError[],
  exitError: string | undefined,
  secrets: Secrets,
): readonly LoggedError[] {
  if (exitError === undefined || logged[0]?.kind === "fatal") return logged;
  // A mere exit code would displace the errors that the members have logged.
  if (/^exit code \d+$/.test(exitError)) return logged;
  return [{ writer: "member", kind: "fatal", text: secrets.scrub(exitError), count: 1 }, ...logged];
}

function gapsOf({ asks }: Gathered): readonly string[] {
  const gaps: string[] = [];
  const unread = ["settings", ...ALL_PARTS].filter((part) => asks[part] === undefined).join(", ");
  if (unread !== "") {
    gaps.push(`no answer in time about: ${unread}; the host may be overloaded, or a disk may hang`);
  }
  if (asks.filters?.out.includes("# unread")) gaps.push("the packet filter's rules could not be read");
  return gaps;
}

/** Records the state of a healthy member's host, unless that gives no answer. Throws the file system's error. */
export async function recordHealthy(
  run: ServiceRun,
  seen: Observation,
  node: HostNode,
  dir: string,
): Promise<void> {
  const facts = seen.nodes[node.name];
  const host = facts && await gather(run, node, facts, STATE_PARTS);
  if (host === undefined) return;
  const state = hostStateOf(host, secretsFor(run, [host]));
  await healthyRecord(dir, run.service.name, node.name).write({
    ...state,
    facts: state.facts.map(storedFact),
    atMs: host.nowMs,
    startedMs: host.nowMs - (host.facts.activity?.ageMs ?? 0),
  });
}
