/**
 * A check of a service in containers copies the service's tools out of its image, into a cache on the host. An audit without a
 * config deletes that cache again, unless it was there before.
 *
 * @module
 */
import type { Fleet } from "../../model/fleet.ts";
import type { SshTarget } from "../../ssh/config/settings.ts";

const CACHE = "/var/cache/quorate";
const TIMEOUT_MS = 60_000;

/** A copy goes on in the background if its check gives up, and holds a lock meanwhile. */
const DELETE =
  `for lock in ${CACHE}/images/*/lock ${CACHE}/pods/*.lock; do [ ! -e "$lock" ] || flock -w 50 "$lock" true; done
rm -rf --one-file-system ${CACHE}`;

interface WithoutCache extends AsyncDisposable {
  fleet(targets: readonly SshTarget[]): Fleet;
}

/** `open` has to keep its connections until this is disposed. */
export function withoutCache(open: WithoutCache["fleet"]): WithoutCache {
  /** By host and login: what deletes the cache, or nothing if it existed. */
  const cleanups = new Map<string, Promise<(() => Promise<unknown>) | undefined>>();
  const cleanupOn = async (fleet: Fleet, node: string) => {
    const reply = await fleet.run(node, `[ ! -e ${CACHE} ]`, { timeoutMs: TIMEOUT_MS });
    const isNew = reply.kind === "exited" && reply.code === 0;
    return isNew ? () => fleet.run(node, DELETE, { timeoutMs: TIMEOUT_MS }) : undefined;
  };
  return {
    fleet(targets) {
      const fleet = open(targets);
      return {
        ...fleet,
        async run(node, script, options) {
          if (script.includes(CACHE)) {
            const { host, ssh } = targets.find(({ name }) => name === node) ?? {};
            const key = JSON.stringify([host, ssh?.user, ssh?.port, ssh?.become]);
            await cleanups.getOrInsertComputed(key, () => cleanupOn(fleet, node));
          }
          return await fleet.run(node, script, options);
        },
      };
    },
    async [Symbol.asyncDispose]() {
      await Promise.all([...cleanups.values()].map(async (cleanup) => (await cleanup)?.()));
    },
  };
}
