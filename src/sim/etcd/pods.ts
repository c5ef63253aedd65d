/**
 * etcd in kubeadm's static pods, simulated. A host's settings are its manifest, and a host without settings has none. The kubelet
 * restarts the pod after any exit, also on an empty disk. An empty cluster that starts there is a `pristine` disk: no client of the
 * simulation writes to it.
 *
 * @module
 */
import type { EtcdDetails } from "../../../plugins/etcd/details.ts";
import type { PodManifest } from "../../../plugins/etcd/kubeadm/manifest.ts";
import type { HostNode, Identity, NodeFacts } from "../../model/facts/node.ts";
import { delayed } from "../commands.ts";
import { heldNow, systemctl } from "../systemd.ts";
import { failed, ok } from "../shell.ts";
import { later, wipe } from "../faults/random_faults.ts";
import { erase, type Host } from "../host.ts";
import type { RunHistory } from "../checks/invariants.ts";
import { type Commands, noAnswer } from "../model.ts";
import { type Disk, diskWith, votersOf } from "../peer.ts";
import { idOf } from "../random.ts";
import type { World } from "../world.ts";
import { Etcd } from "./cluster.ts";
import { newVoter } from "../raft/cluster.ts";

const [CLUSTER, STATE] = ["ETCD_INITIAL_CLUSTER", "ETCD_INITIAL_CLUSTER_STATE"];

export class EtcdInPods extends Etcd {
  override readonly notifies = false;
  override readonly isFormedByOperator = true;
  /** The hosts on which, for a while, kubeadm is running, a stray manifest exists, or the kubelet is stopped. */
  readonly #kubeadm = new Set<Host>();
  readonly #stray = new Set<Host>();
  readonly #noKubelet = new Set<Host>();
  /** The node on which `kubeadm init` ran, and the ids that its member gets again on an empty disk. */
  #first: { readonly host: string; ids?: Identity } | undefined;
  /** Some member has started, so a later start without data and without peers makes a second cluster. */
  #isFormed = false;

  /** `seals`: the config lets Quorate edit the manifests of existing members. */
  constructor(world: World, version: string, passwords: boolean, readonly seals: boolean) {
    super(world, version, passwords);
    for (const host of world.hosts.values()) host.unit.restart = "always";
  }

  override restartDelayMs({ restarts }: Host): number {
    return restarts === 0 ? 2_000 : Math.min(5_000 * 2 ** restarts, 300_000);
  }

  /** The manifest of each node lists the nodes that joined before it. Most other hosts are prepared, with a disabled manifest. */
  override form(nodes: readonly HostNode[]): void {
    super.form(nodes);
    this.#first = { host: nodes[0]?.name ?? "" };
    for (const host of this.world.hosts.values()) {
      const at = nodes.indexOf(host.node);
      if (at > 0) this.#write(host, "existing", nodes.slice(0, at + 1));
      else if (at === 0 || this.world.random.percent(95)) this.#write(host, "new");
    }
  }

