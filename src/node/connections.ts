/**
 * Asks a host for its connections on the service's ports (connections.sh), and reads the answer.
 *
 * @module
 */
import type { Connections } from "../model/network/clients.ts";
import type { HostNode } from "../model/facts/node.ts";
import { outputOf } from "../playbook/checks/answers.ts";
import type { Asks, Service } from "../playbook/contract/plugin.ts";
import { canonicalIp, readKernelAddress } from "../playbook/formats/ip_address.ts";
import { quote } from "../playbook/dsl/render.ts";
import { newClientOn } from "./new_client.ts";

/** The id in a container's control group, as in `/system.slice/docker-3f9a….scope`. */
const CONTAINER_ID = /[0-9a-f]{32}/;
/** The last part of `/system.slice/app.service`. */
const UNIT_IN_CGROUP = /\/([\w:.@\\-]+\.service)$/;

/**
 * The `ask` line that lists the host's connections. It includes peer ports, because the clients of Ceph and Kafka use
 * them.
 */
export function askConnections(
  service: Pick<Service, "ports" | "newClient" | "clientConfig">,
  node: HostNode,
): string {
  // /proc/net/tcp shows a port as four hexadecimal digits in upper case.
  const ports = (service.ports?.(node) ?? []).map(({ port }) => port.toString(16).padStart(4, "0"));
  const file = newClientOn(service, node)?.file;
  return `look_connections '${ports.join(" ").toUpperCase()}'${file === undefined ? "" : ` ${quote(file)}`}`;
}

/** Units that launch other programs, so their names do not identify a client. */
const LAUNCHER = /^(?:sshd?|crond?|atd|rc-local|supervisord?|docker|containerd)[.@]/;

function unitOf(cgroup: string): string | undefined {
  const unit = UNIT_IN_CGROUP.exec(cgroup)?.[1];
  return unit === undefined || LAUNCHER.test(unit) || cgroup.includes("/user@") ? undefined : unit;
}

/**
 * Parses the host's connections. Undefined if the host could not list them. `memberUnit` is systemd's name for the
 * service's unit.
 */
export function readConnections(asks: Asks, memberUnit: string | undefined): Connections | undefined {
  // If the output ends at `listed`, the connections are complete, but reading the client configuration did not finish.
  const isConfigHung = asks.connections?.out.endsWith("\nlisted\n") === true;
  const output = isConfigHung ? asks.connections?.out : outputOf(asks.connections);
  const lines = output?.split("\n").map((line) => line.split(" "));
  // Only root sees which process has a socket.
  if (lines === undefined || asks.rights !== undefined) return undefined;
  const rows = (kind: string) => lines.filter(([first]) => first === kind).map((words) => words.slice(1));
  const addresses = (kind: string): readonly string[] => [
    ...new Set(rows(kind).flatMap(([word = ""]) => readKernelAddress(word) ?? canonicalIp(word) ?? [])),
  ];
  const memberGroup = rows("member")[0]?.[0];
  const processes = (kind: string) =>
    rows(kind).flatMap(([endpoint = "", pid, cgroup = "", ...name]) => {
      const [hex = "", port = ""] = endpoint.split(":");
      const address = readKernelAddress(hex);
      const unit = unitOf(cgroup);
      const isInMemberContainer = cgroup === memberGroup && CONTAINER_ID.test(cgroup);
      const isOwnUnit = unit !== undefined && (unit === memberUnit || /^quorate\b/.test(unit));
      // Replace unprintable characters, because any user can give a process a name with control characters.
      const program = unit ?? name.join(" ").replace(/[^ -~]/g, "?");
      if (address === undefined || program === "" || isInMemberContainer || isOwnUnit) return [];
      return { address, port: parseInt(port, 16), program, pid: Number(pid), isUnit: unit !== undefined };
    });
  const outgoing = processes("to").map(({ address, port: _, ...process }) => ({ to: address, ...process }));
  const listeners = processes("at");
  const configChecksum = rows("sum")[0]?.[0];
  return {
    own: addresses("own"),
    incoming: addresses("from"),
    isTruncated: rows("more").length > 0,
    logins: addresses("ssh"),
    outgoing,
    ...listeners.length > 0 && { listeners },
    ...configChecksum && { configChecksum },
    ...isConfigHung && { isConfigHung },
  };
}
