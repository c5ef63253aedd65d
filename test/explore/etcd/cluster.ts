/**
 * An etcd cluster that was built without Quorate, and is verified with `etcdctl`.
 *
 * @module
 */
import { installContainers } from "../../hosts/containers.ts";
import { cached, type Lab, laterEtcd, type Running, until } from "../../hosts/mod.ts";
import { placeOf } from "../../hosts/place.ts";
import { run, sh } from "../../hosts/process.ts";
import { TLS } from "../../hosts/tls.ts";
import { type Ran, THREE } from "../../drivers/driver.ts";
import { EtcdDriver } from "../../drivers/etcd.ts";
import type { EtcdFleet } from "../../fleets/etcd.ts";
import { filled, readFleet, write } from "../../fleets/files.ts";
import type { Operation } from "../linear.ts";
import type { Cluster, Scenario, Setting } from "../types.ts";
import dns from "./dns.py" with { type: "text" };
import { Authority } from "./pki.ts";
import { DOMAIN, LOG_DISK, merged, WAL, withSettings } from "./set_ups.ts";

const PASSWORD = "secret";
const CTL_ENV = "/etc/etcd/ctl.env";
/** The options of `init` for an operator who knows how to log in. */
const LOGINS = {
  password: [`ctlEnv=${CTL_ENV}`],
  certificate: [`tls.clientCert=${TLS.clientCert}`, `tls.clientKey=${TLS.clientKey}`],
};

/** A script that packs a release archive, and prints its version and its `sha256sum` line. */
const ARCHIVE = `
  exec 9>/run/lock/quorate-lab-\${2##*/}; flock 9
  [ -e $2 ] || { tar -cf $2.part -I 'gzip -1' --transform 's,^[.],etcd,' -C $1 .; mv $2.part $2; }
  $1/etcd --version | sed -n '1s/.* //p'; sha256sum $2`;

const INTO_SCRIPT = `unit=/etc/systemd/system/etcd.service script=/opt/wrapper/etcd; mkdir -p /opt/wrapper
{ echo '#!/bin/bash'; sed -n '/^ExecStart=/,/IMAGE}/{s/^ExecStart=//;p}' $unit; } >$script; chmod 755 $script
sed -i "/^ExecStart=/,/IMAGE}/c ExecStart=$script" $unit; systemctl daemon-reload`;

function fleetOf(setUp: Scenario["setUp"]): EtcdFleet {
  const { fleet = "", instead } = merged(setUp);
  return { ...readFleet(fleet), ...instead };
}

/** The mount points of the set-up's further disks. */
export function disksOf(setUp: Scenario["setUp"]): readonly string[] {
  const { mounted, settings } = merged(setUp);
  const { dataDir, container } = fleetOf(setUp);
  return [
    ...mounted ? [dataDir] : [],
    ..."wal-dir" in settings ? [LOG_DISK] : [],
    ...container ? ["/var/lib/containers"] : [],
  ];
}

export class EtcdCluster extends EtcdDriver implements Cluster {
  readonly name = "etcd";
  readonly process = "etcd";
  readonly user: string;
  readonly slowness: number;
  readonly initOptions: readonly string[];
  readonly settings = {
    valid: ["options.env.ETCD_MAX_TXN_OPS", "256"],
    fatal: ["options.env.ETCD_HEARTBEAT_INTERVAL", "40000"],
  } as const;
  readonly #setUp: ReturnType<typeof merged>;
  readonly #fleet: EtcdFleet;
  readonly #authority: Authority | undefined;
  #needsLogin = false;

  /** `spawn` starts a program where the clients are. */
  constructor(lab: Lab, setUp: Scenario["setUp"], spawn: Lab["spawn"]) {
    super(lab, { spawn, address: merged(setUp).hostName, hasOwnNames: true });
    const { pki, login, slowness = 1 } = this.#setUp = merged(setUp);
    this.#fleet = fleetOf(setUp);
    this.#authority = pki && new Authority(lab, pki, DOMAIN);
    this.user = this.#fleet.container === undefined ? "etcd" : "1001";
    this.slowness = slowness;
    this.initOptions = login ? LOGINS[login].flatMap((option) => ["--option", option]) : [];
  }

