/**
 * Remembers how this manager reaches the members of its config, so that it can still retire a member after its host was
 * replaced in the config. Without the record, S17 refuses that edit.
 *
 * @module
 */
import * as v from "valibot";
import type { Config, NodeConfig } from "../../config/config.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import {
  formerClusters,
  type Member,
  memberById,
  type Observation,
  originalClusters,
} from "../../model/facts/observation.ts";
import { currentEntries, measuredEntry } from "../../model/quorum/roster.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import { servicePaths } from "../../state/paths.ts";
import { storedRecord } from "../../state/record.ts";

const strings = v.pipe(v.array(v.string()), v.readonly());
const sshSchema = v.object({
  user: v.exactOptional(v.string()),
  port: v.exactOptional(v.number()),
  identityFiles: v.exactOptional(strings),
  knownHosts: v.exactOptional(strings),
  jump: v.exactOptional(v.string()),
  become: v.exactOptional(v.literal("sudo")),
  connectTimeoutMs: v.exactOptional(v.number()),
  client: v.exactOptional(v.picklist(["auto", "built-in", "openssh"])),
});
const hostSchema = v.object({
  name: v.string(),
  host: v.string(),
  address: v.string(),
  labels: v.record(v.string(), v.string()),
  /** Only the node's own SSH settings are stored, so that a change of the shared settings also applies to this host. */
  ssh: sshSchema,
  unit: v.string(),
  dataDir: v.string(),
  machine: v.string(),
  clusterId: v.string(),
  memberId: v.string(),
  isSpare: v.exactOptional(v.literal(true)),
  desired: strings,
  members: strings,
  /** Set by a `recover` or `restore` that replaces its cluster: whether the operator has given this host up (S33). */
  givenUp: v.exactOptional(v.boolean()),
  /** Set if the host's member was removed, but not fenced: since when, and when Quorate last tried to reach the host. */
  removed: v.exactOptional(v.object({ sinceMs: v.number(), triedMs: v.number() })),
});

export type KnownHost = Readonly<v.InferOutput<typeof hostSchema>>;

export const hostsRecord = (
  dir: string,
  service: string,
): ReturnType<typeof storedRecord<readonly KnownHost[]>> =>
  storedRecord<readonly KnownHost[]>(
    servicePaths(dir, service).hosts,
    v.array(hostSchema),
    (hosts) => hosts.length === 0 ? undefined : hosts,
  );

const FORGET_AFTER_MS = 30 * 86_400_000;
const LONGEST_PAUSE_MS = 3_600_000;

/**
 * Whether to try a removed host again. Most never return, and each try waits for a timeout, so the pause is a tenth of
 * the time since the removal.
 */
export function isDue({ removed }: KnownHost, wallMs: number): boolean {
  if (removed === undefined) return true;
  const pauseMs = Math.min((removed.triedMs - removed.sinceMs) / 10, LONGEST_PAUSE_MS);
  return Math.abs(wallMs - removed.triedMs) >= pauseMs;
}

/**
 * Whether the host may be fenced: it belongs to the present cluster, or to its predecessor unless the operator has
 * chosen to leave it alone.
 */
function mayBeFenced(seen: Observation, { clusterId, givenUp }: KnownHost): boolean {
  if (clusterId === seen.clusterId) return true;
  const isReplaced = formerClusters(seen.nodes).has(clusterId) &&
    !originalClusters(seen.nodes).includes(clusterId);
  return isReplaced && givenUp !== false;
}

/** The host's member, unless that has been removed. */
export const memberOf = (seen: Observation, { clusterId, memberId }: KnownHost): Member | undefined =>
  clusterId === seen.clusterId ? memberById(seen, memberId) : undefined;

type Run = Pick<ServiceRun, "service" | "target"> & { readonly config: Pick<Config, "nodes" | "ssh"> };

