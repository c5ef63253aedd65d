/**
 * Plays scenarios on an author's hosts. It reads units, processes and files itself, and reads the member list through the
 * plugin.
 *
 * @module
 */
import assert from "node:assert/strict";
import { nodeChecks } from "../../engine/view/node_checks.ts";
import { viewOf } from "../../engine/view/view.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import type { Event } from "../../model/runs/event.ts";
import type { Fleet } from "../../model/io/fleet.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import { type Command, sh } from "../../playbook/dsl/command.ts";
import { TEST_SERVICE } from "../../rules/hosts/test_hosts.ts";
import { type Watched, watchedFleet } from "../conformance/effects.ts";
import { WrongResult } from "../conformance/steps.ts";
import type { InjectedFault, LaterCheck, More, Testbed, TestbedResult } from "../conformance/testbed.ts";
import { isDueToCommand } from "./attribution.ts";
import type { WritingClient } from "./client.ts";
import { partialFleet } from "./partial_fleet.ts";
import { HostFailure, onEach, type TestHost } from "./test_host.ts";

const WAIT_MS = 90_000;
const POLL_MS = 500;
const MARKS = `/var/lib/quorate/${TEST_SERVICE}`;

/** One command line of Quorate for the test cluster. */
export interface TestInvocation {
  readonly args: readonly string[];
  readonly members: readonly string[];
  readonly more: More;
  /** Runs with the same number share a state directory. */
  readonly manager: number;
  readonly fleet: Fleet;
  readonly stop: AbortSignal;
}

export interface Invoked extends TestbedResult {
  readonly events: readonly Event[];
}

export interface TestSite {
  readonly run: ServiceRun;
  readonly hosts: readonly TestHost[];
  readonly client: WritingClient | undefined;
  readonly stop: AbortSignal;
  invoke(invocation: TestInvocation): Promise<Invoked>;
}

/** A command has succeeded, but has not done what its step declares. */
export class WrongEffect extends Error {
  constructor(readonly watched: Watched) {
    super(
      `the step ${watched.step} declares the effect \`${watched.does}\`, but its command did something else`,
    );
  }
}

export class HostTestbed implements Testbed {
  readonly isReal = true;
  readonly service = TEST_SERVICE;
  readonly hosts: readonly string[];
  /** The number of commands that had their declared effect. */
  compared = 0;
  /** The number of writes that were acknowledged in the background, and that each member has. */
  concurrentWrites = 0;
  lastRun: Invoked & Pick<TestInvocation, "args"> | undefined;
  readonly #down = new Set<string>();
  #config: Pick<TestInvocation, "members" | "more"> = { members: [], more: {} };
  #manager = 0;

  constructor(readonly site: TestSite) {
    this.hosts = site.hosts.map(({ name }) => name);
  }

  async reset(): Promise<void> {
    this.#down.clear();
    this.switchManager();
    this.site.client?.reset();
    for (const host of this.hosts) await this.#host(host).restore();
  }

