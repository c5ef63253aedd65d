/**
 * One host of a check. Its commands run without the plugin's code, so a faulty plugin can neither hide data nor prevent the clean-up.
 *
 * @module
 */
import type { ServiceConfig } from "../../config/config.ts";
import { askOn, nodeChecks } from "../../engine/view/node_checks.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import { lockForTests, runTestStep } from "../../engine/steps/test_step.ts";
import type { Happening } from "../../model/runs/event.ts";
import type { Session } from "../../model/io/fleet.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import type { Asked, Service } from "../../playbook/contract/plugin.ts";
import { type Command, sh } from "../../playbook/dsl/command.ts";
import { renderCommand } from "../../playbook/dsl/render.ts";
import { NOTHING_KNOWN } from "../empty_reading.ts";
import clientShell from "./client.sh" with { type: "text" };
import emptinessShell from "./emptiness.sh" with { type: "text" };
import { pluginObjections, remainsObjections, searchObjections } from "./emptiness.ts";
import faultsShell from "./faults.sh" with { type: "text" };
import reservationShell from "./reservation.sh" with { type: "text" };

const ASK_MS = 60_000;

/** A command of the check itself has failed on a host. */
export class HostFailure extends Error {
  constructor(readonly host: string, why: string) {
    super(`${host}: ${why}`);
  }
}

/** Why a host cannot be used. `source` is the test that found the reasons. */
export interface Unusable {
  readonly host: string;
  readonly source: "connection" | "reservation" | "search" | "plugin";
  readonly reasons: readonly string[];
}

export class TestHost implements AsyncDisposable {
  readonly name: string;
  /** The service without the plugin's code. */
  readonly service: Service;
  readonly directories: readonly string[];
  #token: string;
  #lock: Session | undefined;

  constructor(
    readonly run: ServiceRun,
    readonly configured: ServiceConfig,
    readonly node: HostNode,
    readonly emit: (event: Happening) => void,
  ) {
    this.name = node.name;
    this.service = withoutPluginCode(placedOn(run.service, node));
    this.directories = [this.service.dataDir, this.service.logDir].filter((path) => path !== undefined);
    this.#token = run.outside.token();
  }

