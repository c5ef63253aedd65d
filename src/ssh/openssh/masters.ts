/**
 * Creates the folder for the control sockets, options files and askpass programs of the system's `ssh`.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import type { ConnectionLifetime } from "../client.ts";
import type { MasterFiles } from "./arguments.ts";
import { newTag } from "../session/login_shell_and_sudo.ts";
import type { Warden } from "../kill_children.ts";

/** What all master processes of a fleet share. */
export class Masters {
  readonly #name = `quorate-${newTag().slice(0, 12)}`;
  #count = 0;

  /** `home`: the directory that contains the user's `.ssh`. */
  constructor(readonly life: ConnectionLifetime, readonly warden: Warden, readonly home: string) {}

  /** The paths for a new connection. */
  async place(): Promise<MasterFiles> {
    const name = `${await this.#folder()}/${++this.#count}`;
    return { socket: name, config: `${name}.conf` };
  }

  /** Writes an askpass program, and returns the variables that make `ssh` use it. */
  async passphrase(phrase: string, { socket }: MasterFiles): Promise<Readonly<Record<string, string>>> {
    const askpass = `${socket}.askpass`;
    await Deno.writeTextFile(askpass, '#!/bin/sh\nprintf "%s\\n" "$QUORATE_SSH_PASSPHRASE"\n', {
      mode: 0o700,
    });
    return {
      QUORATE_SSH_PASSPHRASE: phrase,
      SSH_ASKPASS: askpass,
      SSH_ASKPASS_REQUIRE: "force",
      DISPLAY: "none", // OpenSSH before 8.4 needs this instead of SSH_ASKPASS_REQUIRE
    };
  }

  /**
   * Creates the folder if it is missing, since a user's runtime directory is removed at logout. A socket path has at most 107
   * bytes, and `ssh` temporarily appends 17.
   */
  async #folder(): Promise<string> {
    const runtime = Deno.env.get("XDG_RUNTIME_DIR") ?? "";
    const parents = runtime.startsWith("/") && Buffer.byteLength(runtime) < 50 ? [runtime, "/tmp"] : ["/tmp"];
    for (const parent of parents) {
      const folder = `${parent}/${this.#name}`;
      await this.warden.remove(folder); // registered first, because the manager may be killed at any time
      try {
        await Deno.mkdir(folder, { mode: 0o700 });
        return folder;
      } catch (thrown) {
        if (thrown instanceof Deno.errors.AlreadyExists) return folder;
        if (parent === parents.at(-1)) throw thrown;
      }
    }
    throw new Error("there is no folder for sockets");
  }
}
