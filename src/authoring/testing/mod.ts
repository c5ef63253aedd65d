/**
 * Test helpers for authors of playbooks and plugins, imported as `"quorate/testing"`. They contact no host, and never
 * wait.
 *
 * @module
 */
export { type Applied, FakeFleet, type FakeFleetOptions } from "./fake_fleet.ts";
export { planCase, type PlannedCase, type WhichCase } from "./plan_case.ts";
export type { Subject } from "./subject.ts";