  unit(host: string): string {
    return filled(this.#fleet.unit, host, this.lab);
  }
  dataDirs(host: string): readonly string[] {
    return [filled(this.#fleet.dataDir, host, this.lab), ..."wal-dir" in this.#setUp.settings ? [WAL] : []];
  }
  files(): readonly string[] {
    return ["/etc/default/etcd", "/etc/etcd", "/etc/etcd.env", "/etc/sysconfig"];
  }
  /** A node that joins gets the ports of the config, which are those of n1. */
  #port(host: string, kind: "client" | "peer"): string {
    const [client, peer] = this.#fleet.ports ?? ["2379", "2380"];
    return filled(kind === "client" ? client : peer, THREE.includes(host) ? host : "n1", this.lab);
  }
  override url(host: string): string {
    return `${this.#setUp.clients ? "https" : "http"}://${this.lab.address(host)}:${
      this.#port(host, "client")
    }`;
  }
  #onAll(script: (host: string) => string, stdin = ""): Promise<unknown> {
    return Promise.all(
      this.lab.hosts.map(({ name }) => this.lab.must(name, `set -e\n${script(name)}`, { stdin })),
    );
  }

  async install(): Promise<void> {
    const { lab } = this;
    const { fleet = "", settings, peers = "http", srv, mounted, login } = this.#setUp;
    await this.#authority?.installAll();
    if (this.#fleet.container !== undefined) await this.#installContainers();
    if (srv) await this.#installDns();
    const ownDirs = (dirs: string) => `install -d -m 700 -o ${this.user} -g ${this.user} ${dirs}`;
    if (mounted) await this.#onAll(() => ownDirs(this.#fleet.dataDir));
    if ("wal-dir" in settings) await this.#onAll(() => ownDirs(`${LOG_DISK} ${WAL}`));
    if (login === "password") {
      await this.#onAll(() => `mkdir -p /etc/etcd; umask 77; echo ETCDCTL_USER=root:${PASSWORD} >${CTL_ENV}`);
    }
    const list = THREE.map((host) =>
      `${filled(this.#fleet.member ?? host, host, lab)}=${peers}://${this.address(host)}:${
        this.#port(host, "peer")
      }`
    );
    const all = { ...srv ? { "discovery-srv": DOMAIN } : { "initial-cluster": list.join() }, ...settings };
    await write(lab, fleet, this.#fleet, this.user, (file) =>
      // Add `--replace`, because a container that a power cut has left behind would still hold the name.
      withSettings(this.#withUrls(file), all).replace("podman run ", "$&--replace "));
    if (this.#setUp.script) await this.#onAll(() => INTO_SCRIPT);
  }

  /**
   * Rewrites the URLs in a layout's file to the set-up's schemes, and the advertised URLs to its host names.
   */
  #withUrls(file: string): string {
    const { clients, peers } = this.#setUp;
    const named = (urls: string) =>
      this.lab.hosts.reduce((text, h) => text.replace(`//${h.address}:`, `//${this.address(h.name)}:`), urls);
    return file.replace(
      /(listen|advertise).(peer|client).urls\W+\S+/gi,
      (urls, use: string, side: string) => {
        const hasTls = /peer/i.test(side) ? peers : clients;
        const secured = hasTls ? urls.replaceAll("http:", "https:") : urls;
        return /advertise/i.test(use) ? named(secured) : secured;
      },
    );
  }

  async #installContainers(): Promise<void> {
    await installContainers(this.lab, "podman", "etcd");
    await this.#onAll(() => "rm /usr/bin/etcd* /etc/init.d/etcd /lib/systemd/system/etcd.service");
  }

  async #installDns(): Promise<void> {
    const { lab } = this;
    const service = this.#setUp.peers ? "_etcd-server-ssl" : "_etcd-server";
    const command = `python3 /srv/dns.py ${service} ${DOMAIN} ${
      THREE.map((h) => `${h}=${this.lab.address(h)}`).join(" ")
    }`;
    const listens = `sh -c "until grep -q :0035 /proc/net/udp; do sleep 0.1; done"`;
    const names = lab.hosts.map(({ name, address }) => `${address} ${name}.${DOMAIN}\n`).join("");
    await Deno.writeTextFile(`${placeOf(lab.name).root}/hosts.txt`, names, { append: true });
    await sh(`sed -i -E 's/^(n[0-9]),/&\\1.${DOMAIN},/' $1/known_hosts`, [lab.dir]);
    await this.#onAll(
      (host) =>
        `cat >/srv/dns.py; rm -f /etc/resolv.conf; echo nameserver 127.0.0.1 >/etc/resolv.conf
      printf '%s\\n' '[Unit]' Before=${
          this.unit(host)
        } '[Service]' 'ExecStart=${command}' 'ExecStartPost=${listens}' \
        '[Install]' WantedBy=multi-user.target >/etc/systemd/system/dns.service
      systemctl enable -q --now dns`,
      dns,
    );
  }

  async start(): Promise<void> {
    await Promise.all(
      THREE.map((host) =>
        this.lab.must(
          host,
          `SYSTEMCTL_SKIP_SYSV=1 systemctl enable -q --no-reload ${this.unit(host)} && systemctl start ${
            this.unit(host)
          }`,
          {
            timeoutMs: 120_000,
          },
        )
      ),
    );
    const succeeds = (command: string) =>
      until(command, async () => await this.attempt("n1", command) !== undefined, 120_000);
    await succeeds("get witness");
    await this.lab.flush(...this.lab.hosts.map(({ name }) => name));
    if (this.#setUp.login === undefined) return;
    const account = this.#setUp.login === "password" ? `root:${PASSWORD}` : "root --no-password";
    await succeeds(`user get root || etcdctl user add ${account}`);
    await succeeds("user grant-role root root");
    this.#needsLogin = true;
    await succeeds("auth enable");
  }

  /**
   * Runs this machine's own etcdctl in the host's network, so that faults of the host's files do not affect
   * it. It tests the port first, to avoid waiting for a stopped member.
   */
  override async etcdctl(host: string, command: string): Promise<Ran> {
    const { clients, login } = this.#setUp;
    const pki = this.#authority?.dir;
    const port = Number(this.#port(host, "client")).toString(16).toUpperCase().padStart(4, "0");
    const env = {
      GOMAXPROCS: "1",
      GOGC: "off",
      ETCDCTL_API: "3",
      ETCDCTL_ENDPOINTS: this.url(host),
      ETCDCTL_DIAL_TIMEOUT: "3s",
      ...clients === "unverified" &&
        { ETCDCTL_INSECURE_SKIP_TLS_VERIFY: "true", ETCDCTL_INSECURE_TRANSPORT: "false" },
      ...clients === "https" &&
        {
          ETCDCTL_CACERT: `${pki}/ca.crt`,
          ETCDCTL_CERT: `${pki}/client.crt`,
          ETCDCTL_KEY: `${pki}/client.key`,
        },
      ...login === "password" && this.#needsLogin && { ETCDCTL_USER: `root:${PASSWORD}` },
    };
    const listens = `grep -qs ':${port} 0*:0000 0A' /proc/net/tcp /proc/net/tcp6 || exit 1`;
    const inHost = ["nsenter", `--net=/run/netns/${placeOf(this.lab.name).netns(host)}`];
    const script = `${listens}; etcdctl --command-timeout=3s ${command}`;
    const { code, stdout, stderr } = await run([...inHost, "sh", "-c", script], { env });
    return { code, out: stdout, err: stderr };
  }

  protected override writerSettings(): ReturnType<EtcdDriver["writerSettings"]> {
    const { clients, login } = this.#setUp;
    return {
      denoFlags: clients === "unverified" ? ["--unsafely-ignore-certificate-errors"] : [],
      env: {
        WRITER_REGISTER: "yes",
        ...clients === "https" && { WRITER_TLS: this.#authority?.dir ?? "" },
        ...login === "password" && { WRITER_PASSWORD: PASSWORD },
      },
    };
  }

  history(writer: Running): readonly Operation[] {
    return writer.stderr().split("\n").slice(0, -1).filter((line) => line.startsWith("{")).map((line) =>
      JSON.parse(line)
    );
  }

  async upgrade(): Promise<readonly Setting[]> {
    const next = laterEtcd(this.#setUp.next);
    if (next === undefined) throw new TypeError("This set-up has no later version");
    await next.provide();
    const [version = "", line] = (await sh(ARCHIVE, [cached(next.name), cached(`${next.name}.tar.gz`)]))
      .split("\n");
    return [["version", version], [["options", "archives", version], line]];
  }

  async reissue(host: string, seconds: number, owner = host): Promise<void> {
    await this.#authority?.reissue(host, seconds, owner);
    // A layout with its own TLS copies the certificates or changes their owner, so run its preparation again.
    if (this.#setUp.ownTls) await this.lab.must(host, filled(this.#fleet.prepare ?? ":", host, this.lab));
    const { code } = await this.lab.on(
      host,
      `openssl x509 -noout -checkend ${Math.max(seconds, 0) + 60} -in ${TLS.cert}`,
    );
    if (code === 0) throw new Error(`The certificate of ${host} does not expire in ${seconds} s`);
  }
}
