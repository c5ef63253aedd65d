/** Rolling reboots on a scripted fleet. test/lab/reboot_test.ts has real hosts. */
import assert from "node:assert/strict";
import { hostsOf } from "../../../../src/features/maintenance/host.ts";
import type { Requester } from "../../../../src/features/requester.ts";
import { rebootHosts } from "../../../../src/features/maintenance/reboot.ts";
import { rebootUnattended } from "../../../../src/features/maintenance/reboot_by_policy.ts";
import { BY_POLICY, progressFile } from "../../../../src/features/maintenance/reboot_progress.ts";
import { rebootsState } from "../../../../src/features/maintenance/protection.ts";
import { exited, world } from "../../../unit/engine/world.ts";

/** Members on n1 to n3, and the spare n4. Every host needs a reboot until it has had one. */
class Fleet implements Disposable {
  readonly world = world("n1 n2 n3", "n1 n2 n3", { reboot: { window: "00:00-23:59" } });
  readonly dir = Deno.makeTempDirSync();
  readonly rebooted: string[] = [];
  readonly warnings: string[] = [];
  readonly withBroker = new Set<string>();
  readonly refused = new Set<string>();
  /** How long members cannot start after a boot. */
  slowMs = 0;
  isBooting = true;
  isInWindow = true;
  #bootedAt = -Infinity;

  readonly requester: Requester = {
    runs: () => {
      const { run } = this.world;
      const fleet = {
        ...run.outside.fleet,
        run: (node: string, script: string) => Promise.resolve(this.#answer(node, script)),
      };
      return [{ ...run, outside: { ...run.outside, fleet } }];
    },
    perform: (_, request) => {
      if (request.do === "maintain" && this.refused.has(request.node)) return Promise.resolve(3);
      if (request.do === "maintain") this.world.kill(request.node);
      if (request.do !== "resume") return Promise.resolve(0);
      if (this.world.now - this.#bootedAt < this.slowMs) return Promise.resolve(1);
      if (this.world.data.has(request.node)) this.world.running.add(request.node);
      return Promise.resolve(0);
    },
    onHost: (_, node) => {
      this.rebooted.push(node);
      this.#bootedAt = this.world.now;
      return Promise.resolve({ outcome: "converged", changed: 1, reply: exited(0) });
    },
    note: () => {},
    warn: (text) => this.warnings.push(text),
    stop: this.world.stop.signal,
  };

  #answer(node: string, script: string) {
    const command = script.trim().split("\n").at(-1) ?? "";
    const count = this.rebooted.filter((one) => one === node).length;
    if (this.world.silent.has(node)) return exited(255, "", "no route");
    if (command.includes("host_uptime")) return exited(this.isBooting ? 0 : 1);
    const needs = command.includes("host_unprotected")
      ? `\n${count > 0 && command.includes("needs") ? "no" : "yes"}`
      : "";
    return exited(0, `boot${count}${needs}${needs && this.withBroker.has(node) ? "\nbrokers" : ""}`);
  }

  #request(names: readonly string[]) {
    const nodes = this.world.target.nodes.filter(({ name }) => names.includes(name));
    return { hosts: hostsOf(this.requester, nodes), by: "test", token: "ab", nowMs: this.world.now };
  }

  reboot(...names: readonly string[]): Promise<number> {
    const request = this.#request(names.length > 0 ? names : ["n1", "n2", "n3", "n4"]);
    return rebootHosts(this.requester, progressFile(this.dir), {
      ...request,
      areNamed: names.length > 0,
      ifNeeded: false,
    });
  }

  /**
   * Applies the reboot policy ten minutes after the previous call. Returns the problems that a check then
   * reports.
   */
  async policy(): Promise<readonly string[]> {
    this.world.now += 600_000;
    await rebootUnattended(this.requester, progressFile(this.dir, BY_POLICY), {
      ...this.#request(["n1", "n2", "n3", "n4"]),
      isAllowed: () => this.isInWindow,
      isCalm: () => Promise.resolve(this.world.running.size === 3),
      takeFailure: () => ({ evidence: "the disk is full", unblock: "free some space" }),
      warn: this.requester.warn,
    });
    return rebootsState(this.world, this).problems?.map((one) => one.evidence) ?? [];
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.dir, { recursive: true });
  }
}

Deno.test("a member that cannot start right after a boot does not end the reboot, and one that never starts does", async () => {
  using fleet = new Fleet();
  fleet.slowMs = 8_000;
  assert.equal(await fleet.reboot("n1", "n2", "n3"), 0);
  assert.deepEqual(fleet.rebooted, ["n2", "n3", "n1"]);
  fleet.slowMs = Infinity;
  assert.equal(await fleet.reboot(), 1);
  assert.deepEqual(fleet.rebooted.slice(3), ["n2"]);
});

