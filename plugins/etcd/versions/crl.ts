/**
 * etcd 3.4 and 3.5 read a certificate revocation list (CRL) in PEM or DER format, 3.6 and later only in DER (`checkCRL` in
 * client/pkg/transport/listener_tls.go). The file is read at each handshake, so a member with a PEM file starts, and then rejects
 * every connection. It still looks healthy, because it connects to the older members itself: the last restart ends the quorum.
 *
 * @module
 */
import {
  type Change,
  minorOf,
  type NodeFacts,
  type Observation,
  parseVersion,
  quote,
  type Refusal,
} from "quorate";
import { PEM_CRL, type Told } from "../settings/told.ts";
import { startOf } from "../versions.ts";

const needsDer = (version: string | undefined): boolean => minorOf(parseVersion(version) ?? [3, 0, 0]) >= 306;

/** Replaces the file in one step, with its owner and mode. All versions read DER. */
function conversion(file: string): string {
  const [pem, der] = [quote(file), quote(`${file}.der`)];
  return `cp -p ${pem} ${der} && openssl crl -in ${pem} -outform DER -out ${der} && mv ${der} ${pem}`;
}

/** Refuses to start 3.6 or later with such a file. An upgrade does not begin while any member has one. */
export function unreadableCrl(change: Change, seen: Observation): Refusal | undefined {
  const start = startOf(change);
  const version = seen.nodes[start?.node.name ?? ""]?.installed;
  // A stopped member is no worse off when it runs.
  if (start === undefined || start.how === "start" || !needsDer(version)) return undefined;
  const isConcerned = ({ node }: NodeFacts): boolean =>
    node === start.node.name || (change.case === "upgrade" && seen.members.some((m) => m.node === node));
  const found = Object.values(seen.nodes).filter(isConcerned).flatMap(({ node, settings }) => {
    const file = settings?.[PEM_CRL];
    return file === undefined ? [] : [{ node, file }];
  });
  const [first] = found;
  return first && {
    rule: "S22",
    evidence:
      `etcd ${version} would reject every TLS connection: it reads revocation lists only in DER format, and ${
        found.map(({ node, file }) => `${file} on ${node}`).join(", ")
      } ${found.length === 1 ? "is" : "are"} PEM`,
    unblock:
      `convert each file, which needs no restart, and keep it in DER when you renew it. On ${first.node}: ${
        conversion(first.file)
      }`,
    reason: { kind: "unsupported", what: "pemCrl", node: first.node },
    remedies: [{ do: "run", node: first.node, command: conversion(first.file) }],
  };
}

/** The warning for a node that already has 3.6 or later. */
export function crlWarnings(version: string | undefined, told: Told): readonly string[] {
  const file = told[PEM_CRL];
  return file === undefined || !needsDer(version) ? [] : [
    `etcd ${version} rejects TLS connections, because the revocation list ${file} is in PEM format. Convert it: ${
      conversion(file)
    }`,
  ];
}
