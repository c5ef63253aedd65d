/**
 * Extends shell functions, for supervisors and plugins that differ from others in a few of them.
 *
 * @module
 */

/**
 * Joins two shell texts. A function in `overrides` replaces the one of the same name in `base`, and can call that one as
 * `plain_NAME`.
 *
 * ```ts
 * withOverrides("greet() {\n\techo hello\n}\n", "greet() {\n\tplain_greet | tr a-z A-Z\n}\n");
 * ```
 */
export function withOverrides(base: string, overrides: string): string {
  const replaced = new Set([...overrides.matchAll(DEFINITION)].map(([, name]) => name));
  const renamedBase = base.replace(DEFINITION, (line, name) => replaced.has(name) ? `plain_${line}` : line);
  return `${renamedBase}\n${overrides}`;
}

/** The start of a function definition: `greet()`. */
const DEFINITION = /^(\w+) *\( *\)/gm;
