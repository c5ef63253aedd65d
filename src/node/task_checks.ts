/**
 * The part of the node check that reads the boot id, and runs the commands of tasks.
 *
 * @module
 */
import type { HostNode, NodeFacts } from "../model/facts/node.ts";
import type { Asks, Service } from "../playbook/contract/plugin.ts";
import { quoteScript } from "../playbook/dsl/render.ts";
import { secretsIn } from "../playbook/dsl/secret.ts";
import { preambleFor } from "./shell.ts";

/** The deadline of a task's command. */
const TASK_SECONDS = 3;

/** Prints the boot id. Containers share the kernel's boot id, so the start time of process 1 is included. */
const REPORT_BOOT_ID =
  `read -r boot </proc/sys/kernel/random/boot_id && read -r line </proc/1/stat && set -- \${line##*) } && tell boot "$boot \${20}"\n`;

/**
 * Wraps a plugin's check with the checks of its tasks. Each runs in parallel and has a deadline, so that it cannot
 * delay a repair.
 */
export function withTaskChecks(service: Service, node: HostNode, text: string): string {
  if (!service.tasks?.length) return `${REPORT_BOOT_ID}${text}`;
  const asks = service.tasks.map(({ name, check }) => {
    const command = check?.(node);
    if (command === undefined) return "";
    const script = quoteScript(preambleFor(command, service) + command);
    const ask = `ask task.${name} ${TASK_SECONDS} env pid="$pid" sh -c ${script}`;
    if (secretsIn(command).size === 0) return `${ask} &\n`;
    // The subshell keeps the secrets from the rest of the check. If they cannot be read, that error is the task's answer.
    const exportSecrets = `ask task.${name} 0 quorate_export_secrets ${quoteScript(command)}`;
    return `(${exportSecrets}; [ "$asked" != 0 ] || ${ask}) &\n`;
  });
  return `${REPORT_BOOT_ID}${asks.join("")}${text}\nwait`;
}

export function readTaskChecks(asks: Asks): Pick<NodeFacts, "boot" | "tasks" | "taskErrors"> {
  if (asks.boot === undefined) return {};
  const answers = Object.entries(asks).flatMap(([key, asked]) =>
    key.startsWith("task.") ? [{ name: key.slice("task.".length), ...asked }] : []
  );
  if (answers.length === 0) return { boot: asks.boot.out };
  // Exit code 1 without a message is not a failure. It is how `test` and `grep` answer "no".
  const failed = answers.filter(({ code, err }) => code !== 0 && (code !== 1 || err !== ""));
  return {
    boot: asks.boot.out,
    tasks: Object.fromEntries(
      answers.filter(({ code }) => code === 0).map(({ name, out }) => [name, out.trim()]),
    ),
    taskErrors: Object.fromEntries(failed.map(({ name, code, err }) => [
      name,
      code === "timedOut"
        ? `it took more than ${TASK_SECONDS} s`
        : `exit code ${code}: ${err.trim().split("\n").at(-1)}`,
    ])),
  };
}
