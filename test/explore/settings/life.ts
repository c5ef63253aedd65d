/**
 * The events in the life of a cluster with drawn settings, and their usual order.
 *
 * @module
 */
import { Random } from "../../../src/sim/random.ts";
import { THREE } from "../../drivers/driver.ts";
import * as check from "../checks.ts";
import { events as faults } from "../events.ts";
import { Violation } from "../findings.ts";
import { endOf } from "../manager.ts";
import { init } from "../play.ts";
import type { Stage } from "../stage.ts";
import { eventually } from "../witness.ts";
import { give, leaderOf, outrunPeers, restartInTurn, serve, systemctl, valuesOn, wayOf } from "./by_hand.ts";
import { converge, judgedRefusal, namedIn, Refused, runsLikePeers, sparing } from "./judge.ts";
import { subjectOf } from "./subjects.ts";
import type { Life, Subject } from "./types.ts";

/** The free hosts have the set-up without the drawn settings. The last has not even that, where the service allows it. */
export const HOSTS = 6;

export class Living {
  /** The events that have ended well, or with a right refusal. */
  readonly played: string[] = [];
  /** The names of all settings with which the first member has started, including those of the set-up. */
  firstSettings: readonly string[] = [];
  readonly #subject: Subject;
  readonly #random: Random;
  readonly #free: string[];
  #stripped: string | undefined;
  /** The members that Quorate has made, and that have not led yet. */
  readonly #untried = new Set<string>();

  constructor(readonly stage: Stage, readonly life: Life) {
    this.#subject = subjectOf(life.service);
    this.#random = new Random(life.seed).fork();
    this.#free = stage.lab.hosts.map(({ name }) => name).slice(THREE.length);
  }

  /** Throws a `Violation` at the first check that fails. */
  async play(): Promise<void> {
    const { stage, life } = this;
    await this.#build();
    for (const name of ["adopt", ...life.events]) {
      stage.log(`=== ${name}`);
      stage.quietSince = Date.now();
      try {
        await (name === "adopt" ? this.#adopt() : EVENTS[name]?.(this));
      } catch (error) {
        if (!(error instanceof Refused)) throw error;
        stage.notes.add(`${name} was refused ${error.message}`);
      }
      await check.noWriteIsLost(stage, (await check.surveyed(stage)).keys());
      this.played.push(name);
      // A refused repair leaves a member down, which every later event would only report again.
      if (!stage.isAdopted || !await eventually(() => check.isHealthy(stage), stage.patience(5))) {
        return void stage.notes.add(`the life has ended after ${name}, because a member is down`);
      }
    }
    check.historyIsLinearizable(stage);
  }

  async #build(): Promise<void> {
    const { stage, life } = this;
    const early = life.given.filter(({ isLate }) => !isLate);
    const stored = early.filter((one) => wayOf(stage, one).isStored);
    const afterStart = early.filter((one) => wayOf(stage, one).isAfterStart);
    await give(stage, THREE, early.filter((one) => !stored.includes(one) && !afterStart.includes(one)));
    await stage.start();
    await give(stage, THREE, [...stored, ...afterStart]);
    if (afterStart.length > 0) await systemctl(stage, "restart", THREE);
    const strip = this.#subject.strip(life.setUp);
    if (strip !== undefined) {
      this.#stripped = this.#free.at(-1) ?? "";
      await stage.lab.must(this.#stripped, `${strip} && systemctl daemon-reload`);
    }
    await stage.lab.flush(...this.#free);
    if (!await serve(stage, THREE)) throw new Error("The members do not serve with the drawn settings");
    this.firstSettings = Object.keys(await this.#subject.running(stage.cluster, "n1"));
  }

  /** Adopts the cluster, and then gives it the late settings behind Quorate's back. */
  async #adopt(): Promise<void> {
    const { stage, life } = this;
    await sparing(stage, THREE, async () => {
      await init(stage, ["n1", "n1"]);
      if (this.#subject.restartsToChange?.(life.setUp)) stage.set(["options.allowPause", true]);
      await this.#converge();
    });
    const late = life.given.filter(({ isLate }) => isLate);
    await give(stage, THREE, late);
    // As the manual says, Quorate would revert the edit of a setting that the config has.
    for (const [name, value] of Object.entries(valuesOn(stage, "n1", late))) {
      const key = this.#subject.configKey?.(name);
      if (key !== undefined && stage.manager.get(key) !== undefined) stage.set([key, value]);
    }
    if (late.some((one) => !wayOf(stage, one).isStored)) await restartInTurn(stage);
    if (!await serve(stage, THREE)) throw new Error("The members do not serve with the late settings");
  }

  #converge(): Promise<void> {
    return converge(this.stage, this.life.given);
  }

  /** If Quorate cannot give the joiners a setting, the operator does that, as the refusal asks. */
  async #convergeWith(joiners: readonly string[]): Promise<void> {
    const { stage, life } = this;
    await this.#converge().catch(async (error) => {
      const hosts = joiners.filter((host) => host !== this.#stripped);
      if (!(error instanceof Refused) || hosts.length === 0) throw error;
      stage.notes.add(`an operator was needed ${error.message}`);
      const named = life.given.filter((one) => !wayOf(stage, one).isStored && namedIn(error.message, [one]));
      await give(stage, hosts, named);
      await this.#converge();
    });
  }

