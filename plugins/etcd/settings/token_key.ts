/**
 * A member accepts a JSON Web Token only with its own method and key (`tokenJWT.info`). The key is a file on each host, so equal
 * settings prove nothing: the node check reports a digest of it. A key that cannot be read refuses nothing.
 *
 * @module
 */
import { advise, type Asked, type HostNode, outputOf, type Refusal, type Settings, voters } from "quorate";
import { valueAfter } from "../certs/peer_trust.ts";
import { detailsOf } from "../details.ts";
import { joinEdits } from "./config_file/join.ts";
import { type SettingsContext, settingsToJoin } from "./member_settings.ts";
import { inEffect } from "./effective.ts";

const AUTH_TOKEN = "ETCD_AUTH_TOKEN";

/** Reads the answer of `etcd_token_keys`: for each value of the setting, its method and the digest of its key. */
export function tokenKeysIn(asked: Asked | undefined): Settings | undefined {
  const entries = [...(outputOf(asked) ?? "").matchAll(/^([0-9a-f]{4}) (jwt,.*)$/gm)]
    .map((
      [, digest, value = ""],
    ) => [value, `${/sign-method=(\w+)/.exec(value)?.[1]} with the key ${digest}`]);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** Refuses a node that would reject the tokens of all voters, although they are of its kind. */
export function otherTokenKey(node: HostNode, cluster: SettingsContext): Refusal | undefined {
  const { seen, options } = cluster;
  const facts = seen.nodes[node.name];
  const { tokenKeys } = detailsOf(facts);
  if (tokenKeys === undefined || options.container) return undefined;
  const peers = voters(seen).filter((member) => member.health === "healthy" && member.node !== node.name)
    .map((member) => seen.nodes[member.node ?? ""]);
  const theirs = peers.map((peer) =>
    detailsOf(peer).tokenKeys?.[inEffect(peer?.settings ?? {}, AUTH_TOKEN)?.value ?? ""]
  );
  const value = joinEdits(node, cluster, facts?.installed)[AUTH_TOKEN] ??
    valueAfter(facts, settingsToJoin(node, cluster, facts?.installed), AUTH_TOKEN);
  const own = tokenKeys[value ?? ""];
  const hasPasswords = peers.some((peer) => detailsOf(peer).passwords);
  if (!hasPasswords || own === undefined || theirs.includes(undefined) || theirs.includes(own)) {
    return undefined;
  }
  return {
    rule: "S12",
    evidence:
      `${node.name} would reject the tokens that the members give to clients: it would verify ${own}, ` +
      `and they use ${[...new Set(theirs)].join(" and ")} (${AUTH_TOKEN})`,
    unblock: advise({ install: `the members' key files for ${value}`, on: node.name }),
    reason: { kind: "unsupported", what: "setting", node: node.name, setting: AUTH_TOKEN },
    preconditions: [{ kind: "hostSetting", node: node.name, setting: AUTH_TOKEN }],
  };
}
