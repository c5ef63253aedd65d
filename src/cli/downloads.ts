/**
 * The folder for the file that `restore` downloads. That file is not encrypted, so it is deleted when the command ends.
 *
 * @module
 */
import { rmSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { reasonOf } from "../state/state_error.ts";
import { EXIT, Exit } from "./cli.ts";

const PREFIX = "download-";

export class Downloads implements Disposable {
  readonly #cleanup = new DisposableStack();
  /** A second interrupt exits the process, which skips all disposal. */
  readonly #onExit = (): void => this.#cleanup.dispose();

  /** `root` is the manager's state directory. */
  constructor(readonly root: string) {}

  /**
   * Creates a private folder for a file of this size. It is in `backupDir` only if the state directory has no room,
   * because `backupDir` may be production's.
   */
  folderFor(bytes: number, backupDir: string | undefined): string {
    try {
      Deno.mkdirSync(this.root, { recursive: true, mode: 0o700 });
      const { bavail, bsize } = statfsSync(this.root);
      return this.#folderIn(bavail * bsize > bytes * 1.1 ? this.root : backupDir ?? this.root);
    } catch (error) {
      throw new Exit(EXIT.failed, `the snapshot cannot be downloaded to this machine: ${reasonOf(error)}`);
    }
  }

  #folderIn(parent: string): string {
    Deno.mkdirSync(parent, { recursive: true, mode: 0o700 });
    removeAbandoned(parent);
    const folder = Deno.makeTempDirSync({ dir: parent, prefix: PREFIX });
    this.#cleanup.use(Deno.openSync(folder)).tryLockSync(false);
    this.#cleanup.defer(() => rmSync(folder, { recursive: true, force: true }));
    addEventListener("unload", this.#onExit);
    return folder;
  }

  [Symbol.dispose](): void {
    removeEventListener("unload", this.#onExit);
    this.#cleanup.dispose();
  }
}

/** Deletes what a killed `restore` has left. A running one holds a lock on its folder. */
function removeAbandoned(parent: string): void {
  for (const { name, isDirectory } of Deno.readDirSync(parent)) {
    if (!isDirectory || !new RegExp(`^${PREFIX}[0-9a-f]+$`).test(name)) continue;
    using folder = Deno.openSync(join(parent, name));
    if (folder.tryLockSync(true)) rmSync(join(parent, name), { recursive: true, force: true });
  }
}
