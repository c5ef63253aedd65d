/**
 * Tests name resolution, routes and full-size packets between nodes, from the nodes themselves (`packets.sh`).
 *
 * @module
 */
import type { Fleet } from "../../model/io/fleet.ts";
import type { Path } from "../../model/network/network.ts";
import type { PathCell, ProbedPair } from "../../model/network/path_matrix.ts";
import packetsShell from "../../node/shell/packets.sh" with { type: "text" };
import type { Service } from "../../playbook/contract/plugin.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { canonicalIp } from "../../playbook/formats/ip_address.ts";
import { askerOf, onEach } from "./port_probe.ts";

type Pair = Pick<Path, "from" | "to" | "address">;
export type PacketResult = PathCell["fullSize"]["state"];

const withProbes = (service: Service): Service => ({
  ...service,
  shell: `${service.shell}\n${packetsShell}`,
});

/** How many further rounds must confirm a loss, in which the small packet is answered and the full-size packet is not. */
const CONFIRMING_ROUNDS = 2;

/**
 * Tests full-size packets between these pairs of nodes. A working path costs one packet.
 *
 * A loss is tested again with the size that TCP would use. TCP agrees on the lower MTU of the two ends, so different
 * MTUs alone are not a fault. Some firewalls drop only large pings, so a loss that only ping has seen is verified over
 * TCP, on a peer port from `paths`.
 */
export async function testPackets(
  fleet: Fleet,
  service: Service,
  pairs: readonly Pair[],
  paths: readonly Path[],
): Promise<readonly ProbedPair[]> {
  const ask = askerOf(fleet, withProbes(service));
  const outputs = await onEach(
    ask,
    pairs,
    "from",
    ({ from, to, address }) =>
      from === to ? `quorate_route ${quote(address)}` : `quorate_full_size ${quote(address)} 1`,
  );
  const first = pairs.map((pair, index) => readProbe(pair, outputs[index]));
  const doubtful = first.filter(({ fullSize }) => fullSize.state === "lost").map((pair) => {
    const mtu = wordAfter(
      "mtu",
      outputs[pairs.findIndex((other) => other.from === pair.to && other.to === pair.from)],
    );
    return { ...pair, mtu: Number(mtu ?? 0) };
  });
  const again = await onEach(
    ask,
    doubtful,
    "from",
    ({ address, mtu }) => `quorate_full_size ${quote(address)} ${CONFIRMING_ROUNDS} ${mtu}`,
  );
  const secondOutput = (pair: Pair): string | undefined =>
    again[doubtful.findIndex((other) => isSamePair(other, pair))];
  const isLostByPing = (pair: Pair): boolean =>
    ["lost", "ping"].every((word) => wordAfter(word, secondOutput(pair)) !== undefined);
  const toConfirm = paths.filter((path) => path.use === "peer" && isLostByPing(path));
  const segments = await testSegments(fleet, service, toConfirm);
  return first.map((pair) => {
    if (pair.fullSize.state !== "lost") return pair;
    const { fullSize } = readProbe(pair, secondOutput(pair));
    if (!isLostByPing(pair)) return { ...pair, fullSize };
    const results = toConfirm.flatMap((path, index) => isSamePair(path, pair) ? segments[index] ?? [] : []);
    const state = combinedResult(results);
    return { ...pair, fullSize: state === "unknown" ? { state } : { ...fullSize, state } };
  });
}

export const isSamePair = (first: Pair, second: Pair): boolean =>
  first.from === second.from && first.to === second.to && first.address === second.address;

/**
 * Combines the results for one path. One loss outweighs any success, because segmentation offload can carry a long TCP
 * write over a link that drops a single full-size packet.
 */
export const combinedResult = (results: readonly PacketResult[]): PacketResult =>
  (["lost", "ok"] as const).find((result) => results.includes(result)) ?? "unknown";

/** Sends full-size TCP segments to the port of each path. The service may log a rejected connection. */
export async function testSegments(
  fleet: Fleet,
  service: Service,
  paths: readonly Path[],
): Promise<readonly PacketResult[]> {
  const command = ({ address, port }: Path): string => `quorate_tcp_probe ${quote(address)} ${port}`;
  const outputs = await onEach(askerOf(fleet, withProbes(service)), paths, "from", command);
  return outputs.map((output) => output === "ok" || output === "lost" ? output : "unknown");
}

/** The rest of the line that begins with this word. */
const wordAfter = (word: string, output = ""): string | undefined =>
  new RegExp(`^${word}\\b(.*)`, "m").exec(output)?.[1]?.trim();

function readProbe({ from, to, address }: Pair, output: string | undefined): ProbedPair {
  const ip = wordAfter("ip", output);
  const noRoute = wordAfter("noroute", output);
  const state = (["ok", "lost"] as const).find((word) => wordAfter(word, output) !== undefined);
  return {
    from,
    to,
    address,
    ...(ip !== undefined && { resolved: ip === "" ? null : canonicalIp(ip) ?? ip }),
    ...(noRoute !== undefined && { noRoute }),
    fullSize: state === undefined ? { state: "unknown" } : { state, bytes: Number(wordAfter(state, output)) },
  };
}
