/**
 * Interprets the values of `--gone`, which name nodes of the config, or hosts outside it.
 *
 * @module
 */
import type { Composition } from "../compose.ts";
import { statesOf, stateWithHost } from "../own_state/owner.ts";
import { recomposed } from "../recompose.ts";

/** The values of `--gone` that are not nodes of the config. */
export const goneOutside = ({ target }: Composition, gone: readonly string[]): readonly string[] =>
  gone.filter((word) =>
    target.nodes.every(({ name, host, address }) => ![name, host, address].includes(word))
  );

/**
 * Moves the run to the state directory of the cluster whose hosts `--gone` names, so that a restore uses that cluster's
 * snapshot.
 */
export function inStateOfGoneHosts(run: Composition, gone: readonly string[]): Composition {
  const { origin } = run;
  const state = origin && stateWithHost(statesOf(origin.root, origin.chosen), goneOutside(run, gone));
  if (origin === undefined || state === undefined) return run;
  return recomposed(run, origin, { state: { ...state, isProven: true } });
}

interface OutsideHost {
  readonly name: string;
  readonly addresses: readonly string[];
}

/** Resolves the values to the names that the rules use: names of nodes, and of voters outside the config. */
export function resolveGone(
  { target: { nodes } }: Composition,
  gone: readonly string[],
  known: { readonly voters: readonly string[]; readonly outside: readonly OutsideHost[] },
): readonly string[] {
  return gone.flatMap((word) => {
    const node = nodes.find(({ name, host, address }) => [name, host, address].includes(word));
    if (node !== undefined) return [node.name];
    const host = known.outside.find(({ name, addresses }) => name === word || addresses.includes(word));
    if (host === undefined) return [word];
    const isVoter = known.voters.includes(host.name) && nodes.every(({ name }) => name !== host.name);
    return isVoter ? [host.name] : [];
  });
}