  #write(host: Host, state: "new" | "existing", members: readonly HostNode[] = [host.node]): void {
    const { peerUrl } = this.world.model;
    host.env.set("ETCD_NAME", host.name).set("ETCD_INITIAL_ADVERTISE_PEER_URLS", peerUrl(host.node)).set(
      STATE,
      state,
    )
      .set(CLUSTER, members.map((node) => `${node.name}=${peerUrl(node)}`).join());
  }

  #isSealed({ env }: Host): boolean {
    return env.get(STATE) === "existing" && env.get(CLUSTER)?.includes(",") === false;
  }

  #obstacle(host: Host): string | undefined {
    if (host.env.size === 0) return "there is no manifest";
    if (this.#noKubelet.has(host)) return "the kubelet does not run";
    return this.#stray.has(host) ? "there is a stray manifest" : undefined;
  }

  override unsuited(host: Host, next?: string): string | undefined {
    return this.#obstacle(host) ?? super.unsuited(host, next);
  }

  override blank(disk: Disk): boolean {
    return disk.pristine || super.blank(disk);
  }

  override open(host: Host): Disk | string {
    if (host.env.size === 0 || this.#noKubelet.has(host)) return "nothing starts the pod";
    const told = host.told ?? host.env;
    const isAlone = told.get(STATE) === "new" && told.get(CLUSTER)?.includes(",") === false;
    if (host.volume.disk === undefined && isAlone && this.#isFormed) {
      host.volume.disk = this.#emptyCluster(host);
    }
    const disk = super.open(host);
    if (typeof disk === "string" || disk.pristine) return disk;
    this.#isFormed = true;
    if (this.#first?.host === host.name) this.#first.ids ??= disk;
    return disk;
  }

  /**
   * The data of an empty cluster that a pod starts. On a latched host, it has the latch's ids, as `etcd_pod_disk_id` prints
   * them.
   */
  #emptyCluster(host: Host): Disk {
    const { world } = this;
    const latch = host.marks.get("latch");
    const own = host.name === this.#first?.host ? this.#first.ids : undefined;
    const clusterId = latch?.get("clusterId") ?? own?.clusterId ?? idOf(`cluster ${host.name}`);
    const member = newVoter(
      latch?.get("memberId") ?? own?.memberId ?? idOf(`member ${host.name}`),
      world.model.peerUrl(host.node),
    );
    const log = { term: 1, index: 1, prev: undefined, config: [member] };
    const disk = { ...diskWith(log, clusterId, member.id, `empty on ${host.name}`), pristine: true };
    world.fault(
      host.name,
      "starts an empty cluster",
      `the kubelet starts an empty cluster${latch ? "" : " without a latch"}`,
    );
    // On a host without a latch, Quorate only reports the empty cluster, and an operator removes it.
    const { volume } = host;
    if (latch === undefined) {
      later(world, 5_000, 90_000, () => {
        if (volume.disk !== disk) return;
        world.tell("hand", `deletes the empty cluster on ${host.name}`);
        if (host.volume === volume) world.end(host, "exit-code");
        if (host.env.size > 0) this.#write(host, "existing");
        erase(volume);
      });
    }
    return disk;
  }

  override isImpostor(host: Host): boolean {
    return host.volume.disk?.pristine === true && host.marks.has("latch");
  }

  override amend(host: Host, plain: NodeFacts): NodeFacts {
    const isLeaderless = host.peer?.ready === false && this.leaderOf(host.peer) === undefined;
    const facts: NodeFacts = {
      ...plain,
      ...this.#kubeadm.has(host) && { otherTool: "kubeadm" },
      ...isLeaderless && plain.view && { view: { ...plain.view, local: "no" } },
    };
    const { disk } = host.volume;
    const { latch, view, data } = facts;
    if (disk?.pristine !== true) return facts;
    if (typeof latch === "string") {
      const identity = { clusterId: disk.clusterId, memberId: disk.memberId };
      const own = view && { ...view, pristine: "no", alwaysAlone: true } as const;
      return { ...facts, view: own, data: { state: "present", identity, place: data.place } };
    }
    const identity = { clusterId: latch.clusterId, memberId: latch.memberId };
    return {
      ...facts,
      impostor: latch.voters.length > 1 ? "empty" : "unproven",
      view: view && { ...noAnswer, identity, linearizable: "no" },
      data: { ...data, identity },
    };
  }

  override details(host: Host): EtcdDetails {
    const { dataDir } = this.world;
    const flags = [...host.env].map((
      [key, value],
    ) => [`--${key.slice(5).toLowerCase().replaceAll("_", "-")}`, value]);
    const manifest: PodManifest = {
      flags: { ...Object.fromEntries(flags), "--data-dir": dataDir },
      version: this.installed(host),
      mounts: [dataDir],
      hostNetwork: true,
    };
    const pod = {
      manifest: host.env.size === 0 ? undefined : manifest,
      strays: this.#stray.has(host) ? ["etcd.yaml.bak"] : [],
      hasKubelet: !this.#noKubelet.has(host),
      hasKubeadm: this.#kubeadm.has(host),
    };
    return { ...super.details(host), pod };
  }

  override commands(host: Host, by: RunHistory): Commands {
    const { world } = this;
    const soon = delayed(world);
    const cannotStart = () => this.#obstacle(host) && failed(this.#obstacle(host) ?? "") || undefined;
    return {
      ...super.commands(host, by),
      pod_tools: () => ok,
      pod_copy_tools: () => ok,
      etcd_pod_can_bump: () => ok,
      etcd_pod_try: soon(() => {
        const why = this.#obstacle(host) ?? host.broken;
        return why === undefined ? ok : failed(`quorate-refuses\n${why}\ncorrect that`);
      }),
      etcd_pod_configure: soon(async ([, members = ""]) => {
        if (host.env.get(CLUSTER) === members && host.env.get(STATE) === "existing") return ok;
        const said = cannotStart() ?? await systemctl(world, host, ["stop"]);
        if (said.code === 0) host.env.set(CLUSTER, members).set(STATE, "existing");
        return said;
      }),
      etcd_pod_seal: soon(async () => {
        const isDone = this.#isSealed(host);
        const no = heldNow(host) ?? (isDone && host.process ? undefined : cannotStart());
        if (no !== undefined) return no;
        this.#write(host, "existing");
        host.restarts = 0;
        return await systemctl(world, host, [isDone ? "start" : "restart"]);
      }),
    };
  }

  override edit(host: Host): boolean {
    const { world } = this;
    const during = (hosts: Set<Host>, what: string, highMs: number): boolean => {
      if (hosts.has(host)) return false;
      world.fault(host.name, what, `a host ${what}`);
      hosts.add(host);
      later(world, 2_000, highMs, () => hosts.delete(host));
      return true;
    };
    if (world.random.percent(15)) return during(this.#stray, "has a stray manifest", 90_000);
    if (world.random.percent(15)) return during(this.#noKubelet, "has no kubelet", 90_000);
    if (
      !host.peer?.ready || !host.marks.has("latch") ||
      !during(this.#kubeadm, "is upgraded by kubeadm", 15_000)
    ) {
      return false;
    }
    this.#write(host, "new");
    if (!world.random.percent(60) || !wipe(world, host)) world.end(host, "signal");
    return true;
  }

  override leftUndone(isSteady: boolean): string | undefined {
    const hosts = [...this.world.hosts.values()];
    const voters = votersOf(this.world.record() ?? []);
    const empty = hosts.find((host) =>
      this.isImpostor(host) && host.unit.enabled && host.marks.get("latch")?.get("voters")?.includes(",")
    );
    const unsealed = hosts.find((host) =>
      voters.some((member) => member.id === host.peer?.id) && !this.#isSealed(host)
    );
    if (empty !== undefined) return `an empty cluster is left running on ${empty.name}`;
    return isSteady && this.seals && voters.length >= 3 && unsealed !== undefined
      ? `${unsealed.name} is not sealed`
      : undefined;
  }
}
