/**
 * An operator who replaces and recovers a service under a real application. After the installation, each address that the
 * application gets, and each command that repairs something, comes from Quorate's output.
 *
 * @module
 */
import assert from "node:assert/strict";
import { until } from "../../hosts/mod.ts";
import { editConfig, type Managed, mustExit, type Ran } from "../managed.ts";

export const FIRST: readonly string[] = ["n1", "n2", "n3"];
export const LAST: readonly string[] = ["n4", "n5", "n6"];
export const WAIT_MS = 180_000;

/** The service's real client. */
export interface Application {
  readonly hosts: readonly string[];
  /** The names by which Quorate must report the application's instances. */
  readonly names: readonly string[];
  /** The application's systemd unit, or a pattern for its units. */
  readonly unit: string;
  /** Tries once to store a value, and returns whether that was acknowledged. It may be repeated. */
  write(value: string): Promise<boolean>;
  /** Returns the stored values, one on each line, or undefined while the application does not serve. */
  read(): Promise<string | undefined>;
}

/** Undoes the wrapping of lines. */
export const unwrapped = (text: string): string => text.replaceAll(/\s+/g, " ");

/** The first group of the pattern, which the output must contain. */
export const found = (output: string, pattern: RegExp): string =>
  pattern.exec(output)?.[1] ?? assert.fail(`${pattern} is not in:\n${output}`);

