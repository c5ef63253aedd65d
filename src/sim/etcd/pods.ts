/**
 * etcd in kubeadm's static pods, simulated. A host's settings are its manifest, and a host without settings has none. The kubelet
 * restarts the pod after any exit, also on an empty disk. An empty cluster that starts there is a `pristine` disk: no client of the
 * simulation writes to it.
 *
 * @module
 */
import type { EtcdDetails } from "../../../plugins/etcd/details.ts";
import type { Manifest } from "../../../plugins/etcd/kubeadm/manifest.ts";
import type { HostNode, Identity, NodeFacts } from "../../model/node.ts";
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
  /** The hosts on which each of these holds for a while. */
  readonly #kubeadm = new Set<Host>();
  readonly #stray = new Set<Host>();
  readonly #noKubelet = new Set<Host>();
  /** The node of `kubeadm init`, and the ids that it gets again on an empty disk. */
  #first: { readonly host: string; ids?: Identity } | undefined;
  /** Some member has started, so a later start without data and without peers makes a second cluster. */
  #isFormed = false;

  /** `seals`: the config lets Quorate edit the manifests of existing members. */
  constructor(world: World, version: string, passwords: boolean, readonly seals: boolean) {
    super(world, version, passwords);
    for (const h of world.hosts.values()) h.unit.restart = "always";
  }

  override restartDelayMs({ restarts }: Host): number {
    return restarts === 0 ? 2_000 : Math.min(5_000 * 2 ** restarts, 300_000);
  }

  /** Each later node lists those before it. Most other hosts are prepared, with a manifest that is disabled. */
  override form(nodes: readonly HostNode[]): void {
    super.form(nodes);
    this.#first = { host: nodes[0]?.name ?? "" };
    for (const h of this.world.hosts.values()) {
      const at = nodes.indexOf(h.node);
      if (at > 0) this.#write(h, "existing", nodes.slice(0, at + 1));
      else if (at === 0 || this.world.random.percent(95)) this.#write(h, "new");
    }
  }

  #write(h: Host, state: "new" | "existing", members: readonly HostNode[] = [h.node]): void {
    const { peerUrl } = this.world.model;
    h.env.set("ETCD_NAME", h.name).set("ETCD_INITIAL_ADVERTISE_PEER_URLS", peerUrl(h.node)).set(STATE, state)
      .set(CLUSTER, members.map((n) => `${n.name}=${peerUrl(n)}`).join());
  }

  #isSealed({ env }: Host): boolean {
    return env.get(STATE) === "existing" && env.get(CLUSTER)?.includes(",") === false;
  }

  #obstacle(h: Host): string | undefined {
    if (h.env.size === 0) return "there is no manifest";
    return this.#noKubelet.has(h)
      ? "the kubelet does not run"
      : this.#stray.has(h)
      ? "there is a stray manifest"
      : undefined;
  }

  override unsuited(h: Host, next?: string): string | undefined {
    return this.#obstacle(h) ?? super.unsuited(h, next);
  }

  override blank(disk: Disk): boolean {
    return disk.pristine || super.blank(disk);
  }

  override open(h: Host): Disk | string {
    if (h.env.size === 0 || this.#noKubelet.has(h)) return "nothing starts the pod";
    const told = h.told ?? h.env;
    const isAlone = told.get(STATE) === "new" && told.get(CLUSTER)?.includes(",") === false;
    if (h.volume.disk === undefined && isAlone && this.#isFormed) h.volume.disk = this.#emptyCluster(h);
    const disk = super.open(h);
    if (typeof disk === "string" || disk.pristine) return disk;
    this.#isFormed = true;
    if (this.#first?.host === h.name) this.#first.ids ??= disk;
    return disk;
  }

  /** Under a latch it has the latch's ids, as `etcd_pod_disk_id` prints them. */
  #emptyCluster(h: Host): Disk {
    const { world: w } = this, latch = h.marks.get("latch");
    const own = h.name === this.#first?.host ? this.#first.ids : undefined;
    const clusterId = latch?.get("clusterId") ?? own?.clusterId ?? idOf(`cluster ${h.name}`);
    const member = newVoter(
      latch?.get("memberId") ?? own?.memberId ?? idOf(`member ${h.name}`),
      w.model.peerUrl(h.node),
    );
    const log = { term: 1, index: 1, prev: undefined, config: [member] };
    const disk = { ...diskWith(log, clusterId, member.id, `empty on ${h.name}`), pristine: true };
    w.fault(
      h.name,
      "starts an empty cluster",
      `the kubelet starts an empty cluster${latch ? "" : " without a latch"}`,
    );
    // Quorate only reports one that no latch contradicts, and an operator removes it.
    const { volume } = h;
    if (latch === undefined) {
      later(w, 5_000, 90_000, () => {
        if (volume.disk !== disk) return;
        w.tell("hand", `deletes the empty cluster on ${h.name}`);
        if (h.volume === volume) w.end(h, "exit-code");
        if (h.env.size > 0) this.#write(h, "existing");
        erase(volume);
      });
    }
    return disk;
  }

  override isImpostor(h: Host): boolean {
    return h.volume.disk?.pristine === true && h.marks.has("latch");
  }

  override amend(h: Host, plain: NodeFacts): NodeFacts {
    const isLeaderless = h.peer?.ready === false && this.leaderOf(h.peer) === undefined;
    const facts: NodeFacts = {
      ...plain,
      ...this.#kubeadm.has(h) && { otherTool: "kubeadm" },
      ...isLeaderless && plain.view && { view: { ...plain.view, local: "no" } },
    };
    const { disk } = h.volume, { latch, view, data } = facts;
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

  override details(h: Host): EtcdDetails {
    const { dataDir } = this.world;
    const flags = [...h.env].map((
      [key, value],
    ) => [`--${key.slice(5).toLowerCase().replaceAll("_", "-")}`, value]);
    const manifest: Manifest = {
      flags: { ...Object.fromEntries(flags), "--data-dir": dataDir },
      version: this.installed(h),
      mounts: [dataDir],
      hostNetwork: true,
    };
    const pod = {
      manifest: h.env.size === 0 ? undefined : manifest,
      strays: this.#stray.has(h) ? ["etcd.yaml.bak"] : [],
      hasKubelet: !this.#noKubelet.has(h),
      hasKubeadm: this.#kubeadm.has(h),
    };
    return { ...super.details(h), pod };
  }

  override commands(h: Host, by: RunHistory): Commands {
    const { world: w } = this, soon = delayed(w);
    const cannotStart = () => this.#obstacle(h) && failed(this.#obstacle(h) ?? "") || undefined;
    return {
      ...super.commands(h, by),
      pod_tools: () => ok,
      pod_copy_tools: () => ok,
      etcd_pod_can_bump: () => ok,
      etcd_pod_try: soon(() => {
        const why = this.#obstacle(h) ?? h.broken;
        return why === undefined ? ok : failed(`quorate-refuses\n${why}\ncorrect that`);
      }),
      etcd_pod_configure: soon(async ([, members = ""]) => {
        if (h.env.get(CLUSTER) === members && h.env.get(STATE) === "existing") return ok;
        const said = cannotStart() ?? await systemctl(w, h, ["stop"]);
        if (said.code === 0) h.env.set(CLUSTER, members).set(STATE, "existing");
        return said;
      }),
      etcd_pod_seal: soon(async () => {
        const isDone = this.#isSealed(h);
        const no = heldNow(h) ?? (isDone && h.process ? undefined : cannotStart());
        if (no !== undefined) return no;
        this.#write(h, "existing");
        h.restarts = 0;
        return await systemctl(w, h, [isDone ? "start" : "restart"]);
      }),
    };
  }

  override edit(h: Host): boolean {
    const { world: w } = this;
    const during = (hosts: Set<Host>, what: string, highMs: number): boolean => {
      if (hosts.has(h)) return false;
      w.fault(h.name, what, `a host ${what}`);
      hosts.add(h);
      later(w, 2_000, highMs, () => hosts.delete(h));
      return true;
    };
    if (w.random.percent(15)) return during(this.#stray, "has a stray manifest", 90_000);
    if (w.random.percent(15)) return during(this.#noKubelet, "has no kubelet", 90_000);
    if (!h.peer?.ready || !h.marks.has("latch") || !during(this.#kubeadm, "is upgraded by kubeadm", 15_000)) {
      return false;
    }
    this.#write(h, "new");
    if (!w.random.percent(60) || !wipe(w, h)) w.end(h, "signal");
    return true;
  }

  override leftUndone(isSteady: boolean): string | undefined {
    const hosts = [...this.world.hosts.values()], voters = votersOf(this.world.record() ?? []);
    const empty = hosts.find((h) =>
      this.isImpostor(h) && h.unit.enabled && h.marks.get("latch")?.get("voters")?.includes(",")
    );
    const unsealed = hosts.find((h) => voters.some((m) => m.id === h.peer?.id) && !this.#isSealed(h));
    if (empty !== undefined) return `an empty cluster is left running on ${empty.name}`;
    return isSteady && this.seals && voters.length >= 3 && unsealed !== undefined
      ? `${unsealed.name} is not sealed`
      : undefined;
  }
}
