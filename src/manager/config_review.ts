/**
 * Finds the mistakes in a config that break one feature, such as the copies of backups. They are errors only for `validate`:
 * a timer that runs with such a config must still repair its clusters.
 *
 * @module
 */
import { dirname, resolve } from "node:path";
import { wrongOptions } from "../features/certs/work_refusals.ts";
import { CertificateError } from "../features/certs/error.ts";
import { signerOf } from "../features/certs/signer.ts";
import type { Config, ServiceConfig } from "../config/config.ts";
import { misreadValues } from "../config/misread_values.ts";
import type { ConfigFinding } from "../config/source_positions.ts";
import { durationText } from "../model/text/duration.ts";
import type { Certificates } from "../playbook/contract/capabilities/certificates.ts";
import { bundlesOf } from "../playbook/certificates.ts";
import { differsByNode, optionsOn } from "../playbook/contract/node_options.ts";
import { here } from "./local_exec.ts";
import { serviceOf } from "./registry.ts";

const DAY_MS = 86_400_000;

export const certificatesOf = (config: Config, service: ServiceConfig): Certificates | undefined =>
  service.options.tls === undefined ? undefined : serviceOf(config, service).certificates;

const tlsOf = ({ name }: ServiceConfig): ConfigFinding["place"] => ["services", name, "options", "tls"];

/** The mistakes that show in the config alone. */
export async function mistakesIn(config: Config): Promise<readonly ConfigFinding[]> {
  const found = [...misreadValues(config)];
  for (const service of config.services) {
    found.push(
      ...unsupportedOptions(config, service),
      ...await invalidRecipients(service),
      ...tlsMistakes(service, certificatesOf(config, service)),
    );
  }
  return found;
}

/**
 * Reports the options that Quorate cannot manage. A read-only service is exempt, because its options only have to
 * describe the cluster.
 */
function unsupportedOptions({ nodes }: Config, service: ServiceConfig): readonly ConfigFinding[] {
  const { name, plugin, options, nodeOptions, policy } = service;
  if (policy.readOnly !== undefined) return [];
  const on = differsByNode(plugin.options, service)
    ? (node: string) => optionsOn(plugin.options, service, node)
    : undefined;
  const wrong = plugin.unsupportedOptions?.({ name, options, nodes, optionsOn: on });
  const place = ["services", name, nodeOptions === undefined ? "options" : "nodeOptions"];
  return wrong === undefined
    ? []
    : [{ place, on: "key", said: { message: wrong.evidence, hint: wrong.unblock } }];
}

async function invalidRecipients({ name, policy }: ServiceConfig): Promise<readonly ConfigFinding[]> {
  const { encryptTo = [] } = policy.backup || {};
  if (encryptTo.length === 0) return [];
  const encrypter = new (await import("age-encryption")).Encrypter();
  return encryptTo.flatMap((recipient, at): readonly ConfigFinding[] => {
    try {
      encrypter.addRecipient(recipient);
      return [];
    } catch {
      const said = {
        message: "this is not a valid age public key, so no backup can be copied",
        hint: "a character may be mistyped; `age-keygen -y KEY_FILE` prints the public key",
      };
      return [{ place: ["services", name, "policy", "backup", "encryptTo", at], said }];
    }
  });
}

function* tlsMistakes(
  service: ServiceConfig,
  certificates: Certificates | undefined,
): Generator<ConfigFinding> {
  if (certificates === undefined) return;
  const place = tlsOf(service);
  const { issue } = certificates;
  if (issue === undefined) {
    const shared = certificates.leaves.find(({ key }) => bundlesOf(certificates).includes(key));
    if (shared === undefined) return;
    const said = {
      message: `${shared.key} is named as both a private key and the trusted CAs`,
      hint: "check the paths: the CAs usually have a file of their own",
    };
    return yield { severity: "warning", place, on: "key", said };
  }
  const wrong = wrongOptions(certificates, issue);
  if (wrong !== undefined) {
    const said = { message: `no certificate can be issued: ${wrong.evidence}`, hint: wrong.unblock };
    yield { place: [...place, "issue"], on: "key", said };
  } else if (issue.lifetime < DAY_MS) {
    const said = {
      message: `certificates expire after ${
        durationText(issue.lifetime)
      }, unless Quorate renews them in time`,
      hint: "check the unit: m means minutes, and d means days",
    };
    yield { severity: "warning", place: [...place, "issue", "lifetime"], said };
  }
}

/** Warns of each CA whose certificate cannot be read on this machine. */
export function unreadableCas(config: Config, cwd: string): readonly ConfigFinding[] {
  const path = resolve(cwd, config.path);
  const checked = new Set<string>();
  return config.services.flatMap((service): readonly ConfigFinding[] => {
    const issue = certificatesOf(config, service)?.issue;
    const key = issue?.command === undefined ? "ca" : "caFile";
    const written = issue?.[key];
    if (issue === undefined || written === undefined) return [];
    const file = resolve(dirname(path), written);
    if (checked.has(file)) return [];
    checked.add(file);
    try {
      signerOf(issue, path, here);
      return [];
    } catch (error) {
      if (!(error instanceof CertificateError)) throw error;
      const said = { message: error.message, hint: error.unblock };
      return [{ severity: "warning", place: [...tlsOf(service), "issue", key], said }];
    }
  });
}
