/**
 * The client for the etcd that stores the leases. It asks one endpoint at a time, and each call has a deadline.
 *
 * It uses the typed calls of the package etcd3, but not its connection pool. That pool picks endpoints at random, has
 * circuit breakers and no deadline, and renews leases in the background, where no caller sees a failure.
 *
 * @module
 */
import pTimeout from "p-timeout";
import { Buffer } from "node:buffer";
import { isIP } from "node:net";
import { checkServerIdentity } from "node:tls";
import { type ChannelCredentials, credentials, Metadata } from "@grpc/grpc-js";
import { type IKeyValue, KVClient, LeaseClient } from "etcd3";
import { Host } from "etcd3/lib/connection-pool.js";
import { Unreachable } from "./unreachable.ts";

/** The endpoints and credentials of the lease store. */
export interface EtcdAccess {
  /** Such as "http://10.0.0.1:2379". All have the same scheme. */
  readonly endpoints: readonly string[];
  /** Certificates and key in PEM format. Without `ca`, the system's CAs are trusted. */
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
}

/** The timeout of one call to one endpoint. */
const CALL_MS = 2_000;
/** After all endpoints have failed, further calls fail at once for this long, so that each service does not wait again. */
const FAIL_FAST_MS = 3_000;

/** The gRPC status codes after which the next endpoint is tried. */
const RETRY_CODES = [
  1, // cancelled
  2, // unknown, as from a proxy or a wrong port
  4, // deadline exceeded
  13, // internal
  14, // unavailable, which includes "no leader"
];

/** The manager that holds a key. */
export interface Owner {
  readonly lease: string;
  readonly token: string;
  readonly value: string;
}

export class EtcdConnection {
  readonly #hosts: readonly Host[];
  readonly #urls: readonly string[];
  /** The endpoint that answered last. */
  #current = 0;
  #failed: { readonly error: Unreachable; readonly at: number } | undefined;

  constructor(access: EtcdAccess) {
    this.#urls = access.endpoints;
    this.#hosts = access.endpoints.map((url) => hostOf(url, access));
  }

  /** Creates a lease with a TTL in seconds, and returns its id. */
  async grant(ttlS: number): Promise<string> {
    const { ID } = await this.#ask(({ lease }, options) => lease.leaseGrant({ TTL: ttlS }, options));
    return ID;
  }

  /** Ends a lease, and with it the keys that it holds. */
  async revoke(lease: string): Promise<void> {
    await this.#ask((on, options) => on.lease.leaseRevoke({ ID: lease }, options));
  }

  /** Renews a lease. False if it has already expired. */
  async renew(lease: string): Promise<boolean> {
    return await this.#ask(({ host }, { deadline }) => renewOn(host, lease, deadline));
  }

  /** Creates the key unless it exists, and returns its owner. "ended": the lease has expired. */
  async claim(key: string, value: string, lease: string): Promise<Owner | "ended"> {
    const name = Buffer.from(key);
    try {
      const { succeeded, header, responses } = await this.#ask(({ kv }, options) =>
        kv.txn({
          compare: [{ key: name, target: "Create", result: "Equal", create_revision: 0 }],
          success: [{ request_put: { key: name, value: Buffer.from(value), lease } }],
          failure: [{ request_range: { key: name } }],
        }, options)
      );
      if (succeeded) return { lease, token: header.revision, value };
      const owner = ownerOf(responses[0]?.response_range?.kvs[0]);
      if (owner === undefined) throw new TypeError(`Cannot tell who has ${key}: etcd gave no key`);
      return owner;
    } catch (error) {
      if (error instanceof Error && error.message.includes("lease not found")) return "ended";
      throw error;
    }
  }

  /** The owner of a key, by a linearizable read. `retriesNow`: endpoints that have just failed are asked again. */
  async owner(key: string, retriesNow: boolean): Promise<Owner | undefined> {
    if (retriesNow) this.#failed = undefined;
    const { kvs } = await this.#ask(({ kv }, options) => kv.range({ key: Buffer.from(key) }, options));
    return ownerOf(kvs[0]);
  }

  /** Deletes a key, unless another owner has created it again. */
  async release(key: string, token: string): Promise<void> {
    const name = Buffer.from(key);
    await this.#ask(({ kv }, options) =>
      kv.txn({
        compare: [{ key: name, target: "Create", result: "Equal", create_revision: token }],
        success: [{ request_delete_range: { key: name } }],
      }, options)
    );
  }

  close(): void {
    this.#hosts.forEach((host) => host.close());
  }

  async #ask<T>(
    call: (on: EndpointClients, options: { readonly deadline: number }) => Promise<T>,
  ): Promise<T> {
    if (this.#failed !== undefined && performance.now() - this.#failed.at < FAIL_FAST_MS) {
      throw this.#failed.error;
    }
    const errors: string[] = [];
    for (let i = 0; i < this.#hosts.length; i++) {
      const at = (this.#current + i) % this.#hosts.length;
      const host = this.#hosts[at];
      if (host === undefined) continue;
      const client = callable(host);
      try {
        const on = { host, kv: new KVClient(client), lease: new LeaseClient(client) };
        const answer = await within(CALL_MS + 500, call(on, { deadline: Date.now() + CALL_MS }));
        this.#current = at;
        this.#failed = undefined;
        return answer;
      } catch (error) {
        if (!triesNextEndpoint(error)) throw error;
        // gRPC backs off after a failure, so the next call gets a new connection.
        host.resetAllServices();
        errors.push(`${this.#urls[at]}: ${errorText(error)}`);
      }
    }
    const error = new Unreachable(errors.join("; "));
    this.#failed = { error, at: performance.now() };
    throw error;
  }
}

