/**
 * What tests of adoption share: a cluster that was built by hand, and the person who takes it over as docs/adopt.md says.
 *
 * @module
 */
import assert from "node:assert/strict";
import { parse } from "yaml";
import type { Lab } from "../../lab/mod.ts";
import { shellOf } from "../docs.ts";
import { mustExit, type Ran, runTool, THREE, writeSshConfig } from "./managed.ts";

const PAGE = shellOf(await Deno.readTextFile(new URL("../../docs/adopt.md", import.meta.url))).flatMap((s) =>
  s.text.trim().split("\n")
);

export { THREE };

/** What a first plan does, and what is typed for it. */
export interface Adoption {
  /** Of the plan's steps. @default three latches */
  readonly effects?: readonly string[];
  /** Lines of traces that the first apply may change. @default what Quorate keeps in its own folder */
  readonly written?: RegExp;
  /** What the person types besides. */
  readonly more?: readonly string[];
}

/** A cluster on the first three of five hosts, and the person who adopts it. */
export abstract class Theirs implements AsyncDisposable {
  /** The plugin, after which the service in the config is called. */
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

  /** The same for a command that must exit with this code. `line` is split at its spaces, and `more` is not. */
  async exits(code: number, line: string, ...more: readonly string[]): Promise<Ran> {
    return mustExit(await this.quorate(...line.split(" "), ...more), code, line);
  }

  /** A line of docs/adopt.md, typed in the folder where the config is. */
  type(line: string, ...more: readonly string[]): Promise<Ran> {
    const [program, ...args] = line.split(" ");
    assert.equal(program, "quorate", line);
    return this.quorate(...args, ...more);
  }

  /** As the timer does: what a run has not finished by its deadline, or not seen yet on a slow host, the next one does. */
  async apply(): Promise<Ran> {
    const once = () => this.quorate("apply", "-v", "-c", this.config);
    const goesOn = ({ code, err }: Ran) =>
      code === 5 || (code === 3 && /^ {2}fix +the next run continues/m.test(err));
    let ran = await once();
    for (let more = 0; goesOn(ran) && more < 5; more++) ran = await once();
    return mustExit(ran, 0, "apply");
  }

  /** The person edits `members:`, adding what the config does not know yet under `nodes:`. */
  async edit(...members: readonly string[]): Promise<void> {
    const text = await Deno.readTextFile(this.config);
    const known = Object.keys(parse(text).nodes);
    const fresh = members.filter((m) => !known.includes(m)).map((m) =>
      `  ${m}: { host: ${this.address(m)} }\n`
    );
    await Deno.writeTextFile(
      this.config,
      text.replace("\nservices:", `${fresh.join("")}\nservices:`)
        .replace(/members: \[.*\]/, `members: [${members.join(", ")}]`)
        .replace(
          new RegExp(`(\\n {2}${this.plugin}:\\n)`),
          /^ +readOnly:/m.test(text) ? "$1" : "$1    policy: { stabilize: 0s, deadline: 2m }\n",
        ).replace(/(policy: .*\n)\s+policy: .*\n/, "$1"),
    );
  }

  /** Exactly these hosts hold a started voter, each serves, and what was written before all this is there. */
  abstract mustBe(...hosts: readonly string[]): Promise<void>;

  /** Shell text: when each process started, and every file but its own data. */
  protected abstract readonly trace: string;
  /** Who the members are. */
  protected abstract members(host: string): Promise<string>;

  /** What an adoption leaves alone. */
  async traces(hosts: readonly string[]): Promise<string> {
    const said = await this.lab.each(hosts, this.trace);
    return `${said.join("\n")}\n` + await this.members(hosts[0] ?? "");
  }

  /** The adoption itself, from one host's name. */
  async adopted(
    { effects = ["latches", "latches", "latches"], written = /^\/var\/lib\/quorate\/.*\n/gm, more = [] }:
      Adoption = {},
  ): Promise<string> {
    const before = await this.traces(THREE);
    const [init = "", plan = "", apply = "", ...rest] = PAGE;
    assert.deepEqual(rest, [], "every line of the page is typed here");
    const made = await this.type(init, ...more);
    assert.equal(made.code, 0, made.err);
    assert.match(made.err, /the first `quorate apply` would only record the identity of n\d, n\d, n\d\b/);
    assert.equal(await this.traces(THREE), before, "init leaves nothing behind");

    const planned = JSON.parse((await this.type(plan, "-o", "json")).out);
    const [{ changes, refusals }] = planned.services;
    assert.deepEqual(refusals, []);
    assert.deepEqual(
      changes.flatMap((c: { steps: { effect: string }[] }) => c.steps.map((s) => s.effect)),
      effects,
    );

    const applied = await this.type(apply, "-v");
    assert.equal(applied.code, 0, applied.err);
    assert.doesNotMatch(applied.err, /restart|register|remove/i);
    assert.equal(
      (await this.traces(THREE)).replace(written, "").replace(/^\S+\/zz-quorate-guard\.conf .*\n/gm, ""),
      before.replace(written, ""),
      "apply leaves latches, their guards, and nothing else",
    );
    const again = await this.type(apply);
    assert.deepEqual(again, { code: 0, out: "", err: "" });
    return made.err;
  }

  /** As any other cluster: four members, then the first host gives way to the fifth, then three. */
  async lives(): Promise<void> {
    await this.becomes("n1", "n2", "n3", "n4");
    await this.becomes("n5", "n2", "n3", "n4");
    await this.becomes("n5", "n3", "n4");
  }

  /** The config gets these members, and `apply` makes them the cluster. */
  async becomes(...members: readonly string[]): Promise<void> {
    await this.edit(...members);
    await this.apply();
    await this.mustBe(...members);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.lab.down();
  }
}
