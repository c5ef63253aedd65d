/**
 * Reads the keys that a member stores. A failed read proves neither that a write is lost, nor that it is absent.
 *
 * @module
 */
const TRIES = 3;

/** Repeats only a read that has failed, and throws with the client's output if none succeeds. */
export async function readKeys(
  host: string,
  read: () => Promise<readonly string[] | { readonly failure: string }>,
): Promise<ReadonlySet<string>> {
  for (let tries = 1;; tries++) {
    const answer = await read();
    if (!("failure" in answer)) return new Set(answer);
    const message = `Cannot read the keys on ${host}: ${answer.failure}`;
    if (tries === TRIES) throw new Error(message);
    console.log(message);
  }
}
