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
async (s) => {
  const site = "site" in s.bed ? s.bed.site : undefined;
  assert.ok(Object.prototype.isPrototypeOf.call(kind.prototype, site ?? {}));
  await step(site as S, s);
};

export const withSigner: ScenarioStep = (s) => config({ options: s.suite.adapter.tls?.options ?? {} })(s);

/** On real hosts, these steps change what `read` returns for each member. */
const renews = (
  read: (site: Managed, host: string, scene: Scene) => Promise<string>,
  ...steps: readonly ScenarioStep[]
) =>
  withSite(Managed, async (site, s) => {
    const before = await Promise.all(s.members.map((host) => read(site, host, s)));
    await inTurn(...steps)(s);
    for (const [at, host] of s.members.entries()) {
      assert.notEqual(await read(site, host, s), before[at], host);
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
