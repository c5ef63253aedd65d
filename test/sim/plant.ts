/** Runs commands in a copy of the source in which one bug was planted. */
import type { Hunted } from "./hunt.ts";
import type { Mutant } from "./mutants.ts";

const root = new URL("../../", import.meta.url).pathname;
const COPIED = ["src", "plugins", "test", "examples", "mod.ts", "deno.json", "deno.lock"];

export interface Ran {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** The files under `from` that a bug changes, with their new text. Throws if a text to change is not there exactly once. */
export function edited({ name, edits }: Mutant, from = root): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  for (const { file, find, plant } of edits) {
    const text = files.get(file) ?? Deno.readTextFileSync(`${from}${file}`);
    const times = text.split(find).length - 1;
    if (times !== 1) {
      throw new RangeError(
        `Cannot plant "${name}": ${file} has this text ${times} times, not once:\n${find}`,
      );
    }
    files.set(file, text.replace(find, () => plant));
  }
  return files;
}

/**
 * A snapshot of the source, in which bugs are planted one after another. Its files keep their paths, so that
 * Deno compiles each only once, and not for every bug.
 */
export class Copy implements Disposable {
  readonly #dir = Deno.makeTempDirSync({ prefix: "quorate-mutant-" });

  constructor() {
    const { success, stderr } = new Deno.Command("cp", {
      args: ["-r", ...COPIED.map((name) => `${root}${name}`), this.#dir],
    }).outputSync();
    if (success) return;
    this[Symbol.dispose]();
    throw new Error(`Cannot copy the source: ${new TextDecoder().decode(stderr)}`);
  }

  /** Runs `work` while the bug is planted in the copy. Throws a RangeError if the bug cannot be planted. */
  async with<T>(mutant: Mutant, work: () => Promise<T>): Promise<T> {
    const files = [...edited(mutant, `${this.#dir}/`)];
    const sound = files.map(([file]) => [file, Deno.readTextFileSync(`${this.#dir}/${file}`)] as const);
    const write = (texts: readonly (readonly [string, string])[]): void =>
      texts.forEach(([file, text]) => Deno.writeTextFileSync(`${this.#dir}/${file}`, text));
    write(files);
    try {
      return await work();
    } finally {
      write(sound);
    }
  }

  /** Runs Deno in the copy. */
  async deno(...args: readonly string[]): Promise<Ran> {
    const { stdout, stderr, code } = await new Deno.Command(Deno.execPath(), {
      args: [...args],
      cwd: this.#dir,
      env: { NO_COLOR: "1" },
    }).output();
    return { code, out: new TextDecoder().decode(stdout), err: new TextDecoder().decode(stderr) };
  }

  /** Plays seeds until the invariant that the bug names is violated, or any invariant if it names none. */
  async hunt(
    { service, invariant, way, isBlinded, hasBystander, hasFailovers }: Mutant & { readonly way?: "recover" },
    seeds: number,
    first = 1,
  ): Promise<Hunted> {
    const args = [
      first,
      seeds,
      service ?? "etcd",
      invariant ?? [],
      way ? "--lost" : [],
      isBlinded ? "--blind" : [],
      hasBystander ? "--bystander" : [],
      hasFailovers ? "--failovers" : [],
    ].flat().map(String);
    const { code, out, err } = await this.deno("run", "-A", "--no-check", "test/sim/hunt.ts", ...args);
    if (code !== 0) throw new Error(err);
    const found: Hunted = JSON.parse(out);
    return found;
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.#dir, { recursive: true });
  }
}
