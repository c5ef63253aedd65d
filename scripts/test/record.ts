/**
 * The record of the commit at which each test last passed. It is a file in git's own folder, so all work trees of a clone share it,
 * and it is in no commit. Each result is appended at once, and survives a killed run.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { Figures } from "../../test/figures.ts";

export interface Result {
  readonly name: string;
  readonly commit: string;
  /** ISO 8601, in UTC. */
  readonly date: string;
  readonly passed: boolean;
  /** The seed of the run. Older results do not have it. */
  readonly seed?: number;
  readonly seconds: number;
  readonly figures: Figures;
}

/** The results of the release gate, which are committed instead; see gate.ts. */
export const GATE_FILE = "scripts/test/gate_results.json";

/** All files but those that the tests write themselves. */
const SOURCE = [".", ":!scripts/test/times.json", ":!test/sim/detections.json", `:!${GATE_FILE}*`];

export class TestRecord {
  constructor(readonly root: string = fileURLToPath(new URL("../../", import.meta.url))) {}

  /** The path of the record, or undefined outside a git repository. */
  get path(): string | undefined {
    const folder = this.git("rev-parse", "--path-format=absolute", "--git-common-dir");
    return folder && `${folder}/quorate-tests.jsonl`;
  }

  /** The latest result of each job. */
  latest(): ReadonlyMap<string, Result> {
    const { path } = this;
    const text = path !== undefined && existsSync(path) ? Deno.readTextFileSync(path) : "";
    // A full disk may have cut a line short.
    const results = text.split("\n").filter((line) => line.endsWith("}}")).map((line): Result =>
      JSON.parse(line)
    );
    return new Map(results.map((one) => [one.name, one]));
  }

  add({ figures, ...result }: Result): void {
    const { path } = this;
    const line = `\n${JSON.stringify({ ...result, figures })}`;
    if (path !== undefined) Deno.writeTextFileSync(path, line, { append: true });
  }

  /** The short id of the commit that is checked out. Undefined outside a git repository. */
  head(): string | undefined {
    return this.git("rev-parse", "--short=8", "--verify", "HEAD");
  }

  /** The short id of the current commit, or undefined if the source has uncommitted changes. */
  cleanCommit(): string | undefined {
    const changes = this.git("status", "--porcelain", "--untracked-files=normal", "--", ...SOURCE);
    return changes === "" ? this.head() : undefined;
  }

  /** The files of the source that differ between two commits. Undefined if a commit is unknown. */
  changedFiles(from: string, to: string): readonly string[] | undefined {
    const changed = this.git("diff", "-z", "--name-only", "--no-renames", from, to, "--", ...SOURCE);
    return changed?.split("\0").filter((path) => path !== "");
  }

  /** Whether the result is a pass, and no file that the test depends on differs in this commit. */
  hasPassedAt(result: Result | undefined, commit: string, dependsOn: (path: string) => boolean): boolean {
    if (result?.passed !== true) return false;
    return this.changedFiles(result.commit, commit)?.some(dependsOn) === false;
  }

  /** Runs git, and returns its output. Returns undefined if git fails or is not installed. */
  git(...args: readonly string[]): string | undefined {
    try {
      const { success, stdout } = new Deno.Command("git", { args: [...args], cwd: this.root }).outputSync();
      return success ? new TextDecoder().decode(stdout).trim() : undefined;
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return undefined;
      throw error;
    }
  }
}

/** One line for `--list`. */
export function resultText(result: Result | undefined): string {
  if (result === undefined) return "never run here";
  const { passed, commit, date, seconds, figures, seed } = result;
  return [
    `${passed ? "passed" : "FAILED"} at ${commit}`,
    ...passed || seed === undefined ? [] : [`seed ${seed}`],
    date.slice(0, 10),
    seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`,
    ...Object.entries(figures).map(([noun, count]) => `${count.toLocaleString("en-US")} ${noun}`),
  ].join(", ");
}
