/**
 * The digest of a service's effective config and playbook, which is a part of a plan's id. It is the same on every
 * management node, so it leaves out secrets, local paths, and how that node connects and reports.
 *
 * @module
 */
import { createHash } from "node:crypto";
import type { HostNode } from "../model/facts/node.ts";
import { checksumLine } from "../playbook/standard/install_source.ts";
import type { ServiceConfig } from "./config.ts";
import { hideEvidentSecrets } from "./secrets.ts";
import { isMap } from "./unknown_keys.ts";

/** The keys that name a file or a program on the management node, each with the key above it. */
const LOCAL_PATHS = [
  "backup.dir",
  "copyTo.ca",
  "copyTo.credentialsFile",
  "drill.identity",
  "issue.ca",
  "issue.caFile",
  "issue.command",
  "publish.file",
  "publish.command",
];

export function digestOf(service: ServiceConfig): string {
  const { name, plugin, own, playbook, members, spares = [], provision, brokenPlaybook: _, ...rest } =
    service;
  const effective = hideEvidentSecrets({
    ...rest,
    name,
    plugin: plugin.name,
    members: members.map(placeOf),
    spares: spares.map(placeOf),
    // As a list, the command would lose all its arguments, and not only the secret ones.
    provision: provision?.command.join(" "),
  });
  const text = JSON.stringify([portable(effective), own?.sources, playbook?.sources]);
  return createHash("sha256").update(text).digest("hex");
}

const placeOf = ({ name, host, address }: HostNode) => ({ name, host, address });

/** The value without local paths, and with its keys in a fixed order. */
function portable(value: unknown, key = "", parent = ""): unknown {
  if (Array.isArray(value)) return value.map((one) => portable(one, key, parent));
  if (isMap(value)) {
    return Object.keys(value).filter((name) => !LOCAL_PATHS.includes(`${key}.${name}`)).sort()
      .map((name) => [name, portable(value[name], name, key)]);
  }
  if (typeof value !== "string") return value;
  // The checksum identifies an archive, wherever it is stored.
  if (parent === "archives") return value.split("\n").map((line) => checksumLine(line)?.sha256 ?? line);
  return parent === "copyTo" && value.startsWith("/") ? "a folder" : value;
}
