/**
 * Adds former hosts to a run, as if they were still under `nodes:`. These are the hosts of members that the config replaces, of
 * removed members that have returned, and of a replaced cluster if the operator has given them up (S33).
 *
 * @module
 */
import { aliasOf, whyNotReplaced } from "../../classify/membership/replaced_line.ts";
import type { NodeConfig } from "../../config/config.ts";
import { afterElection } from "../../engine/waits/election.ts";
import { viewOf } from "../../engine/view/view.ts";
import type { FormerHost, HostNode, NodeFacts } from "../../model/facts/node.ts";
import type { Observation, OutsideHost } from "../../model/facts/observation.ts";
import { differsByNode, optionsOn } from "../../playbook/contract/node_options.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import { whyInOtherUse, whyNotPermitted } from "../../model/quorum/former_host.ts";
import type { Composition, RunIngredients } from "../compose.ts";
import { recomposed } from "../recompose.ts";
import { withFormerHost } from "./fleet.ts";
import { type KnownHost, memberOf } from "./record.ts";
import { situationOf } from "../../engine/decision/situation.ts";

/**
 * The timeout for checking whether a removed host has returned. It is short, because the host has probably been
 * destroyed.
 */
const RETURN_TIMEOUT_MS = 3_000;

/** A host, and how a run may use it. */
interface Admitted {
  readonly known: KnownHost;
  /** Set if Quorate must not connect to the host: the reason. The host then counts as unreachable. */
  readonly whyClosed?: string | undefined;
  readonly isProbablyGone?: boolean;
}

/**
 * Checks the nodes of the config, and decides which of these former hosts the run may use. With `stop`, it waits for an
 * election: the replaced host may be the leader that has just died.
 */
export async function admit(
  run: Composition,
  origin: RunIngredients,
  hosts: readonly KnownHost[],
  stop?: AbortSignal,
): Promise<Composition> {
  const view = viewOf(run);
  const memberIds = hosts.filter(({ removed }) => removed === undefined).map(({ memberId }) => memberId);
  let seen = await view.observe(true);
  if (stop !== undefined && memberIds.length > 0) {
    seen = await afterElection(view, situationOf(run, seen), stop);
  }
  if (seen.state !== "held" || seen.conflicts.length > 0) {
    return { ...run, target: { ...run.target, undecidedMembers: memberIds } };
  }
  if (run.service.newIds?.(seen) === undefined) return run;

  const notReplaced: Record<string, string> = {};
  const decide = async (known: KnownHost): Promise<readonly Admitted[]> => {
    const member = memberOf(seen, known);
    if (member?.node !== undefined) return [];
    if (whyNotPermitted(run.target.nodes, seen, formerHostOf(known)) !== undefined) return [];
    const alone = extended(run, origin, [{ known, isProbablyGone: member?.health !== "healthy" }]);
    if (member === undefined) return await hasReturned(alone, known, seen) ? [{ known }] : [];

    const why = whyNotReplaced({ ...run, seen }, member, known) ?? whyMisplaced(alone, known);
    if (why !== undefined) {
      notReplaced[member.id] = why;
      return [];
    }
    return [{ known, whyClosed: whyInOtherUse(seen, formerHostOf(known), await check(alone, known)) }];
  };
  const admitted = (await Promise.all(hosts.map(decide))).flat();
  const whole = admitted.length === 0 ? run : extended(run, origin, admitted);
  // The config may only spell the address of a host differently, such as a number in place of a name.
  const isInConfig = ({ host }: OutsideHost): boolean =>
    hosts.some((known) => known.host === host && memberOf(seen, known)?.node !== undefined);
  const outsideHosts = (run.target.outsideHosts ?? []).filter((outside) => !isInConfig(outside));
  return { ...whole, target: { ...whole.target, notReplaced, outsideHosts } };
}

/** Checks a recorded host, and changes nothing. It counts as unreachable unless it has the recorded machine id and latch. */
export const checkRecordedHost = (
  run: Composition,
  origin: RunIngredients,
  known: KnownHost,
): Promise<NodeFacts> => check(extended(run, origin, [{ known, isProbablyGone: true }]), known);

const formerHostOf = ({ clusterId, memberId, machine, givenUp }: KnownHost): FormerHost => ({
  clusterId,
  memberId,
  machine,
  isGivenUp: givenUp === true,
});

function nodeOf({ target }: Composition, { memberId }: KnownHost): HostNode {
  const node = target.nodes.find(({ former }) => former?.memberId === memberId);
  if (node === undefined) throw new TypeError(`The host of member ${memberId} is not in this run`);
  return node;
}

const check = (run: Composition, known: KnownHost): Promise<NodeFacts> =>
  run.outside.checks.check(run.service, nodeOf(run, known));

/**
 * Why the host cannot be fenced safely with the current options. If they differ from those that its member had, a fence
 * could stop another unit.
 */
function whyMisplaced(run: Composition, host: KnownHost): string | undefined {
  const { unit, dataDir } = placedOn(run.service, nodeOf(run, host));
  if (unit === host.unit && dataDir === host.dataDir) return undefined;
  return `The options no longer name its unit ${host.unit} and its directory ${host.dataDir}`;
}

async function hasReturned(run: Composition, host: KnownHost, seen: Observation): Promise<boolean> {
  const isListed = Object.values(seen.nodes).some(({ latch }) =>
    typeof latch === "object" && latch.clusterId === host.clusterId && latch.memberId === host.memberId
  );
  // A removed member has no vote, so a repair is more urgent than fencing it. That does not apply to a replaced
  // cluster, which could serve.
  const needsRepair = host.clusterId === seen.clusterId && seen.quorum.healthy < seen.quorum.voters;
  if (isListed || needsRepair || whyMisplaced(run, host) !== undefined) return false;
  const facts = await check(run, host);
  return facts.reached && whyInOtherUse(seen, formerHostOf(host), facts) === undefined;
}

function extended(run: Composition, origin: RunIngredients, hosts: readonly Admitted[]): Composition {
  let { config, service } = origin.chosen;
  let { fleet } = run.outside;
  for (const { known, whyClosed, isProbablyGone } of hosts) {
    let { name } = known;
    while (config.nodes.some((node) => node.name === name)) name = aliasOf(name);
    const { host, address, labels } = known;
    const ssh = { ...config.ssh, ...known.ssh, ...isProbablyGone && { connectTimeoutMs: RETURN_TIMEOUT_MS } };
    const node: NodeConfig = {
      name,
      formerName: known.name,
      formerId: known.memberId,
      former: formerHostOf(known),
      host,
      address,
      labels,
      ssh,
    };
    config = { ...config, nodes: [...config.nodes, node] };
    fleet = withFormerHost(fleet, {
      name,
      service: service.name,
      known,
      fleet: origin.connect(node),
      whyClosed,
    });
    if (differsByNode(service.plugin.options, service)) {
      const options = optionsOn(service.plugin.options, service, known.name);
      service = { ...service, nodeOptions: { ...service.nodeOptions, [name]: options } };
    }
  }
  return recomposed(run, origin, { chosen: { config, service }, fleet });
}
