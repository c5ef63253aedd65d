/**
 * Tests the TCP paths between nodes, from the nodes themselves (S28).
 *
 * A path is blocked only if two attempts fail. A refused connection counts only if a process listens on the port. Only
 * a run that holds the locks starts temporary listeners on a new node, and only on free ports. So `apply` can find a
 * fault that `plan` and `status` miss.
 *
 * @module
 */
import { BlockList, isIP } from "node:net";
import type { Fleet } from "../../model/io/fleet.ts";
import type { BlockedPath, Path } from "../../model/network/network.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { askScript } from "../../node/check.ts";
import { readAsks } from "../../node/parse.ts";
import type { Asks, Service } from "../../playbook/contract/plugin.ts";
import { quote } from "../../playbook/dsl/render.ts";

/** The paths to test, and how to test them. */
export interface PathQuery {
  readonly paths: readonly Path[];
  /** Nodes that are about to join. */
  readonly joiners: readonly HostNode[];
  /** Whether the joiners may listen on their free ports for the test. Only a run that holds the locks allows it. */
  readonly listen: boolean;
  /**
   * Joining nodes whose service may be running. They get no test listener, because the service exits if it finds one of
   * its ports in use.
   */
  readonly running?: readonly string[];
  /** Tries each connection only once. No safety rule may use such a result. */
  readonly once?: true;
}

export interface PathResult {
  readonly blocked: readonly BlockedPath[];
  /** Paths to a port on which no process listens. */
  readonly closed?: readonly Path[];
  /** Nodes that could not test all of their paths. */
  readonly untested: readonly string[];
  /** Joiners whose address is outside the subnet that all voters share. */
  readonly outside: readonly { readonly node: HostNode; readonly subnet: string }[];
}

/** A lost SYN is sent again after one second and after three, so the second attempt is longer. */
const CONNECT_SECONDS = [2, 4] as const;
const LISTEN_SECONDS = 15;
const TIMEOUT_MS = 15_000;

/** Tests all paths at once. A path counts as blocked only if two attempts in a row fail. */
export async function testPaths(fleet: Fleet, service: Service, query: PathQuery): Promise<PathResult> {
  const ask = askerOf(fleet, service);
  const idle = query.joiners.filter(({ name }) => query.listen && !query.running?.includes(name));
  const listening = Promise.all(idle.map(async ({ name }) => {
    const ports = new Set(query.paths.filter((path) => path.to === name).map((path) => path.port));
    const asks = await ask(name, [`ask pids 0 quorate_listen ${LISTEN_SECONDS} ${[...ports].join(" ")}`]);
    return { name, pids: asks.pids?.out.match(/\d+/g) ?? [] };
  }));
  try {
    const [first, outside] = await Promise.all([
      listening.then(() => attempt(ask, query.paths, CONNECT_SECONDS[0])),
      outsideSubnet(ask, query),
    ]);
    const second = first.blocked.length === 0 || query.once
      ? undefined
      : await attempt(ask, first.blocked, CONNECT_SECONDS[1]);
    const closed = [...first.closed ?? [], ...second?.closed ?? []];
    return { blocked: (second ?? first).blocked, closed, untested: first.untested, outside };
  } finally {
    await Promise.all(
      (await listening).filter(({ pids }) => pids.length > 0)
        .map(({ name, pids }) => ask(name, [`ask stopped 0 quorate_unlisten ${pids.join(" ")}`])),
    );
  }
}

type Ask = (node: string, lines: readonly string[]) => Promise<Asks>;

/** Returns a function that runs `ask` lines (shell queries) on a node. A node that does not answer has no results. */
export const askerOf = (fleet: Fleet, service: Service): Ask => async (node, lines) => {
  const reply = await fleet.run(node, askScript(service, lines.join("\n")), {
    timeoutMs: TIMEOUT_MS,
    isRepeatable: true,
  });
  return (reply.kind === "exited" ? readAsks(reply.stdout, service) : undefined) ?? {};
};

