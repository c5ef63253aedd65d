/**
 * Values that follow from an observation of an etcd cluster, and how a runbook reads the same with etcdctl.
 *
 * @module
 */
import type { HostNode, Late, Member, Observation, Probe } from "quorate";
import { memberById, memberOn, nextLeader, renderCommand } from "quorate";
import { endpoints, etcdctl, ownEndpoint } from "./etcdctl.ts";
import { clientUrl, type EtcdOptions, memberName, peerUrl } from "./options.ts";

/** Before a member's id: its peer URLs. */
export const URLS = "urls:";

/** Before `NODE=NAME`: the initial cluster for a member that returns with another name than the config would give it. */
export const NAMED = "initialCluster:";

function namesFor(key: string, options: EtcdOptions | undefined): (node: string) => string {
  const [returning, name = ""] = key.slice(NAMED.length).split("=");
  return (node) => node === returning ? name : options === undefined ? node : memberName(node, options);
}

/** A derived value, or undefined while it does not exist; only the linearizable record counts (S2). */
export function derive(
  key: string,
  seen: Observation,
  desired: readonly HostNode[],
  options?: EtcdOptions,
): string | undefined {
  if (seen.state !== "held") return undefined;
  if (key.startsWith(URLS)) return memberById(seen, key.slice(URLS.length))?.peerUrls.join(",");
  switch (key.split(":", 1)[0]) {
    case "initialCluster":
      return initialCluster(seen, namesFor(key, options));
    case "heir":
      return nextLeader(seen, desired)?.id;
    default:
      return undefined;
  }
}

/**
 * S12: the list of all recorded members. One that never started has no name yet and goes by its node's. etcd takes two of one
 * name for one with two addresses, and compares nothing but addresses: so one with another node's name goes by its id.
 */
function initialCluster(seen: Observation, nameOn: (node: string) => string): string | undefined {
  const isAnothers = (member: Member): boolean =>
    Object.keys(seen.nodes).some((node) => node !== member.node && nameOn(node) === member.name);
  const named = seen.members.map((member) => ({
    name: member.name === ""
      ? member.node && nameOn(member.node)
      : isAnothers(member)
      ? member.id
      : member.name,
    urls: member.peerUrls,
  }));
  if (named.some((m) => m.name === undefined)) return undefined;
  return named.flatMap((m) => m.urls.map((url) => `${m.name}=${url}`)).sort().join(",");
}

/** A late value as a shell expression for a runbook, without quotes around it. */
export function lateShell(
  late: Late,
  seen: Observation,
  desired: readonly HostNode[],
  nodes: readonly HostNode[],
  options: EtcdOptions,
): string | undefined {
  const ctl = renderCommand(etcdctl(options, endpoints({ seen, nodes, options })), () => "");
  // ID, STATUS, NAME, PEER ADDRS, CLIENT ADDRS, IS LEARNER
  const list = `${ctl} member list | awk -F', '`;
  const idOf = (name: string | undefined): string => {
    const host = nodes.find((n) => n.name === name);
    return `${list} '$4 == "${host === undefined ? "" : peerUrl(host, options)}" { print $1 }'`;
  };
  if (late.late === "memberId") return "node" in late.of ? idOf(late.of.node) : `echo ${late.of.member}`;
  if (late.key.startsWith(URLS)) return `${list} '$1 == "${late.key.slice(URLS.length)}" { print $4 }'`;
  switch (late.key.split(":", 1)[0]) {
    case "initialCluster": {
      const names = nodes.map((n) => {
        const [called, url] = [namesFor(late.key, options)(n.name), peerUrl(n, options)];
        return `n["${url}"]="${called}"; u["${called}"]="${url}";`;
      });
      const name = '($3 == "" ? n[$4] : $3 in u && u[$3] != $4 ? $1 : $3)';
      return `${list} 'BEGIN { ${names.join(" ")} } { printf "%s%s=%s", s, ${name}, $4; s = "," }'`;
    }
    case "heir":
      return idOf(nextLeader(seen, desired)?.node);
    case "clusterId":
      // Only the fields of 3.4 and 3.5 name it, in decimal.
      return `printf %x "$(${ctl} member list -w fields | sed -n 's/^"ClusterID" : //p')"`;
    default:
      return undefined;
  }
}

/** A probe as a command whose exit status answers, where etcdctl can tell. */
export function probeShell(
  probe: Probe,
  seen: Observation,
  nodes: readonly HostNode[],
  options: EtcdOptions,
): string | undefined {
  const ask = (probes: readonly Probe[], word: string): string | undefined => {
    const asked = probes.map((p) => probeShell(p, seen, nodes, options)).filter((t) => t !== undefined);
    return asked.length === 0 ? undefined : asked.map((t) => `{ ${t}; }`).join(word);
  };
  const healthy = (of: { readonly node: string } | { readonly member: string }): string | undefined => {
    const host = nodes.find((n) => "node" in of && n.name === of.node);
    if (host === undefined) return undefined;
    const member = memberOn(seen, host.name);
    return `${
      renderCommand(
        etcdctl(options, [(member && ownEndpoint(member, host, options)) ?? clientUrl(host, options)]),
        () => "",
      )
    } endpoint health`;
  };
  switch (probe.ask) {
    case "all":
      return ask(probe.probes, " && ");
    case "any":
      return ask(probe.probes, " || ");
    case "settled": {
      const well = probe.well.flatMap((of) => "node" in of ? [of.node] : []);
      const still = probe.before.flatMap((id) => memberById(seen, id)?.node ?? []);
      const asked = [...new Set([...well, ...still])].map((node) => healthy({ node }));
      return asked.filter((t) => t !== undefined).join(" && ") || undefined;
    }
    case "quorum":
      return `${renderCommand(etcdctl(options, endpoints({ seen, nodes, options })), () => "")} get quorate`;
    case "fact": {
      if (probe.fact === "healthy" || probe.fact === "voter") return healthy(probe.of);
      // A learner serves no reads; that its status answers is all that can be asked from outside.
      if (probe.fact === "caughtUp") return healthy(probe.of)?.replace(/endpoint health$/, "endpoint status");
      return undefined;
    }
    default:
      return undefined;
  }
}
