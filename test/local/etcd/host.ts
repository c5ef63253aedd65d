/** A fake host whose etcd replays recorded answers. */
import { etcdAskPeers, etcdCheck } from "../../../plugins/etcd/check/check.ts";
import type { EtcdOptions } from "../../../plugins/etcd/options.ts";
import { readEtcd, readPeers } from "../../../plugins/etcd/check/read.ts";
import { etcdShell } from "../../../plugins/etcd/shell.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { checkScript } from "../../../src/node/check.ts";
import { readAsks, readCheck } from "../../../src/node/parse.ts";
import type { Asks, Service } from "../../../src/playbook/contract/plugin.ts";
import { Host, n1, service } from "../../unit/node/host.ts";
import { options } from "../../unit/etcd/options.ts";

/** Answers that were recorded from etcd itself, see `asks/`. */
export const recorded = async (name: string): Promise<Asks> =>
  JSON.parse(await Deno.readTextFile(new URL(`../../unit/etcd/asks/${name}.json`, import.meta.url)));

/** Returns etcd's response to the requests of one connection. */
export type Gateway = (requests: string) => string;

/**
 * A host whose fake etcdctl replays the recorded answers. `gateway` answers HTTP requests; if it hangs,
 * connections stay open without a response.
 */
export class EtcdHost extends Host {
  readonly #listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  readonly port = this.#listener.addr.port;
  /** The HTTP requests received, with one entry for each connection. */
  readonly requests: string[] = [];

  constructor(answers: Asks, gateway: Gateway | "hangs" = () => "") {
    super();
    if (gateway !== "hangs") void this.#serve(gateway);
    for (const name of ["status", "get", "members"]) {
      const { code, out, err } = answers[name] ?? { code: 9, out: "", err: "not recorded" };
      this.write(`answers/${name}`, out);
      this.write(`answers/${name}.err`, err);
      this.write(`answers/${name}.code`, `${code}`);
    }
    this.program(
      "etcdctl",
      `cd ${this.root}
echo "$* $ETCDCTL_API $ETCDCTL_ENDPOINTS $ETCDCTL_USER $ETCDCTL_CACERT $ETCDCTL_CERT $ETCDCTL_WRITE_OUT" >>etcdctl.calls
case $* in *" endpoint status "*) name=status ;; *" get "*) name=get ;; *) name=members ;; esac
[ ! -e hangs ] || sleep 60
cat answers/$name
cat answers/$name.err >&2
exit "$(cat answers/$name.code)"
`,
    );
    this.program("etcd", "echo etcd Version: 3.5.30\n");
    this.write("unit", `${this.read("unit")}EnvironmentFiles=${this.path("etc/env")} (ignore_errors=yes)\n`);
  }

  async #serve(gateway: Gateway): Promise<void> {
    for await (const connection of this.#listener) {
      const decoder = new TextDecoder();
      const buffer = new Uint8Array(65_536);
      let requests = "";
      // The last request has the header `Connection: close`, and is complete when its JSON body ends.
      while (!/Connection: close\r\n[^{]*\{.*\}$/.test(requests)) {
        const length = await connection.read(buffer);
        if (length === null) break;
        requests += decoder.decode(buffer.subarray(0, length));
      }
      this.requests.push(requests);
      await connection.write(new TextEncoder().encode(gateway(requests)));
      connection.close();
    }
  }

  /** Returns the etcdctl subcommands that were called. */
  asked(): readonly string[] {
    return this.lines().map((line) => /status|alarm list|get|member list/.exec(line)?.[0] ?? line);
  }
  lines(): readonly string[] {
    try {
      return this.read("etcdctl.calls").trimEnd().split("\n");
    } catch {
      return [];
    }
  }
  run(): Promise<number> {
    return this.start({
      ETCD_DATA_DIR: this.path("data"),
      ETCD_LISTEN_CLIENT_URLS: `http://127.0.0.1:${this.port}`,
    });
  }
  options(): EtcdOptions {
    return { ...options, dataDir: this.path("data"), envFile: this.path("etc/env"), clientPort: this.port };
  }
  service(options: EtcdOptions): Service {
    return service(this, {
      shell: etcdShell,
      check: (node) => etcdCheck(options, node),
      read: (asks, node) => readEtcd(asks, node, options),
      askPeers: (members, from) => etcdAskPeers(options, members, from),
      readPeers,
    });
  }
  async look(options = this.options(), node = n1): Promise<NodeFacts> {
    const s = this.service(options);
    const { bytes } = await this.sh(checkScript([s], node));
    return readCheck(bytes, s, node, { sentMs: 0, receivedMs: 0 });
  }
  /** Runs the node check, and returns its raw answers. */
  async answers(options = this.options()): Promise<Asks> {
    const s = this.service(options);
    const { bytes } = await this.sh(checkScript([s], n1));
    return readAsks(bytes, s) ?? {};
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    this.#listener.close();
    await super[Symbol.asyncDispose]();
  }
}
