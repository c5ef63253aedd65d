/**
 * Keeps the seven plugin hooks of earlier releases working, which `nodeTests` has replaced. A plugin's hooks become entries
 * of its `nodeTests`. Each bound service also offers its `nodeTests` as hooks, because a custom plugin may call, wrap,
 * replace or delete a hook of the service that it builds on.
 *
 * @module
 */
import { definePlugin as defineWithoutHooks, type Plugin } from "../playbook/contract/define_plugin.ts";
import { type NodeTest, outlookOn, settingsTestsOf, testsFor } from "../playbook/contract/node_tests.ts";
import { placedOn } from "../playbook/contract/placement.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { type Command, sh } from "../playbook/dsl/command.ts";

const HOOKS = {
  member: "memberNeeds",
  join: "spareNeeds",
  restart: "startCheck",
  stop: "stopCheck",
  rebuild: "damageTests",
  settings: "settingsTest",
  audit: "outlook",
} as const satisfies Record<NodeTest["when"], keyof Service>;

export type ReleasedHook = typeof HOOKS[keyof typeof HOOKS];

/**
 * A service keeps its own `nodeTests` and hooks under this key. A copy of the service inherits them, so a comparison shows
 * which hooks the copy has changed.
 */
const ORIGINAL = Symbol("the original tests and hooks");
type Adapted = Service & { readonly [ORIGINAL]?: Pick<Service, ReleasedHook | "nodeTests"> };

function hooksAsTests(service: Service): readonly NodeTest[] {
  const { settingsTest } = service;
  const tests: NodeTest[] = [
    { when: "member", on: (node, seen) => service.memberNeeds?.(node, seen) },
    { when: "join", on: (node, seen) => service.spareNeeds?.(node, seen) },
    {
      when: "restart",
      on: (node, seen, settings) => placedOn(service, node).startCheck?.(node, seen, settings),
    },
    { when: "stop", on: (node, seen) => service.stopCheck?.(node, seen) },
    { when: "rebuild", on: (node, seen, error) => service.damageTests?.(node, seen, error) },
    { when: "audit", on: (node, seen, facts) => service.outlook?.(node, facts, seen) },
  ];
  if (settingsTest) tests.push({ ...settingsTest, when: "settings" });
  return tests.map((test) => ({ ...test, name: HOOKS[test.when] })).filter(({ name }) => service[name]);
}

const inTurn = (commands: readonly Command[]): Command | undefined =>
  commands.length === 0 ? undefined : commands.reduce((all, next) => sh`${all} && ${next}`);

/**
 * Offers `nodeTests` as hooks. `damageTests` and `settingsTest` can return only one test each, and no built-in plugin has
 * more.
 */
function testsAsHooks(service: Service): Pick<Service, ReleasedHook> {
  const has = (when: NodeTest["when"]): boolean =>
    (service.nodeTests ?? []).some((test) => test.when === when);
  const [settingsTest] = settingsTestsOf(service);
  return {
    ...has("member") && { memberNeeds: (...args) => testsFor(service, "member", ...args).flat() },
    ...has("join") && { spareNeeds: (...args) => testsFor(service, "join", ...args).flat() },
    ...has("restart") && { startCheck: (...args) => inTurn(testsFor(service, "restart", ...args)) },
    ...has("stop") && { stopCheck: (...args) => inTurn(testsFor(service, "stop", ...args)) },
    ...has("rebuild") && { damageTests: (...args) => testsFor(service, "rebuild", ...args)[0] },
    ...has("audit") && { outlook: (node, facts, seen) => outlookOn(service, node, seen, facts) },
    ...settingsTest && { settingsTest },
  };
}

/** If a plugin has changed an inherited hook, that hook replaces the inherited `nodeTests` with the same `when`. */
function adapted(service: Adapted): Adapted {
  const original = service[ORIGINAL] ?? {};
  const hasChangedHook = ({ when }: NodeTest): boolean => service[HOOKS[when]] !== original[HOOKS[when]];
  const isReplaced = (test: NodeTest): boolean =>
    hasChangedHook(test) && (original.nodeTests ?? []).includes(test);
  const nodeTests = [
    ...(service.nodeTests ?? []).filter((test) => !isReplaced(test)),
    ...hooksAsTests(service).filter(hasChangedHook),
  ];
  const copy: Service = Object.assign(Object.create(Object.getPrototypeOf(service)), service, { nodeTests });
  for (const hook of Object.values(HOOKS)) Reflect.deleteProperty(copy, hook);
  const hooks = testsAsHooks({ ...copy });
  return Object.assign(copy, hooks, { [ORIGINAL]: { ...hooks, nodeTests } });
}

/** The same plugin, whose services have both `nodeTests` and the hooks. It may be applied more than once. */
export const withReleasedHooks = (plugin: Plugin): Plugin => ({
  ...plugin,
  bind: (to, playbook) => adapted(plugin.bind(to, playbook)),
});

/**
 * Makes a plugin. `describe` gets the options as its own spec types them; the playbook's cases get what `describe` gives
 * as `facts`.
 *
 * @example
 * ```ts
 * import { type Cases, definePlugin, type Described } from "quorate";
 *
 * interface Facts {
 *   readonly unit: string;
 *   readonly port: number | undefined;
 * }
 * export const pluginOf = (playbook: Cases<Facts>, described: (facts: Facts) => Described<Facts>) =>
 *   definePlugin({
 *     name: "example",
 *     options: {
 *       unit: { kind: "string", doc: "The systemd unit.", default: "example.service" },
 *       port: { kind: "integer", doc: "The client port.", min: 1, max: 65535 },
 *     },
 *     playbook,
 *     describe: ({ options }) => described({ unit: options.unit, port: options.port }),
 *   });
 * ```
 */
export const definePlugin: typeof defineWithoutHooks = (plugin) =>
  withReleasedHooks(defineWithoutHooks(plugin));
