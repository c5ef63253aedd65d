/**
 * The files of the simulated managers. They are real, because the manager's own code reads and writes them. Only the local locks
 * and the snapshots are simulated.
 *
 * @module
 */
import { cpSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import type { Memory } from "../../../src/model/facts/observation.ts";
import { StoredState } from "../../../src/sim/manager.ts";
import { servicePaths } from "../../../src/state/paths.ts";

export class StateDirs implements Disposable {
  readonly #folder = Deno.makeTempDirSync({ prefix: "quorate-bystander-" });
  readonly #states = new Map<string, StoredState>();

  /** The state directory of a manager, or a backup of one. */
  root(name: string): string {
    return `${this.#folder}/state-${name}`;
  }

  stateIn(dir: string): StoredState {
    return this.#states.getOrInsertComputed(dir, () => new StoredState());
  }

  /**
   * Writes the memory file. Unlike the real store, this is synchronous, so no simulated time can pass
   * meanwhile.
   */
  writeMemory(dir: string, service: string, memory: Memory): void {
    const path = servicePaths(dir, service).memory;
    Deno.mkdirSync(dirname(path), { recursive: true });
    Deno.writeTextFileSync(path, JSON.stringify(memory));
  }

  /** Replaces one state directory with a copy of another, including its snapshots. */
  copy(from: string, to: string): void {
    Deno.mkdirSync(this.root(from), { recursive: true });
    rmSync(this.root(to), { recursive: true, force: true });
    cpSync(this.root(from), this.root(to), { recursive: true });
    for (const [, state] of this.#statesOf(to)) state.stored = undefined;
    for (const [dir, { stored }] of this.#statesOf(from)) {
      this.stateIn(dir.replace(this.root(from), this.root(to))).stored = stored;
    }
  }

  /** A state directory may have a folder for each config. */
  #statesOf(name: string): readonly (readonly [string, StoredState])[] {
    return [...this.#states].filter(([dir]) => `${dir}/`.startsWith(`${this.root(name)}/`));
  }

  /** Lets only the configs with these names exist, as on one management host. Returns the path of the first. */
  placeConfigs(names: readonly string[]): string {
    const folder = `${this.#folder}/configs`;
    rmSync(folder, { recursive: true, force: true });
    Deno.mkdirSync(folder);
    for (const name of names) Deno.writeTextFileSync(`${folder}/${name}`, "");
    return `${folder}/${names[0]}`;
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.#folder, { recursive: true });
  }
}
