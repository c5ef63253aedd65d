/**
 * Writes keys and reads them back, with two commands of the author. It is the only check of the data that does not rely on
 * the plugin.
 *
 * @module
 */
import { sh } from "../../playbook/dsl/command.ts";
import { HostFailure, onEach, type TestHost } from "./test_host.ts";

/** Shell commands that run on the host of a member, with `$key` and `$address`. */
interface ClientCommands {
  /** Succeeds if the service has acknowledged the write. */
  readonly write: string;
  /** Prints the key if the service has it. */
  readonly read: string;
}

/** This many keys can be read within the time limit of one command. */
const KEYS_PER_READ = 40;

export class WritingClient {
  /** The acknowledged keys of the present cluster. */
  keys: readonly string[] = [];
  /** Why the newest write has failed. */
  error: string | undefined;
  /** The hosts that write in the background. */
  #writers: readonly TestHost[] = [];

  constructor(readonly commands: ClientCommands) {}

  /** Returns the new key if the write was acknowledged. */
  async write(host: TestHost): Promise<string | undefined> {
    const key = newKey();
    try {
      await host.change("write", sh`client_run ${this.commands.write} ${host.node.address} ${key}`);
    } catch (error) {
      if (!(error instanceof HostFailure)) throw error;
      this.error = `--write failed on ${error.message}`;
      return undefined;
    }
    this.error = undefined;
    this.keys = [...this.keys, key];
    return key;
  }

  /** Each of these hosts writes through its own member, until `stopWriting`. */
  async startWriting(hosts: readonly TestHost[]): Promise<void> {
    this.#writers = hosts;
    await onEach(
      hosts,
      (host) =>
        host.change("start-client", sh`client_start ${this.commands.write} ${host.node.address} ${newKey()}`),
    );
  }

  /** Returns the keys that were acknowledged in the background. */
  async stopWriting(): Promise<readonly string[]> {
    const keys = await onEach(this.#writers, async (host) => {
      await host.change("stop-client", sh`client_stop`);
      const answer = await host.ask(sh`cat /var/lib/quorate/.check/keys`);
      if (answer?.code !== 0) {
        throw new HostFailure(host.name, "cannot read the keys that --write has written");
      }
      return answer.out.split("\n").filter((key) => key !== "");
    });
    this.#writers = [];
    return keys.flat();
  }

  /** Forgets the keys and the writers. Restoring the hosts stops the writers themselves. */
  reset(): void {
    this.keys = [];
    this.#writers = [];
  }

  /** The first of the keys that the member on this host does not return. */
  async firstMissing(host: TestHost, keys: readonly string[]): Promise<string | undefined> {
    for (let from = 0; from < keys.length; from += KEYS_PER_READ) {
      const part = keys.slice(from, from + KEYS_PER_READ);
      const answer = await host.ask(
        sh`client_first_missing ${this.commands.read} ${host.node.address} ${newKey()} ${part}`,
      );
      if (answer?.code === 3) {
        throw new HostFailure(
          host.name,
          "--read prints a key that was never written, so it cannot show that a write is lost",
        );
      }
      if (answer?.code !== 0) throw new HostFailure(host.name, "--read gave no answer");
      if (answer.out.trim() !== "") return answer.out.trim();
    }
    return undefined;
  }
}

const newKey = (): string => `check${crypto.randomUUID().slice(0, 8)}`;
