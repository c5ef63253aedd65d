/**
 * The part of the peers' config files that a node gets if it has no such file of its own.
 *
 * @module
 */
import { mayBeSecret, type Peer, type Settings } from "quorate";
import { configFileOf } from "../sources.ts";
import { appliedValues, RETENTION } from "./defaults.ts";
import { configValues } from "./read.ts";

/** An absolute path, alone, in a list, or after `=`. */
const PATH = /(^|[,=])\//;

/** A retention that the peer ignores would take effect on the node. */
function valuesToShare({ settings, member }: Peer): Settings {
  const { [RETENTION]: retention, ...others } = configValues(settings);
  const isApplied = retention !== undefined &&
    appliedValues(settings, member.version)[RETENTION] === retention;
  return isApplied ? { ...others, [RETENTION]: retention } : others;
}

/**
 * The settings on which the files agree, without secrets, paths, and values that name a peer. The caller leaves out the
 * settings that belong to one member by their nature.
 */
export function sharedByConfigFiles(peers: readonly Peer[]): Settings {
  const withFile = peers.filter(({ settings }) => configFileOf(settings) !== undefined);
  const [first = {}, ...others] = withFile.map(valuesToShare);
  // One file alone does not show which of its values belong to its member.
  const namesOnlyPeer = (value: string): boolean =>
    others.length === 0 &&
    withFile.some(({ node, member }) => value === member.name || value.includes(node.address));
  return Object.fromEntries(
    Object.entries(first).filter(([key, value]) =>
      others.every((other) => other[key] === value) && !mayBeSecret(key, value) && !PATH.test(value) &&
      !namesOnlyPeer(value)
    ),
  );
}
