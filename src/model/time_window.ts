/**
 * A daily window of time, such as `02:00-05:00`, in UTC.
 *
 * @module
 */

export const WINDOW = /^((?:[01][0-9]|2[0-3]):[0-5][0-9])-(?!\1)(?:[01][0-9]|2[0-3]):[0-5][0-9]$/;

/** A window may span midnight. Without one, any time is right. */
export function inTimeWindow(window: string | undefined, nowMs: number): boolean {
  if (window === undefined) return true;
  const [from = "", to = ""] = window.split("-");
  const now = new Date(nowMs).toISOString().slice(11, 16);
  return from < to ? from <= now && now < to : from <= now || now < to;
}
