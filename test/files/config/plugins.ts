import { configFormat as builtIn } from "../../../src/manager/registry.ts";
import { etcdOptions } from "../../../plugins/etcd/options_spec.ts";
import { etcdPlaybook as playbook } from "../../../plugins/etcd/mod.ts";
import { definePlugin, type Plugin } from "../../../src/playbook/contract/define_plugin.ts";

/** A playbook without the case `upgrade`, like playbooks that were written before upgrades existed. */
const { upgrade: _, ...former } = playbook;

const describe = () => {
  throw new Error("reading a config binds nothing");
};

/**
 * The plugins for the config tests: etcd with its real options, and a plugin that has one option of every
 * kind.
 */
export const plugins: readonly Plugin[] = [
  definePlugin({ name: "etcd", options: etcdOptions, playbook, describe }),
  definePlugin({
    name: "kinds",
    options: {
      word: { kind: "string", doc: "A word.", required: true },
      place: { kind: "path", doc: "A place." },
      count: { kind: "integer", doc: "A count.", min: 2, max: 9, default: 3 },
      flag: { kind: "boolean", doc: "A flag." },
      wait: { kind: "duration", doc: "A wait.", default: "2s" },
      words: { kind: "map", doc: "Words." },
    },
    playbook: former,
    describe,
  }),
];

export const configFormat = { ...builtIn, plugins };
