/** Runs what `quorate check` runs, without the compiler, which takes seconds for each file. */
import { type CheckedFile, checkWithoutHosts } from "../../../../src/authoring/check/without_hosts.ts";
import { own, rehearsed } from "../../../../src/authoring/extensions.ts";
import assert from "node:assert/strict";
import { parseConfig } from "../../../../src/config/read.ts";
import { targetIn } from "../../../../src/config/targets.ts";
import { configFormat, plugins, serviceOf } from "../../../../src/manager/registry.ts";
import { configOf } from "../../../files/authoring/load/author.ts";

/**
 * Checks a file. `builtIn` names the plugin of a playbook. In the result, `isLoaded` is true if the other
 * commands accept the file.
 */
export async function checked(
  path: string,
  builtIn = "etcd",
): Promise<Pick<CheckedFile, "problems"> & { readonly isLoaded: boolean }> {
  await plugins.find(({ name }) => name === builtIn)?.load?.();
  const file = await own.either(path);
  if ("severity" in file) return { problems: [file], isLoaded: false };
  const [text, named] = "plugin" in file
    ? [configOf(undefined, path), { plugins: new Map([[path, file]]), playbooks: new Map() }]
    : [configOf(path, builtIn), { plugins: new Map(), playbooks: new Map([[path, file]]) }];
  const { config } = parseConfig(text, path, configFormat, named);
  const [one] = config?.services ?? [];
  assert.ok(config && one);
  const problems = rehearsed(config);
  if (problems.length > 0) return { problems, isLoaded: false };
  const service = serviceOf(config, one, one.playbook?.cases);
  const target = targetIn(config)(one);
  return {
    ...await checkWithoutHosts({ service, target, plugin: one.own && one.plugin }, own.modules, [path]),
    isLoaded: true,
  };
}
