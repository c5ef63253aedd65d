/**
 * Has the CA sign a test certificate, and verifies it against the CA files of each member. Its key is never stored.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { type Certificate, rootsOf } from "../certs/certificate.ts";
import { hasSigner } from "../certs/job.ts";
import { refusalOf } from "../certs/error.ts";
import { inventoriesIn, pathOn } from "../certs/inventory.ts";
import { type ManagedRun, observe, situationOf } from "../certs/situation.ts";
import type { DrillCheck } from "../../model/policy/drill.ts";
import { memberOn, memberText } from "../../model/facts/observation.ts";
import type { Plugin } from "../../playbook/contract/define_plugin.ts";
import {
  type DrillRun,
  failed,
  passed,
  type TestResult,
  timed,
  unproven,
  withoutOutput,
} from "./test_run.ts";

/** The lifetime of the test certificate: short, but above the minimum of common signers. */
const LIFETIME_MS = 600_000;

export async function testCertificate(drill: DrillRun, plugin: Plugin): Promise<readonly DrillCheck[]> {
  const { run } = drill;
  const about = { part: "certificate", subject: "" } as const;
  if (hasSigner(run)) return [await timed(drill, about.part, about.subject, () => signAndVerify(run))];
  return run.service.certificates !== undefined || Object.hasOwn(plugin.options, "tls")
    ? [{ ...about, result: "unused", evidence: "options.tls.issue is not set" }]
    : [{ ...about, result: "unsupported", evidence: `the plugin ${plugin.name} has no certificates` }];
}

async function signAndVerify(run: ManagedRun): Promise<TestResult> {
  const seen = await observe(run);
  const see = advise({ see: `quorate certs ${run.service.name}` });
  const members = inventoriesIn(run, seen).filter(({ node }) => memberOn(seen, node.name) !== undefined);
  try {
    const { signer, certificates, nowMs } = situationOf(run, members);
    const { chain } = await (await import("../certs/issuance.ts")).issueWithKey(signer, {
      identity: { subject: "quorate-drill", names: [], serves: false, keyType: "ec" },
      lifetimeMs: LIFETIME_MS,
      nowMs,
    });
    const signed = `${signer.name} signed a test certificate`;
    const isValid = ({ from, until }: Certificate): boolean => from <= nowMs && nowMs < until;
    const bundles = members.flatMap((on) =>
      [...new Set(certificates.leaves.map(({ ca }) => ca))].map((ca) => ({
        on,
        path: pathOn(on, ca),
        roots: rootsOf(chain, on.files.get(ca) ?? []).filter(isValid),
      }))
    );
    const distrust = bundles.filter(({ roots }) => roots.length === 0).map(({ on, path }) =>
      `${path} on ${on.node.name}`
    );
    if (distrust.length > 0) {
      return failed(`${signed}, but no valid CA in ${distrust.join(", ")} verifies it`, see);
    }
    // Check the running process too, because it only trusts the CAs that it read at its start.
    const stale = bundles.find(({ on, roots }) =>
      on.restart !== undefined && !roots.some(({ id }) => on.loaded.includes(id))
    );
    if (stale !== undefined) {
      return unproven(
        `${signed}, but ${stale.on.node.name} has not restarted since ${stale.path} changed`,
        see,
      );
    }
    const names = members.map(({ node }) => node.name);
    const unread = seen.members.map(memberText).filter((name) => !names.includes(name));
    return names.length === 0 || unread.length > 0
      ? unproven(
        `${signed}, but the CA files of ${unread.join(", ") || "the members"} could not be read`,
        see,
      )
      : passed(`${signed}, and the CA files of ${names.join(", ")} verify it`);
  } catch (error) {
    const { evidence, unblock } = refusalOf(error);
    return failed(withoutOutput(evidence), unblock);
  }
}