  /** The leader for half of the seeds, and otherwise any voter. */
  #victim(): string {
    const any = this.#random.pick(this.stage.witness.voters.toSorted()) ?? "";
    return this.#random.percent(50) ? leaderOf(this.stage) ?? any : any;
  }

  #others(host: string): readonly string[] {
    return this.stage.members().filter((member) => member !== host);
  }

  async #joined(hosts: readonly string[]): Promise<void> {
    for (const host of hosts) {
      this.#untried.add(host);
      await runsLikePeers(this.stage, host, this.life.given);
    }
  }

  /** Breaks one member with a fault of ../events.ts, and lets Quorate repair it. */
  async repair(fault: "stop" | "wipe"): Promise<void> {
    const { stage } = this;
    const host = this.#victim();
    stage.log(`the victim is ${host}`);
    await sparing(stage, this.#others(host), async () => {
      await stage.disturb(async () => await faults[fault]?.happen(stage, host));
      // No setting makes it harmful to start a member as its unit would.
      await converge(stage, fault === "stop" ? [] : this.life.given);
    });
    if (fault === "wipe") await this.#joined([host]);
  }

  /** Writes these members into the config, and takes the edit back if Quorate refuses it. */
  async #become(members: readonly string[]): Promise<void> {
    const { stage } = this;
    const joiners = members.filter((host) => !stage.members().includes(host));
    const staying = members.filter((host) => !joiners.includes(host));
    const keys = joiners.flatMap((host) => this.#subject.keysOfNode?.(host) ?? []);
    const takeBack = stage.edit(...stage.asMembers(members), ...keys);
    const isRestartPlanned = members.length === 1 &&
      this.life.given.some(({ candidate }) => candidate.restartsToShrink);
    await sparing(stage, staying, () => this.#convergeWith(joiners), isRestartPlanned).catch((error) => {
      if (error instanceof Refused) takeBack();
      throw error;
    });
    await this.#joined(joiners);
  }

  /** A host dies, and a free one takes its place. Then the former host boots again. */
  async replace(): Promise<void> {
    const { stage } = this;
    const host = this.#victim();
    stage.log(`the victim is ${host}`);
    await stage.disturb(async () => await faults["power-off"]?.happen(stage, host));
    const refusal = await this.#become([...this.#others(host), ...this.#free.splice(0, 1)]).catch((error) => {
      if (error instanceof Refused) return error;
      throw error;
    });
    await sparing(stage, this.#others(host), async () => {
      await stage.lab.boot(host);
      for (const fault of stage.faults) fault.isRemoved = true;
      stage.quietSince = Date.now();
      await this.#converge();
    });
    if (refusal !== undefined) throw refusal;
  }

  async maintain(): Promise<void> {
    const { stage } = this;
    const host = this.#victim();
    const since = Date.now();
    await sparing(stage, this.#others(host), async () => {
      const begun = await stage.quorate("maintain", host, "-o", "json");
      if (begun.code === 3) throw judgedRefusal(stage, endOf(begun).text, this.life.given, since);
      if (begun.code !== 0) throw new Violation("request", `maintain ${host}: ${endOf(begun).text}`);
      if (!await stage.witness.writesContinue(stage.patience(12))) {
        throw new Violation("quorum-cost", `writes have stopped while ${host} is in maintenance`);
      }
      const done = await stage.quorate("maintain", host, "--done", "-o", "json");
      if (done.code !== 0) throw new Violation("request", `maintain ${host} --done: ${endOf(done).text}`);
    });
  }

  /** Shrinks to one member, or to two if a setting forbids that. */
  async shrink(): Promise<void> {
    const survivor = this.#random.pick(this.stage.members().toSorted()) ?? "";
    await this.#become([survivor]).catch(async (error) => {
      if (error instanceof Refused) await this.#become(this.#others(survivor));
      throw error;
    });
  }

  /** Grows to three members, or by one. The host that has only the programs joins first. */
  async grow(): Promise<void> {
    const members = this.stage.members();
    await this.#become([...members, ...this.#free.splice(-Math.max(1, THREE.length - members.length))]);
  }

  /** Makes each new member the leader, which must then take writes and have all earlier ones. */
  async lead(): Promise<void> {
    const { stage } = this;
    const { elect = outrunPeers } = this.#subject;
    for (const host of stage.members().filter((member) => this.#untried.delete(member))) {
      const whileLeading = async (): Promise<void> => {
        const leads = async () => (await stage.witness.survey()).get(host)?.leads === true;
        if (!await eventually(leads, stage.patience(20))) stage.notes.add(`${host} has not won the election`);
        if (!await stage.witness.writesContinue(stage.patience(20))) {
          throw new Violation("quorum-cost", `writes have stopped since ${host} was to become the leader`);
        }
        await check.noWriteIsLost(stage, [host]);
      };
      await (leaderOf(stage) === host ? whileLeading() : elect(stage, host, whileLeading));
      if (!await serve(stage, stage.members())) {
        throw new Violation("no-convergence", `not all members serve after ${host} was made leader`);
      }
    }
  }

  async cutPower(): Promise<void> {
    const { stage, life } = this;
    const { lab } = stage;
    const hosts = lab.hosts.map(({ name }) => name);
    stage.fault({ hosts });
    await stage.disturb(async () => {
      // Such a service relies on the kernel to write its data, so the page cache is saved while all hosts stand still.
      if (life.given.some(({ candidate }) => candidate.givesUpDurability)) {
        await Promise.all(hosts.map((host) => lab.freeze(host)));
        await lab.flush(...hosts);
      }
      await lab.cutPower(...hosts);
      await Promise.all(hosts.map((host) => lab.boot(host)));
    });
    await stage.witness.writesContinue(stage.patience(30));
    await this.#converge();
  }
}

/** New members lead twice, because most of the first ones leave when the cluster shrinks. */
export const WHOLE_LIFE = "kill wipe replace maintain lead shrink grow lead power-cut".split(" ");

export const EVENTS: Readonly<Record<string, (living: Living) => Promise<void>>> = {
  "kill": (living) => living.repair("stop"),
  "wipe": (living) => living.repair("wipe"),
  "replace": (living) => living.replace(),
  "maintain": (living) => living.maintain(),
  "shrink": (living) => living.shrink(),
  "grow": (living) => living.grow(),
  "lead": (living) => living.lead(),
  "power-cut": (living) => living.cutPower(),
};
