/**
 * Checks that the files under `options.archives` exist and have their hashes, so that an upgrade does not fail halfway.
 *
 * @module
 */
import { reasonOf } from "../config/find_file.ts";
import { openSnapshot } from "../state/snapshot_file.ts";
import type { PlannedChange } from "../model/runs/plan.ts";
import { checksumLine, type ProgramFile } from "../playbook/standard/install_source.ts";
import type { Line } from "../report/lines.ts";
import type { Chosen } from "../config/config.ts";

/** The part of a service's plan that this check needs. */
interface Planned {
  readonly name: string;
  readonly changes: readonly Pick<PlannedChange, "steps">[];
}

interface BadArchive {
  /** True if a step of the plan uses the file, so `apply` would fail. Any other file may never be needed again. */
  readonly needed: boolean;
  readonly line: Line;
}

/** The files that are missing or differ. Each file is read and reported once, however many services name it. */
export async function badArchives(
  services: readonly Chosen[],
  plans: readonly Planned[],
): Promise<readonly BadArchive[]> {
  const planOf = new Map(plans.map((plan) => [plan.name, plan]));
  const flaws = new Map<string, string | undefined>();
  const bad = new Map<string, BadArchive>();
  for (const { service: { name, options: { archives } } } of services) {
    for (const [version, text] of Object.entries(typeof archives === "object" ? archives : {})) {
      for (const file of String(text).split("\n").flatMap((line) => checksumLine(line) ?? [])) {
        const key = `${file.sha256} ${file.path}`;
        if (!flaws.has(key)) flaws.set(key, await flawOf(file));
        const flaw = flaws.get(key);
        if (flaw === undefined) continue;
        const needed = uses(planOf.get(name), file);
        if (bad.has(key) && !needed) continue;
        const label: Line[number] = needed ? ["red", "error: "] : ["yellow", "warning: "];
        bad.set(key, { needed, line: [label, `${name}: archive of ${version}: ${flaw}`] });
      }
    }
  }
  return [...bad.values()];
}

async function flawOf({ path, sha256 }: ProgramFile): Promise<string | undefined> {
  try {
    if (!(await Deno.stat(path)).isFile) throw new Error("it is not a regular file");
    using file = await openSnapshot(path);
    const actual = await file.sha256(file.size);
    return actual === sha256
      ? undefined
      : `${path} has the SHA-256 ${actual}, but the config says ${sha256}. Download the archive again, or correct options.archives`;
  } catch (error) {
    return `cannot read ${path}: ${reasonOf(error)}. Put the file there, or correct options.archives`;
  }
}

const uses = (plan: Planned | undefined, { sha256 }: ProgramFile): boolean =>
  plan?.changes.some(({ steps }) =>
    steps.some(({ skip, command, runbook }) => !skip && `${command} ${runbook}`.includes(sha256))
  ) === true;
