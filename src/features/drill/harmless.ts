/**
 * The part of a drill that changes no member, and so needs neither the service's lease nor a majority of its locks.
 *
 * @module
 */
import type { Chosen } from "../../config/config.ts";
import { viewOf } from "../../engine/view/view.ts";
import type { DrillCheck } from "../../model/policy/drill.ts";
import type { AlertTest } from "./alerts.ts";
import { testBackups } from "./backups.ts";
import { testCertificate } from "./certificate.ts";
import { testSpares } from "./spares.ts";
import type { DrillRun } from "./test_run.ts";

/**
 * Runs the tests that change no member. `identity` is the file with the private keys, and defaults to
 * `policy.drill.identity`.
 */
export async function testHarmless(
  given: Omit<DrillRun, "view">,
  { config, service }: Chosen,
  testAlerts: AlertTest,
  identity = service.policy.drill?.identity?.replace(/^~(?=\/)/, Deno.env.get("HOME") ?? "~"),
): Promise<readonly DrillCheck[]> {
  const drill = { ...given, view: viewOf(given.run) };
  const checks: DrillCheck[] = [];
  const tests = [
    () => testBackups(drill, identity),
    () => testSpares(drill),
    () => testCertificate(drill, service.plugin),
    () => testAlerts(config.alerts),
  ];
  for (const test of tests) if (!drill.stop.aborted) checks.push(...await test());
  return checks;
}
