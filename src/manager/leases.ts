/**
 * The leases of a config's services, if it has `lock:`. The etcd3 library is imported only when a lease is taken.
 *
 * @module
 */
import { join } from "node:path";
import type { Config, LockSettings, ServiceConfig } from "../config/config.ts";
import type { Leases } from "../engine/locks/lease.ts";
import type { Clock } from "../engine/outside.ts";
import type { EtcdAccess } from "../lease/etcd.ts";
import { EtcdLeases } from "../lease/leases.ts";
import type { Options } from "../playbook/contract/options.ts";
import { clientUrl, type EtcdOptions } from "../../plugins/etcd/options.ts";
import type { HostNode } from "../model/facts/node.ts";
import { optionsOn } from "../playbook/contract/node_options.ts";

interface ConfigLeases {
  of(service: ServiceConfig): Leases;
  close(): Promise<void>;
}

/** The leases that a config asks for; undefined if it has no `lock:`. */
export function leasesOf(config: Config, holder: string, clock: Clock): ConfigLeases | undefined {
  const { lock } = config;
  if (lock === undefined) return undefined;
  const endpoints = endpointsOf(config, lock);
  const { ttlMs, prefix } = lock;
  const leases = new EtcdLeases({ ttlMs, prefix, holder, clock }, async () => {
    const { EtcdConnection } = await import("../lease/etcd.ts");
    return new EtcdConnection(await accessOf(lock, endpoints));
  });
  return {
    // Detect whether this service is the etcd that stores the leases, even if `lock:` lists its endpoints instead of
    // its name. It must stay repairable while it is down.
    of: (service) => leases.of(service.name, isOwn(service, endpoints)),
    close: () => leases.close(),
  };
}

/** Where the lock's etcd listens. */
export function endpointsOf(config: Config, { etcd }: LockSettings): readonly string[] {
  if (typeof etcd !== "string") return etcd.map(canonicalUrl);
  const service = config.services.find((s) => s.name === etcd);
  return service === undefined ? [] : urlsOf(service);
}

/** Where the members of an etcd service serve clients. */
const urlsOf = (service: ServiceConfig): readonly string[] =>
  service.plugin.name === "etcd" ? service.members.map((n) => urlOf(service, n)) : [];

// The client URL of an etcd member. The etcd plugin has already validated the options.
const urlOf = (service: ServiceConfig, node: HostNode): string =>
  canonicalUrl(
    clientUrl(node, optionsOn(service.plugin.options, service, node.name) as Options & EtcdOptions),
  );

/** Whether one of these endpoints is a member of the service, by its host name or its address, with or without TLS. */
function isOwn(service: ServiceConfig, endpoints: readonly string[]): boolean {
  const withoutScheme = (url: string): string => url.replace(/^\w+:/, "");
  const ofLock = new Set(endpoints.map(withoutScheme));
  return service.plugin.name === "etcd" &&
    service.members.some((n) =>
      [n, { ...n, address: n.host }].some((one) => ofLock.has(withoutScheme(urlOf(service, one))))
    );
}

/** The canonical form of an endpoint. */
function canonicalUrl(url: string): string {
  const { protocol, hostname, port } = new URL(url);
  // `URL` omits the default port of a scheme.
  return `${protocol}//${hostname}:${port || (/:\d+\/?$/.exec(url)?.[0].replace(/\D/g, "") ?? "2379")}`;
}

async function accessOf({ ca, cert, key }: LockSettings, endpoints: readonly string[]): Promise<EtcdAccess> {
  const home = Deno.env.get("HOME") ?? "";
  const read = async (file: string): Promise<string> => {
    try {
      return await Deno.readTextFile(file.startsWith("~/") ? join(home, file.slice(2)) : file);
    } catch (error) {
      throw new Error(`lock: cannot read ${file}: ${error instanceof Error ? error.message : error}`);
    }
  };
  return {
    endpoints,
    ...(ca === undefined ? {} : { ca: await read(ca) }),
    ...(cert === undefined ? {} : { cert: await read(cert) }),
    ...(key === undefined ? {} : { key: await read(key) }),
  };
}
