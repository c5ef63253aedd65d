/** Runs tasks with limited concurrency. The other tasks wait in the order of their arrival. */
export type Limit = <T>(work: () => Promise<T>) => Promise<T>;

/** Allows `size` tasks at a time. A task that has run for `slowMs` gives up its slot, so that it delays no other task. */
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
