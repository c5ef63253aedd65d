/**
 * The members of a service as an Ansible inventory, so that the next run of an installer follows a replacement.
 *
 * @module
 */
import type { HostNode } from "../facts/node.ts";

/** `inventory:` of a service. `hostname` and the values of `vars` may have placeholders. */
export interface InventoryFormat {
  readonly groups: readonly string[];
  readonly hostname: string;
  readonly vars: Readonly<Record<string, string>>;
}

/** A member, with the id under which an installer configures it. */
export interface InventoryHost {
  readonly node: HostNode;
  readonly id: string;
}

/** `provision:` of a service. */
export interface Provision {
  /** A program and its arguments. */
  readonly command: readonly string[];
  /** The working directory of the command. */
  readonly folder: string;
  readonly timeoutMs: number;
  readonly inventory: InventoryFormat;
  /** The file for the command's output. If omitted, a temporary file is used. */
  readonly log?: string;
}

/**
 * The default inventory format. The group's name is sanitized, because Ansible warns about special characters in group
 * names.
 */
export const defaultInventory = (service: string): InventoryFormat => ({
  groups: [service.replace(/\W/g, "_").replace(/^(?=\d|(?:all|ungrouped)$)/, "_")],
  hostname: "{node}",
  vars: {},
});

const PLACEHOLDERS: Readonly<Record<string, (host: InventoryHost) => string | undefined>> = {
  node: ({ node }) => node.name,
  host: ({ node }) => node.host,
  address: ({ node }) => node.address,
  id: ({ id }) => id,
  number: ({ id }) => /\d+$/.exec(id)?.[0].replace(/^0+(?=\d)/, ""),
};
export const placeholders: readonly string[] = Object.keys(PLACEHOLDERS);

/** Matches `{name}`, but not Jinja's `{{name}}`, which Ansible expands. */
const PLACEHOLDER = /(?<!\{)\{(\w+)\}/g;
export const placeholdersIn = (template: string): readonly string[] =>
  [...template.matchAll(PLACEHOLDER)].map(([, name = ""]) => name);

const filled = (template: string, host: InventoryHost): string =>
  template.replace(PLACEHOLDER, (whole, name: string) => PLACEHOLDERS[name]?.(host) ?? whole);

export const hostnameOf = ({ hostname }: InventoryFormat, host: InventoryHost): string =>
  filled(hostname, host);

/**
 * The ids that are safe to put in an inventory. Ids come from the cluster, and Ansible would evaluate a template in
 * them on the management node.
 */
const HARMLESS = /^\w[\w.@:-]*$/;
const NUMBER = /^(?:0|[1-9]\d{0,14})$/;

/** Why these hosts cannot be written as an inventory. */
function flawOf(format: InventoryFormat, hosts: readonly InventoryHost[]): string | undefined {
  const unsafe = hosts.find(({ id }) => !HARMLESS.test(id));
  if (unsafe !== undefined) {
    return `the id of ${unsafe.node.name}, ${
      JSON.stringify(unsafe.id)
    }, has characters that Ansible could evaluate; rename that member`;
  }
  const needsNumber = [format.hostname, ...Object.values(format.vars)].flatMap(placeholdersIn).includes(
    "number",
  );
  const unnumbered = hosts.find((host) => needsNumber && PLACEHOLDERS.number?.(host) === undefined);
  if (unnumbered !== undefined) {
    return `\`inventory:\` uses {number}, but the id of ${unnumbered.node.name}, ${unnumbered.id}, does not end in a number; change either`;
  }
  const findDuplicate = (key: (host: InventoryHost) => string) =>
    [...Map.groupBy(hosts, key)].find(([, same]) => same.length > 1);
  const [name, same] = findDuplicate((host) => hostnameOf(format, host)) ?? findDuplicate(({ id }) => id) ??
    [];
  return same &&
    `${same.map(({ node }) => node.name).join(" and ")} would both be ${name} in the inventory; ` +
      "give each its own id and `inventory.hostname`";
}

/**
 * Returns a YAML inventory, or the reason why none can be written. Hosts with numeric ids are sorted by id, because
 * installers derive ids, and the order of their server lists, from a host's position. Other hosts keep their order.
 */
export function inventoryText(
  format: InventoryFormat,
  hosts: readonly InventoryHost[],
): string | { readonly flaw: string } {
  const flaw = flawOf(format, hosts);
  if (flaw !== undefined) return { flaw };
  const isNumbered = hosts.every(({ id }) => NUMBER.test(id));
  const sorted = isNumbered ? hosts.toSorted((a, b) => Number(a.id) - Number(b.id)) : hosts;
  const variable = (host: InventoryHost) => ([name, template]: readonly [string, string]): string => {
    const value = filled(template, host);
    return `      ${JSON.stringify(name)}: ${NUMBER.test(value) ? value : JSON.stringify(value)}`;
  };
  // Templates often bind the service to ansible_host, so it defaults to the member's address. If SSH needs another
  // name, Ansible fails before it changes anything.
  const variables = Object.entries({ ansible_host: "{address}", ...format.vars });
  return [
    "# Written by Quorate from the member list of the cluster.",
    ...format.groups.flatMap((group, at) => [
      `${JSON.stringify(group)}:`,
      "  hosts:",
      ...sorted.flatMap((host) => [
        `    ${JSON.stringify(hostnameOf(format, host))}:`,
        ...at === 0 ? variables.map(variable(host)) : [],
      ]),
    ]),
    "",
  ].join("\n");
}
