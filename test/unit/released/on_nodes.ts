/** What a release leaves on nodes, and the step ids that playbooks extend. */
import { caseNames } from "../../../src/model/runs/change.ts";
import { loadPlugins, plugins } from "../../../src/manager/registry.ts";
import { samplesOf } from "../../../src/plan/sample.ts";
import { planCase } from "../../../src/authoring/testing/plan_case.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";

await loadPlugins();

const root = new URL("../../../", import.meta.url).pathname;

const filesIn = (folder: string): string[] =>
  [...Deno.readDirSync(`${root}${folder}`)].flatMap(({ name, isDirectory }) =>
    isDirectory ? filesIn(`${folder}/${name}`) : [`${folder}/${name}`]
  );
export const textOf = (...folders: string[]) =>
  folders.flatMap(filesIn).map((path) => Deno.readTextFileSync(`${root}${path}`)).join("\n");

export const matches = (text: string, pattern: RegExp) =>
  [...new Set([...text.matchAll(pattern)].map((m) => m[1] ?? m[0]))].sort();

/**
 * Returns the names that Quorate uses on nodes: marks, drop-ins, locks, and files beside the data directory.
 */
export function nodeFiles() {
  const text = textOf("src", "plugins");
  return [
    ...matches(text, /quorate_mark(?:_place)? \S+ ([a-z][\w-]+)/g).map((mark) => `mark=${mark}`),
    ...matches(
      text,
      /[\w-]*quorate-[a-z]+\.conf|\.quorate-(?:new|next|trial)|\/(?:var\/lib|run)\/quorate\b/g,
    ),
  ];
}

/** The ids of each case on sample facts, and every id in the source. */
export function stepIds(): [string, string[]][] {
  const planned = plugins.flatMap((plugin) =>
    caseNames.filter((name) => name !== "task").map((name): [string, string[]] => {
      const ids = samplesOf(bound({ plugin }).target, name)
        .flatMap(({ about }) => planCase({ plugin }, name, { form: about }).ids);
      return [`steps of ${plugin.name} ${name}`, ids.filter((id) => id !== "refuse")];
    })
  );
  const declared = matches(textOf("src/playbook", "plugins"), /\bstep\(\s*["`]([a-z][a-z-]*)["`:]/g);
  return [...planned, ["step ids", declared]];
}
