/** Reads and writes detections.json, which records the test that caught each planted bug. */

/**
 * The check that caught a bug. `finding` is the violated invariant, the planner check's message, or the name
 * of the failed test.
 */
export type Detection =
  | { readonly by: "simulator"; readonly seed: number; readonly finding: string }
  | { readonly by: "planner" | "test"; readonly finding: string };

/** The detections by the name of the bug. A bug that nothing caught has no entry. */
export type Detections = Readonly<Record<string, Detection | undefined>>;

const file = new URL("detections.json", import.meta.url);

export const readDetections = (): Detections => JSON.parse(Deno.readTextFileSync(file));

export function writeDetections(detections: Detections): void {
  Deno.writeTextFileSync(file, JSON.stringify(detections, undefined, 2) + "\n");
}
