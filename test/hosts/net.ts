/**
 * The lab's network. It has one namespace with a bridge, one namespace for each host, and one for the
 * management side. The machine's own network is not involved.
 *
 * A host is cut off by disabling its bridge port, like a dead switch. One direction between two hosts is cut
 * at the sender, which gets a bogus hardware address for the receiver. In both cases packets vanish silently,
 * and netfilter is not needed.
 *
 * @module
 */
import { MGMT, type Place } from "./place.ts";
import { sh } from "./process.ts";

const NOBODY = "02:00:00:00:de:ad";

const FIRST_ADDRESS = 11;
const HOSTS_PER_SUBNET = 244;

/** The address of the host with this index. Throws if the lab is full. */
export function addressOf({ subnet, secondSubnet }: Place, index: number): string {
  if (index >= 2 * HOSTS_PER_SUBNET) throw new RangeError(`A lab has room for ${2 * HOSTS_PER_SUBNET} hosts`);
  return `${index < HOSTS_PER_SUBNET ? subnet : secondSubnet}.${FIRST_ADDRESS + index % HOSTS_PER_SUBNET}`;
}

/** If these hosts need both subnets, gives them and the management side a route to each. Both are on one bridge. */
export async function joinSubnets(place: Place, hosts: readonly string[]): Promise<void> {
  if (hosts.length <= HOSTS_PER_SUBNET) return;
  await sh(
    `first=$1 second=$2; shift 2
    for ns; do printf 'route replace %s.0/24 dev eth0\\n' $first $second | ip -n $ns -batch -; done`,
    [place.subnet, place.secondSubnet, ...[MGMT, ...hosts].map(place.netns)],
  );
}

const PLUG = `
  plug() { # bridge namespace, namespace, port, address
    ip netns add $2
    ip -n $1 link add $3 type veth peer name eth0 netns $2
    ip -n $1 link set $3 master br0 up
    ip -n $2 link set lo up
    ip -n $2 addr add $4/24 dev eth0
    ip -n $2 link set eth0 up
  }`;

/** Creates the bridge and the management side, which has the address `.1`. */
export const netUp = (place: Place): Promise<string> =>
  sh(
    `${PLUG}
    ip netns add $1
    ip -n $1 link add br0 type bridge
    ip -n $1 link set br0 up
    plug $1 $2 $3 $4`,
    [place.bridge, place.netns(MGMT), port(MGMT), `${place.subnet}.1`],
  );

/** The name of a host's bridge port. It has a prefix because a device may not be called "default". */
const port = (host: string): string => `v-${host}`;

/** Creates a host's network namespace, and connects it to the bridge. */
export const plug = (place: Place, host: string, address: string): Promise<string> =>
  sh(`${PLUG}\nplug "$@"`, [place.bridge, place.netns(host), port(host), address]);

/** Connects the host to the bridge, or disconnects it. */
export const attach = (place: Place, host: string, on: boolean): Promise<string> =>
  sh('ip -n "$1" link set "$2" "${@:3}"', [
    place.bridge,
    port(host),
    ...(on ? ["master", "br0"] : ["nomaster"]),
  ]);

/**
 * Flushes the ARP entry of `address` on the host `from`. Otherwise a connection within the next second may
 * still fail with "no route to host", because the last lookups happened while the address was unreachable.
 */
export const forget = (place: Place, from: string, address: string): Promise<string> =>
  sh('ip -n "$1" neigh flush to "$2" dev eth0', [place.netns(from), address]);

/** Drops all packets from `from` to these addresses. Packets in the other direction still arrive. */
export const silence = (place: Place, from: string, addresses: readonly string[]): Promise<string> =>
  sh(
    `ns=$1; shift
    for address; do ip -n $ns neigh replace $address lladdr ${NOBODY} dev eth0 nud permanent; done`,
    [place.netns(from), ...addresses],
  );

export const unsilence = (place: Place, from: string, addresses: readonly string[]): Promise<string> =>
  sh("ns=$1; shift; for address; do ip -n $ns neigh del $address dev eth0; done", [
    place.netns(from),
    ...addresses,
  ]);

/**
 * Limits the host's bandwidth with a token bucket at both ends of its link, because not every kernel has
 * netem. Without `kbit`, removes the limit.
 */
export const limit = (place: Place, host: string, kbit?: number): Promise<string> =>
  sh(
    `kbit=$4
    shape() {
      if [ -n "$kbit" ]; then tc -n $1 qdisc replace dev $2 root tbf rate \${kbit}kbit burst 4kb latency 400ms
      else tc -n $1 qdisc replace dev $2 root pfifo; tc -n $1 qdisc del dev $2 root; fi
    }
    shape $1 $2; shape $3 eth0`,
    [place.bridge, port(host), place.netns(host), `${kbit ?? ""}`],
  );

/** The host's firewall drops new connections from exactly these addresses. */
export const dropConnections = (place: Place, host: string, from: readonly string[]): Promise<string> =>
  sh(
    `firewall="ip netns exec $1 iptables -w"; shift
    $firewall -F INPUT
    for address; do $firewall -A INPUT -s $address -p tcp --syn -j DROP; done`,
    [place.netns(host), ...from],
  );
