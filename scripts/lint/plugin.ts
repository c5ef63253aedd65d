/**
 * Applies the style rules to every file but those in older_files.json. Remove a file from that list when you rewrite it; add none.
 *
 * @module
 */
import olderFiles from "./older_files.json" with { type: "json" };
import { styleRules } from "./style_rules.ts";

const isOlder = (filename: string): boolean => olderFiles.some((path) => filename.endsWith(`/${path}`));

const exceptOlderFiles = (rule: Deno.lint.Rule): Deno.lint.Rule => ({
  create: (context) => isOlder(context.filename) ? {} : rule.create(context),
});

const plugin: Deno.lint.Plugin = {
  name: "style",
  rules: Object.fromEntries(Object.entries(styleRules).map(([name, rule]) => [name, exceptOlderFiles(rule)])),
};
export default plugin;
