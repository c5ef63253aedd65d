/**
 * The part of the node check that tasks need: their own commands, and the boot id.
 *
 * @module
 */
import type { HostNode, NodeFacts } from "../model/node.ts";
import type { Asks, Service } from "../playbook/plugin.ts";
import { quote } from "../playbook/render.ts";
import { preambleFor } from "./shell.ts";

/** Containers share the kernel's boot id, so the start time of process 1 is a part of it. */
const BOOT =
  `read -r boot </proc/sys/kernel/random/boot_id && read -r line </proc/1/stat && set -- \${line##*) } && tell boot "$boot \${20}"\n`;

/** Surrounds a plugin's check. Each task runs beside it and has a deadline, so that it cannot delay a repair. */
export function withTaskChecks(service: Service, node: HostNode, text: string): string {
  if (!service.tasks?.length) return text;
  const asks = service.tasks.map(({ name, check }) => {
    const command = check?.(node);
    return command === undefined
      ? ""
      : `ask task.${name} 3 env pid="$pid" sh -c ${quote(preambleFor(command, service) + command)} &\n`;
  });
  return `${BOOT}${asks.join("")}${text}\nwait`;
}

export function readTaskChecks(asks: Asks): Pick<NodeFacts, "boot" | "tasks"> {
  if (asks.boot === undefined) return {};
  const answers = Object.entries(asks).filter(([name, { code }]) => name.startsWith("task.") && code === 0);
  return {
    boot: asks.boot.out,
    tasks: Object.fromEntries(answers.map(([name, { out }]) => [name.slice("task.".length), out.trim()])),
  };
}
