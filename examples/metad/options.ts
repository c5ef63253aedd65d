/**
 * The `options:` of a metad service, and the values that are derived from them.
 *
 * @module
 */
import type { HostNode, OptionsOf, OptionsSpec } from "quorate";

export const spec = {
  unit: {
    kind: "string",
    doc: "The systemd unit that runs metad.",
    default: "metad.service",
    pattern: "^[A-Za-z0-9:_.@-]+\\.service$",
    example: "metad.service",
    exclusive: "unit",
  },
  dataDir: {
    kind: "path",
    doc: "The data directory; set aside by renaming it.",
    default: "/var/lib/metad/data",
    exclusive: "path",
  },
  envFile: {
    kind: "path",
    doc: "The unit's environment file. Quorate changes only its own lines.",
    default: "/etc/default/metad",
    exclusive: "path",
  },
  port: {
    kind: "integer",
    doc: "The port of members and clients.",
    default: 7400,
    min: 1,
    max: 65535,
    exclusive: "port",
  },
} as const satisfies OptionsSpec;

export type MetadOptions = OptionsOf<typeof spec>;

/** The facts that the playbook gets: the options of the service, and every host of the config. */
export interface Metad {
  readonly options: MetadOptions;
  readonly nodes: readonly HostNode[];
}

export const urlOf = ({ address }: HostNode, { options: { port } }: Metad): string =>
  `http://${address.includes(":") ? `[${address}]` : address}:${port}`;
