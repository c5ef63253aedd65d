/**
 * ZooKeeper 3.10 no longer looks up the name of a connecting server by reverse DNS: `ssl.quorum.allowReverseDnsLookup` defaults to
 * false. With `fips-mode=false`, it therefore rejects servers whose certificates have only DNS names. The upgraded server may look
 * healthy until the next election, in which the others then form no quorum with it (seen with 3.9.7 and 3.10.0).
 *
 * @module
 */
import {
  below,
  type Changes,
  given,
  node as onNode,
  parseVersion,
  preflightOn,
  run,
  sh,
  step,
} from "quorate";
import { isTrue } from "../check/member_list.ts";
import type { Context } from "../context.ts";
import { electionAddresses } from "../preflight/preflight.ts";

function makesReverseLookups(text: string): boolean {
  const version = parseVersion(text);
  return version !== undefined && below(version, [3, 10, 0]);
}

/** Runs before anything is installed. The node reads the settings, because they may also be Java properties. */
export function testPeerCertificates({ node, from, to }: Changes["upgrade" | "downgrade"], context: Context) {
  const { seen, options: { unit, config } } = context;
  const losesLookups = makesReverseLookups(from) && !makesReverseLookups(to);
  const usesTls = isTrue(seen.nodes[node.name]?.settings?.sslQuorum);
  return given(losesLookups && usesTls, () => [
    step(
      `peer-certificates:${node.name}`,
      run(sh`zk_accepts_peers_in_3_10 ${node.name} ${unit} ${config} ${electionAddresses(seen, node)}`),
      {
        title: `check that ZooKeeper ${to} on ${node.name} accepts the certificates of the other servers`,
        on: onNode(node),
        effect: preflightOn(node),
        idempotent: true,
        timeoutMs: 120_000,
      },
    ),
  ]);
}
