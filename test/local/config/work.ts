/**
 * Prints, as JSON, how much work it takes to read each shape of config at two sizes. Work is the number of
 * elements and characters that Quorate and its libraries pass to built-in methods. This script runs in its
 * own process, because it replaces those methods.
 */
import { together } from "../../../src/config/folder.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { renderProblems } from "../../../src/config/error_text.ts";
import { targetsOf } from "../../../src/config/targets.ts";
import { shapes } from "./shapes.ts";
import { configFormat } from "../../files/config/plugins.ts";

let work = 0;

function count<T extends object>(
  on: object,
  names: readonly PropertyKey[],
  size: (self: T, first: T) => number,
): void {
  for (const name of names) {
    const method = Reflect.get(on, name);
    Reflect.set(on, name, function (this: T, ...args: [T]): unknown {
      work += size(this, args[0]);
      return Reflect.apply(method, this, args);
    });
  }
}

const ofArrays =
  "every filter find findIndex findLast findLastIndex flatMap includes indexOf join map reduce some toReversed";
count<unknown[]>(Array.prototype, [...ofArrays.split(" "), Symbol.iterator], ({ length }) => length);
count<Set<unknown>>(Set.prototype, [Symbol.iterator], ({ size }) => size);
count<Map<unknown, unknown>>(Map.prototype, [Symbol.iterator, "keys", "values"], ({ size }) => size);
count<object>(Object, ["entries"], (_, object) => Object.keys(object).length);
count<object>(String.prototype, ["matchAll", "replaceAll", "split"], (text) => String(text).length);

function workOf(texts: string | readonly string[]): number {
  const before = work;
  const files = [texts].flat().map((text, index) => {
    const path = `${index}.yaml`;
    return { path, text, ...parseConfig(text, path, configFormat) };
  });
  for (const { problems, text, config } of together(files)) {
    renderProblems(problems, text, { colour: false });
    if (config !== undefined) targetsOf(config);
  }
  return work - before;
}

const sizes = Deno.args.map(Number);
console.log(
  JSON.stringify(
    Object.entries(shapes).map(([name, shape]) => [name, ...sizes.map((n) => workOf(shape(n)))]),
  ),
);
