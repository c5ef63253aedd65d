/**
 * Renders the config file of the demo.
 *
 * @module
 */
import { stringify } from "yaml";
import type { Wish } from "./stage.ts";

/**
 * Returns the config text. `ssh` is its SSH section, `addressOf` gives each host's address, and `service`
 * selects the kind of service.
 */
export const configText = (
  { nodes, members }: Wish,
  ssh: object,
  addressOf: (host: string) => string,
  service: object,
): string =>
  stringify({
    version: 1,
    ssh,
    nodes: Object.fromEntries(nodes.map((name) => [name, { host: addressOf(name) }])),
    services: Object.fromEntries(
      Object.entries(service).map(([name, one]) => [name, { ...one, members, policy: { stabilize: "1s" } }]),
    ),
  });
