/**
 * One SSH connection for each host and login, shared by all steps of an adoption. Each step may use its own names for
 * the hosts.
 *
 * @module
 */
import type { Fleet } from "../../model/io/fleet.ts";
import type { SshTarget } from "../../ssh/config/settings.ts";

export interface HostConnections extends AsyncDisposable {
  /** A fleet that can only run scripts. Its `close` leaves the connections open. */
  fleet(targets: readonly SshTarget[]): Fleet;
}

export function connections(open: (targets: readonly SshTarget[]) => Fleet): HostConnections {
  const opened = new Map<string, { readonly fleet: Fleet; readonly name: string }>();
  const connectionTo = (target: SshTarget) => {
    const { host, ssh: { user, port, become } } = target;
    const key = JSON.stringify([host, user, port, become]);
    const connection = opened.get(key) ?? { fleet: open([target]), name: target.name };
    opened.set(key, connection);
    return connection;
  };
  const refuse = (): Promise<never> =>
    Promise.reject(new TypeError("An adoption takes no locks and fetches no files"));
  return {
    fleet: (targets) => ({
      run(node, script, options) {
        const target = targets.find(({ name }) => name === node);
        if (target === undefined) return Promise.reject(new RangeError(`There is no node ${node}`));
        const { fleet, name } = connectionTo(target);
        return fleet.run(name, script, options);
      },
      lock: refuse,
      fetch: refuse,
      close: () => Promise.resolve(),
    }),
    async [Symbol.asyncDispose]() {
      await Promise.all([...opened.values()].map(({ fleet }) => fleet.close()));
    },
  };
}
