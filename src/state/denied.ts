/**
 * Reports a permission that Deno has denied. The executable runs without `--allow-all`, so it cannot open anything under /dev,
 * /proc or /sys. Tests from source have every permission, and would not notice if such an error passed for a missing file.
 *
 * @module
 */

const reported = new Set<string>();

/** For a `catch` that continues without the result. It prints each denial once, and ignores all other errors. */
export function warnIfDenied(error: unknown): undefined {
  if (!(error instanceof Deno.errors.NotCapable) || reported.has(error.message)) return;
  reported.add(error.message);
  console.error(`quorate: ${deniedText(error)}`);
}

/** Deno's own message advises a flag that an executable does not take. */
export function deniedText({ message }: Error): string {
  const [, path] = /^Requires all access to "(.*)"/.exec(message) ?? [];
  return path === undefined
    ? `Deno has denied a permission that Quorate needs: ${message}`
    : `Deno does not let this executable open ${path}: use a path outside /dev, /proc and /sys, such as one in /run`;
}