interface EndpointClients {
  readonly host: Host;
  readonly kv: KVClient;
  readonly lease: LeaseClient;
}
type Callable = ConstructorParameters<typeof KVClient>[0];

/** Makes one attempt at one endpoint, without the retries and the circuit breaker of etcd3. */
const callable = (host: Host): Callable => ({
  callOptionsFactory: undefined,
  exec: (service, method, payload, options) =>
    new Promise((resolve, reject) => {
      const client = host.getServiceClient(service);
      const send: unknown = Reflect.get(client, method);
      if (typeof send !== "function") throw new TypeError(`Cannot ask etcd for ${service}.${method}`);
      send.call(client, payload, new Metadata(), options ?? {}, (error: unknown, answer: never) => {
        if (error) reject(error);
        else resolve(answer);
      });
    }),
  withConnection: () => Promise.reject(new TypeError("Cannot stream over this connection")),
  markFailed: () => {},
});

/** etcd renews leases only over a stream. This opens one for a single request. */
function renewOn(host: Host, lease: string, deadline: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const client = host.getServiceClient("Lease");
    const open: unknown = Reflect.get(client, "leaseKeepAlive");
    if (typeof open !== "function") throw new TypeError("Cannot ask etcd for Lease.leaseKeepAlive");
    const stream = open.call(client, new Metadata(), { deadline });
    stream.on("error", reject); // this listener also absorbs errors that follow the answer
    stream.on("end", () => reject(new Error("the stream ended without an answer")));
    stream.on("data", ({ TTL }: { readonly TTL: string }) => {
      resolve(TTL !== "0");
      stream.end();
    });
    stream.write({ ID: lease });
  });
}

/** A second timeout, in case gRPC does not enforce its deadline. */
const within = <T>(milliseconds: number, answer: Promise<T>): Promise<T> =>
  pTimeout(answer, { milliseconds, message: Object.assign(new Error("no answer in time"), { code: 4 }) });

const codeOf = (error: unknown): unknown =>
  typeof error === "object" && error !== null ? Reflect.get(error, "code") : undefined;
const triesNextEndpoint = (error: unknown): boolean => {
  const code = codeOf(error);
  return typeof code !== "number" || RETRY_CODES.includes(code);
};
/** The first line of an error, without gRPC's prefixes and notes. */
const errorText = (error: unknown): string =>
  (error instanceof Error ? error.message : String(error))
    .replace(/^\d+ [A-Z_]+: /, "").replace(/^No connection established\. Last error: /, "")
    .replace(/^(?:[A-Za-z]*Error(?: \[\w+\])?: )+/, "").replace(/\.? ?Resolution note:.*$/s, "")
    .split("\n")[0] ?? "";

const ownerOf = (kv: IKeyValue | undefined): Owner | undefined =>
  kv && { lease: kv.lease, token: kv.create_revision, value: Buffer.from(kv.value).toString() };

function hostOf(url: string, access: EtcdAccess): Host {
  const { protocol, hostname, port } = new URL(url);
  const name = hostname.replace(/^\[|\]$/g, "");
  const secure = protocol === "https:";
  const authority = `${hostname}:${port || "2379"}`;
  return new Host(authority, secure ? tlsCredentials(access, name) : credentials.createInsecure(), {
    // Connects only to the configured endpoints: no proxy from the environment, and no service config from DNS.
    "grpc.enable_http_proxy": 0,
    "grpc.service_config_disable_resolution": 1,
    // TLS does not allow an IP address as the server name. `tlsCredentials` still verifies the certificate for that address.
    ...(secure && isIP(name) !== 0 ? { "grpc.ssl_target_name_override": "etcd.invalid" } : {}),
  });
}

function tlsCredentials({ ca, cert, key }: EtcdAccess, name: string): ChannelCredentials {
  const bytes = (pem: string | undefined): Buffer | null => pem === undefined ? null : Buffer.from(pem);
  return credentials.createSsl(bytes(ca), bytes(key), bytes(cert), {
    checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate),
  });
}
