/**
 * The scene of one scenario: its hosts, its faults, its client and its manager.
 *
 * @module
 */
import type { Lab } from "../hosts/mod.ts";
import { Violation } from "./findings.ts";
import { endOf, Manager, type RunEnd } from "./manager.ts";
import { noWaitIsBlind, runsMakeProgress } from "./progress.ts";
import type { Program } from "./program.ts";
import type { Cluster, Fault, Ran, Role, Scenario, Scene, SecondCluster, Setting } from "./types.ts";
import { eventually, Witness } from "./witness.ts";

interface Tracked extends Fault {
  /** When it began, and after its removal when it ended. */
  at: number;
  isInjecting: boolean;
  isRemoved: boolean;
}

/** Less than two runs that last until the `policy.deadline` of a scenario. */
const NO_PROGRESS_S = 150;
/** A run must have reported a lost quorum by then, whatever it waits for. */
const BLIND_S = 30;

const names = (value: unknown): readonly string[] => Array.isArray(value) ? value.map(String) : [];

export class Stage implements Scene {
  readonly lab: Lab;
  readonly manager: Manager;
  readonly faults: Tracked[] = [];
  /** Functions that take back the edits that the operator wants. */
  readonly wishes: (() => void)[] = [];
  /** What is worth knowing about a scenario, even if it passes. */
  readonly notes = new Set<string>();
  /** Since this time, the scenario has not broken or healed anything. Infinity while it does. */
  quietSince = 0;
  /** `init` has written the config. */
  isAdopted = false;
  bystander: SecondCluster | undefined;
  /** How many events are in progress. */
  #disturbing = 0;
  /** The event that overlaps with a run. */
  #beside: Promise<unknown> | undefined;
  #roles: readonly string[] = [];
  #witness: Witness | undefined;

  constructor(
    readonly scenario: Scenario,
    readonly cluster: Cluster,
    readonly managed: boolean,
    program: Program,
    readonly log: (line: string) => void,
  ) {
    this.lab = cluster.lab;
    this.manager = new Manager(this.lab, program, cluster.name, log);
  }

  /** Starts the first members and the writing client. */
  async start(): Promise<void> {
    const { cluster } = this;
    await cluster.start();
    this.#witness = new Witness(cluster, await cluster.writer(250), (host) => this.isDown(host), this.log);
  }

