/**
 * Proposes a name for an ensemble that has none. ensemble_name.ts stores it at the first apply.
 *
 * @module
 */
import type { FoundHost, WrittenOptions } from "quorate";
import type { ServerHost } from "./server_hosts.ts";

/**
 * The value of `options.ensemble`: a random name that a host has generated, and the highest known server id. Undefined
 * if `/quorate` exists.
 */
export function nameFor(hosts: readonly ServerHost[], found: readonly FoundHost[]): string | undefined {
  const hasZnode = hosts.some(({ zk }) => zk?.session !== undefined && zk.session.own !== "none");
  if (hasZnode) return undefined;
  // Without a quorum, only the disks show that the ensemble has a name already.
  const [storedName] = hosts.flatMap(({ zk }) => zk?.writtenName ?? []);
  const tokens = found.map(({ asks }) => asks?.token?.out.replace(/\s/g, "") ?? "");
  const name = storedName ?? tokens.find((token) => /^[0-9a-f]{32}$/.test(token));
  if (name === undefined) return undefined;
  const ids = hosts.flatMap(({ zk, member }) => [...zk?.ids ?? [], Number(member?.id ?? 0)]);
  return `${name} ${Math.max(0, ...ids)}`;
}

/**
 * The value of `options.unnamedData`: the ids of the servers that are not serving, and so cannot report their ensemble.
 *
 * For a host that was not checked, the id comes from the member list, and each node check compares it with `myid`.
 * Without that entry, the host's data could neither restore the quorum when it returns, nor be fenced after a recovery.
 */
export function unnamedData(hosts: readonly ServerHost[]): WrittenOptions {
  const ids = hosts.flatMap(({ name, zk, member }) => {
    const id = zk === undefined ? member?.id : zk.myid && String(Number(zk.myid));
    const showsItsEnsemble = zk?.session !== undefined || zk?.writtenName !== undefined;
    const contradictsList = member !== undefined && member.id !== id;
    return !id || showsItsEnsemble || contradictsList ? [] : [[name, id] as const];
  });
  return ids.length === 0 ? {} : { unnamedData: Object.fromEntries(ids) };
}