  async cause(fault: InjectedFault, name: string): Promise<void> {
    const host = this.#host(name);
    const commands: Partial<Record<InjectedFault, Command>> = {
      stopped: sh`sv_stop "$unit" 120`,
      crashed: sh`fault_crash`,
      poweredOff: sh`fault_crash`,
      startedByHand: sh`systemctl start -- "$unit"`,
      wiped: sh`reservation_kill && reservation_wipe`,
      startedEmpty: sh`fault_start_empty`,
      latchLost: sh`quorate_unmark ${TEST_SERVICE} latch`,
      oldData: sh`fault_old_data ${host.service.dataDir}`,
    };
    if (fault === "poweredOff") this.#down.add(name);
    await host.change(fault, commands[fault] ?? assert.fail(`cannot cause the fault ${fault}`));
    if (fault === "poweredOff" && this.#down.size === 1) await this.#mustBeSeenDown(name);
  }

  /**
   * Waits until the plugin proves that this member is down. A service with learners can replace a member of unknown health,
   * so the scenario would pass without that proof. But no spare would ever replace that member (S4).
   */
  #mustBeSeenDown(host: string): Promise<void> {
    return this.#await(async () => {
      const seen = await this.#observe();
      if (seen.state !== "held") return `the plugin sees no quorum while only ${host} is down`;
      const member = memberOn(seen, host);
      assert.ok(
        !member?.needsAskPeers,
        `Quorate cannot find out that the member on ${host} is down: add \`askPeers\` and \`readPeers\` to the plugin`,
      );
      if (member === undefined || member.health === "unhealthy") return undefined;
      return `the member on ${host} is down, but its health is "${member.health}": check \`askPeers\` and \`readPeers\``;
    });
  }

  async end(fault: InjectedFault, host: string): Promise<void> {
    assert.ok(fault === "poweredOff", `cannot end the fault ${fault}`);
    await this.#host(host).change("boot", sh`fault_boot`);
    this.#down.delete(host);
  }

  until(what: string, holds: () => Promise<boolean>): Promise<void> {
    return this.#await(async () => {
      if (await holds()) return undefined;
      return [`waited ${WAIT_MS / 1000} s without success until ${what}`, this.site.client?.error ?? []]
        .flat().join("\n");
    });
  }

  configure(members: readonly string[], more: More): void {
    this.#config = { members, more };
  }

  switchManager(): void {
    this.#manager++;
  }

  /** The run stops after the first command that differs from its declared effect. */
  async run(args: readonly string[]): Promise<TestbedResult> {
    this.site.stop.throwIfAborted();
    const mismatch = new AbortController();
    const stop = AbortSignal.any([this.site.stop, mismatch.signal]);
    const fleet = watchedFleet(this.#freshRun(), (watched) => {
      if (watched.differences.length === 0) this.compared++;
      else mismatch.abort(new WrongEffect(watched));
    }, { stop, counts: isDueToCommand });
    const result = await this.site.invoke({ args, ...this.#config, manager: this.#manager, fleet, stop });
    this.lastRun = { ...result, args };
    stop.throwIfAborted();
    return result;
  }

  async mustBeSteady(): Promise<void> {
    const result = await this.run(["apply"]);
    const changes = result.events.filter((event) => event.event === "changeStarted" && event.case !== "task");
    if (result.code !== 0 || changes.length > 0) {
      throw new WrongResult("still found work after the config was reached", result);
    }
  }

  mustBe(members: readonly string[]): Promise<void> {
    const expected = members.map((host) => `${host} (healthy voter)`).sort().join(", ");
    return this.#await(async () => {
      const seen = await this.#observe();
      if (seen.state !== "held") return "the plugin sees no quorum";
      const found = seen.members.map(({ node, id, health, role }) => `${node ?? id} (${health} ${role})`)
        .sort().join(", ");
      if (found !== expected) return `the members are ${found}, not ${expected}`;
      return members.map((host) => diskMismatch(seen, host)).find((mismatch) => mismatch !== undefined);
    });
  }

  async leader(among: readonly string[]): Promise<string> {
    let leader = "";
    await this.until(`one of ${among.join(", ")} leads`, async () => {
      leader = (await this.#observe()).members.find((member) => member.leader)?.node ?? "";
      return among.includes(leader);
    });
    return leader;
  }

  /** Without a client, the plugin's report of the quorum stands in for a write. */
  async write(host: string): Promise<boolean> {
    const { client } = this.site;
    if (client !== undefined) return await client.write(this.#host(host)) !== undefined;
    const seen = await this.#observe();
    return seen.state === "held" && memberOn(seen, host)?.health === "healthy";
  }

  /** The client writes in the background until the next `mustHaveWrites`. */
  async startWriting(): Promise<void> {
    await this.site.client?.startWriting(this.hosts.map((host) => this.#host(host)));
  }

  /** Each member is asked, because one that has just joined may serve without the data. */
  async mustHaveWrites(members: readonly string[]): Promise<void> {
    const { client } = this.site;
    if (client === undefined) return;
    const concurrent = await client.stopWriting();
    const keys = [...client.keys, ...concurrent];
    await onEach(members.map((name) => this.#host(name)), (host) =>
      this.#await(async () => {
        const missing = await client.firstMissing(host, keys);
        return missing && `--read on ${host.name} does not print the acknowledged key ${missing}`;
      }));
    this.concurrentWrites += concurrent.length;
  }

  async writeToLose(host: string): Promise<LaterCheck> {
    const { client } = this.site;
    if (client === undefined) return () => Promise.resolve();
    await this.until(`${host} acknowledges a write`, () => this.write(host));
    const late = client.keys.slice(-1);
    client.keys = client.keys.slice(0, -1);
    return async () => {
      // First check that the member returns the earlier keys. A member that cannot be read yet would also seem to have lost
      // the last key.
      await this.mustHaveWrites([host]);
      assert.ok(
        await client.firstMissing(this.#host(host), late),
        "the restored cluster has a key that was written after the backup",
      );
    };
  }

  backupRemains(host: string): Promise<string> {
    return this.#output(host, `for one in ${MARKS}/backup*; do [ ! -d "$one" ] || echo "$one"; done`);
  }

  async memberId(host: string): Promise<string> {
    const { service, outside } = this.#freshRun();
    const { identity, why } = (await outside.checks.check(service, this.#host(host).node)).data;
    if (typeof identity === "object") return identity.memberId;
    throw new HostFailure(host, `the plugin reads no member id from the disk: ${why ?? identity}`);
  }

  async process(host: string): Promise<string | undefined> {
    const { process, activity, unit } = await this.#host(host).facts();
    return process === "no" ? undefined : `${unit.mainPid} ${activity?.run}`;
  }

  async fingerprint(): Promise<string> {
    const script =
      `systemctl show -p ExecMainStartTimestampMonotonic,UnitFileState,DropInPaths -- "$0" && { stat -c '%n %Y %s' ${MARKS}/* || :; }`;
    return (await Promise.all(this.hosts.map((host) => this.#output(host, script)))).join("\n");
  }

  async setAside(host: string): Promise<readonly string[]> {
    return (await this.#host(host).facts()).aside.map(({ path }) => path);
  }

  async mustBeFenced(name: string): Promise<void> {
    const host = this.#host(name);
    await host.change("start-fenced", sh`timeout 10 systemctl start -- "$unit" || :`);
    const { process, fenced } = await host.facts();
    if (process !== "no" || fenced !== "yes") throw new HostFailure(name, "the removed member is not fenced");
    if ((await host.ask(sh`quorate_is_bare ${host.service.dataDir}`))?.code !== 0) {
      throw new HostFailure(name, `the removed member still has files in ${host.service.dataDir}`);
    }
  }

  #host(name: string): TestHost {
    this.site.stop.throwIfAborted();
    return this.site.hosts.find((host) => host.name === name) ?? assert.fail(`there is no host ${name}`);
  }

  /** The output of a script that only reads. `$0` is the unit. */
  async #output(name: string, script: string): Promise<string> {
    const host = this.#host(name);
    const answer = await host.ask(sh`sh -c ${script} ${host.service.unit}`);
    if (answer?.code !== 0) throw new HostFailure(name, answer?.err ?? "no answer");
    return answer.out;
  }

  /** The service with its present members, and without any cached answer. */
  #freshRun(): ServiceRun {
    const { service, target, outside } = this.site.run;
    const fleet = partialFleet(outside.fleet, this.#down);
    const desired = target.nodes.filter(({ name }) => this.#config.members.includes(name));
    return {
      service,
      target: { ...target, desired },
      outside: { ...outside, fleet, checks: nodeChecks(fleet, outside.clock) },
    };
  }

  #observe(): Promise<Observation> {
    return viewOf(this.#freshRun()).observe();
  }

  /** Waits until there is no objection. Throws the last one when the time is over. */
  async #await(objection: () => Promise<string | undefined>): Promise<void> {
    const { stop, run: { outside: { clock } } } = this.site;
    const deadline = clock.now() + WAIT_MS;
    while (true) {
      stop.throwIfAborted();
      const found = await objection();
      if (found === undefined) return;
      if (clock.now() > deadline) assert.fail(found);
      await clock.sleep(POLL_MS, stop);
    }
  }
}

/** A member that serves has data, so the plugin must find it on the disk. */
function diskMismatch(seen: Observation, host: string): string | undefined {
  const data = seen.nodes[host]?.data;
  if (data?.state === "present") return undefined;
  return `the member on ${host} serves, but the plugin reports its data as ${data?.state}${
    data?.why ? `: ${data.why}` : ""
  }`;
}
