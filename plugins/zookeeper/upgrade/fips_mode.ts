/**
 * Refuses to start a release that could not log in to the other servers (S22). Since 3.9.4 and 3.8.5, FIPS mode turns off SASL
 * with passwords (DIGEST-MD5, in `SecurityUtils`). That mode is the default since 3.9.
 *
 * @module
 */
import {
  below,
  type Change,
  type HostNode,
  type Observation,
  parseVersion,
  type Refusal,
  voters,
} from "quorate";
import { isTrue } from "../check/member_list.ts";
import { detailsOf } from "../details.ts";
import {
  currentValue,
  setInConfig,
  setOnMembers,
  settingRefusal,
  valueForNewServer,
} from "../limiting_settings.ts";
import type { ZooKeeperOptions } from "../options.ts";
import { optionsToJoin } from "../settings/joiner.ts";

const FIPS_MODE = "fips-mode";

function rejectsPasswords(release: string | undefined, fipsMode: string | undefined): boolean {
  const version = parseVersion(release);
  if (version === undefined || below(version, version[1] === 8 ? [3, 8, 5] : [3, 9, 4])) return false;
  return fipsMode === undefined ? !below(version, [3, 9, 0]) : isTrue(fipsMode);
}

export function fipsModeForbids(
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Change,
  seen: Observation,
): Refusal | undefined {
  const running = voters(seen).flatMap(({ node = "" }) => seen.nodes[node] ?? [])
    .filter(({ process }) => process === "yes");
  const usesPasswords = running.some((facts) =>
    detailsOf(facts).hasPeerPassword && isTrue(currentValue(facts, "quorum.auth.learnerRequireSasl"))
  );
  if (!usesPasswords) return undefined;
  const evidence = (node: string, release: string | undefined): string =>
    `the servers log in to each other with a password (quorum.auth.learnerRequireSasl), which ZooKeeper ${release} ` +
    `on ${node} would do only with ${FIPS_MODE}=false`;

  if (change.case === "upgrade") {
    // Judge all servers, so that no upgrade begins that could not finish.
    const node = running.find((facts) => rejectsPasswords(change.to, currentValue(facts, FIPS_MODE)))?.node;
    if (node === undefined) return undefined;
    return settingRefusal(
      node,
      FIPS_MODE,
      evidence(node, change.to),
      setOnMembers(options, FIPS_MODE, "false"),
    );
  }
  if (change.case !== "add" && change.case !== "replace" && change.case !== "repairWiped") return undefined;
  const { name } = change.node;
  const facts = seen.nodes[name];
  const joining = optionsToJoin(change.node, { seen, nodes, options });
  if (!rejectsPasswords(facts?.installed, valueForNewServer(joining, facts, FIPS_MODE))) return undefined;
  return settingRefusal(name, FIPS_MODE, evidence(name, facts?.installed), {
    unblock: setInConfig(FIPS_MODE, "false"),
  });
}
