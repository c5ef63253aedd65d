/**
 * Keeps an author's file from ending the process, which would stop the repairs of all services without an alert.
 *
 * @module
 */
import process from "node:process";
import { stackSpot } from "./source_positions.ts";

/** From now on, `Deno.exit` and `process.exit` throw if an author's file calls them. */
export function rejectExitCalls(): void {
  for (const owner of [Deno, process]) {
    const original = owner.exit;
    const exit = (code?: number): never => {
      const error = new Error("a playbook or plugin must not exit the process: throw an error instead");
      if (stackSpot(error) !== undefined) throw error;
      return original(code);
    };
    Object.assign(owner, { exit });
  }
}
