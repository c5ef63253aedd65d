/**
 * Adds former hosts to a run, as if they were still under `nodes:`. These are the hosts of members that the config replaces, and
 * of removed members that have returned.
 *
 * @module
 */
import type { NodeConfig } from "../../config/config.ts";
import { viewOf } from "../../engine/facts/view.ts";
import type { Observation } from "../../model/observation.ts";
import { differsByNode, optionsOn } from "../../playbook/contract/node_options.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import { aliasOf, holdsOnlyCluster, whyNotReplaced } from "../../classify/replaced_line.ts";
import type { Composition, RunIngredients } from "../compose.ts";
import { withFormerHost } from "./fleet.ts";
import { isOwnCluster, type KnownHost, memberOf } from "./record.ts";

/** The run waits this long for a removed host, which has probably been destroyed. */
const RETURN_TIMEOUT_MS = 3_000;

/** Checks the nodes of the config, and decides on each of these hosts, which the config no longer has. */
export async function admit(
  run: Composition,
  origin: RunIngredients,
  hosts: readonly KnownHost[],
): Promise<Composition> {
  const seen = await viewOf(run).observe(true);
  if (seen.state !== "held" || seen.conflicts.length > 0 || run.service.newIds?.(seen) === undefined) {
    return run;
  }

  const notReplaced: Record<string, string> = {};
  const isAdmitted = async (host: KnownHost): Promise<boolean> => {
    const member = memberOf(seen, host);
    if (!isOwnCluster(seen, host.clusterId) || member?.node !== undefined) return false;
    const alone = extended(run, origin, [host]);
    if (member === undefined) return await hasReturned(alone, host, seen);
    const why = whyNotReplaced({ ...run, seen }, member, host) ?? whyMisplaced(alone, host);
    if (why !== undefined) notReplaced[member.id] = why;
    return why === undefined;
  };
  const answers = await Promise.all(hosts.map(isAdmitted));
  const admitted = hosts.filter((_, at) => answers[at]);
  const whole = admitted.length === 0 ? run : extended(run, origin, admitted);
  return { ...whole, target: { ...whole.target, notReplaced } };
}

/** With other options than the member had, a fence could stop another unit. */
function whyMisplaced({ service, target }: Composition, host: KnownHost): string | undefined {
  const { unit, dataDir } = placedOn(service, target.nodes.find(({ address }) => address === host.address));
  if (unit === host.unit && dataDir === host.dataDir) return undefined;
  return `The options no longer name its unit ${host.unit} and its directory ${host.dataDir}`;
}

async function hasReturned(run: Composition, host: KnownHost, seen: Observation): Promise<boolean> {
  const node = run.target.nodes.find(({ address }) => address === host.address);
  const isListed = Object.values(seen.nodes).some(({ latch }) =>
    typeof latch === "object" && latch.clusterId === host.clusterId && latch.memberId === host.memberId
  );
  // A removed member has no vote, so a repair is more urgent than its fence. A replaced cluster could serve, though.
  const needsRepair = host.clusterId === seen.clusterId && seen.quorum.healthy < seen.quorum.voters;
  if (node === undefined || isListed || needsRepair || whyMisplaced(run, host) !== undefined) return false;
  const facts = await run.outside.checks.check(run.service, node);
  return holdsOnlyCluster(facts, host.clusterId);
}

function extended(run: Composition, origin: RunIngredients, hosts: readonly KnownHost[]): Composition {
  let { config, service } = origin.chosen;
  let { fleet } = run.outside;
  for (const known of hosts) {
    let { name } = known;
    while (config.nodes.some((node) => node.name === name)) name = aliasOf(name);
    const { host, address, labels } = known;
    const ssh = { ...config.ssh, ...known.ssh, ...known.removed && { connectTimeoutMs: RETURN_TIMEOUT_MS } };
    const node: NodeConfig = {
      name,
      formerName: known.name,
      formerId: known.memberId,
      host,
      address,
      labels,
      ssh,
    };
    config = { ...config, nodes: [...config.nodes, node] };
    fleet = withFormerHost(fleet, { name, service: service.name, known, fleet: origin.connect(node) });
    if (differsByNode(service.plugin.options, service)) {
      const options = optionsOn(service.plugin.options, service, known.name);
      service = { ...service, nodeOptions: { ...service.nodeOptions, [name]: options } };
    }
  }
  // The run keeps its own lease.
  const { lock: _, ...unlocked } = config;
  const [composed = run] = origin.compose({ config: unlocked, service }, fleet).runs(run.request);
  return {
    ...run,
    service: composed.service,
    target: composed.target,
    outside: { ...run.outside, ...composed.outside },
  };
}
