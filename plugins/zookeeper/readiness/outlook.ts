/**
 * Predicts from a server's settings how it would react to failures, for `audit`.
 *
 * @module
 */
import type { NodeFacts, Outlook } from "quorate";
import type { ZooKeeperOptions } from "../options.ts";
import { valueOn } from "../settings/given.ts";
import { flagValue } from "../settings/java_flags.ts";
import { usesTls } from "../settings/quorum_tls.ts";

export function zookeeperOutlook(options: ZooKeeperOptions, facts: NodeFacts): Outlook {
  const { settings } = facts;
  const tls = options.clientTls === true || usesTls(settings ?? options.settings) ||
    settings?.secureClientPort !== undefined;
  if (settings === undefined) return { usesTls: tls };
  // A running process has only its own flags.
  const flags = facts.running === undefined ? options.jvm.split(" ") : [];
  const value = (key: string): string | undefined => valueOn(facts, key) ?? flagValue(flags, key);
  const isOff = (key: string): boolean => value(key)?.toLowerCase() === "false";
  return {
    usesTls: tls,
    unflushed: value("forceSync") === "no" ? "forceSync=no" : undefined,
    emptyStart: emptyStart(options, isOff),
  };
}

function emptyStart(
  options: ZooKeeperOptions,
  isOff: (key: string) => boolean,
): NonNullable<Outlook["emptyStart"]> {
  if (options.dataLogDir !== undefined && !isOff("datadir.autocreate")) {
    return {
      does: "votes",
      why:
        `after the loss of ${options.dataLogDir} it starts from its snapshots: datadir.autocreate=false is not set`,
    };
  }
  if (isOff("db.autocreate")) {
    return { does: "exits", why: "with db.autocreate=false an empty server has no vote" };
  }
  if (options.container) {
    return {
      does: "unknown",
      why: "an image may write myid at each start, and db.autocreate=false is not set",
    };
  }
  return { does: "exits", why: "it exits without myid; if a tool puts myid back, it votes without its data" };
}