/** The record after a run that began at `wallMs`, and ended with this observation. */
export function updatedHosts(
  known: readonly KnownHost[],
  run: Run,
  seen: Observation,
  wallMs: number,
): readonly KnownHost[] {
  if (seen.state !== "held" || seen.conflicts.length > 0) return known;
  const listed = listedHosts(run, seen).filter((host) => isOnItsMachine(host, known, seen));
  const isListed = ({ clusterId, memberId, address }: KnownHost): boolean =>
    listed.some((host) =>
      (host.clusterId === clusterId && host.memberId === memberId) || host.address === address
    );
  const others = known.filter((host) => mayBeFenced(seen, host) && !isListed(host))
    .map((host) => host.clusterId === seen.clusterId ? withoutDecision(host) : host);
  return [...listed, ...others.flatMap((host) => unlessRetired(host, run, seen, wallMs) ?? [])];
}

/** Clears the flag `givenUp`. The host's cluster serves again, so the recovery that set the flag was never completed. */
const withoutDecision = ({ givenUp: _, ...host }: KnownHost): KnownHost => host;

/**
 * Whether the member still runs on its recorded machine. Its node may instead be a copy, or a new machine at the same
 * address. The record then keeps the original, which has to be fenced.
 */
function isOnItsMachine(host: KnownHost, known: readonly KnownHost[], seen: Observation): boolean {
  const member = memberOf(seen, host);
  if (member !== undefined && measuredEntry(seen, member) !== undefined) return true;
  if (seen.nodes[host.name]?.possibleCopy !== undefined) return false;
  const earlier = known.find(({ clusterId, memberId }) =>
    clusterId === host.clusterId && memberId === host.memberId
  );
  const name = currentEntries(seen).find((entry) => entry.member === host.memberId)?.node;
  return name === host.name && (earlier?.address ?? host.address) === host.address;
}

function listedHosts({ config, service, target }: Run, seen: Observation): readonly KnownHost[] {
  const withSpares = [...target.desired, ...target.spares ?? []];
  const members = seen.members.map(({ id }) => id).sort();
  const entries = new Map(currentEntries(seen).map((entry) => [memberById(seen, entry.member)?.node, entry]));
  return withSpares.flatMap(({ name }) => {
    const node = config.nodes.find((other) => other.name === name);
    const { machine, member: memberId = "" } = entries.get(name) ?? {};
    if (node === undefined || machine === undefined) return [];
    const { host, address, labels } = node;
    const { unit, dataDir } = placedOn(service, node);
    const ssh = ownSettings(node, config.ssh);
    const clusterId = seen.clusterId ?? "";
    const isSpare = target.desired.every((desired) => desired.name !== name);
    return {
      name,
      host,
      address,
      labels,
      ssh,
      unit,
      dataDir,
      machine,
      clusterId,
      memberId,
      ...isSpare && { isSpare },
      desired: (isSpare ? withSpares : target.desired).map((listed) => listed.address),
      members,
    };
  });
}

function ownSettings({ ssh }: NodeConfig, common: Config["ssh"]): KnownHost["ssh"] {
  const shared = Object.entries(common).map((setting) => JSON.stringify(setting));
  const own = Object.entries(ssh).filter((setting) => !shared.includes(JSON.stringify(setting)));
  return v.parse(sshSchema, Object.fromEntries(own));
}

function unlessRetired(
  host: KnownHost,
  { target }: Run,
  seen: Observation,
  wallMs: number,
): KnownHost | undefined {
  if (memberOf(seen, host) !== undefined) return host;
  const facts = seen.nodes[target.nodes.find(({ address }) => address === host.address)?.name ?? ""];
  // Drop the host from the record once its latch is gone, because deleting the latch is the last step of retiring it.
  if (facts?.reached) return facts.latch === "none" ? undefined : host;
  const sinceMs = host.removed?.sinceMs ?? wallMs;
  if (wallMs - sinceMs > FORGET_AFTER_MS) return undefined;
  return isDue(host, wallMs) ? { ...host, removed: { sinceMs, triedMs: wallMs } } : host;
}