async function attempt(
  ask: Ask,
  paths: readonly Path[],
  seconds: number,
): Promise<Omit<PathResult, "outside">> {
  const results = await onEach(
    ask,
    paths,
    "from",
    (path) =>
      `quorate_connect${path.configured ? "_remote" : ""} ${quote(path.address)} ${path.port} ${seconds}`,
  );
  const failed = paths.flatMap((path, index) => {
    const why = results[index];
    return why === undefined || why === "open" ? [] : [{ ...path, why }];
  });
  // A refused connection proves a firewall only if a process listens on the port.
  const refused = failed.filter((path) => path.why === "refused");
  const accepts = await onEach(
    ask,
    refused,
    "to",
    (path) => `quorate_accepts ${quote(path.configured ?? path.address)} ${path.port}`,
  );
  return {
    blocked: failed.filter((path) => path.why !== "refused" || accepts[refused.indexOf(path)] !== undefined),
    closed: refused.filter((_, index) => accepts[index] === undefined),
    untested: [...new Set(paths.filter((_, index) => results[index] === undefined).map((path) => path.from))],
  };
}

/** Runs a command for each path on one of its ends. Returns each output, or undefined where the command failed. */
export async function onEach<P extends Pick<Path, "from" | "to">>(
  ask: Ask,
  paths: readonly P[],
  end: "from" | "to",
  command: (path: P) => string,
): Promise<readonly (string | undefined)[]> {
  const numbered = paths.map((path, index) => ({
    node: path[end],
    line: `ask path.${index} 0 ${command(path)} &`,
  }));
  const answers = await Promise.all(
    [...Map.groupBy(numbered, ({ node }) => node)].map(([node, all]) =>
      ask(node, [...all.map(({ line }) => line), "wait"])
    ),
  );
  return paths.map((_, index) => {
    const asked = answers.map((asks) => asks[`path.${index}`]).find((one) => one !== undefined);
    return asked?.code === 0 ? asked.out.trim() : undefined;
  });
}

/**
 * Finds the joining nodes that are outside the voters' subnet, by asking one voter for its subnets and for the
 * addresses of all nodes.
 */
async function outsideSubnet(ask: Ask, { paths, joiners }: PathQuery): Promise<PathResult["outside"]> {
  const voters = [...new Map(paths.map((path) => [path.to, path.configured ?? path.address]))]
    .filter(([name]) => joiners.every((node) => node.name !== name));
  const [first] = voters;
  if (first === undefined || voters.length < 2 || joiners.length === 0) return [];
  const addresses = [...voters.map(([, address]) => address), ...joiners.map((node) => node.address)];
  const asks = await ask(first[0], [
    "ask subnets 2 ip -o address show",
    ...addresses.map((address, index) => `ask ip.${index} 0 quorate_resolve ${quote(address)}`),
  ]);
  const ips = addresses.map((_, index) => asks[`ip.${index}`]?.out.trim() ?? "");
  const subnet = sharedSubnet(asks.subnets?.out ?? "", ips.slice(0, voters.length));
  return subnet === undefined ? [] : joiners.flatMap((node, index) => {
    const ip = ips[voters.length + index] ?? "";
    return isIP(ip) === 0 || contains(subnet, ip) ? [] : [{ node, subnet }];
  });
}

/** The subnet from the output of `ip -o address` that contains all these addresses, as `ADDRESS/BITS`. */
export const sharedSubnet = (interfaces: string, ips: readonly string[]): string | undefined =>
  [...interfaces.matchAll(/ inet6? ([0-9a-f.:]+\/\d{1,3})/g)].map((found) => found[1] ?? "")
    .find((subnet) => ips.every((ip) => contains(subnet, ip)));

function contains(subnet: string, ip: string): boolean {
  const [base = "", bits] = subnet.split("/");
  if (isIP(base) === 0 || isIP(base) !== isIP(ip) || Number(bits) > (isIP(ip) === 4 ? 32 : 128)) return false;
  const family = isIP(ip) === 4 ? "ipv4" : "ipv6";
  const list = new BlockList();
  list.addSubnet(base, Number(bits), family);
  return list.check(ip, family);
}
