/**
 * The shared steps of scenarios, and those that need the test hosts.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Scene } from "../../src/authoring/conformance/scene.ts";
import { config, inTurn, type ScenarioStep } from "../../src/authoring/conformance/steps.ts";
import { Managed } from "../lab/managed.ts";

export * from "../../src/authoring/conformance/steps.ts";

/** A step that needs the real hosts, which must be of this class. */
export const withSite = <S extends Managed>(
  kind: { readonly prototype: S },
  step: (site: S, scene: Scene) => unknown,
): ScenarioStep =>
async (scene) => {
  const site = "site" in scene.bed ? scene.bed.site : undefined;
  assert.ok(Object.prototype.isPrototypeOf.call(kind.prototype, site ?? {}));
  await step(site as S, scene);
};

export const withSigner: ScenarioStep = (scene) =>
  config({ options: scene.suite.adapter.tls?.options ?? {} })(scene);

/** Asserts, on real hosts, that these steps change what `read` returns for each member. */
const renews = (
  read: (site: Managed, host: string, scene: Scene) => Promise<string>,
  ...steps: readonly ScenarioStep[]
) =>
  withSite(Managed, async (site, scene) => {
    const before = await Promise.all(scene.members.map((host) => read(site, host, scene)));
    await inTurn(...steps)(scene);
    for (const [at, host] of scene.members.entries()) {
      assert.notEqual(await read(site, host, scene), before[at], host);
    }
  });

export const rebootsEach = (step: ScenarioStep): ScenarioStep =>
  renews((site, host) => site.bootId(host), step);

export const renewsCertificates = (step: ScenarioStep): ScenarioStep =>
  renews((site, host, { suite }) => {
    const address = `${site.address(host)}:${suite.adapter.tls?.port}`;
    return site.lab.must(
      host,
      `openssl s_client -connect ${address} </dev/null | openssl x509 -noout -serial`,
    );
  }, step);
