/**
 * Keeps the variables of the dynamic loader from Quorate's child processes. The executable may run only listed programs, and Deno then
 * starts no child that would inherit a variable named `LD_*` or `DYLD_*`.
 *
 * @module
 */

/**
 * The variables to remove. The executable may not list its environment, so these are the names from ld.so(8), and those
 * that portable login scripts set.
 */
const NAMES: readonly string[] = [
  ...[
    "ASSUME_KERNEL",
    "AUDIT",
    "BIND_NOT",
    "BIND_NOW",
    "DEBUG",
    "DEBUG_OUTPUT",
    "DYNAMIC_WEAK",
    "HWCAP_MASK",
  ],
  ...[
    "LIBRARY_PATH",
    "LIBRARY_PATH_32",
    "LIBRARY_PATH_64",
    "LIBRARY_PATH_modshare",
    "ORIGIN_PATH",
    "POINTER_GUARD",
  ],
  ...[
    "PREFER_MAP_32BIT_EXEC",
    "PRELOAD",
    "PROFILE",
    "PROFILE_OUTPUT",
    "RUN_PATH",
    "SHOW_AUXV",
    "USE_LOAD_BIAS",
  ],
  ...["VERBOSE", "WARN"],
].map((name) => `LD_${name}`).concat("DYLD_LIBRARY_PATH", "DYLD_FALLBACK_LIBRARY_PATH");

export function dropLoaderVariables(): void {
  if (Deno.permissions.querySync({ name: "run" }).state === "granted") return;
  for (const variable of NAMES) {
    if (Deno.permissions.querySync({ name: "env", variable }).state === "granted") Deno.env.delete(variable);
  }
}