  /** Undefined if the host is proven empty. It changes nothing. */
  async whyUnusable(): Promise<Unusable | undefined> {
    const unusable = (source: Unusable["source"], reasons: readonly string[]): Unusable | undefined =>
      reasons.length === 0 ? undefined : { host: this.name, source, reasons };
    const { reached, trouble, notRoot } = await this.#check(this.service);
    if (!reached) {
      return unusable("connection", [trouble ? `${trouble.detail}; ${trouble.unblock}` : "no answer"]);
    }
    if (notRoot) return unusable("connection", ["the login has no root rights"]);
    if ((await this.ask(sh`test -e /var/lib/quorate/.check`))?.code === 0) {
      return unusable("reservation", ["another check has reserved it, which still runs or was killed"]);
    }
    const { unit, process } = this.service;
    const search = await this.ask(sh`empty_objections ${unit} ${process} ${this.#ports} ${this.directories}`);
    return unusable("search", searchObjections(search)) ??
      unusable("plugin", pluginObjections(await this.#check(this.run.service)));
  }

  /** Repeats the search for data, and records the state of the host in the same command. */
  async reserve(): Promise<void> {
    await this.#takeLock();
    const { unit, process } = this.service;
    const { settingsFile, writtenFiles } = this.run.service;
    const files = [settingsFile?.path ?? [], writtenFiles?.(this.node) ?? [], this.#exclusive("path")].flat()
      .filter((path) => !this.directories.includes(path));
    await this.#step(
      "reserve",
      sh`reservation_make ${this.#token} ${unit} ${process} ${this.#ports} ${
        files.join("\n")
      } ${this.directories}`,
    );
  }

  /** Takes over the reservation of an interrupted check, and returns its unit and directories. Undefined if the host has none. */
  async takeOver(): Promise<readonly string[] | undefined> {
    await this.#takeLock();
    const read = "[ ! -e $0 ] || { cd $0 && head -qn 1 token service dir.*/path; }";
    const record = await this.ask(sh`sh -c ${read} /var/lib/quorate/.check`);
    if (record?.code !== 0) {
      throw new HostFailure(this.name, `cannot read the reservation: ${record?.err ?? "no answer"}`);
    }
    const [token, ...reserved] = record.out.trimEnd().split("\n");
    if (!token) return undefined;
    const [objection] = remainsObjections(await this.#check(this.run.service));
    if (objection !== undefined) throw new HostFailure(this.name, objection);
    this.#token = token;
    return reserved;
  }

  /** Runs a command if the reservation still holds. The command may use `$unit`. */
  async change(id: string, command: Command): Promise<void> {
    await this.#step(id, sh`reservation_holds ${this.#token} && { ${command}; }`);
  }

  async restore(): Promise<void> {
    await this.#step("restore", sh`reservation_restore ${this.#token}`);
  }

  /** Restores the host, and returns notes on what is left there. With `keepAs`, files are moved to `PATH.keepAs` instead of being deleted. */
  release(keepAs?: string): Promise<readonly string[]> {
    if (this.#lock === undefined) return Promise.resolve([]);
    return this.#step("clean-up", sh`reservation_end ${this.#token} ${keepAs ?? []}`);
  }

  /** Runs one simple command that only reads. Undefined if the host gives no answer. */
  async ask(command: Command): Promise<Asked | undefined> {
    const line = renderCommand(sh`ask answer 0 ${command}`, () => "");
    return (await askOn(this.run.outside.fleet, this.service, this.node, line, ASK_MS))?.answer;
  }

  /** The facts that do not depend on the plugin: the unit, the process, the marks, and data that is set aside. */
  async facts(): Promise<NodeFacts> {
    const facts = await this.#check(this.service);
    if (!facts.reached) throw new HostFailure(this.name, facts.trouble?.detail ?? "no answer");
    return facts;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#lock?.close();
  }

  #check(service: Service): Promise<NodeFacts> {
    const { fleet, clock } = this.run.outside;
    return nodeChecks(fleet, clock).check(service, this.node, true);
  }

  async #takeLock(): Promise<void> {
    const lock = await lockForTests(this.run.outside.fleet, this.name);
    if (lock.kind === "busy") throw new HostFailure(this.name, `a check is using this host: ${lock.holder}`);
    if (lock.kind === "failed") {
      throw new HostFailure(
        this.name,
        lock.reply.kind === "unreachable" ? lock.reply.trouble.detail : "cannot take a lock in /run/quorate",
      );
    }
    this.#lock = lock.session;
  }

  async #step(id: string, command: Command): Promise<readonly string[]> {
    const { outside } = this.run;
    const run = {
      ...this.run,
      service: this.service,
      outside: { ...outside, checks: nodeChecks(outside.fleet, outside.clock) },
    };
    let notes: readonly string[] = [];
    const why = await runTestStep(run, { id, node: this.node, command }, (event) => {
      if (event.event === "stepDone") notes = event.output?.split("\n") ?? [];
      this.emit(event);
    });
    if (why !== undefined) throw new HostFailure(this.name, why);
    return notes;
  }

  get #ports(): string {
    const declared = this.run.service.ports?.(this.node).map(({ port }) => `${port}`) ?? [];
    return [...new Set([...declared, ...this.#exclusive("port")])].join(" ");
  }

  /** The values of the options that no other service may share. */
  #exclusive(kind: "path" | "port"): readonly string[] {
    const { plugin, options, nodeOptions } = this.configured;
    return Object.entries({ ...options, ...nodeOptions?.[this.name] })
      .filter(([name, value]) => plugin.options[name]?.exclusive === kind && value !== undefined)
      .map(([, value]) => String(value).replaceAll("{node}", this.name));
  }
}

const withoutPluginCode = (
  { plugin, name, unit, process, dataDir, logDir, dataFiles }: Service,
): Service => ({
  plugin,
  name,
  unit,
  process,
  dataDir,
  logDir,
  dataFiles,
  programs: [],
  shell: [emptinessShell, reservationShell, faultsShell, clientShell].join("\n"),
  check: () => "",
  read: () => NOTHING_KNOWN,
  claims: () => false,
  forbids: () => undefined,
  derived: () => undefined,
  steps: () => [],
  caughtUp: () => "unknown",
  askPeers: () => "",
  readPeers: () => ({}),
  drift: () => ({ settings: {} }),
  probeShell: () => undefined,
  lateShell: () => "",
  survey: undefined,
  cannotRestore: undefined,
});

/**
 * Runs `work` on all hosts in parallel. Throws only after all have finished, so that no command is still running during
 * the clean-up.
 */
export async function onEach<T>(
  hosts: readonly TestHost[],
  work: (host: TestHost) => Promise<T>,
): Promise<readonly T[]> {
  const results = hosts.map(work);
  await Promise.allSettled(results);
  return await Promise.all(results);
}