export const newList = (output: string): string => found(output, /new\s+list:\s+`([^`]+)`/);

/** Removes `-c` and `--state` from an advised command, because the test supplies both itself. */
const withoutPaths = (line: string): string => line.replaceAll(/ (-c|--state) \S+/g, "");

export class Operator implements Disposable {
  readonly config: string;
  /** The values that the application has acknowledged. */
  readonly #written = new Set<string>();
  /**
   * The wrong output so far. A run takes minutes, so the test fails only at its end and then shows all wrong
   * output at once.
   */
  readonly #wrongOutput: string[] = [];

  constructor(
    readonly site: Managed,
    readonly application: Application,
    { nodes = [...FIRST, ...LAST], options = {} }: {
      readonly nodes?: readonly string[];
      readonly options?: object;
    } = {},
  ) {
    this.config = site.config(FIRST, { nodes, options, policy: { deadAfter: "1s" } });
  }

  /** Sets keys of the service in the config. */
  edit(keys: object): void {
    editConfig(this.config, (service) => Object.assign(service, keys));
  }

  /** Runs a command, and logs its output, so that a failed test shows what the operator has read. */
  async #run(line: string): Promise<Ran> {
    const [command = "", ...args] = line.split(" ");
    const ran = await this.site.quorate(this.config, command, ...args);
    console.log(`${new Date().toISOString()} quorate ${line}: exit ${ran.code}\n${ran.err}${ran.out}`);
    return ran;
  }

  /** Runs a command that must exit with this code, and returns its output. */
  async types(line: string, code = 0): Promise<string> {
    const { out, err } = mustExit(await this.#run(line), code, line);
    return err + out;
  }

  /** Changes `members:`, and returns the plan. */
  async plans(members: readonly string[]): Promise<string> {
    this.edit({ members });
    const { out, err } = await this.#run(`plan ${this.site.service}`);
    return err + out;
  }

  mustSay(output: string, pattern: RegExp): void {
    if (!pattern.test(unwrapped(output))) this.#wrongOutput.push(`${pattern} is not in:\n${output}`);
  }

  mustNotSay(output: string, pattern: RegExp): void {
    if (pattern.test(unwrapped(output))) this.#wrongOutput.push(`${pattern} is in:\n${output}`);
  }

  [Symbol.dispose](): void {
    assert.ok(this.#wrongOutput.length === 0, this.#wrongOutput.join("\n"));
  }

  /** Asserts that the output warns, for each instance, that its list has `listed`. */
  mustWarn(output: string, listed: "only one member" | "no member"): void {
    for (const name of this.application.names) {
      this.mustSay(output, new RegExp(`${RegExp.escape(name)}[^(;]* lists? ${listed}`));
    }
  }

  /** Replaces n1 and n2, and ignores the warning. Returns the plan that replaces n3, the last member that the application lists. */
  async replacesTwo(): Promise<string> {
    await this.types("apply");
    const table = found(await this.types("status -v"), /^ +CLIENT ([^]*)/m);
    for (const name of this.application.names) {
      this.mustSay(table, new RegExp(`${RegExp.escape(name)} connected`));
    }
    await this.#changesWithoutWarning(["n4", "n2", "n3"]);
    this.mustWarn(await this.plans(["n4", "n5", "n3"]), "only one member");
    this.mustWarn(await this.types("apply"), "only one member");
    await this.writes("two-replaced");
    const plan = await this.plans(LAST);
    this.mustSay(plan, /lists? no member.* restart each client that does not follow/);
    return plan;
  }

  async #changesWithoutWarning(members: readonly string[]): Promise<void> {
    this.mustNotSay(await this.plans(members) + await this.types("apply"), /new list/);
  }

  /** Asserts that `apply` refuses to remove n3, because of the endpoint list in this file. */
  async isRefusedBecauseOf(file: string): Promise<void> {
    const refusal = await this.types("apply", 3);
    assert.ok(refusal.includes("S31") && refusal.includes(file), refusal);
    await this.site.mustBe("n4", "n5", "n3");
  }

  /**
   * Runs the `--clients-updated` command that this output advises for clients whose list Quorate cannot read.
   */
  async confirmsUpdate(output: string): Promise<void> {
    const line = withoutPaths(found(output, /`quorate (apply[^`]* --clients-updated[^`]*)`/));
    this.mustNotSay(await this.types(line), /new list/);
  }

  async replacesLast(): Promise<void> {
    await this.#changesWithoutWarning(LAST);
    await this.site.mustBe(...LAST);
    await this.writes("all-replaced");
  }

  /** The followers lose their disks. The leader has every acknowledged write, so a recovery must lose none. Returns its host. */
  async losesMajority(): Promise<string> {
    const leader = await this.site.leader(LAST);
    await this.losesDisks(LAST.filter((host) => host !== leader));
    return leader;
  }

  async losesDisks(hosts: readonly string[]): Promise<void> {
    const { site } = this;
    await Promise.all(hosts.map(async (host) => {
      await site.lab.must(host, `systemctl stop ${site.unitOn(host)}`);
      await site.lab.wipe(host, site.dataOn(host));
    }));
  }

  /** Waits until `status` reports the outage, and stops a member if it says so. Returns the command line that it advises next. */
  async advised(command: "recover" | "restore"): Promise<string> {
    let screen = "";
    await until("the quorum is lost", async () => {
      screen = (await this.#run("status")).out;
      return screen.includes("not serving");
    }, WAIT_MS);
    const next = found(screen, /^Next ([^]*?)^Loses/m);
    const [, host, stop] = /Stop the service on (\w+) with `([^`]+)`/.exec(unwrapped(next)) ?? [];
    if (host !== undefined && stop !== undefined) {
      await this.site.lab.must(host, stop, { timeoutMs: WAIT_MS });
    }
    return withoutPaths(found(next, new RegExp(`quorate (${command} [^\`\n]+)`)));
  }

  /** Runs the command that `status` advises, and returns its output. */
  async follows(command: "recover" | "restore"): Promise<string> {
    return await this.types(`${await this.advised(command)} --yes-lose-writes`);
  }

  /** Like `until`, but a failure shows the application's log. */
  async awaits(what: string, holds: () => Promise<boolean>): Promise<void> {
    const { hosts, unit } = this.application;
    await until(what, holds, WAIT_MS).catch(async (error: Error) => {
      const logs = await this.site.lab.each(hosts, `journalctl -n 40 -u '${unit}'`);
      throw new Error([error.message, ...logs].join("\n\n"));
    });
  }

  async writes(value: string, write: Application["write"] = this.application.write): Promise<void> {
    await this.awaits(`the application stores ${value}`, () => write(value));
    this.#written.add(value);
  }

  /** A restore is expected to lose this value. */
  givesUp(value: string): void {
    this.#written.delete(value);
  }

  /** Restarts one instance after the other. After each, the application must accept a value. */
  async restarts(value: string): Promise<void> {
    const { lab } = this.site;
    const { hosts, unit } = this.application;
    for (const host of hosts) {
      const invocation = () => lab.must(host, `systemctl show -p InvocationID '${unit}'`);
      const before = await invocation();
      await lab.must(host, `systemctl restart '${unit}'`, { timeoutMs: WAIT_MS });
      assert.notEqual(await invocation(), before);
      await this.writes(`${value}-${host}`);
    }
  }

  /** After a restart, the application must have exactly the acknowledged values, and Quorate must report no trouble. */
  async restartsAndReads(value: string): Promise<void> {
    await this.restarts(value);
    await this.awaits("the application returns its values", async () => {
      const values = await this.application.read();
      if (values === undefined) return false;
      assert.deepEqual(new Set(values.trim().split("\n")), this.#written);
      return true;
    });
    await this.types("apply");
    this.mustNotSay(await this.types("status --check"), /new list|not reconnected|unstable/);
  }
}
