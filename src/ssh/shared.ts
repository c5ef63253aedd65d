/**
 * Shares one fleet between several configs. The same host with the same login gets one connection, whatever node names the
 * configs give it.
 *
 * @module
 */
import type { Fleet, Session } from "../model/io/fleet.ts";
import { sshFleet, type SshFleetOptions } from "./fleet.ts";
import type { SshTarget } from "./config/settings.ts";

/** Makes a fleet for each of several lists of nodes; `close` of any of them closes all. */
export function sharedFleets(
  lists: readonly (readonly SshTarget[])[],
  options: SshFleetOptions = {},
): readonly Fleet[] {
  const { targets, names } = sharing(lists);
  const fleet = sshFleet(targets, options);
  return names.map((own) => [...own].every(([node, name]) => node === name) ? fleet : renamed(fleet, own));
}

/** Returns one target for each host and login. `names` maps the node names of each list to those targets. */
export function sharing(lists: readonly (readonly SshTarget[])[]): {
  readonly targets: readonly SshTarget[];
  readonly names: readonly ReadonlyMap<string, string>[];
} {
  const sharedNames = new Map<string, string>();
  const targets = new Map<string, SshTarget>();
  for (const target of lists.flat()) {
    const key = keyOf(target);
    if (sharedNames.has(key)) continue;
    let name = target.name;
    // Another config may use the same name for a different host.
    for (let n = 2; targets.has(name); n++) name = `${target.name}#${n}`;
    sharedNames.set(key, name);
    targets.set(name, { ...target, name });
  }
  const nameIn = (target: SshTarget): string => sharedNames.get(keyOf(target)) ?? target.name;
  return {
    targets: [...targets.values()],
    names: lists.map((list) => new Map(list.map((target) => [target.name, nameIn(target)]))),
  };
}

const keyOf = ({ host, ssh }: SshTarget): string => JSON.stringify([host, ssh]);

function renamed(fleet: Fleet, names: ReadonlyMap<string, string>): Fleet {
  const sharedName = (node: string): string => names.get(node) ?? node;
  return {
    run: (node, ...rest) => fleet.run(sharedName(node), ...rest),
    async lock(node, path) {
      const reply = await fleet.lock(sharedName(node), path);
      return reply.kind === "held" ? { kind: "held", session: sessionOf(reply.session, node) } : reply;
    },
    fetch: (node, ...rest) => fleet.fetch(sharedName(node), ...rest),
    converse: async (node, script) => await fleet.converse?.(sharedName(node), script),
    sizeOf: async (node, path) => await fleet.sizeOf?.(sharedName(node), path),
    upload: async (node, ...rest) => await fleet.upload?.(sharedName(node), ...rest),
    renew: () => fleet.renew?.(),
    close: () => fleet.close(),
  };
}

/**
 * Wraps a session of the shared fleet, so that its `node` is the name that the caller's config gives to the host.
 */
const sessionOf = (session: Session, node: string): Session => ({
  node,
  found: session.found,
  get held() {
    return session.held;
  },
  run: (...asked) => session.run(...asked),
  alive: (withinMs) => session.alive(withinMs),
  close: () => session.close(),
});
