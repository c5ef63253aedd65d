/** Runs work, at most so much of it at a time; the rest waits in the order it came. */
export type Limit = <T>(work: () => Promise<T>) => Promise<T>;

/** Makes a limit of `size` pieces of work at a time. Work that has taken `slowMs` no longer counts, so it delays no other work. */
export function limit(size: number, slowMs?: number): Limit {
  let free = size;
  const waiting: (() => void)[] = [];
  return async (work) => {
    if (free > 0) free--;
    else await new Promise<void>((resolve) => waiting.push(resolve));
    let isCounted = true;
    const release = (): void => {
      if (!isCounted) return;
      isCounted = false;
      const next = waiting.shift();
      if (next) next();
      else free++;
    };
    const timer = slowMs === undefined ? undefined : setTimeout(release, slowMs);
    try {
      return await work();
    } finally {
      clearTimeout(timer);
      release();
    }
  };
}
