/**
 * etcd's client configuration is the file `ctlEnv`, if that has endpoints. The options supply the certificates that it leaves out.
 *
 * @module
 */
import { type NewClient, quote, terse } from "quorate";
import type { EtcdOptions } from "../options.ts";
import { askingShell } from "./check.ts";
import shell from "./new_client.sh" with { type: "text" };

export function etcdNewClient(options: EtcdOptions): NewClient | undefined {
  const file = options.ctlEnv;
  if (file === undefined) return undefined;
  return {
    file,
    setting: "ETCDCTL_ENDPOINTS",
    addresses: `${terse(shell)}etcd_client_endpoints ${quote(file)}`,
    connect: `${askingShell(options)}${terse(shell)}etcd_client_connect ${quote(file)} "$cluster"`,
    // Kubespray gives each member a file that lists only the member's own endpoint.
    mayBeLocal: true,
  };
}
