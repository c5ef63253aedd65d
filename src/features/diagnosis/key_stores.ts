/**
 * The expiry of certificates that the node check cannot read because they are not PEM files. Only `status` asks for it.
 *
 * @module
 */
import type { ServiceRun } from "../../engine/outside.ts";
import { EXPIRY_WARNING_MS, type Notice } from "../../model/node.ts";
import { memberOn, type Observation } from "../../model/observation.ts";
import { placedOn } from "../../playbook/contract/placement.ts";

export async function withKeyStoreExpiry(run: ServiceRun, seen: Observation): Promise<Observation> {
  const found = await Promise.all(run.target.nodes.map(async (node) => {
    const facts = seen.nodes[node.name];
    const { certificates } = placedOn(run.service, node);
    if (!facts?.reached || memberOn(seen, node.name) === undefined || certificates?.issue !== undefined) {
      return [];
    }
    const unread = (certificates?.leaves ?? []).flatMap(({ use, cert, ca }) =>
      [[cert, use], [ca, "ca"]] as const
    )
      .filter(([path]) => !facts.notices.some(({ expiry }) => expiry?.path === path));
    if (unread.length === 0) return [];
    const [{ gather }, { certificatesOf, validUntil }] = await Promise.all([
      import("./gather.ts"),
      import("./file_facts.ts"),
    ]);
    const host = await gather(run, node, facts, ["certificates"]);
    if (host === undefined) return [];
    const stores = certificatesOf(host);
    const notices = [...new Map(unread.toReversed())].flatMap(([path, use]): readonly Notice[] => {
      const all = stores.get(path) ?? [];
      if (all.length === 0) return [];
      const untilMs = use === "ca" ? Math.max(...all.map(({ until }) => until)) : validUntil(all);
      const leftMs = untilMs - host.nowMs;
      const state = leftMs < 0 ? "expired" : leftMs <= EXPIRY_WARNING_MS ? "expiring" : "valid";
      return [{
        code: "certificate",
        certainty: "proven",
        text: `the certificate in ${path} ${leftMs < 0 ? "expired on" : "is valid until"} ${
          new Date(untilMs).toUTCString()
        }`,
        ...state === "valid" && { minor: true },
        expiry: { path, use, untilMs, state, managed: false },
      }];
    });
    return [[node.name, { ...facts, notices: [...facts.notices, ...notices] }] as const];
  }));
  return { ...seen, nodes: { ...seen.nodes, ...Object.fromEntries(found.flat()) } };
}
