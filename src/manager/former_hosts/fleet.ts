/**
 * Adds a former host to a fleet. Its address may belong to another machine by now, so it gets no check, lock or command before it
 * has shown the recorded machine id and the member's latch.
 *
 * @module
 */
import type { Fleet, Reply } from "../../model/io/fleet.ts";
import machineShell from "../../node/machine.sh" with { type: "text" };
import { machineIdIn, placeholderIdIn } from "../../node/machine.ts";
import { quote } from "../../playbook/dsl/render.ts";
import type { KnownHost } from "./record.ts";

const TIMEOUT_MS = 10_000;

interface FormerHost {
  /** The host's name in the run, and in `fleet`. */
  readonly name: string;
  readonly service: string;
  readonly known: Pick<KnownHost, "host" | "machine" | "clusterId" | "memberId">;
  readonly fleet: Fleet;
  /** Why the host seems to be in use for something else, as a clause (S33). Quorate then does not connect to it at all. */
  readonly whyClosed?: string | undefined;
}

/**
 * Adds the former host to a fleet. Its identity is verified only once for the run, because retiring the host deletes
 * the latch that proves it.
 */
export function withFormerHost(others: Fleet, former: FormerHost): Fleet {
  let isProven = false;
  const fleetOf = (node: string): Fleet => node === former.name ? former.fleet : others;
  const obstacle = async (node: string): Promise<Reply | undefined> => {
    if (node !== former.name || isProven) return undefined;
    const failure = await identify(former);
    isProven ||= failure === undefined;
    return failure;
  };
  return {
    run: async (node, ...rest) => await obstacle(node) ?? await fleetOf(node).run(node, ...rest),
    async lock(node, path) {
      const reply = await obstacle(node);
      return reply === undefined ? await fleetOf(node).lock(node, path) : { kind: "failed", reply };
    },
    fetch: async (node, ...rest) => await obstacle(node) ?? await fleetOf(node).fetch(node, ...rest),
    sizeOf: async (node, path) => await obstacle(node) ? undefined : await fleetOf(node).sizeOf?.(node, path),
    upload: async (node, ...rest) => await obstacle(node) ?? await fleetOf(node).upload?.(node, ...rest),
    // Closing does nothing, because `compose` owns the connections.
    close: () => Promise.resolve(),
  };
}

/** Returns why the host counts as unreachable, or undefined if it is the member's machine. */
async function identify({ name, service, known, fleet, whyClosed }: FormerHost): Promise<Reply | undefined> {
  if (whyClosed !== undefined) return unreachable(`Quorate leaves ${known.host} alone, because ${whyClosed}`);
  const script = `${machineShell}\nlook_machine_id\ncat ${quote(`/var/lib/quorate/${service}/latch`)}\n`;
  const reply = await fleet.run(name, script, { timeoutMs: TIMEOUT_MS, isRepeatable: true });
  if (reply.kind !== "exited") return reply;
  const answer = new TextDecoder().decode(reply.stdout);
  const lines = answer.split("\n");
  const hasLatch = lines.includes(`clusterId=${known.clusterId}`) &&
    lines.includes(`memberId=${known.memberId}`);
  // Also accept the firmware's placeholder id. A stored record may have it, and cannot be updated once the host has
  // left the config.
  const hasMachineId = [machineIdIn(answer), placeholderIdIn(answer)].includes(known.machine);
  if (hasLatch && hasMachineId) return undefined;
  return unreachable(`the machine at ${known.host} is not proven to be that of member ${known.memberId}`);
}

function unreachable(detail: string): Reply {
  const unblock = "if the member's machine still exists, add it under `nodes:`";
  return { kind: "unreachable", trouble: { code: "unreachable", detail, unblock } };
}