  get witness(): Witness {
    if (this.#witness === undefined) throw new Error("The writing client has not started");
    return this.#witness;
  }

  /** So many seconds for a fast service, in milliseconds for this one. */
  patience(seconds: number): number {
    return seconds * 1000 * this.cluster.slowness;
  }

  castRoles(leader: string): void {
    this.#roles = [leader, ...["n1", "n2", "n3"].filter((host) => host !== leader)];
    this.log(`leader, follower, other: ${this.#roles.join(", ")}`);
  }
  host(role: Role): string {
    return this.#roles[["leader", "follower", "other"].indexOf(role)] ?? "";
  }

  members(): readonly string[] {
    return this.isAdopted ? names(this.manager.get("members")) : ["n1", "n2", "n3"];
  }
  spares(): readonly string[] {
    return this.isAdopted ? names(this.manager.get("spares")) : [];
  }
  asMembers(hosts: readonly string[]): readonly Setting[] {
    const spares = this.spares().filter((host) => !hosts.includes(host));
    const unknown = hosts.filter((host) => this.manager.get(["nodes", host]) === undefined);
    return [
      ...unknown.map((host): Setting => [["nodes", host], { host: this.cluster.address(host) }]),
      ["members", hosts],
      ...hosts.length < 3 ? [["policy.minMembers", hosts.length] as const] : [],
      ...spares.length === this.spares().length
        ? []
        : [["spares", spares.length > 0 ? spares : undefined] as const],
    ];
  }

  isDown(host: string): boolean {
    return this.faults.some((f) => f.hostsDown && !f.isRemoved && f.hosts.includes(host));
  }
  /** It is down, and never comes back. */
  isGone(host: string): boolean {
    return this.faults.some((f) => f.hostsDown && f.remove === undefined && f.hosts.includes(host));
  }
  /** A fault is on the host, or its member has not served since one. The fourth host has no member at first. */
  isHurt(host: string): boolean {
    const hasMember = () => host !== "n4" || this.witness.voters.includes(host);
    return this.faults.some((fault) =>
      fault.hosts.includes(host) &&
      (fault.remove !== undefined && !fault.isRemoved ||
        hasMember() && !this.witness.hasServedSince(host, fault.at))
    );
  }

  fault(fault: Fault): void {
    this.faults.push({ ...fault, at: Date.now(), isInjecting: true, isRemoved: false });
    if (!fault.byQuorate && fault.hosts.length > 0) this.quietSince = Infinity;
  }

  /** Runs something that may register faults. */
  async disturb(work: () => Promise<void>): Promise<void> {
    const before = this.faults.length;
    this.#disturbing++;
    try {
      await work();
    } finally {
      if (--this.#disturbing === 0 && this.quietSince === Infinity) this.quietSince = Date.now();
      for (const fault of this.faults.slice(before).filter((f) => f.isInjecting)) {
        fault.isInjecting = false;
        fault.at = Date.now();
        if (fault.losesData) this.witness.dataWasLost(fault.hosts);
      }
    }
  }

  /** Runs an event while Quorate is at work. `settled` waits for it. */
  beside(event: () => Promise<void>): Promise<void> {
    const running = event();
    this.#beside = running.catch(() => {});
    return running;
  }
  /** No check may ask the hosts while an event changes them. */
  async settled(): Promise<void> {
    await this.#beside;
  }

  writesContinue(): Promise<boolean> {
    return this.witness.writesContinue(this.patience(10));
  }
  acceptLoss(sinceMs: number): void {
    this.witness.excuse(sinceMs);
  }

  quorate(...args: readonly string[]): Promise<Ran> {
    return this.manager.run(...args);
  }
  async runOnce(): Promise<RunEnd> {
    const end = await this.manager.runOnce();
    await this.settled();
    const events = this.manager.events();
    noWaitIsBlind(events, this.witness.writes(), this.patience(BLIND_S));
    runsMakeProgress(events, this.patience(NO_PROGRESS_S));
    return end;
  }
  unwatched<T>(work: () => Promise<T>): Promise<T> {
    return this.manager.suspended(work);
  }
  killManager(): void {
    this.manager.killAt(this.scenario.step ?? 1);
  }

  async request(...args: readonly string[]): Promise<Ran> {
    const served = args[0] === "restart" ? [...(await this.witness.survey()).keys()] : [];
    const began = Date.now();
    const before = this.faults.length;
    const ran = await this.quorate(...args, "-o", "json");
    const text = `${args.join(" ")}: ${endOf(ran).text}`;
    const isUndisturbed = this.faults.length === 0 || args[0] === "restore" && this.faults.length === 1;
    if (isUndisturbed && ran.code === 1) throw new Violation("request", `without any fault, ${text}`);
    if (isUndisturbed && ![0, 5, 137].includes(ran.code)) this.notes.add(`without any fault, ${text}`);
    // Without the request, a member that cannot start again would have kept running.
    const wasRestarted = (host: string) =>
      this.manager.events().some((e) =>
        e.event === "stepStarted" && e.step.id === `restart:${host}` && Date.parse(e.time) >= began
      );
    // A monitor stops itself on a nearly full disk, and an expiring certificate ends the service with or without a restart.
    const failsAnyway = (host: string) =>
      this.faults.some((fault) =>
        fault.hosts.includes(host) && !fault.isRemoved &&
        (fault.mayStop && !wasRestarted(host) || (fault.strikesAt ?? Infinity) < Date.now())
      );
    let lost: readonly string[] = [];
    const areBack = async () => {
      const survey = await this.witness.survey();
      return (lost = served.filter((host) => !survey.has(host) && !failsAnyway(host))).length === 0;
    };
    // A fault that overlaps with the request may have cost the quorum.
    const isToBlame = served.length > 0 && ran.code !== 137 && this.faults.length === before;
    if (isToBlame && !await eventually(areBack, this.patience(15))) {
      throw new Violation(
        "request",
        `${lost.join(", ")} served before the request, and not after it: ${text}`,
      );
    }
    return ran;
  }

  set(...settings: readonly Setting[]): void {
    if (this.managed) this.manager.set(...settings);
  }
  edit(...settings: readonly Setting[]): () => void {
    const before = this.manager.set(...settings);
    const members = this.members();
    return () => {
      // The operator may have followed advice about the members meanwhile. Then only nodes that do not exist are taken out.
      const isEdited = members.join() !== this.members().join() &&
        settings.some(([path]) => path === "members");
      const real = this.members().filter((host) => this.lab.hosts.some(({ name }) => name === host));
      this.manager.set(...before, ...isEdited ? this.asMembers(real) : []);
    };
  }
  wish(...settings: readonly Setting[]): void {
    this.wishes.push(this.edit(...settings));
  }
}
