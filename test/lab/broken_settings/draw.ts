/** Draws mistakes for a file of `KEY=VALUE` lines. It knows nothing about any service. */
import { Random } from "../../../src/sim/random.ts";

export type Settings = Readonly<Record<string, string>>;

/** Returns the wrong value, or undefined to delete the line. `onFirstHost` is the correct value on the first host. */
type Edit = (value: string, onFirstHost: string) => string | undefined;

const ADDRESS = /(\d+\.\d+\.\d+)\.\d+/g;

const EDITS: Readonly<Record<string, Edit>> = {
  "is deleted": () => undefined,
  "is empty": () => "",
  "has a stray character": (value) => `${value}x`,
  "is copied from the first host": (_value, onFirstHost) => onFirstHost,
  "has loopback addresses": (value) => value.replaceAll(ADDRESS, "127.0.0.1"),
  "has an unused address of the test network": (value) => value.replaceAll(ADDRESS, "$1.99"),
  "has no port": (value) => value.replaceAll(/:\d+/g, ""),
  "has no scheme": (value) => value.replaceAll(/\w+:\/\//g, ""),
  "is a relative path": (value) => value.replace(/^\//, ""),
  "is zero": (value) => value.replace(/^\d+$/, "0"),
};

export interface Mistake {
  readonly title: string;
  /** The settings of each host, with the mistake. */
  readonly settings: readonly Settings[];
}

/**
 * Draws distinct mistakes, each in one setting. A mistake is either on all hosts, as from a template, or only
 * on the last host, as from a manual edit.
 */
export function drawMistakes(seed: number, count: number, correct: readonly Settings[]): readonly Mistake[] {
  const random = new Random(seed);
  const [first = {}] = correct;
  const unused = Object.keys(first).flatMap((key) =>
    Object.entries(EDITS).map(([name, edit]) => ({ key, name, edit }))
  );
  const mistakes: Mistake[] = [];
  while (mistakes.length < count) {
    const [drawn] = unused.splice(random.int(0, unused.length - 1), 1);
    if (drawn === undefined) throw new RangeError(`These settings allow fewer than ${count} mistakes`);
    const { key, name, edit } = drawn;
    const isOnAllHosts = random.percent(70);
    const settings = correct.map((own) => {
      if (!isOnAllHosts && own !== correct.at(-1)) return own;
      const { [key]: value = "", ...others } = own;
      const wrong = edit(value, first[key] ?? "");
      return wrong === undefined ? others : { ...own, [key]: wrong };
    });
    if (settings.every((own, index) => own[key] === correct[index]?.[key])) continue;
    mistakes.push({ title: `${key} ${name} on ${isOnAllHosts ? "all hosts" : "the last host"}`, settings });
  }
  return mistakes;
}
