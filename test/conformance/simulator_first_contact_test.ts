/**
 * Replays each scenario with a fault, but Quorate adopts the cluster only after each fault of a member. The
 * scenario must end as it does with latches. `REBUILT`, `otherRoutes` and `beforeNaming` list where the steps
 * to that end differ.
 */
import assert from "node:assert/strict";
import { furtherTest } from "../lab/scope.ts";
import type { Adapter } from "./adapter.ts";
import { simulatedAdapters } from "./adapters/simulated.ts";
import { scenariosOf } from "./scenarios.ts";
import { Suite } from "./scene.ts";
import { Simulator } from "./simulator.ts";
import * as step from "../../src/authoring/conformance/steps.ts";
import {
  type Scenario,
  scenario,
  type Scenarios,
  type ScenarioStep,
} from "../../src/authoring/conformance/steps.ts";
import type { InjectedFault, TestbedResult } from "../../src/authoring/conformance/testbed.ts";

const { applies, becomes, converges, fault, faultEnds, isFault, refuses, rejoined } = step;

/**
 * Only a latch proves that an empty directory is on the member's own disk. So in exactly these scenarios `apply` leaves the member
 * alone, and an operator confirms with `quorate rebuild` that its data is gone.
 */
const REBUILT = "repairWiped startedEmpty wipedMajority lastCopy wipedAndCut wipedOfFour wipedOfFive".split(
  " ",
);

class FirstContact extends Simulator {
  /** The number of times that the operator has run `quorate rebuild`. */
  rebuilds = 0;
  /** The last fault, if it has hit a member. */
  met: { readonly fault: InjectedFault; readonly host: string } | undefined;

  override cause(fault: InjectedFault, host: string): Promise<void> {
    this.met = this.isMember(host) ? { fault, host } : undefined;
    if (this.met) this.forget();
    return super.cause(fault, host);
  }

  /** Injects the fault again, without resetting Quorate's state. */
  causeAgain(fault: InjectedFault, host: string): Promise<void> {
    return super.cause(fault, host);
  }

  override async run(...[args, onEvent]: Parameters<Simulator["run"]>): Promise<TestbedResult> {
    const first = await super.run(args, onEvent);
    const { code, events, text } = first;
    if (args.join() !== "apply") return first;
    const changes = events.filter((e) => e.event === "changeStarted");
    const [rebuild] = events.flatMap((e) => e.event === "refused" ? e.refusals : [])
      .flatMap(({ reason, remedies = [] }) => reason?.kind === "dataMissing" ? remedies : [])
      .flatMap((r) => r.do === "quorate" ? [r.args] : []);
    if (rebuild !== undefined) {
      assert.deepEqual(changes.filter((e) => !e.latchOnly && e.case !== "restart"), [], text);
      this.rebuilds++;
      const second = await super.run(rebuild);
      return { code: second.code, events: [...events, ...second.events], text: text + second.text };
    }
    // A run that has only written the first latches exits with 5, as after a change. Run again to see what is
    // left.
    const hasLatched = changes.length > 0 && changes.every((e) => e.latchOnly) && code === 5;
    return hasLatched ? await super.run(args, onEvent) : first;
  }
}

