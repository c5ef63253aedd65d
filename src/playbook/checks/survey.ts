/**
 * The parts of a survey (S19) that are the same for all services.
 *
 * @module
 */
import type { HostNode } from "../../model/node.ts";
import { lastErrorOf } from "./answers.ts";
import type { Asked, Asks, Surveyed } from "../contract/plugin.ts";
import { quote } from "../dsl/render.ts";

/** Lines that probe these ports of the unreachable hosts. `connects HOST PORT` has the exit statuses of `quorate_is_open`. */
export const askPorts = (
  connects: string,
  silent: readonly HostNode[],
  ports: readonly number[],
): readonly string[] =>
  silent.flatMap((n) =>
    ports.map((port) => `ask ${quote(`host.${n.name}.${port}`)} 0 ${connects} ${quote(n.address)} ${port} &`)
  );

/** The hosts of {@linkcode askPorts} that answer, or that could not be tested. */
export const answeringHosts = (
  asks: Asks,
  silent: readonly HostNode[],
  ports: readonly number[],
): readonly string[] =>
  silent.filter((n) => ports.some((port) => asks[`host.${n.name}.${port}`]?.code !== 1)).map((n) => n.name);

/** The same hosts, and which of them could only not be tested. */
export function hostsProbed(
  asks: Asks,
  silent: readonly HostNode[],
  ports: readonly number[],
): Pick<Surveyed, "answering" | "untested"> {
  const answering = answeringHosts(asks, silent, ports);
  const untested = answering.filter((name) =>
    ports.every((port) => asks[`host.${name}.${port}`]?.code !== 0)
  );
  return { answering, ...untested.length > 0 && { untested } };
}

/** The result if the end of a log could not be read. Exit status 1 means that there is no data. */
export const noLogEnd = (
  asked: Asked | undefined,
  why = "the end of the member's transaction log cannot be read",
): Pick<Surveyed, "log" | "why"> =>
  asked?.code === 1 ? { log: "none" } : { log: "unknown", why: lastErrorOf(asked) ?? why };
