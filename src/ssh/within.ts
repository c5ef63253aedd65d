import pTimeout from "p-timeout";

/** The value of a promise, or undefined if it takes longer than `ms`. */
export const within = <T>(ms: number, promise: Promise<T>): Promise<T | undefined> =>
  pTimeout(promise, { milliseconds: Math.max(ms, 1), message: false });
