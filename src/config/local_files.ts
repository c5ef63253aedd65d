/**
 * Checks that the files which a config names on the management node exist. Each finding is a warning, because a config may be
 * validated on another machine, or before its files are created.
 *
 * @module
 */
import { dirname, resolve } from "node:path";
import { checksumLine } from "../playbook/standard/install_source.ts";
import { isOptions } from "../playbook/contract/options.ts";
import type { Config, ServiceConfig } from "./config.ts";
import { reasonOf } from "./find_file.ts";
import { unexpandedIn } from "./misread_values.ts";
import { receiversOf, urlsOf } from "./receivers.ts";
import { readStoredSecret } from "./secret_sources.ts";
import { secretBehind } from "./secret_url.ts";
import type { ConfigFinding, Place } from "./source_positions.ts";

interface Needed {
  readonly place: Place;
  readonly path: string | undefined;
  readonly kind: "file" | "folder" | "program";
  /** What fails if the file is missing. */
  readonly otherwise: string;
}

/** Each path is reported once. Relative paths start at `cwd`. */
export async function missingFiles(
  config: Config,
  cwd: string,
  home: string | undefined,
): Promise<readonly ConfigFinding[]> {
  const findings: ConfigFinding[] = [];
  const checked = new Set<string>();
  for (const { place, path, kind, otherwise } of neededBy(config)) {
    if (path === undefined || checked.has(path)) continue;
    checked.add(path);
    const flaw = await flawOf(resolve(cwd, path.replace(/^~(?=\/)/, home ?? "~")), kind);
    if (flaw === undefined) continue;
    const hint = `correct the path, or provide the ${kind} on the management node; otherwise ${otherwise}`;
    findings.push({ severity: "warning", place, said: { message: `${path} ${flaw}`, hint } });
  }
  return [...findings, ...await Array.fromAsync(missingUrls(config))];
}

/** A scheduler does not inherit the operator's variables, so only the files count. */
async function* missingUrls({ alerts }: Config): AsyncGenerator<ConfigFinding> {
  for (const { url, place } of urlsOf(alerts)) {
    const secret = secretBehind(url);
    const { error, value } = secret === undefined ? {} : await readStoredSecret(secret.source, secret.folder);
    const hint = "write the URL into that file on the management node, with mode 600";
    if (error) yield { severity: "warning", place, said: { message: `for a scheduled run, ${error}`, hint } };
    const mistake = unexpandedIn(value ?? "");
    if (mistake === undefined) continue;
    const message = `the stored URL ${mistake}, so nothing is sent to it`;
    yield { severity: "warning", place, said: { message, hint: "write the whole URL there" } };
  }
}

async function flawOf(path: string, kind: Needed["kind"]): Promise<string | undefined> {
  try {
    const { isDirectory, mode } = await Deno.stat(path);
    if (isDirectory !== (kind === "folder")) return `is not a ${kind}`;
    return kind === "program" && ((mode ?? 0o111) & 0o111) === 0 ? "is not executable" : undefined;
  } catch (error) {
    return error instanceof Deno.errors.NotFound ? "does not exist" : `cannot be checked: ${reasonOf(error)}`;
  }
}

function* neededBy(config: Config): Generator<Needed> {
  const { lock, metrics, nodes, services } = config;
  const logins = [
    { above: [], ssh: config.ssh },
    ...nodes.map(({ name, ssh }) => ({ above: ["nodes", name], ssh })),
  ];
  for (const { above, ssh } of logins) {
    for (const [at, path] of ssh.identityFiles?.entries() ?? []) {
      // SSH expands tokens such as %h for each host.
      if (path.includes("%")) continue;
      const place = [...above, "ssh", "identityFiles", at];
      yield { place, path, kind: "file", otherwise: "SSH cannot log in with this key" };
    }
  }
  for (const key of ["ca", "cert", "key"] as const) {
    yield { place: ["lock", key], path: lock?.[key], kind: "file", otherwise: "no lease can be taken" };
  }
  yield {
    place: ["metrics", "textfile"],
    path: metrics && dirname(metrics.textfile),
    kind: "folder",
    otherwise: "no metrics are written until `quorate schedule install` creates it",
  };
  const otherwise = "alerts are not delivered";
  for (const { place, routingKeyFile, command } of receiversOf(config.alerts)) {
    yield { place: [...place, "routingKeyFile"], path: routingKeyFile, kind: "file", otherwise };
    yield { place: [...place, "command", 0], path: command?.[0], kind: "program", otherwise };
  }
  for (const service of services) yield* neededByService(service);
}

function* neededByService({ name, policy, publish = [], options }: ServiceConfig): Generator<Needed> {
  const above = ["services", name];
  const { copyTo = [] } = policy.backup || {};
  for (const [at, target] of copyTo.entries()) {
    const place = [...above, "policy", "backup", "copyTo", at];
    const otherwise = "no backup is copied to this destination";
    if (target.url.startsWith("/")) yield { place, path: target.url, kind: "folder", otherwise };
    for (const key of ["ca", "credentialsFile"] as const) {
      yield { place: [...place, key], path: target[key], kind: "file", otherwise };
    }
  }
  yield {
    place: [...above, "policy", "drill", "identity"],
    path: policy.drill?.identity,
    kind: "file",
    otherwise: "a drill cannot decrypt the backup copies",
  };
  for (const [at, { command }] of publish.entries()) {
    const place = [...above, "publish", at, "command", 0];
    yield { place, path: command?.[0], kind: "program", otherwise: "the addresses are not published" };
  }
  for (const [version, lines] of Object.entries(isOptions(options.archives) ? options.archives : {})) {
    for (const { path } of String(lines).split("\n").flatMap((line) => checksumLine(line) ?? [])) {
      const place = [...above, "options", "archives", version];
      yield { place, path, kind: "file", otherwise: `${version} cannot be installed` };
    }
  }
}
