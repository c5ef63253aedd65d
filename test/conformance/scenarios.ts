/**
 * The scenarios of the conformance suite: the shared scenarios, those that need test hosts, and those of an
 * adapter.
 *
 * @module
 */
import { destructive, keyOf, onHosts, preserving } from "../../src/authoring/conformance/scenarios.ts";
import type { Adapter } from "./adapter.ts";
import { settingsScenarios } from "./settings.ts";
import * as step from "./steps.ts";
import {
  converges,
  exits,
  fault,
  faultEnds,
  leavesAlone,
  needs,
  type Scenario,
  scenario,
  type Scenarios,
} from "./steps.ts";

export { onHosts };

const onTestHosts: Scenarios = {
  // Only on hosts, because simulated hosts report no boot id. test/sim/maintenance_test.ts simulates the
  // steps of a reboot.
  "reboot: each host is rebooted, the leader last, although two members cannot start at first": onHosts(
    scenario(
      fault("startsLate", "follower other"),
      leavesAlone(0, "reboot --dry-run", "($follower, $other|$other, $follower), $leader"),
      step.rebootsEach(exits(0, "reboot")),
      faultEnds("startsLate", "follower other"),
    ),
  ),
  // Only on hosts, because test/sim/certs_test.ts has its own simulator for certificates.
  "certs: each member gets a new certificate": onHosts(scenario(
    needs("certs", "certs renew $service"),
    step.withSigner,
    converges(),
    leavesAlone(0, "certs renew $service --dry-run"),
    step.renewsCertificates(exits(0, "certs renew $service")),
  )),
};

/**
 * The scenarios of an adapter that this kind of testbed can play, in their order. `keys` selects some of them; left out: all.
 */
export function scenariosOf(adapter: Adapter, kind: Scenario["only"], keys?: readonly string[]): Scenarios {
  const all = Object.entries({
    ...preserving,
    ...onTestHosts,
    ...adapter.scenarios,
    ...settingsScenarios(adapter),
    ...destructive,
  });
  const unknown = keys?.find((key) => !all.some(([name]) => keyOf(name) === key));
  if (unknown !== undefined) throw new RangeError(`${adapter.name} has no scenario ${unknown}`);
  return Object.fromEntries(
    all.filter(([name, { only = kind }]) => only === kind && (keys?.includes(keyOf(name)) ?? true))
      .map(([name, one]) => [name, adapter.instead?.[keyOf(name)] ?? one]),
  );
}
