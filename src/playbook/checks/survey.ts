/**
 * The parts of a survey that are the same for all services. A survey reads the disks and probes the unreachable hosts before
 * a recovery (S19).
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import { lastErrorOf } from "./answers.ts";
import type { Asked, Asks, Surveyed } from "../contract/plugin.ts";
import { quote } from "../dsl/render.ts";

/** Exit statuses of a port probe. Any other status means that the port could not be tested. */
const ANSWERS = 0;
const NO_ANSWER = 1;
/** The exit status of a command that reads a log, if the node has no data. */
const NO_DATA = 1;

/** Lines that test whether the unreachable hosts accept a connection on one of these ports. {@linkcode hostsProbed} reads them. */
export const askHosts = (silent: readonly HostNode[], ports: readonly number[]): readonly string[] =>
  silent.map(({ name, address }) =>
    `ask ${quote(`host.${name}`)} 0 quorate_probe_host ${quote(address)} ${ports.join(" ")} &`
  );

/** Like {@linkcode askHosts}, with a probe of the plugin. `connects HOST PORT` has the exit statuses of `quorate_is_open`. */
export const askPorts = (
  connects: string,
  silent: readonly HostNode[],
  ports: readonly number[],
): readonly string[] =>
  silent.flatMap((node) =>
    ports.map((port) =>
      `ask ${quote(`host.${node.name}.${port}`)} 0 ${connects} ${quote(node.address)} ${port} &`
    )
  );

/** The exit statuses of the probes of one host. A missing answer is undefined. */
function statusesOf(
  asks: Asks,
  name: string,
  ports: readonly number[] | undefined,
): readonly (Asked["code"] | undefined)[] {
  const whole = asks[`host.${name}`];
  if (whole !== undefined || ports === undefined) return [whole?.code];
  return ports.map((port) => asks[`host.${name}.${port}`]?.code);
}

/** The hosts that answer, or that could not be tested. Only the lines of {@linkcode askPorts} need `ports`. */
export const answeringHosts = (
  asks: Asks,
  silent: readonly HostNode[],
  ports?: readonly number[],
): readonly string[] =>
  silent.map(({ name }) => name).filter((name) =>
    statusesOf(asks, name, ports).some((status) => status !== NO_ANSWER)
  );

/** The result of {@linkcode answeringHosts}. `untested` are those that count only because they could not be tested. */
export function hostsProbed(
  asks: Asks,
  silent: readonly HostNode[],
  ports?: readonly number[],
): Pick<Surveyed, "answering" | "untested"> {
  const answering = answeringHosts(asks, silent, ports);
  const untested = answering.filter((name) => !statusesOf(asks, name, ports).includes(ANSWERS));
  return { answering, ...untested.length > 0 && { untested } };
}

/** The result if the end of a log could not be read. Exit status 1 means that there is no data. */
export const noLogEnd = (
  asked: Asked | undefined,
  why = "the end of the member's transaction log cannot be read",
): Pick<Surveyed, "log" | "why"> =>
  asked?.code === NO_DATA ? { log: "none" } : { log: "unknown", why: lastErrorOf(asked) ?? why };
