/**
 * A built-in plugin whose code is imported only if a config uses it.
 *
 * @module
 */
import type { Plugin } from "./define_plugin.ts";

/**
 * Stands in for the plugin that `load` returns. `known` is all that the config parser and the help need. It must have every
 * field of that plugin except `bind`, `adopt`, `playbook`, `readSnapshot` and `unsupportedOptions`. Those work only after
 * `load`; before that, `bind` throws TypeError.
 */
export function lazyPlugin(known: Omit<Plugin, "bind" | "load">, load: () => Promise<Plugin>): Plugin {
  let loaded: Plugin | undefined;
  return {
    ...known,
    get adopt() {
      return loaded?.adopt;
    },
    get playbook() {
      return loaded?.playbook;
    },
    get readSnapshot() {
      return loaded?.readSnapshot;
    },
    unsupportedOptions: (to) => loaded?.unsupportedOptions?.(to),
    async load() {
      loaded ??= await load();
    },
    bind(to, playbook) {
      if (loaded === undefined) {
        throw new TypeError(`Cannot bind ${known.name} to ${to.name}: it is not loaded`);
      }
      return loaded.bind(to, playbook);
    },
  };
}
