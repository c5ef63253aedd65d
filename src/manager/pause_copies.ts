/**
 * Stores the record of a service's pauses: as a file in the state directory, and as a mark on the nodes. A scheduled run may
 * write either while an operator does, and neither may lose the other's entry.
 *
 * @module
 */
import { dirname } from "node:path";
import type { PauseCopies } from "../engine/outside.ts";
import type { Fleet } from "../model/io/fleet.ts";
import { pauseLines, pauseMarkText, readPauses } from "../node/pause_mark.ts";
import { shellFor } from "../node/shell.ts";
import { quote } from "../playbook/dsl/render.ts";
import { writeAside } from "../state/atomic_write.ts";
import { servicePaths } from "../state/paths.ts";
import { reasonOf } from "../state/state_error.ts";

const TIMEOUT_MS = 5_000;

export function pauseCopies(fleet: Fleet, dir: string, service: string): PauseCopies {
  const { pauses: path, pausesLock } = servicePaths(dir, service);
  const read = (): string | undefined => {
    try {
      return Deno.readTextFileSync(path);
    } catch (error) {
      return error instanceof Deno.errors.NotFound || error instanceof Deno.errors.NotADirectory
        ? undefined
        : "";
    }
  };
  return {
    read,
    async update(change) {
      try {
        for (const file of [path, pausesLock]) {
          await Deno.mkdir(dirname(file), { recursive: true, mode: 0o700 });
        }
        using lock = await Deno.open(pausesLock, { write: true, create: true, mode: 0o600 });
        await lock.lock(true);
        const record = change(readPauses(read()));
        if (record !== undefined) await writeAside(path, pauseMarkText(record));
        return undefined;
      } catch (error) {
        return `cannot write ${path}: ${reasonOf(error)}`;
      }
    },
    async replaceOn(node, checked, record) {
      // The bytes of a damaged mark may not have survived the check, so they cannot be compared.
      const expected = readPauses(checked) === undefined ? "damaged" : checked?.trimEnd() ?? "";
      const command = ["quorate_mark_pause", ...[service, expected, ...pauseLines(record)].map(quote)].join(
        " ",
      );
      const script = `${shellFor("quorate_mark_pause", "")}${command}\n`;
      const reply = await fleet.run(node, script, { timeoutMs: TIMEOUT_MS });
      if (reply.kind === "exited" && reply.code === 0) return undefined;
      return (await import("../features/maintenance/host.ts")).whyNot(reply);
    },
  };
}
