/**
 * Helpers for tests that need something special, such as root. If the need is not met, the test is ignored,
 * and its name states the need so that the runner can report it.
 *
 * @module
 */

type Body = (test: Deno.TestContext) => void | Promise<void>;
export type Test = (name: string, body: Body) => void;

/** The name and the `ignore` of a test or a step. */
export const needing = (need: string, isMet: boolean, name: string): { name: string; ignore: boolean } => (
  { name: isMet ? name : `${name} [needs ${need}]`, ignore: !isMet }
);

export const needOf = (name: string): string | undefined => /\[needs ([^\]]+)\]$/.exec(name)?.[1];

export const testNeeding = (need: string, isMet: () => boolean): Test => (name, fn) =>
  Deno.test({ ...needing(need, isMet(), name), fn });

export const rootTest: Test = testNeeding("root", () => Deno.uid() === 0);

/** In most containers, not even root may mount. */
const MOUNT_RIGHT = "root with the right to mount";
const canMount = (): boolean =>
  new Deno.Command("sh", { args: ["-c", "unshare -m mount -t tmpfs none /tmp"] }).outputSync().success;

export const mountTest: Test = testNeeding(MOUNT_RIGHT, canMount);

export async function mountStep(test: Deno.TestContext, name: string, fn: Body): Promise<void> {
  await test.step({ ...needing(MOUNT_RIGHT, canMount(), name), fn });
}
