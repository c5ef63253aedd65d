/**
 * The results of the release gate, and the jobs that a release still needs. The results are committed, so that
 * the gate can continue in another clone, and a release can be built there. See docs/testing.md.
 *
 * @module
 */
import { existsSync } from "node:fs";
import * as v from "valibot";
import { FINAL, type Job } from "./jobs.ts";
import { dependsOn } from "./pages.ts";
import { GATE_FILE, type Result, type TestRecord } from "./record.ts";

const commitId = v.pipe(v.string(), v.regex(/^[0-9a-f]{40,64}$/));
const storedSchema = v.object({
  candidate: commitId,
  results: v.array(v.object({
    name: v.string(),
    commit: commitId,
    date: v.string(),
    passed: v.boolean(),
    seconds: v.number(),
    figures: v.record(v.string(), v.number()),
  })),
});

interface Stored {
  readonly candidate: string;
  readonly results: readonly Result[];
}

/** A job that must run before a release. */
export interface OpenJob {
  readonly job: Job;
  readonly why: string;
}

/** One name in the `Affects:` line of a commit. */
interface Affected {
  readonly commit: string;
  readonly name: string;
}

/** Any line counts, because a squash moves trailers into the body. A line that ends with a comma continues. */
const AFFECTS = /^[ \t]*Affects:((?:.*,[ \t]*\n)*.*)/gim;
const NAME_CANDIDATE = "Name one with `deno task test --release --candidate COMMIT`.";

/** The gate cannot be judged. The message says what helps. */
export class GateError extends Error {}

const short = (commit: string): string => commit.slice(0, 9);
const isNamedBy = (job: Job, name: string): boolean =>
  [job.name, ...job.files].some((path) => path.includes(name));

export class Gate {
  constructor(readonly record: TestRecord, readonly jobs: readonly Job[]) {}

