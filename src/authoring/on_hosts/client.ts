/**
 * Writes keys and reads them back, with two commands of the author. It is the only judge of the data that does not rely on the plugin.
 *
 * @module
 */
import { type Command, sh } from "../../playbook/dsl/command.ts";
import { HostFailure, type TestHost } from "./test_host.ts";

/** Shell commands that run on the host of a member, with `$key` and `$address`. */
interface ClientCommands {
  /** Succeeds if the service has acknowledged the write. */
  readonly write: string;
  /** Prints the key if the service has it. */
  readonly read: string;
}

export class Client {
  /** The acknowledged keys of the present cluster. */
  keys: readonly string[] = [];
  /** Why the newest write has failed. */
  error: string | undefined;

  constructor(readonly commands: ClientCommands) {}

  /** Returns the new key if the write was acknowledged. */
  async write(host: TestHost): Promise<string | undefined> {
    const key = newKey();
    try {
      await host.change("write", withKey(this.commands.write, key, host));
    } catch (error) {
      if (!(error instanceof HostFailure)) throw error;
      this.error = `--write failed on ${error.message}`;
      return undefined;
    }
    this.error = undefined;
    this.keys = [...this.keys, key];
    return key;
  }

  /** Those of the keys that the member on this host does not return. */
  async missing(host: TestHost, keys: readonly string[]): Promise<readonly string[]> {
    const neverWritten = newKey();
    const answers = new Map<string, string>();
    const missing: string[] = [];
    for (const key of [neverWritten, ...keys]) {
      // A command that lists all keys needs to run only once.
      if (answers.values().some((output) => output.includes(key))) continue;
      const answer = await host.ask(withKey(this.commands.read, key, host));
      if (answer === undefined) throw new HostFailure(host.name, "--read gave no answer");
      answers.set(key, answer.code === 0 ? answer.out : "");
      if (!answers.get(key)?.includes(key)) missing.push(key);
    }
    if (missing.shift() !== neverWritten) {
      throw new HostFailure(
        host.name,
        "--read prints a key that was never written, so it cannot show that a write is lost",
      );
    }
    return missing;
  }
}

const newKey = (): string => `check${crypto.randomUUID().slice(0, 8)}`;

const withKey = (command: string, key: string, { node }: TestHost): Command =>
  sh`timeout -k 1 10 env ${`key=${key}`} ${`address=${node.address}`} sh -c ${command}`;
