/**
 * Helpers for adoption tests: a cluster that was built by hand, and an operator who adopts it as
 * the README describes.
 *
 * @module
 */
import assert from "node:assert/strict";
import { parse } from "yaml";
import type { Lab } from "../hosts/mod.ts";
import { ADOPTION_COMMANDS } from "../docs.ts";
import { mustExit, type Ran, runTool, THREE, writeSshConfig } from "./managed.ts";

export { THREE };

/** The expected result of the first plan, and the arguments for the adoption. */
export interface Adoption {
  /** The effects of the plan's steps. @default three latches */
  readonly effects?: readonly string[];
  /**
   * Matches the lines of `traces` that the first `apply` may change. @default the files in Quorate's own
   * folder
   */
  readonly written?: RegExp;
  /** Additional arguments that the operator passes. */
  readonly more?: readonly string[];
}

/** A cluster on the first three of five hosts, and the operator who adopts it. */
export abstract class Theirs implements AsyncDisposable {
  /** The name of the plugin, which is also the name of the service in the config. */
  abstract readonly plugin: string;

  /** `addressOf`: how the members know a host, if not by its address in the lab. */
  constructor(readonly lab: Lab, readonly addressOf?: (lab: Lab, host: string) => string) {
    writeSshConfig(lab);
  }

  address(host: string): string {
    return this.addressOf?.(this.lab, host) ?? this.lab.address(host);
  }
  get config(): string {
    return `${this.lab.dir}/quorate.yaml`;
  }

  quorate(...args: readonly string[]): Promise<Ran> {
    return runTool(this.lab, args, this.lab.dir);
  }

  /**
   * Runs a Quorate command that must exit with this code. `line` is split at its spaces, and `more` is not.
   */
  async exits(code: number, line: string, ...more: readonly string[]): Promise<Ran> {
    return mustExit(await this.quorate(...line.split(" "), ...more), code, line);
  }

  /** Runs a command line from the README in the folder of the config. */
  type(line: string, ...more: readonly string[]): Promise<Ran> {
    const [program, ...args] = line.split(" ");
    assert.equal(program, "quorate", line);
    return this.quorate(...args, ...more);
  }

  /**
   * Runs `apply` repeatedly, as the timer does. The next run finishes what a run has left at its deadline, or
   * has not seen on a slow host.
   */
  async apply(): Promise<Ran> {
    const once = () => this.quorate("apply", "-v", "-c", this.config);
    const goesOn = ({ code, err }: Ran) =>
      code === 5 || (code === 3 && /^ {2}fix +the next run continues/m.test(err));
    let ran = await once();
    for (let more = 0; goesOn(ran) && more < 5; more++) ran = await once();
    return mustExit(ran, 0, "apply");
  }

  /** Edits `members:` as the operator would, and adds any new hosts under `nodes:`. */
  async edit(...members: readonly string[]): Promise<void> {
    const text = await Deno.readTextFile(this.config);
    const known = Object.keys(parse(text).nodes);
    const fresh = members.filter((m) => !known.includes(m)).map((m) =>
      `  ${m}: { host: ${this.address(m)} }\n`
    );
    const shrink = members.length < 3 ? `, minMembers: ${members.length}` : "";
    await Deno.writeTextFile(
      this.config,
      text.replace("\nservices:", `${fresh.join("")}\nservices:`)
        .replace(/members: \[.*\]/, `members: [${members.join(", ")}]`)
        .replace(
          new RegExp(`(\\n {2}${this.plugin}:\\n)`),
          /^ +readOnly:/m.test(text) ? "$1" : `$1    policy: { stabilize: 0s, deadline: 2m${shrink} }\n`,
        ).replace(/(policy: .*\n)\s+policy: .*\n/, "$1"),
    );
  }

  /**
   * Asserts that exactly these hosts have a started voter, that each serves, and that the initial data is
   * still there.
   */
  abstract mustBe(...hosts: readonly string[]): Promise<void>;

  /** Shell text that prints the start time of each process of the service, and every file except its data. */
  protected abstract readonly trace: string;
  /** Returns the member list, as this host reports it. */
  protected abstract members(host: string): Promise<string>;

  /** Returns the state of the hosts that an adoption must not change. */
  async traces(hosts: readonly string[]): Promise<string> {
    const said = await this.lab.each(hosts, this.trace);
    return `${said.join("\n")}\n` + await this.members(hosts[0] ?? "");
  }

  /** Adopts the cluster, starting from the name of one host. */
  async adopted(
    { effects = ["latches", "latches", "latches"], written = /^\/var\/lib\/quorate\/.*\n/gm, more = [] }:
      Adoption = {},
  ): Promise<string> {
    const before = await this.traces(THREE);
    const [init, plan, apply] = ADOPTION_COMMANDS;
    const made = await this.type(init, ...more);
    assert.equal(made.code, 0, made.err);
    assert.match(made.err, /the first `quorate apply` would only record the identity of n\d, n\d, n\d\b/);
    assert.equal(await this.traces(THREE), before, "init leaves nothing behind");

    const planned = JSON.parse((await this.type(plan, "-o", "json")).out);
    const [{ changes, refusals }] = planned.services;
    assert.deepEqual(refusals, []);
    // The last change repeats the steps for the other latches.
    const steps: readonly { id: string; effect: string }[] = changes.flatMap((c: { steps: [] }) => c.steps);
    assert.deepEqual([...new Map(steps.map(({ id, effect }) => [id, effect])).values()], effects);

    const applied = await this.type(apply, "-v");
    assert.equal(applied.code, 0, applied.err);
    assert.doesNotMatch(applied.err, /restart|register|\bremove(?! the temporary files)/i);
    assert.equal(
      (await this.traces(THREE)).replace(written, "").replace(/^\S+\/zz-quorate-guard\.conf .*\n/gm, ""),
      before.replace(written, ""),
      "apply leaves latches, their guards, and nothing else",
    );
    const again = await this.type(apply);
    assert.deepEqual(again, { code: 0, out: "", err: "" });
    return made.err;
  }

  /**
   * Changes the members as in any other cluster: grows to four, replaces the first host with the fifth, and
   * shrinks to three.
   */
  async lives(): Promise<void> {
    await this.becomes("n1", "n2", "n3", "n4");
    await this.becomes("n5", "n2", "n3", "n4");
    await this.becomes("n5", "n3", "n4");
  }

  /** Sets these members in the config, and runs `apply` until the cluster matches. */
  async becomes(...members: readonly string[]): Promise<void> {
    await this.edit(...members);
    await this.apply();
    await this.mustBe(...members);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.lab.down();
  }
}
