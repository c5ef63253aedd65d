/**
 * The settings that a joining server takes from its peers, although they are not compared. A server without them could not talk to
 * its peers, or would reject their clients. But the peers may differ for good reasons, so no difference refuses a join.
 *
 * @module
 */
import type { Settings } from "quorate";
import { PLAIN } from "../options.ts";
import { zookeeperSettings } from "./table.ts";

const PROVIDER = "authProvider.";

/** The `inherited` settings that all peers run with, and that are not among the joiner's `own`. */
export function inheritedSettings(peers: readonly Settings[], own: Settings): Settings {
  const candidates = Object.entries(peers[0] ?? {}).filter(([name, value]) =>
    zookeeperSettings.hasTrait(name, "inherited") && isWritable(name, value)
  );
  const inherited = candidates.flatMap(([name, value]) => {
    if (!name.startsWith(PROVIDER)) {
      const isShared = peers.every((peer) => zookeeperSettings.isSame(name, value, peer[name]));
      return isShared && own[name] === undefined ? [[name, value]] : [];
    }
    if (!peers.every((peer) => hasProvider(peer, value)) || hasProvider(own, value)) return [];
    return [[own[name] === undefined ? name : `${PROVIDER}${value.split(".").at(-1)}`, value]];
  });
  return Object.fromEntries(inherited);
}

const DOTTED_NAME = /^\w[\w.-]*$/;

/** A provider's key and class are free text in a peer's zoo.cfg, and either can become a key of the joiner. */
const isWritable = (name: string, value: string): boolean =>
  name.startsWith(PROVIDER)
    ? DOTTED_NAME.test(name) && DOTTED_NAME.test(value)
    : value !== "" && PLAIN.test(value);

/** Only the class counts. The end of the key is freely chosen, and some installers use the server's id. */
const hasProvider = (settings: Settings, provider: string): boolean =>
  Object.entries(settings).some(([name, value]) => name.startsWith(PROVIDER) && value === provider);
