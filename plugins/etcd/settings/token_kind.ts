/**
 * A member accepts only the kind of token that it issues itself: `simple` or `jwt`. The setting also names key files, so a joiner does
 * not get it from its peers' processes.
 *
 * @module
 */
import { advise, type Change, memberOn, type Refusal, voters } from "quorate";
import { valueAfter } from "../certs/peer_trust.ts";
import { detailsOf } from "../details.ts";
import { startOf } from "../versions/rules.ts";
import { inEffect } from "./effective.ts";
import { hasOwnSettings, type SettingsContext, settingsToJoin } from "./member_settings.ts";

const AUTH_TOKEN = "ETCD_AUTH_TOKEN";

const kindOf = (value: string | undefined): string => value?.split(",")[0] || "simple";

/** Refuses a new member that would reject the tokens of all voters, with which clients and Quorate's check reach it. */
export function otherTokenKind(change: Change, cluster: SettingsContext): Refusal | undefined {
  const { seen, options } = cluster;
  const start = startOf(change);
  if (start?.how !== "join") return undefined;
  const { node } = start;
  const facts = seen.nodes[node.name];
  const peers = voters(seen).filter((member) => member.health === "healthy" && member.node !== node.name)
    .map((member) => seen.nodes[member.node ?? ""]);
  const hasPasswords = options.ctlEnv !== undefined && peers.some((peer) => detailsOf(peer).passwords);
  if (facts?.settings === undefined || !hasPasswords || peers.some((peer) => !peer?.settings)) {
    return undefined;
  }
  const keepsSettings = memberOn(seen, node.name)?.role === "voter" &&
    hasOwnSettings(node, facts.settings, cluster);
  if (keepsSettings) return undefined;
  const kinds = new Set(peers.map((peer) => kindOf(inEffect(peer?.settings ?? {}, AUTH_TOKEN)?.value)));
  const written = settingsToJoin(node, cluster, facts.installed);
  const own = kindOf(valueAfter(facts, written, AUTH_TOKEN));
  if (kinds.has(own)) return undefined;
  return {
    rule: "S12",
    evidence: `${node.name} would start with ${own} tokens (${AUTH_TOKEN}), and reject the ` +
      `${[...kinds].join(" and ")} tokens that the members give to clients`,
    unblock: advise({ set: `${AUTH_TOKEN} under options.env to the members' value` }, "and", {
      install: "the key files that it names",
      on: node.name,
    }),
    reason: { kind: "unsupported", what: "setting", node: node.name },
    preconditions: [{ kind: "hostSetting", node: node.name, setting: AUTH_TOKEN }],
  };
}
