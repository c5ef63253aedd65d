import { plugins } from "../../manager/registry.ts";

/** Names under which authors import, and the module of Quorate that each is. */
export const entries: Readonly<Record<string, string>> = {
  "quorate": "mod.ts",
  ...Object.fromEntries(
    plugins.map(({ name }) => name).sort().map((
      name,
    ) => [`quorate/plugins/${name}`, `plugins/${name}/mod.ts`]),
  ),
  "quorate/testing": "src/authoring/testing/mod.ts",
};
