/** What the property tests share. */
import fc from "../fast_check.ts";

type Arbitraries<Values> = { [K in keyof Values]: fc.Arbitrary<Values[K]> };

/** Runs `check` on `numRuns` random inputs. `check` fails by throwing. */
export function forAll<Values extends [unknown, ...unknown[]]>(
  numRuns: number,
  arbitraries: [...Arbitraries<Values>],
  check: (...values: Values) => void,
): void {
  fc.assert(fc.property<Values>(...arbitraries, check), { numRuns });
}

/** Draws a value from `usual` `weight` times as often as a value from `odd`. */
export const mostly = <T>(weight: number, usual: readonly T[], odd: fc.Arbitrary<T>): fc.Arbitrary<T> =>
  fc.oneof({ weight, arbitrary: fc.constantFrom(...usual) }, { weight: 1, arbitrary: odd });