Deno.test("a start that fails long after a boot is not repeated", async () => {
  using fleet = new Fleet();
  Object.assign(fleet, { slowMs: 8_000, isBooting: false });
  assert.equal(await fleet.reboot(), 1);
});

Deno.test("a reboot that has stopped blocks no other one once its host is out of maintenance", async () => {
  using fleet = new Fleet();
  fleet.slowMs = Infinity;
  assert.equal(await fleet.reboot(), 1);
  fleet.slowMs = 0;
  fleet.world.running.add("n2");
  assert.equal(await fleet.reboot("n3"), 0);

  Deno.writeTextFileSync(`${fleet.dir}/reboot.json`, "{");
  await assert.rejects(fleet.reboot("n1"), /was damaged/);
  assert.equal(await fleet.reboot("n1"), 0);
  assert.deepEqual(fleet.rebooted, ["n2", "n3", "n1"]);
});

Deno.test("a dead host is skipped only if it has no member and was not named", async () => {
  using fleet = new Fleet();
  fleet.world.silent.add("n4").add("n3");
  assert.equal(await fleet.reboot(), 3);
  fleet.world.silent.delete("n3");
  assert.equal(await fleet.reboot("n1", "n4"), 3);
  assert.equal(await fleet.reboot(), 0);
  assert.deepEqual(fleet.rebooted, ["n2", "n3", "n1"]);
  assert.match(fleet.warnings.at(-1) ?? "", /^n4 is skipped/);
});

Deno.test("the policy reboots the other hosts beside a dead one, and that one when it is back", async () => {
  using fleet = new Fleet();
  fleet.world.silent.add("n4");
  assert.deepEqual([await fleet.policy(), fleet.rebooted], [[], ["n2", "n3", "n1"]]);
  fleet.world.silent.clear();
  assert.deepEqual([await fleet.policy(), fleet.rebooted.slice(3)], [[], ["n4"]]);
});

Deno.test("a host that the policy cannot reboot is a problem until it is rebooted, by the policy or by an operator", async () => {
  using fleet = new Fleet();
  fleet.refused.add("n2").add("n3");
  const problem = (node: string) =>
    `${node} needs a reboot, but policy.reboot has not rebooted it: the disk is full`;
  assert.deepEqual([await fleet.policy(), fleet.rebooted], [[problem("n2"), problem("n3")], ["n4", "n1"]]);
  fleet.refused.delete("n2");
  assert.deepEqual(await fleet.policy(), [problem("n3")]);
  fleet.isInWindow = false;
  fleet.refused.clear();
  assert.deepEqual(await fleet.policy(), [problem("n3")]);
  assert.equal(await fleet.reboot("n3"), 0);
  assert.deepEqual([await fleet.policy(), fleet.rebooted], [[], ["n4", "n1", "n2", "n3"]]);
});

Deno.test("a host whose window ends before its turn is overdue until it is rebooted", async () => {
  using fleet = new Fleet();
  fleet.slowMs = 8_000;
  assert.deepEqual([await fleet.policy(), fleet.rebooted], [[], ["n2"]]);
  fleet.isInWindow = false;
  const overdue = async () => (await fleet.policy()).map((one) => /^(n\d) .*the window ended/.exec(one)?.[1]);
  assert.deepEqual(await overdue(), ["n1", "n3", "n4"]);
  assert.equal(await fleet.reboot("n3"), 0);
  assert.deepEqual(await overdue(), ["n1", "n4"]);
  fleet.isInWindow = true;
  for (let calls = 0; calls < 3; calls++) await fleet.policy();
  assert.deepEqual([await overdue(), fleet.rebooted], [[], ["n2", "n3", "n4", "n1"]]);
});

Deno.test("the policy goes on when a member is up that could not start right after its boot", async () => {
  using fleet = new Fleet();
  fleet.slowMs = 8_000;
  for (let calls = 0; calls < 4; calls++) assert.deepEqual(await fleet.policy(), []);
  assert.deepEqual(fleet.rebooted, ["n2", "n3", "n4", "n1"]);
});

// This layout comes from https://github.com/confluentinc/cp-ansible/pull/1273
Deno.test("a host with a Kafka broker in a unit of its own is rebooted only alone, and by an operator", async () => {
  using fleet = new Fleet();
  fleet.withBroker.add("n2");
  assert.equal(await fleet.reboot(), 3);
  assert.match(fleet.warnings.join(), /Kafka brokers .* on n2.*under-replicated-partitions/);
  assert.match((await fleet.policy()).join(), /it has Kafka brokers/);
  assert.ok(!fleet.rebooted.includes("n2"));
  assert.equal(await fleet.reboot("n2"), 0);
});
