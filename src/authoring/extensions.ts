/**
 * Loads an operator's own playbooks and plugins. They import the same modules that run here. This file is imported only
 * if a config names one of them.
 *
 * @module
 */
import type { Config, ConfigProblem } from "../config/config.ts";
import { targetIn } from "../config/targets.ts";
import { CustomFiles } from "./load/custom_files.ts";
import { rehearse } from "./load/validate_with_samples.ts";
import { isCases } from "../playbook/dsl/playbook.ts";
import * as testing from "./testing/mod.ts";
import * as quorate from "../../mod.ts";
import * as cephMon from "../../plugins/ceph-mon/mod.ts";
import * as kafkaKraft from "../../plugins/kafka-kraft/mod.ts";
import * as zookeeper from "../../plugins/zookeeper/mod.ts";
import { builtIn, plugins, serviceOf } from "../manager/registry.ts";

/**
 * The modules that the registry refers to by name. Awaiting them at the top level would break the parallel import of
 * the commands.
 */
const lazyModules = { cephMon, kafkaKraft, zookeeper };

/** The loader of this process. */
export const own = new CustomFiles(
  {
    "quorate": quorate,
    ...Object.fromEntries(
      builtIn.toSorted((a, b) => a.plugin.name.localeCompare(b.plugin.name)).map((
        { plugin, module },
      ) => [`quorate/plugins/${plugin.name}`, typeof module === "string" ? lazyModules[module] : module]),
    ),
    "quorate/testing": testing,
  },
  plugins,
);

/** The problems of the files that a config names. Each of their cases is run on sample facts. */
export function rehearsed(config: Config): readonly ConfigProblem[] {
  const targetOf = targetIn(config);
  const problems = config.services.flatMap((service) => {
    const path = service.playbook?.path ?? service.own?.path;
    if (path === undefined) return [];
    return rehearse({
      bind: () => serviceOf(config, service, service.playbook?.cases),
      bindTo: (playbook) => isCases(playbook) ? serviceOf(config, service, playbook) : undefined,
      playbook: service.playbook?.cases,
      target: targetOf(service),
      path,
    }, own.modules);
  });
  return [...new Map(problems.map((p) => [`${p.path}:${p.line}:${p.message}`, p])).values()];
}
