/**
 * Reports each permission that Deno denies. The executable runs without `--allow-all`, so it cannot open a path under /dev, /proc
 * or /sys. Many callers, also in libraries, take any error for a missing file, so the report must not depend on them.
 *
 * @module
 */
import type { Stream } from "./streams.ts";

/** Deno has no hook for denials, but the constructor of its error assigns `name`. A test shows if that changes. */
export function reportDenials(err: Stream): void {
  const reported = new Set<string>();
  Reflect.defineProperty(Deno.errors.NotCapable.prototype, "name", {
    get: () => "NotCapable",
    set(this: Error) {
      if (reported.has(this.message)) return;
      reported.add(this.message);
      err.write(`quorate: ${denialText(this.message)}\n`);
    },
  });
}

/** Rewrites Deno's message about a denied permission, which advises a flag that an executable does not accept. */
function denialText(message: string): string {
  const [, path] = /^Requires all access to "(.*)"/.exec(message) ?? [];
  if (path !== undefined) {
    return `Deno does not let this executable open ${path}: use a path outside /dev, /proc and /sys, such as one in /run`;
  }
  return `Deno has denied this executable a permission: ${
    message.replace(/, (?:run again|specify) .*/s, "")
  }`;
}
