/**
 * A check of a service in containers copies the service's tools out of its image, into a cache on the host. An audit without a
 * config deletes that cache again, unless it was there before. The node records that, in `quorate_mark_new_cache`.
 *
 * @module
 */
import type { Fleet } from "../../model/io/fleet.ts";
import type { SshTarget } from "../../ssh/config/settings.ts";

const CACHE = "/var/cache/quorate";
const TIMEOUT_MS = 60_000;

/**
 * Deletes the cache. It first waits for the cache's locks, because copying continues in the background after a check
 * has given up.
 */
const DELETE =
  `for lock in ${CACHE}/images/*/lock ${CACHE}/pods/*.lock; do [ ! -e "$lock" ] || flock -w 50 "$lock" true; done
rm -rf --one-file-system ${CACHE}`;

interface WithoutCache extends AsyncDisposable {
  fleet(targets: readonly SshTarget[]): Fleet;
}

/**
 * Wraps `open`, so that disposing the result deletes the caches that the audit has created. `open` must keep its
 * connections until then.
 */
export function withoutCache(open: WithoutCache["fleet"]): WithoutCache {
  const mark = `made-by-audit-${crypto.randomUUID()}`;
  /** The clean-up for each host and login that has run a script. */
  const cleanups = new Map<string, () => Promise<unknown>>();
  return {
    fleet(targets) {
      const fleet = open(targets);
      return {
        ...fleet,
        async run(node, script, options) {
          const reply = await fleet.run(node, `export quorate_cache_mark=${mark}\n${script}`, options);
          if (reply.kind !== "exited") return reply;
          const { host, ssh } = targets.find(({ name }) => name === node) ?? {};
          cleanups.set(
            JSON.stringify([host, ssh?.user, ssh?.port, ssh?.become]),
            () => fleet.run(node, `[ -e ${CACHE}/${mark} ] || exit 0\n${DELETE}`, { timeoutMs: TIMEOUT_MS }),
          );
          return reply;
        },
      };
    },
    async [Symbol.asyncDispose]() {
      await Promise.all([...cleanups.values()].map((cleanup) => cleanup()));
    },
  };
}
