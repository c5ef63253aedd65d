/**
 * An adopted ensemble gets its name before any other change.
 *
 * @module
 */
import {
  advise,
  adviseAll,
  adviseOn,
  anyVoter,
  type Change,
  given,
  type HostNode,
  type Member,
  node,
  nothing,
  type Observation,
  ONLY_ON_OWN_DATA,
  type Refusal,
  run,
  sh,
  step,
  voters,
} from "quorate";
import { clientWords, type Context } from "../context.ts";
import { detailsOf } from "../details.ts";
import { isStatic, type ZooKeeperOptions } from "../options.ts";

/**
 * Refuses every change until the ensemble has its name, which is permanent. A server that is down, or has another member list, may
 * belong to another ensemble. So each voter must serve the same list (S2 has compared them), or be accounted for.
 */
export function beforeItsName(
  change: Change,
  seen: Observation,
  { goneServers: gone, unnamedData }: ZooKeeperOptions,
): Refusal | undefined {
  if (!isUnnamed(seen)) return undefined;
  const serves = (member: Member): boolean =>
    (member.health === "healthy" || member.diverged === true) && member.node !== undefined &&
    seen.nodes[member.node]?.view?.identity?.memberId === member.id;
  // A server that is down cannot bring in another ensemble's data if it has no data, or if
  // `options.unnamedData` accounts for it. If it has a latch, the ensemble once had a name, so the serving
  // servers have lost their history.
  const isAccounted = ({ id, health, node = "" }: Member): boolean => {
    const { process, view, data, latch } = seen.nodes[node] ?? {};
    if (latch !== "none") return false;
    const hasOwnData = typeof data?.identity === "object" && data.identity.memberId === id;
    if (process === "no") return hasOwnData || data?.state === "empty";
    const isStuck = process === "yes" && health === "unhealthy" && view?.local !== "yes" &&
      view?.leaderless !== "no";
    return isStuck && hasOwnData && unnamedData?.[node] === id;
  };
  // An unreachable host may have the only real data, so only an operator can give it up. `init` never writes
  // `goneServers`.
  const isSilent = ({ health, node = "" }: Member): boolean =>
    health === "unhealthy" && seen.nodes[node]?.reached === false;
  const isGone = (member: Member): boolean => isSilent(member) && gone?.[member.node ?? ""] === member.id;
  const unaccounted = seen.members.filter((m) =>
    m.role !== "observer" && !serves(m) && !isAccounted(m) && !isGone(m)
  );
  const ifGone = unaccounted.every(isSilent)
    ? advise(
      { if: "the host is gone for good, and the serving ones have your data", keep: ["it", "powered off"] },
      "and",
      {
        set: `options.goneServers: { ${
          [...seen.members.filter(isGone), ...unaccounted].map((m) => `${m.node}: "${m.id}"`).join(", ")
        } }`,
      },
    )
    : advise(
      { if: "a server is gone for good", keep: ["it", "stopped"] },
      "and",
      { unset: ["it", "the ensemble by hand, one server at a time"] },
    );
  const cures = unaccounted.flatMap(({ node = "" }) =>
    seen.nodes[node]?.notices.flatMap(({ cure }) => cure === undefined ? [] : adviseOn(node, cure, ":")) ??
      []
  );
  const running = unaccounted.find(({ node = "" }) => seen.nodes[node]?.process === "yes")?.node;
  const toServe = running === undefined
    ? advise({ start: "ZooKeeper", on: "each server that is not serving" }, ONLY_ON_OWN_DATA)
    : advise({ note: `the server on ${running} runs, but does not serve` }, ":", { findCause: running });
  const latches = change.case === "repairConfig" && change.latchOnly;
  if (latches && unaccounted.length === 0) return undefined;
  return {
    rule: "S22",
    evidence:
      "the ensemble has no name yet, and Quorate can name it only while all voters are serving requests" +
      (unaccounted.length === 0
        ? ""
        : `; not known to be serving: ${unaccounted.map((m) => m.node ?? m.name).join(", ")}`),
    unblock: unaccounted.length === 0
      ? advise(
        { set: "the members list to the ensemble's current servers" },
        "and",
        { run: "quorate apply" },
        { note: "the list can change after that" },
      )
      : advise(adviseAll(cures), "then", toServe, ifGone, "then", { run: "quorate apply" }),
    reason: { kind: "unsupported", what: "unnamed", nodes: unaccounted.map((m) => m.node ?? m.name) },
    ...(unaccounted.length === 0
      ? { remedies: [{ do: "set", key: "members", value: voters(seen).flatMap((m) => m.node ?? []) }] }
      : {}),
    preconditions: [
      unaccounted[0] === undefined
        ? { kind: "configured", key: "members" }
        : { kind: "serviceWorks", node: unaccounted[0].node, member: unaccounted[0].id },
    ],
  };
}

/** Whether the ensemble has no name yet: `/quorate` has never existed, or a plan has not created it yet. */
export const isUnnamed = (seen: Observation): boolean =>
  Object.values(seen.nodes).some((f) => detailsOf(f).unnamed !== undefined);

/** S3: an adopted ensemble gets its name with the first latch. The create does nothing if the name exists. */
export function nameAdoptedEnsemble(host: HostNode, context: Context) {
  const isFirst = Object.values(context.seen.nodes).every((f) => typeof f.latch === "string");
  return given(
    isUnnamed(context.seen) && isFirst && context.options.ensemble?.split(" "),
    ([name = "", highest = ""]) => [
      step(
        `name-ensemble:${host.name}`,
        run(
          sh`zk_near ${clientWords(context)} && zk_adopt ${name} ${highest} ${
            nameAcl(context.options, context.nodes)
          }`,
        ),
        {
          title:
            "write a name for the ensemble into the znode /quorate, unless the ensemble already has a name",
          on: detailsOf(context.seen.nodes[host.name]).takesNoClients ? anyVoter() : node(host),
          effect: nothing,
          idempotent: true,
        },
      ),
    ],
  );
}

/**
 * The ACL of `/quorate`. A super user and Quorate's own user may write it. In a static ensemble without such a user, Quorate
 * is recognized by its address: it connects over loopback, so a new or reinstalled host needs no password. The nodes' own
 * addresses are listed in case the client port is bound later. With a bound port or a container, a new host's address is unknown.
 */
export function nameAcl(options: ZooKeeperOptions, nodes: readonly HostNode[] = []): string {
  if (isAuthenticated(options)) return "world:anyone:r,auth::rwa";
  if (!isStatic(options)) return "world:anyone:r";
  if (options.clientPortBound || options.container) return "world:anyone:rw";
  // ZooKeeper before 3.9 accepts only IPv4 addresses in an ACL.
  const addresses = nodes.map(({ address }) => address).filter((address) => /^[\d.]+$/.test(address));
  const writers = [...new Set(["127.0.0.1", ...addresses])].map((address) => `ip:${address}:rw`);
  return ["world:anyone:r", ...writers].join(",");
}

export const isAuthenticated = (options: ZooKeeperOptions): boolean =>
  options.clientSasl !== undefined || (isStatic(options) && options.auth !== undefined);