/** Replacement steps, by key, for the scenarios that go differently after a late adoption. */
function otherRoutes(adapter: Adapter, bed: FirstContact): Scenarios {
  const isZooKeeper = adapter.simulator.plugin.name === "zookeeper";
  const [maintain = assert.fail()] = Object.values(scenariosOf(adapter, "simulator", ["maintain"]));
  // ZooKeeper's data does not name its ensemble, and the first `init` found no data. So the cluster must be
  // adopted again.
  const initAgain = isZooKeeper ? [refuses("S1", '"kind":"unreadable"'), () => bed.forget()] : [];
  return {
    // No latch shows that there was a quorum to lose, so it is the adopted config that forbids the bootstrap.
    wipedAll: scenario(
      fault("wiped", "all"),
      refuses("S1", '"kind":"vanished"'),
      faultEnds("wiped", "all"),
      ...initAgain,
      converges("restart"),
    ),
    // The scenario's last commands are requests, which write no latches, so add an `apply`.
    maintain: scenario(...maintain.steps, applies()),
    ...isZooKeeper && {
      // The member that is cut off may have the only real data. The repair waits for it, because the ensemble has no name.
      wipedOfFive: scenario(
        becomes("all spare fifth", "add"),
        fault("wiped", "follower"),
        fault("cutOff", "other"),
        refuses("S22", '"what":"unnamed","nodes":\\["$other"\\]'),
        faultEnds("cutOff", "other"),
        converges("repairWiped"),
        rejoined("follower"),
        becomes("all", "remove"),
      ),
    },
  };
}

/**
 * The extra steps after a fault, by scenario key. ZooKeeper has no cluster id, and Quorate names an ensemble
 * only if it can account for each voter.
 */
function beforeNaming(adapter: Adapter, bed: FirstContact): Readonly<Record<string, ScenarioStep>> {
  const refusal = (host: string) => `"what":"unnamed","nodes":\\["${host}"\\]`;
  const confirmsLoss: ScenarioStep = async (scene) => {
    if (bed.met === undefined) return;
    const { host } = bed.met;
    const id = await bed.memberId(host);
    await step.leavesAlone(3, "apply", refusal(host), `options.goneServers: { ${host}: ."${id}." }`)(scene);
    bed.addOptions({ goneServers: { [host]: id } });
    await scene.bed.run(["apply"]);
    assert.doesNotMatch((await scene.bed.run(["status"])).text, /has no name/);
  };
  const isReachedOnce: ScenarioStep = async (scene) => {
    const { fault, host } = bed.met ?? assert.fail();
    await refuses("S22", refusal(host))(scene);
    await bed.end(fault, host);
    await applies()(scene);
    await bed.causeAgain(fault, host);
  };
  return adapter.simulator.plugin.name !== "zookeeper" ? {} : {
    replaceDead: confirmsLoss,
    failback: confirmsLoss,
    retire: isReachedOnce,
    runsOn: isReachedOnce,
    unmanaged: isReachedOnce,
    // Only `apply` names an ensemble.
    maintain: (scene) => bed.met?.fault === "stopped" ? step.exits(0, "apply")(scene) : undefined,
  };
}

function asFirstContact(bed: FirstContact, key: string, { steps }: Scenario): readonly ScenarioStep[] {
  const first = steps.findIndex(isFault);
  const afterFault = beforeNaming(bed.adapter, bed)[key];
  const begins: ScenarioStep = () => {
    bed.rebuilds = 0;
    bed.forget();
  };
  return [
    ...steps.flatMap((one, at) => [
      ...at === first ? [begins] : [],
      one,
      ...afterFault && isFault(one) ? [afterFault] : [],
    ]),
    () => assert.equal(bed.rebuilds, REBUILT.includes(key) ? 1 : 0, "the number of confirmed rebuilds"),
  ];
}

for (const adapter of simulatedAdapters) {
  furtherTest(
    `${adapter.name} conforms in the simulator without a config, latches or stored state`,
    async (test) => {
      const bed = new FirstContact(adapter, adapter.simulator.versions.at(-1));
      await bed.reset();
      const instead = { ...adapter.instead, ...otherRoutes(adapter, bed) };
      const scenarios = Object.entries(scenariosOf({ ...adapter, instead }, "simulator"))
        // Skip scenarios that begin without a cluster, because there is nothing to adopt.
        .filter(([, { steps, empty }]) => steps.some(isFault) && !empty)
        .map(([name, one]) => [name, { ...one, steps: asFirstContact(bed, name.split(":")[0] ?? "", one) }]);
      await new Suite(adapter, bed).play(test, Object.fromEntries(scenarios));
    },
  );
}
