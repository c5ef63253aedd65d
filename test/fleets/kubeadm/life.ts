/**
 * The life of an etcd cluster in kubeadm's static pods. Each stage starts and ends with three healthy members.
 *
 * @module
 */
import assert from "node:assert/strict";
import { until } from "../../hosts/mod.ts";
import { THREE } from "../../lab/adopt_kit.ts";
import { auditUntouched } from "../audit.ts";
import { MANIFEST } from "./control_plane.ts";
import type { KubeadmSite } from "./site.ts";

export type Stages = Readonly<Record<string, (site: KubeadmSite) => Promise<void>>>;

const DISABLED = "/etc/kubernetes/manifests/.etcd.yaml.disabled";

export async function build({ plane }: KubeadmSite): Promise<void> {
  await plane.install();
  await plane.init("n1");
  for (const host of ["n2", "n3"]) {
    await plane.certify(host);
    assert.equal(await plane.join(host), undefined);
  }
  await plane.write();
}

export async function audit(site: KubeadmSite): Promise<void> {
  const traps = await auditUntouched(site, /:\/(var\/lib\/(etcd|kubelet|containerd)|run\/containerd)\//);
  assert.deepEqual(traps, ["emptyCluster", "emptyVote", "secondCluster"]);
}

/** Quorate adopts the cluster, and seals its manifests. */
export async function adopt(site: KubeadmSite): Promise<void> {
  const before = await site.traces(THREE);
  await site.says(2, /the first apply edits these manifests/, "init", "--from", "n1");
  await site.says(0, /3 of 3 voters healthy.* would let etcd start on an empty disk/, "status");
  assert.equal(await site.traces(THREE), before, "init and status change nothing");
  await site.edit(...THREE);
  await site.set("policy.removalWindow", "0s");
  await site.apply();
  assert.deepEqual(await site.quorate("apply"), { code: 0, out: "", err: "" });
}

const servesAlone = (site: KubeadmSite, host: string) =>
  until(
    `${host} serves a cluster of its own`,
    async () =>
      await site.plane.serves(host) &&
      (await site.plane.etcdctl(host, "member list")).trim().split("\n").length === 1,
    120_000,
  );

export const stages: Stages = {
  async "the first node is wiped while the others are down: its empty cluster has the real ids"(site) {
    const { lab, plane } = site;
    const ids = async () =>
      (await plane.etcdctl("n1", "endpoint status -w fields")).match(/"(Cluster|Member)ID".*/g);
    const real = await ids();
    await plane.stopServer();
    await Promise.all([lab.kill("n2"), lab.kill("n3")]);
    await site.wipe("n1", { unsealed: true });
    await servesAlone(site, "n1");
    assert.deepEqual(await ids(), real);
    await site.says(0, /quorum is lost.* n1: etcd has started a cluster of its own/, "status");
    await site.says(5, /fence n1/, "apply", "-v");
    assert.ok(!await site.runsEtcd("n1"));
    await Promise.all([lab.boot("n2"), lab.boot("n3")]);
    await until("the others serve", () => plane.serves("n2"), 120_000);
    await site.apply();
    await plane.startServer();
  },

  async "the first node's disk is mounted late, over the empty cluster that has started there"(site) {
    const { lab, plane } = site;
    await plane.stopServer();
    await lab.kill("n3");
    await site.whileStopped(
      "n1",
      "mv /var/lib/etcd /var/lib/real; mkdir /var/lib/etcd; kubeadm init phase etcd local --config /etc/kubeadm.yaml",
    );
    await servesAlone(site, "n1");
    await lab.must("n1", "mount --bind /var/lib/real /var/lib/etcd");
    await site.says(0, /quorum is lost.* n1: etcd has started a cluster of its own/, "status");
    assert.match((await site.quorate("apply", "-v")).err, /fence n1/);
    await lab.boot("n3");
    await site.converges();
    await site.whileStopped(
      "n1",
      "umount /var/lib/etcd; rm -r /var/lib/etcd; mv /var/lib/real /var/lib/etcd",
    );
    await until("n1 serves", () => plane.serves("n1"), 120_000);
    assert.equal(await lab.must("n2", "ls -d /var/lib/etcd*"), "/var/lib/etcd", "nothing was set aside");
    await plane.startServer();
  },

  async "a later node is wiped after an upgrade, and starts a second cluster"(site) {
    await site.plane.stopServer();
    await site.wipe("n3", { unsealed: true });
    await servesAlone(site, "n3");
    assert.match((await site.apply()).err, /retire n3[^]*repairWiped n3/);
    await site.plane.startServer();
  },

  async "a sealed member is wiped, and another is damaged"(site) {
    await site.wipe("n2");
    assert.match((await site.apply()).err, /repairWiped n2/);
    await site.damage("n3");
    assert.match((await site.apply()).err, /rebuild n3[^]*repairWiped n3/);
  },

  async "manifests with different quotas are reported, and block no repair"(site) {
    const flag = "    - --quota-backend-bytes=4294967296";
    await site.whileStopped("n1", `sed -i '/--data-dir=/a\\${flag}' ${MANIFEST}`);
    await until("n1 serves", () => site.plane.serves("n1"), 120_000);
    await site.says(0, /disagree on ETCD_QUOTA_BACKEND_BYTES \(.*4294967296 on n1/, "status");
    await site.wipe("n2");
    await site.converges();
    await site.whileStopped("n1", `sed -i /--quota-backend-bytes/d ${MANIFEST}`);
    await until("n1 serves", () => site.plane.serves("n1"), 120_000);
  },

  async "a member is killed while its kubelet is down, and in a crash loop"(site) {
    const { lab } = site;
    await lab.must("n2", "systemctl stop kubelet; kill -9 $(pgrep -x etcd)");
    await site.says(3, /The kubelet or its container runtime does not run on n2/, "apply");
    const key = "/etc/kubernetes/pki/etcd/peer.key";
    await lab.must("n2", `mv ${key} ${key}.away; systemctl start kubelet`);
    await site.says(1, /peer\.key: no such file/, "apply");
    await lab.must("n2", `mv ${key}.away ${key}`);
    await site.converges();
  },

  async "Quorate waits for kubeadm, and restores the seal that it has removed"(site) {
    const { lab, plane } = site;
    await plane.phases("n2", "etcd local");
    // It waits for its config until the pipe is written to.
    await lab.must(
      "n1",
      "mkfifo /run/config; systemd-run -q --collect kubeadm init phase etcd local --config /run/config",
    );
    await site.says(3, /kubeadm is running on n1/, "apply");
    await lab.must("n1", "echo >/run/config; rm /run/config; while pgrep -x kubeadm; do sleep 0.1; done");
    assert.match((await site.apply()).err, /edit the manifest on n2/);
  },

  async "a stray copy of the manifest is reported, and blocks a fence"(site) {
    // A kubelet that sees the copy restarts the pod.
    await site.lab.must("n3", `systemctl stop kubelet; cp ${MANIFEST} ${MANIFEST}.bak`);
    await site.says(0, /n3: the kubelet also starts etcd from \S+etcd.yaml.bak/, "status");
    await site.set("members", ["n1", "n2"]);
    await site.says(3, /would not stay stopped/, "apply");
    await site.lab.must("n3", `rm ${MANIFEST}.bak; systemctl start kubelet`);
    await site.set("members", THREE);
    await site.apply();
  },

  async "a node is removed, takes another's place, and that one is added again"(site) {
    for (const [members, gone] of [[["n1", "n2"], "n3"], [["n1", "n3"], "n2"]] as const) {
      await site.set("members", members);
      await site.apply();
      await site.mustBe(...members);
      await site.lab.must(gone, `test -e ${DISABLED} && test ! -e ${MANIFEST} && ! pgrep -x etcd`);
    }
    await site.set("members", THREE);
    await site.apply();
  },

  async "kubeadm starts an empty cluster on a removed node, and Quorate stops it"(site) {
    await site.set("members", ["n1", "n2"]);
    await site.apply();
    await site.plane.phases("n3", "etcd local");
    await servesAlone(site, "n3");
    await site.says(5, /fence n3.* n3 has data or an identity record of cluster/, "apply", "-v");
    assert.ok(!await site.runsEtcd("n3"));
    await site.lab.must("n3", "rm -r /var/lib/etcd/member");
    await site.set("members", THREE);
    await site.apply();
  },

  async "a dead node blocks kubeadm join until it is removed"(site) {
    const { lab, plane } = site;
    await site.whileStopped("n3", "rm -rf /etc/kubernetes/manifests/* /var/lib/etcd/* /var/lib/quorate");
    // As a replacement with another address would.
    assert.match(
      await plane.join("n3", plane.address("n3").replace(/\d+$/, "99"), 20) ?? "",
      /unhealthy cluster/,
    );
    await lab.kill("n3");
    await site.set("members", ["n1", "n2"]);
    await site.apply();
    await lab.boot("n3");
    await site.set("members", THREE);
    await site.says(3, /run `kubeadm join --control-plane` on n3/, "apply");
    assert.equal(await plane.join("n3"), undefined);
    await site.apply();
  },

  async "certificates are renewed by kubeadm, and by Quorate"(site) {
    const { lab, plane } = site;
    const served = () =>
      lab.must(
        "n2",
        "openssl s_client -connect 127.0.0.1:2379 </dev/null 2>/dev/null | openssl x509 -noout -serial",
      );
    const [first, pid] = [await served(), await lab.must("n2", "pgrep -x etcd")];
    await lab.must(
      "n2",
      "for c in server peer healthcheck-client; do kubeadm certs renew etcd-$c --config /etc/kubeadm.yaml; done",
    );
    const second = await served();
    assert.deepEqual(await site.quorate("apply"), { code: 0, out: "", err: "" });
    await site.set("options.tls.issue", { ca: "pki/etcd" });
    await site.says(0, /n3/, "certs", "renew", "etcd");
    assert.equal(new Set([first, second, await served()]).size, 3);
    assert.equal(await lab.must("n2", "pgrep -x etcd"), pid);
    await site.set("options.tls.issue", undefined);
    await plane.stopServer();
    await plane.startServer();
  },

  async "backup, defragmentation, maintenance and a rolling restart"(site) {
    await site.says(0, /verified: \d+ keys/, "backup", "etcd", "-v");
    await site.says(0, /defrag:n3/, "defrag", "etcd", "-v");
    await site.says(0, /stop etcd on n2/, "maintain", "n2", "--for", "1h", "-v");
    await site.lab.reboot("n2");
    await site.quorate("apply");
    assert.ok(!await site.runsEtcd("n2"));
    await site.says(0, /start etcd on n2/, "maintain", "n2", "--done", "-v");
    await site.says(0, /restart etcd on n3/, "restart", "etcd", "-v");
  },

  async "a version is refused"(site) {
    await site.set("version", "3.6");
    await site.says(3, /kubeadm upgrade apply/, "apply");
    await site.set("version", undefined);
  },

  async "two of three are lost, and the third recovers while its kubelet has no API server"(site) {
    const { lab, plane } = site;
    // Until it has reached an API server, a kubelet does not stop a pod whose manifest is gone.
    await lab.must(
      "n1",
      `sed s/:6443/:1/ /etc/kubernetes/admin.conf >/etc/kubernetes/kubelet.conf
      echo KUBELET_EXTRA_ARGS=--kubeconfig=/etc/kubernetes/kubelet.conf >/etc/default/kubelet; systemctl restart kubelet`,
    );
    await Promise.all([lab.kill("n2"), lab.kill("n3")]);
    // The survivor restarts, and then answers no client.
    await lab.must(
      "n1",
      "pid=$(pgrep -x etcd); kill -9 $pid; until pgrep -x etcd | grep -qvx $pid; do sleep 1; done",
      { timeoutMs: 120_000 },
    );
    await site.says(4, /quorate recover/, "apply", "-v");
    await site.beginAgain("recover", "etcd", "--gone", "n2", "--gone", "n3");
    await plane.mustHoldAll(["n1"]);
    await lab.must("n1", "rm /etc/default/kubelet; systemctl restart kubelet");
    for (const host of ["n2", "n3"]) {
      await lab.boot(host);
      await until(`the old member runs on ${host}`, () => site.runsEtcd(host));
      await site.quorate("apply");
    }
    await site.apply();
  },

  async "a restore brings back exactly the objects of the snapshot"(site) {
    const { lab, plane } = site;
    const [kept, acknowledged] = [await plane.listed(), plane.acknowledged];
    await site.says(0, /verified/, "backup", "etcd", "-v");
    await plane.write();
    // No container runs, and no copy is left, so the binaries have to come from the image.
    const stop =
      `mv ${MANIFEST} ${DISABLED}; rm -rf /var/lib/quorate/etcd/bin; while pgrep -x etcd; do sleep 0.2; done`;
    await lab.each(THREE, stop);
    await site.beginAgain("restore", "etcd");
    await site.apply();
    plane.acknowledged = acknowledged;
    await until(
      "the API server lists the snapshot",
      async () => `${await plane.listed()}` === `${kept}`,
      120_000,
    );
  },
};
