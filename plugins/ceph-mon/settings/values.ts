/**
 * How Ceph reads the values of its options.
 *
 * @module
 */

/** The items of a list in Ceph's settings. */
export const itemsOf = (list: string | undefined): readonly string[] =>
  (list ?? "").split(/[\s,;]+/).filter((item) => item !== "");

/** A list of methods or modes. The order is only a preference. */
export const asChoices = (text: string): string => itemsOf(text).toSorted().join();

/** Ceph prints the same number as `0.6`, `0.600000` and `0.59999999999999998`. */
export const asNumber = (text: string): string => /^-?\d*\.?\d+$/.test(text) ? String(Number(text)) : text;

/** A number other than 0 also means true. */
export const asSwitch = (text: string): string =>
  /^\d+$/.test(text) ? String(Number(text) !== 0) : text.toLowerCase();
