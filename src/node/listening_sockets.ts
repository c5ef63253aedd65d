/**
 * Reads the listening sockets of a process (`look_sockets` in settings.sh).
 *
 * @module
 */
import { isAnyAddress, readKernelAddress } from "../playbook/formats/ip_address.ts";
import { outputOf } from "../playbook/checks/answers.ts";
import type { Asked } from "../playbook/contract/plugin.ts";

/**
 * Each socket as `ADDRESS:PORT`, with `*` for all addresses. A port that the kernel chose, as for Java's JMX, differs after every
 * start. So ports in the ephemeral range count only if they are among `own`.
 */
export function readSockets(asked: Asked | undefined, own: readonly number[]): readonly string[] | undefined {
  const [range, ...lines] = outputOf(asked)?.trim().split("\n") ?? [];
  if (range === undefined) return undefined;
  const [lowest = 0, highest = 0] = range.split(/\s+/).map(Number);
  const sockets = lines.flatMap((line) => {
    const [hex = "", digits = ""] = line.split(":");
    const ip = readKernelAddress(hex);
    const port = parseInt(digits, 16);
    const isEphemeral = port >= lowest && port <= highest && !own.includes(port);
    if (ip === undefined || isEphemeral) return [];
    if (isAnyAddress(ip)) return `*:${port}`;
    return ip.includes(":") ? `[${ip}]:${port}` : `${ip}:${port}`;
  });
  return [...new Set(sockets)].sort();
}

export const portOf = (socket: string): number => Number(socket.slice(socket.lastIndexOf(":") + 1));
