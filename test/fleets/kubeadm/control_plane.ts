/**
 * Hosts with a real kubelet, whose etcd a real kubeadm sets up. One kube-apiserver on the management side is
 * the client of all members, and verifies the acknowledged writes.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Lab, type Running, until } from "../../hosts/mod.ts";
import { write } from "../files.ts";
import { providePrograms } from "./programs.ts";

export const MANIFEST = "/etc/kubernetes/manifests/etcd.yaml";
const PKI = "/etc/kubernetes/pki";
const KUBEADM = { timeoutMs: 300_000 };
const OBJECTS = "/api/v1/namespaces/default/configmaps";

export class ControlPlane {
  #server: Running | undefined;
  #written = 0;
  /** The names of the objects whose creation was acknowledged. */
  acknowledged: readonly string[] = [];

  constructor(readonly lab: Lab) {}

  address(host: string): string {
    return this.lab.hosts.find((h) => h.name === host)?.address ?? host;
  }

  /** Installs the kubelet, containerd and the images, and deletes the hosts' own etcd. */
  async install(): Promise<void> {
    const { lab } = this;
    const stdin = await Deno.readFile(`${await providePrograms()}/host.tar`);
    const prepare = "rm -rf /usr/bin/etcd* /var/lib/etcd /lib/systemd/system/etcd.service /etc/init.d/etcd";
    await write(lab, "kubeadm", { way: "kubeadm", unit: "", dataDir: "/var/lib/etcd", prepare }, "root");
    await Promise.all(lab.hosts.map(({ name }) =>
      lab.must(
        name,
        `set -e; tar -C /usr/local -x; mkdir -p /etc/kubernetes/manifests; systemctl enable -q --now containerd
        for image in /usr/local/share/*.tar; do ctr -n k8s.io images import --snapshotter native $image; rm $image; done
        systemctl enable -q --now kubelet`,
        { stdin, ...KUBEADM },
      )
    ));
  }

  /** Runs `kubeadm init phase` once for each of these. */
  async phases(host: string, ...phases: readonly string[]): Promise<void> {
    const lines = phases.map((phase) => `kubeadm init phase ${phase} --config /etc/kubeadm.yaml`);
    await this.lab.must(host, `set -e\n${lines.join("\n")}`, KUBEADM);
  }

  /**
   * Sets up the first node, the API server, and the objects that `kubeadm join` reads from the API server.
   */
  async init(host: string): Promise<void> {
    const { lab } = this;
    await this.phases(host, "certs all", "kubeconfig admin", "kubeconfig super-admin", "etcd local");
    const files = await lab.must(host, "tar -C /etc/kubernetes -c pki admin.conf | base64");
    await lab.exec(["sh", "-c", `base64 -d | tar -C ${lab.dir} -x`], { stdin: files });
    await until("the first member serves", () => this.serves(host), 180_000);
    await this.startServer();
    await this.phases(host, "upload-config kubeadm", "upload-config kubelet");
    for (const { name, address } of lab.hosts) {
      // kubeadm finds the members by their mirror pods, which a kubelet without an API server does not create.
      await this.#create("/api/v1/namespaces/kube-system/pods", {
        metadata: {
          name: `etcd-${name}`,
          labels: { component: "etcd", tier: "control-plane" },
          annotations: { "kubeadm.kubernetes.io/etcd.advertise-client-urls": `https://${address}:2379` },
        },
        spec: { containers: [{ name: "etcd", image: "etcd" }] },
      });
    }
  }

  /** Gives a host the CA and its own certificates. */
  async certify(host: string): Promise<void> {
    const pack = `cd ${this.lab.dir} && tar -c admin.conf pki/ca.* pki/etcd/ca.* | base64`;
    const { stdout } = await this.lab.exec(["sh", "-c", pack]);
    await this.lab.must(host, "base64 -d | tar -C /etc/kubernetes -x", { stdin: stdout });
    const certs = ["etcd-server", "etcd-peer", "etcd-healthcheck-client", "apiserver-etcd-client"];
    await this.phases(host, ...certs.map((name) => `certs ${name}`));
  }

  /**
   * Runs etcd's phase of `kubeadm join --control-plane`. Returns undefined on success, and the log on
   * failure.
   */
  async join(host: string, address = this.address(host), seconds = 240): Promise<string | undefined> {
    const { code, stderr } = await this.lab.on(
      host,
      `timeout ${seconds} kubeadm join phase etcd-join -v 5 --control-plane --apiserver-advertise-address ${address}`,
      KUBEADM,
    );
    return code === 0 ? undefined : stderr;
  }

  /** Whether the member on this host passes the readiness probe of its pod. */
  async serves(host: string): Promise<boolean> {
    return (await this.lab.on(host, "curl -fsm 3 http://127.0.0.1:2381/readyz")).code === 0;
  }

  /** Runs the etcdctl of the container on this host. */
  etcdctl(host: string, command: string): Promise<string> {
    const [ca, client] = [`${PKI}/etcd/ca.crt`, `${PKI}/etcd/healthcheck-client`];
    return this.lab.must(
      host,
      `/proc/$(pgrep -xo etcd)/root/usr/local/bin/etcdctl --cacert=${ca} --cert=${client}.crt --key=${client}.key ${command}`,
    );
  }

  async startServer(): Promise<void> {
    const { lab } = this;
    const pki = `${lab.dir}/pki`;
    const flags = {
      "etcd-servers": lab.hosts.map((h) => `https://${h.address}:2379`).join(","),
      "etcd-cafile": `${pki}/etcd/ca.crt`,
      "etcd-certfile": `${pki}/apiserver-etcd-client.crt`,
      "etcd-keyfile": `${pki}/apiserver-etcd-client.key`,
      "tls-cert-file": `${pki}/apiserver.crt`,
      "tls-private-key-file": `${pki}/apiserver.key`,
      "client-ca-file": `${pki}/ca.crt`,
      "service-account-key-file": `${pki}/sa.pub`,
      "service-account-signing-key-file": `${pki}/sa.key`,
      "service-account-issuer": "https://mgmt",
      "service-cluster-ip-range": "10.96.0.0/24",
      "advertise-address": this.address("n1").replace(/\d+$/, "1"),
      "disable-admission-plugins": "ServiceAccount",
    };
    this.#server = lab.spawn([
      "sh",
      "-c",
      `exec "$@" >${lab.dir}/kube-apiserver.log 2>&1`,
      "sh",
      `${await providePrograms()}/kube-apiserver`,
      ...Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`),
    ]);
    await until("the API server is ready", async () => await this.#request("/readyz") !== undefined, 240_000);
  }

  async stopServer(): Promise<void> {
    this.#server?.kill("SIGKILL");
    await this.#server?.exited;
  }

  /** Creates one more object, and repeats that until it is acknowledged. */
  async write(): Promise<void> {
    await until("the API server acknowledges an object", async () => {
      const name = `witness-${Date.now()}-${this.#written++}`;
      if (await this.#request(OBJECTS, { metadata: { name } }) === undefined) return false;
      this.acknowledged = [...this.acknowledged, name];
      return true;
    }, 180_000);
  }

  /** The names of the objects that the API server lists; undefined if it does not answer. */
  async listed(): Promise<readonly string[] | undefined> {
    return (await this.#request(OBJECTS))?.match(/(?<="name": ?")witness-[\d-]+/g)?.toSorted();
  }

  /**
   * Asserts that the API server lists every acknowledged object, and that each of these members has those
   * objects on its own disk.
   */
  async mustHoldAll(hosts: readonly string[]): Promise<void> {
    await this.write();
    let listed: readonly string[] | undefined;
    const lists = async () => (listed = await this.listed()) !== undefined;
    await until("the API server lists objects", lists, 180_000);
    assert.deepEqual(this.acknowledged.filter((name) => !listed?.includes(name)), []);
    for (const host of hosts) {
      const keys = await this.etcdctl(host, "get --prefix --keys-only /registry/configmaps/default/");
      assert.deepEqual(this.acknowledged.filter((name) => !keys.includes(`/${name}\n`)), [], host);
    }
  }

  #create(path: string, object: object): Promise<void> {
    return until(
      `the API server accepts ${path}`,
      async () => await this.#request(path, object) !== undefined,
    );
  }

  async #request(path: string, body?: object): Promise<string | undefined> {
    const pki = `${this.lab.dir}/pki`;
    const client = `${pki}/apiserver-kubelet-client`;
    const tls = ["--cacert", `${pki}/ca.crt`, "--cert", `${client}.crt`, "--key", `${client}.key`];
    const curl = ["curl", "-fsm", "10", "--noproxy", "*", ...tls];
    const post = body === undefined
      ? []
      : ["-H", "Content-Type: application/json", "-d", JSON.stringify(body)];
    const { code, stdout } = await this.lab.exec([...curl, ...post, `https://mgmt:6443${path}`]);
    return code === 0 ? stdout : undefined;
  }
}
