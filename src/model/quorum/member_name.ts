/**
 * Names for a member whose id is its name, and must not be reused: `n3`, `n3_gen2`, `n3_gen3`. No host name has an underscore.
 *
 * @module
 */
const SUFFIX = /_gen(\d+)$/;

/** Removes the generation suffix, such as `_gen2`, from a member name or from a path that ends with one. */
export const firstName = (name: string): string => name.replace(SUFFIX, "");

/** The generation in a member name: 2 for `n3_gen2`, and 1 for a name without a suffix. */
export const generationOf = (name: string): number => Number(SUFFIX.exec(name)?.[1] ?? 1);

export const nextName = (name: string): string => `${firstName(name)}_gen${generationOf(name) + 1}`;
