/**
 * Plays scenarios as the steps of a test.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Suite as SharedSuite } from "../../src/authoring/conformance/scene.ts";
import type { Testbed } from "../../src/authoring/conformance/testbed.ts";
import { everyEffect } from "../effects/watch.ts";
import type { Adapter } from "./adapter.ts";
import type { Scenarios } from "./steps.ts";

export type { Scene } from "../../src/authoring/conformance/scene.ts";

export class Suite extends SharedSuite {
  constructor(override readonly adapter: Adapter, bed: Testbed) {
    super(adapter, bed);
  }

  async play(test: Deno.TestContext, scenarios: Scenarios, onPass?: (name: string) => void): Promise<void> {
    for (const [name, scenario] of Object.entries(scenarios)) {
      if (await test.step(name, () => this.playOne(scenario))) onPass?.(name);
    }
    await this.finish();
  }

  mustHaveSeenEachEffect(): void {
    assert.deepEqual(everyEffect.filter((does) => !this.seen.effects.has(does)), this.adapter.neverDeclares);
  }
}
