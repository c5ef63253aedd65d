/**
 * Whether the CA can sign, and whether the certificates that `certs client` has issued are still valid.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { trackedClients } from "./tracked_clients.ts";
import { EXPIRY_WARNING_MS } from "../../model/facts/node.ts";
import { quote } from "../../playbook/dsl/render.ts";
import {
  broken,
  notConfigured,
  type ProtectionProblem,
  type ProtectionState,
  spanText,
  unknown,
  working,
} from "../../model/problems/protection.ts";
import type { ProtectedRun, Sources } from "../protection_sources.ts";

export async function caState({ service, configPath, outside }: ProtectedRun): Promise<ProtectionState> {
  const issue = service.certificates?.issue;
  if (issue === undefined) return notConfigured("options.tls.issue is not set");
  const [{ signerOf }, { readCaKey }, { endOf, timeText }, { CertificateError, refusalOf }] = await Promise
    .all([
      import("./signer.ts"),
      import("./ca_key.ts"),
      import("./certificate.ts"),
      import("./error.ts"),
    ]);
  try {
    const { by, name, cas, anchors } = signerOf(issue, configPath, outside.here);
    // For a signing command, use the latest expiry, because its `caFile` may keep an expired CA next to the one that
    // signs.
    const untilMs = "keyFile" in by ? endOf(cas) : Math.max(...anchors.map(({ until }) => until));
    if (cas.length > 0 && untilMs <= outside.clock.wall()) {
      throw new CertificateError(
        `${name} expired at ${timeText(untilMs)}`,
        advise({ set: "a new CA in options.tls.issue" }, "and", { run: "quorate apply" }),
      );
    }
    if ("keyFile" in by) {
      readCaKey(by.keyFile, cas[0]);
      return working(`${name} can sign until ${timeText(untilMs)}`);
    }
    const [program = ""] = by.command;
    const found = await outside.here(`cd ${quote(by.cwd)} && command -v ${quote(program)}`, {
      timeoutMs: 10_000,
    });
    if (found.kind !== "exited") return unknown(`the search for ${name} gave no answer`);
    if (found.code !== 0) {
      throw new CertificateError(
        `${name} does not exist`,
        advise({ install: "it" }, "or", { correct: "options.tls.issue.command" }),
      );
    }
    return working(`${name} exists; only \`quorate drill\` tests that it signs`);
  } catch (error) {
    return broken("no certificate can be issued or renewed", [{ ...refusalOf(error), subject: "signer" }]);
  }
}

export function clientCertificatesState(
  { service, outside }: ProtectedRun,
  { dir }: Sources,
): ProtectionState {
  const clients = trackedClients(dir, service.name);
  const nowMs = outside.clock.wall();
  const problems = clients.flatMap(({ name, issued }): readonly ProtectionProblem[] => {
    const unblock = advise(
      { to: "issue a new one", run: `quorate certs client ${service.name} ${name} --out DIR` },
      "and",
      { install: "it", on: "the client" },
      { if: "the client is gone", run: `quorate certs untrack ${service.name} ${name}` },
    );
    const about = (subject: string, what: string): readonly ProtectionProblem[] => [
      {
        subject: `${name} ${subject}`,
        rule: "node",
        evidence: `the client certificate ${name} ${what}`,
        unblock,
        preconditions: [{ kind: "certificateValid" }],
      },
    ];
    if (issued === undefined) return about("unread", "has a damaged record, so its expiry is unknown");
    const { fromMs, untilMs, folder } = issued;
    const leftMs = untilMs - nowMs;
    if (leftMs > Math.min(EXPIRY_WARNING_MS, (untilMs - fromMs) / 3)) return [];
    const when = `on ${new Date(untilMs).toUTCString()} (it was written to ${folder})`;
    return leftMs <= 0 ? about("expired", `expired ${when}`) : about("expires", `expires ${when}`);
  });
  if (problems.length > 0) return broken("a client certificate must be renewed", problems);
  const [first] = clients;
  return first?.issued === undefined ? notConfigured("no client certificate is tracked") : working(
    `${clients.length} tracked; the first expires in ${
      spanText(first.issued.untilMs - nowMs)
    }: ${first.name}`,
  );
}
