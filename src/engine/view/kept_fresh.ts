/**
 * Keeps the facts of some nodes fresh in the background. It only fills the cache: each query still decides which facts
 * it may use.
 *
 * @module
 */
import type { Refresher } from "./refresh.ts";

/** Facts are read again at this age, so that the new ones arrive before the old ones are too old for a critical step. */
const RENEW_MS = 1_750;

export class KeptFresh {
  /** The nodes of each `keep` that is in progress. */
  readonly #groups = new Set<readonly string[]>();

  constructor(readonly refresher: Refresher) {}

  get nodes(): readonly string[] {
    return [...this.#groups].flat();
  }

  /** Renews the facts of these nodes for at most `forMs`, or until the returned value is disposed. */
  keep(nodes: readonly string[], forMs: number): Disposable {
    const { refresher } = this;
    const { cache } = refresher.current;
    const { clock, timer } = refresher.run.outside;
    const endsAt = clock.now() + forMs;
    const ended = new AbortController();
    const end = (): void => {
      ended.abort();
      this.#groups.delete(nodes);
    };
    const renew = async (): Promise<void> => {
      while (!ended.signal.aborted && clock.now() < endsAt) {
        const stale = nodes.filter((node) => !cache.knowsService(node, RENEW_MS));
        refresher.checkAhead(refresher.hosts(stale));
        if (timer === undefined) return;
        const oldestMs = Math.max(...nodes.map((node) => stale.includes(node) ? 0 : cache.age(node)));
        await timer(RENEW_MS - oldestMs + 1, ended.signal);
      }
      end();
    };
    this.#groups.add(nodes);
    void renew();
    return { [Symbol.dispose]: end };
  }
}
