/**
 * Applies the view faults between the engine and the simulated hosts.
 *
 * @module
 */
import type { Outside } from "../../../src/engine/outside.ts";
import { blindedFacts, blindedSurvey, type Blindness, failedLogin } from "./blindness.ts";

/** If one query of a check times out, the other facts wait for it, so they are this old when they arrive. */
const TIMEOUT_MS = 4_000;

/**
 * Wraps the simulated outside with the view faults. Steps still work wherever the login does, so only the
 * rules keep them from doing harm.
 */
export function blindedOutside(outside: Outside, blindnessOf: (node: string) => Blindness): Outside {
  const { checks, fleet, clock } = outside;
  const canQuery = (node: string): boolean => {
    const { login, queries, peers } = blindnessOf(node);
    return (login ?? queries ?? peers) === undefined;
  };
  return {
    ...outside,
    fleet: {
      ...fleet,
      run: async (node, ...rest) => failedLogin(node, blindnessOf(node)) ?? await fleet.run(node, ...rest),
      async lock(node, ...rest) {
        const reply = failedLogin(node, blindnessOf(node));
        return reply === undefined ? await fleet.lock(node, ...rest) : { kind: "failed", reply };
      },
    },
    checks: {
      ...checks,
      async check(service, node, ...rest) {
        const facts = await checks.check(service, node, ...rest);
        const blindness = blindnessOf(node.name);
        if (Object.values(blindness).includes("late")) await clock.sleep(TIMEOUT_MS);
        return blindedFacts(service, node, facts, blindness);
      },
      async survey(service, node, ...rest) {
        const surveyed = await checks.survey(service, node, ...rest);
        const blindness = blindnessOf(node.name);
        return surveyed === undefined || blindness.login ? undefined : blindedSurvey(surveyed, blindness);
      },
      peers: (service, members, from, ...rest) =>
        checks.peers(service, members, from.filter(({ name }) => canQuery(name)), ...rest),
      fingerprints: async (service, node, seen) =>
        canQuery(node.name) ? await checks.fingerprints(service, node, seen) : [],
    },
  };
}