  /** The latest result of each job, whether or not it still counts. */
  results(): ReadonlyMap<string, Result> {
    return new Map(this.#read()?.results.map((result) => [result.name, result]));
  }

  /** Names the candidate. It keeps the results of that commit and of later ones. */
  nameCandidate(revision: string): void {
    const candidate = this.#idOf(revision);
    if (candidate === undefined) throw new GateError(`There is no commit ${revision}.`);
    this.#requireUsable(candidate);
    const results = [...this.results().values()].filter(({ commit }) => this.#isAtOrAfter(commit, candidate));
    this.#write({ candidate, results });
  }

  /** The candidate. Throws GateError if there is none for the commit that is checked out. */
  candidate(): string {
    const candidate = this.#read()?.candidate;
    if (candidate === undefined) throw new GateError(`The gate has no candidate commit. ${NAME_CANDIDATE}`);
    this.#requireUsable(candidate);
    return candidate;
  }

  /**
   * The commit to record for a job that runs now. It skips commits that only store results, so that those can be
   * rebased or squashed without a loss.
   */
  testedCommit(): string {
    const candidate = this.candidate();
    let commit = this.#idOf("HEAD") ?? candidate;
    while (true) {
      const parent = this.#idOf(`${commit}^`);
      if (parent === undefined || !this.#isAtOrAfter(parent, candidate)) return commit;
      const storesResults = this.record.git("diff", "--name-only", parent, commit) === GATE_FILE;
      if (!storesResults || this.#affectedSince(parent).length > 0) return commit;
      commit = parent;
    }
  }

  /** Replaces the job's earlier result. */
  add(result: Result): void {
    const results = new Map(this.results()).set(result.name, result);
    this.#write({ candidate: this.candidate(), results: [...results.values()] });
  }

  /** The jobs that have no pass which counts for the commit that is checked out. */
  openJobs(): readonly OpenJob[] {
    const candidate = this.candidate();
    const results = this.results();
    const byCommit = Map.groupBy(this.jobs, ({ name }) => results.get(name)?.commit);
    return [...byCommit].flatMap(([commit, jobs]) => {
      if (commit === undefined) return jobs.map((job) => ({ job, why: "has not run" }));
      const whyOutdated = this.#judgePassesAt(commit, candidate);
      return jobs.flatMap((job) => {
        const why = results.get(job.name)?.passed ? whyOutdated(job) : `failed at ${short(commit)}`;
        return why === undefined ? [] : { job, why };
      });
    });
  }

  /** Throws GateError unless the committed results allow a release of the commit that is checked out. */
  requirePass(): void {
    const changes = this.record.git("status", "--porcelain", "--", GATE_FILE);
    if (changes !== "" || this.record.cleanCommit() === undefined) {
      throw new GateError("A release needs a git clone without uncommitted changes: see `git status`.");
    }
    const open = this.openJobs();
    if (open.length > 0) throw new GateError(this.openText(open));
  }

  /** Lists the open jobs by their reason. */
  openText(open: readonly OpenJob[]): string {
    const reasons = [...Map.groupBy(open, ({ why }) => why)].flatMap(([why, same]) => [
      `${why}:`,
      ...same.map(({ job }) => `  ${job.name}`),
    ]);
    return [
      ...reasons,
      `The gate of ${short(this.candidate())} lacks ${open.length} of ${this.jobs.length} jobs. ` +
      "`deno task test --release` runs them.",
    ].join("\n");
  }

  /** Returns a function that says why a job's pass at this commit does not count, if it does not. */
  #judgePassesAt(commit: string, candidate: string): (job: Job) => string | undefined {
    const passed = `passed at ${short(commit)}`;
    if (!this.#isAtOrAfter("HEAD", commit)) return () => `${passed}, which is not in this branch's history`;
    if (!this.#isAtOrAfter(commit, candidate)) return () => `${passed}, which lacks the candidate`;
    const affected = this.#affectedSince(commit);
    // A misspelled name may stand for any job.
    const unknown = affected.find(({ name }) => !this.jobs.some((job) => isNamedBy(job, name)));
    if (unknown) {
      return () => `may be affected by ${short(unknown.commit)}, whose "${unknown.name}" is no job`;
    }
    const changed = this.record.changedFiles(commit, "HEAD");
    return (job) => {
      const fix = affected.find(({ name }) => isNamedBy(job, name));
      if (fix) return `is affected by ${short(fix.commit)}`;
      const isOutdated = job.name.startsWith(FINAL) &&
        (changed?.some((path) => dependsOn(job, path)) ?? true);
      return isOutdated ? `${passed}, before the last change` : undefined;
    };
  }

  #affectedSince(tested: string): readonly Affected[] {
    const log = this.record.git("log", "-z", "--no-show-signature", "--format=%H%n%B", `${tested}..HEAD`);
    if (log === undefined) throw new GateError(`git cannot list the commits after ${short(tested)}.`);
    return log.split("\0").flatMap((message) => {
      const [commit = ""] = message.split("\n");
      const names = [...message.matchAll(AFFECTS)].flatMap(([line, list = ""]) =>
        // Without names, the line itself counts as an unknown name.
        list.match(/[^\s,]+/g) ?? line.trim()
      );
      return names.filter((name) => name !== "none").map((name) => ({ commit, name }));
    });
  }

  #requireUsable(candidate: string): void {
    if (!this.#isAtOrAfter("HEAD", candidate)) {
      throw new GateError(
        `The candidate ${short(candidate)} is not in this branch's history. In a shallow clone, run ` +
          `\`git fetch --unshallow\`. After a rebase or a squash, the gate needs a new candidate. ${NAME_CANDIDATE}`,
      );
    }
    // Otherwise the passes of one release would count for all later ones.
    const [tested, current] = [candidate, "HEAD"].map((commit) =>
      JSON.parse(this.record.git("show", `${commit}:deno.json`) ?? "{}").version
    );
    if (tested === current) return;
    throw new GateError(
      `The candidate ${
        short(candidate)
      } has version ${tested}, but ${current} needs its own. ${NAME_CANDIDATE}`,
    );
  }

  #idOf(revision: string): string | undefined {
    return this.record.git("rev-parse", "--verify", "--end-of-options", `${revision}^{commit}`);
  }

  /** False if either commit is unknown. */
  #isAtOrAfter(commit: string, earlier: string): boolean {
    return this.record.git("merge-base", "--is-ancestor", earlier, commit) !== undefined;
  }

  get #path(): string {
    return `${this.record.root}/${GATE_FILE}`;
  }

  #read(): Stored | undefined {
    if (!existsSync(this.#path)) return undefined;
    const text = Deno.readTextFileSync(this.#path);
    const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), storedSchema), text);
    if (parsed.success) return parsed.output;
    throw new GateError(`${GATE_FILE} is damaged: ${parsed.issues[0].message}. Restore it with git.`);
  }

  /** Replaces the file in one step, so that a killed run keeps the earlier results. */
  #write({ candidate, results }: Stored): void {
    const sorted = results.toSorted((a, b) => a.name < b.name ? -1 : 1);
    Deno.writeTextFileSync(
      `${this.#path}.new`,
      `${JSON.stringify({ candidate, results: sorted }, null, 2)}\n`,
    );
    Deno.renameSync(`${this.#path}.new`, this.#path);
  }
}
