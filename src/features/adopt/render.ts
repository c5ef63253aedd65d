/**
 * Renders the config of an adopted cluster. Text from the hosts appears only in YAML scalars and comments, without any
 * character that could end them.
 *
 * @module
 */
import { isIP } from "node:net";
import { stringify, type ToStringOptions } from "yaml";
import { END_LINE } from "../../model/policy/cut_off_config.ts";
import type { SetupProblem, WrittenOptions } from "../../playbook/contract/adopt.ts";
import type { SshLogin } from "./probe.ts";

export interface AdoptedNode {
  readonly name: string;
  /** The destination of the SSH connection. */
  readonly host: string;
  /** The address on the service's network. It equals `host` if there is no separate network. */
  readonly address: string;
  readonly port: number | undefined;
  /** The YAML comment for this node: which member it is, or why that is not proven. */
  readonly comment: string;
}

interface AdoptedConfig {
  /** The hosts that the operator has named with `--from`. */
  readonly from: readonly string[];
  readonly login: SshLogin;
  readonly nodes: readonly AdoptedNode[];
  readonly service: string;
  readonly plugin: string;
  readonly options: WrittenOptions;
  readonly nodeOptions?: WrittenOptions | undefined;
  readonly remarks: readonly SetupProblem[];
  /** Where the member list comes from, if no quorum has confirmed it. */
  readonly unconfirmed?: string | undefined;
}

const MIXED_HOSTS =
  "# The member list has only addresses, so a host has a name here only if it was given with --from.";

const mixesNamesAndAddresses = (nodes: readonly AdoptedNode[]): boolean =>
  nodes.every(({ address }) => isIP(address) !== 0) &&
  new Set(nodes.map(({ host }) => isIP(host) === 0)).size > 1;

/** Renders the whole config file. */
export function adoptedText(
  { from, login, nodes, service, plugin, options, nodeOptions, remarks, unconfirmed }: AdoptedConfig,
): string {
  const ssh = { user: login.user, become: login.become };
  const readOnly = clean(remarks.flatMap((r) => r.kind === "readOnly" ? r.evidence : []).join("; "));
  const hasSsh = ssh.user !== undefined || ssh.become !== undefined;
  const doubt = `UNCONFIRMED: no quorum has answered, so this list comes from ${unconfirmed}. ` +
    "The addresses, ports and credentials in this file are untested.";
  return [
    comment(`Written by \`quorate init --from ${from.join(" --from ")}\`.`),
    "# `quorate audit` shows what is unprotected, and `quorate explain KEY` describes a key.",
    "version: 1",
    ...hasSsh ? [`ssh: ${flow(ssh)}`] : [],
    "",
    ...mixesNamesAndAddresses(nodes) ? [MIXED_HOSTS] : [],
    "nodes:",
    ...nodes.map(nodeLine),
    "",
    "services:",
    `  ${scalar(service)}:`,
    `    plugin: ${scalar(plugin)}`,
    "    # The desired members. Edit this list, and `quorate apply` does the rest.",
    ...unconfirmed === undefined ? [] : [comment(doubt, "    ")],
    `    members: [${nodes.map(({ name }) => scalar(name)).join(", ")}]`,
    "    existing: true # never start an empty cluster in its place",
    block({ policy: readOnly === "" ? undefined : { readOnly }, options, nodeOptions }, "    "),
    `${END_LINE}\n`,
  ].join("\n");
}

const nodeLine = ({ name, host, address, port, comment: text }: AdoptedNode): string =>
  `  ${scalar(name)}: ${
    flow({
      host,
      address: address === host ? undefined : address,
      ssh: port === undefined ? undefined : { port },
    })
  } # ${clean(text)}`;

/** Formats text as comment lines. */
const comment = (text: string, indent = ""): string =>
  wrap(clean(text), 104 - indent.length).map((line) => `${indent}# ${line}`).join("\n");

/** Removes the characters that could end a comment, or move a terminal's cursor. */
const clean = (text: string): string => text.replaceAll(UNSAFE, " ").slice(0, 2_000);
// deno-lint-ignore no-control-regex -- these are what must not get through
const UNSAFE = /[\u0000-\u001f\u007f-\u009f\u061c\u200b-\u200f\u2028-\u202e\u2066-\u2069\ufeff\ufffd]/g;

function wrap(text: string, width: number): readonly string[] {
  const lines: string[] = [];
  let line = "";
  for (const word of text.split(" ").filter((w) => w !== "")) {
    if (line !== "" && line.length + 1 + word.length > width) {
      lines.push(line);
      line = `  ${word}`;
    } else line = line === "" ? word : `${line} ${word}`;
  }
  return [...lines, line];
}

// Serializes a value as YAML. It removes only the document's final line break, and keeps any trailing characters of the
// value.
const yaml = (value: unknown, options: ToStringOptions = {}): string =>
  stringify(value, { lineWidth: 0, blockQuote: false, ...options }).replace(/\n$/, "");
const scalar = (value: string): string => yaml(value);
const flow = (value: object): string => yaml(value, { collectionStyle: "flow", flowCollectionPadding: true });
const block = (value: object, indent: string): string =>
  yaml(value).split("\n").map((line) => `${indent}${line}\n`).join("");
