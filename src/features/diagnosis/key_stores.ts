/**
 * The expiry of certificates that the node check cannot read because they are not PEM files. Only reports ask for it.
 *
 * @module
 */
import type { ServiceRun } from "../../engine/outside.ts";
import {
  type Expiry,
  EXPIRY_WARNING_MS,
  type HostNode,
  type NodeFacts,
  type Notice,
} from "../../model/facts/node.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import { placedOn } from "../../playbook/contract/placement.ts";

export async function keyStoreNotices(
  run: ServiceRun,
  seen: Observation,
): Promise<Readonly<Record<string, readonly Notice[]>>> {
  const found = await Promise.all(run.target.nodes.map(async (node) => {
    const facts = seen.nodes[node.name];
    const isMember = facts?.reached && memberOn(seen, node.name) !== undefined;
    return [node.name, isMember ? await noticesOn(run, node, facts) : []] as const;
  }));
  return Object.fromEntries(found);
}

async function noticesOn(
  run: ServiceRun,
  node: HostNode,
  facts: NodeFacts,
): Promise<readonly Notice[]> {
  const { certificates } = placedOn(run.service, node);
  // Skip services whose certificates Quorate issues, because those are always PEM files.
  if (certificates === undefined || certificates.issue !== undefined) return [];
  const files = certificates.leaves.flatMap(({ use, cert, ca }) => [[cert, use], [ca, "ca"]] as const);
  const unread = files.filter(([path]) => !facts.notices.some(({ expiry }) => expiry?.path === path));
  if (unread.length === 0) return [];

  const { gather } = await import("./gather.ts");
  const { certificatesOf, validUntil } = await import("./certificate_files.ts");
  const host = await gather(run, node, facts, ["certificates"]);
  if (host === undefined) return [];
  const stores = certificatesOf(host);
  const firstUseByPath = new Map(unread.toReversed());
  return [...firstUseByPath].flatMap(([path, use]) => {
    const stored = stores.get(path) ?? [];
    if (stored.length === 0) return [];
    const untilMs = use === "ca" ? Math.max(...stored.map(({ until }) => until)) : validUntil(stored);
    return noticeOf({ path, use, untilMs, state: stateOf(untilMs - host.nowMs), managed: false });
  });
}

function stateOf(remainingMs: number): Expiry["state"] {
  if (remainingMs < 0) return "expired";
  return remainingMs <= EXPIRY_WARNING_MS ? "expiring" : "valid";
}

function noticeOf(expiry: Expiry): Notice {
  const { path, state, untilMs } = expiry;
  const date = new Date(untilMs).toUTCString();
  return {
    code: "certificate",
    certainty: "proven",
    text: `the certificate in ${path} ${state === "expired" ? "expired on" : "is valid until"} ${date}`,
    ...state === "valid" && { minor: true },
    expiry,
  };
}
