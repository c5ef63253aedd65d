/**
 * Late values and probes as etcdctl commands, for a runbook that an operator follows by hand.
 *
 * A late value is one that is known only when its step runs, such as the id of a new member.
 *
 * @module
 */
import {
  type HostNode,
  type Late,
  memberById,
  memberOn,
  nextLeader,
  type Observation,
  type Probe,
  renderCommand,
} from "quorate";
import { endpoints, etcdctl, ownEndpoint } from "./etcdctl.ts";
import { clientUrl, type EtcdOptions, peerUrl } from "./options.ts";
import { namesFor, URLS } from "./late_values.ts";

/** A late value as a shell expression for a runbook, without quotes around it. */
export function lateShell(
  late: Late,
  seen: Observation,
  desired: readonly HostNode[],
  nodes: readonly HostNode[],
  options: EtcdOptions,
): string | undefined {
  const ctl = renderCommand(etcdctl(options, endpoints({ seen, nodes, options })), () => "");
  // An awk program follows. In it, $1 is a member's id, $3 its name, and $4 its peer URLs.
  const list = `${ctl} member list | awk -F', '`;
  const idOf = (name: string | undefined): string => {
    const host = nodes.find((n) => n.name === name);
    return `${list} '$4 == "${host === undefined ? "" : peerUrl(host, options)}" { print $1 }'`;
  };
  if (late.late === "memberId") return "node" in late.of ? idOf(late.of.node) : `echo ${late.of.member}`;
  if (late.key.startsWith(URLS)) return `${list} '$1 == "${late.key.slice(URLS.length)}" { print $4 }'`;
  switch (late.key.split(":", 1)[0]) {
    case "initialCluster": {
      const names = nodes.map((node) => {
        const name = namesFor(late.key, options)(node.name);
        const url = peerUrl(node, options);
        return `n["${url}"]="${name}"; u["${name}"]="${url}";`;
      });
      // In awk, `n` maps a peer URL to its configured name, and `u` maps back. As in late_values.ts, a member without a name
      // gets the configured one, and a member with another node's name is listed by its id. `s` is the separator.
      const name = '($3 == "" ? n[$4] : $3 in u && u[$3] != $4 ? $1 : $3)';
      return `${list} 'BEGIN { ${names.join(" ")} } { printf "%s%s=%s", s, ${name}, $4; s = "," }'`;
    }
    case "heir":
      return idOf(nextLeader(seen, desired)?.node);
    case "clusterId":
      // In 3.4 and 3.5, only the output format `fields` shows the cluster id, in decimal.
      return `printf %x "$(${ctl} member list -w fields | sed -n 's/^"ClusterID" : //p')"`;
    default:
      return undefined;
  }
}

/** A probe as a command whose exit status is the answer; undefined if etcdctl cannot answer it. */
export function probeShell(
  probe: Probe,
  seen: Observation,
  nodes: readonly HostNode[],
  options: EtcdOptions,
): string | undefined {
  const combine = (probes: readonly Probe[], operator: string): string | undefined => {
    const commands = probes.map((p) => probeShell(p, seen, nodes, options)).filter((t) => t !== undefined);
    return commands.length === 0 ? undefined : commands.map((t) => `{ ${t}; }`).join(operator);
  };
  const healthCheck = (of: { readonly node: string } | { readonly member: string }): string | undefined => {
    const host = nodes.find((n) => "node" in of && n.name === of.node);
    if (host === undefined) return undefined;
    const member = memberOn(seen, host.name);
    const url = (member && ownEndpoint(member, host, options, seen)) ?? clientUrl(host, options);
    return `${renderCommand(etcdctl(options, [url]), () => "")} endpoint health`;
  };
  switch (probe.ask) {
    case "all":
      return combine(probe.probes, " && ");
    case "any":
      return combine(probe.probes, " || ");
    case "settled": {
      const changed = probe.well.flatMap((of) => "node" in of ? [of.node] : []);
      const healthyBefore = probe.before.flatMap((id) => memberById(seen, id)?.node ?? []);
      const commands = [...new Set([...changed, ...healthyBefore])].map((node) => healthCheck({ node }));
      return commands.filter((t) => t !== undefined).join(" && ") || undefined;
    }
    case "quorum":
      return `${renderCommand(etcdctl(options, endpoints({ seen, nodes, options })), () => "")} get quorate`;
    case "fact": {
      if (probe.fact === "healthy" || probe.fact === "voter") return healthCheck(probe.of);
      // A learner serves no reads, so only its status can be queried.
      if (probe.fact === "caughtUp") {
        return healthCheck(probe.of)?.replace(/endpoint health$/, "endpoint status");
      }
      return undefined;
    }
    default:
      return undefined;
  }
}
