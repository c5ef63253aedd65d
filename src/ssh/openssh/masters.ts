/**
 * Where the processes of the system's `ssh` find their sockets, settings and passphrases.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import type { Life } from "../client.ts";
import type { Place } from "./arguments.ts";
import { newTag } from "../session/login_shell_and_sudo.ts";
import type { Warden } from "../kill_children.ts";

/** What the connections of a fleet are made with. */
export class Masters {
  readonly #name = `quorate-${newTag().slice(0, 12)}`;
  #count = 0;

  /** `home`: where the user's own `.ssh` is. */
  constructor(readonly life: Life, readonly warden: Warden, readonly home: string) {}

  /** A place for one more connection. */
  async place(): Promise<Place> {
    const name = `${await this.#folder()}/${++this.#count}`;
    return { socket: name, config: `${name}.conf` };
  }

  /** What has `ssh` ask for a passphrase, by a program that knows it. */
  async passphrase(phrase: string, { socket }: Place): Promise<Readonly<Record<string, string>>> {
    const askpass = `${socket}.askpass`;
    await Deno.writeTextFile(askpass, '#!/bin/sh\nprintf "%s\\n" "$QUORATE_SSH_PASSPHRASE"\n', {
      mode: 0o700,
    });
    return {
      QUORATE_SSH_PASSPHRASE: phrase,
      SSH_ASKPASS: askpass,
      SSH_ASKPASS_REQUIRE: "force",
      DISPLAY: "none", // before OpenSSH 8.4 this was needed in its place
    };
  }

  /**
   * The folder, which is made again if it is gone: a user's runtime folder goes when the user logs out. The name of a socket
   * has 107 bytes at most, and `ssh` adds 17 for a while.
   */
  async #folder(): Promise<string> {
    const runtime = Deno.env.get("XDG_RUNTIME_DIR") ?? "";
    const parents = runtime.startsWith("/") && Buffer.byteLength(runtime) < 50 ? [runtime, "/tmp"] : ["/tmp"];
    for (const parent of parents) {
      const folder = `${parent}/${this.#name}`;
      await this.warden.remove(folder); // before it is there: the manager may be killed at any time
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
