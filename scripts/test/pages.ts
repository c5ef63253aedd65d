/**
 * Which pages of the documentation a job reads. A change of any other page leaves its result valid.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Job } from "./jobs.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));

/** `quorate explain` prints these pages, so they are part of the executable. */
export const EMBEDDED_PAGES: readonly string[] = [
  "docs/glossary.md",
  "docs/procedures.md",
  "docs/refusals.md",
];

/** The jobs that depend on every page, because another program reads the pages for them. */
const READS_ALL = /(^|\/)(format|deno-check|release_test\.ts|compile_test\.ts)$/;
const SELECTS_PAGES = /"\.md"|\\\.md\$|docs\/?["`]|docs\/\$\{|docs\/pictures/;
const COMMENT_LINE = /^\s*(\/\/|\/?\*).*/gm;
const RELATIVE_MODULE = /(?<=")\.\.?\/[^"]*\.ts(?=")/g;

const isPage = (path: string): boolean =>
  /^(docs\/|[^/]+\.md$|examples\/.*\.md$)/.test(path) && !EMBEDDED_PAGES.includes(path);

/** Whether a change of this file can change the job's result. A page counts if the job's test code names it, or lists pages. */
export function dependsOn(job: Job, path: string): boolean {
  if (!isPage(path) || READS_ALL.test(job.name)) return true;
  const code = testCodeOf(job);
  return code.includes(basename(path)) || SELECTS_PAGES.test(code);
}

/** The job's modules and all that they import, without comments and without the product. */
function testCodeOf(job: Job): string {
  const modules = new Set([...job.files, ...job.args.filter((arg) => arg.endsWith(".ts"))]);
  const [command, task = ""] = job.args;
  if (command === "task") {
    const { tasks } = JSON.parse(Deno.readTextFileSync(`${root}deno.json`));
    for (const module of String(tasks[task]).match(/\S+\.ts/g) ?? []) modules.add(module);
  }
  const texts: string[] = [];
  for (const module of modules) {
    if (/^(src|plugins)\//.test(module) || !existsSync(root + module)) continue;
    const text = Deno.readTextFileSync(root + module).replaceAll(COMMENT_LINE, "");
    texts.push(text);
    for (const imported of text.match(RELATIVE_MODULE) ?? []) modules.add(join(dirname(module), imported));
  }
  return texts.join("\n");
}
