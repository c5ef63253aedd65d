import { plugins } from "../../manager/registry.ts";

/** The names that authors import, and Quorate's module for each. */
export const entries: Readonly<Record<string, string>> = {
  "quorate": "mod.ts",
  ...Object.fromEntries(
    plugins.map(({ name }) => name).sort().map((
      name,
    ) => [`quorate/plugins/${name}`, `plugins/${name}/mod.ts`]),
  ),
  "quorate/testing": "src/authoring/testing/mod.ts",
};
