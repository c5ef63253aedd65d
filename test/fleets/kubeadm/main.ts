/**
 * `deno task kubeadm [WORD…]`: etcd in kubeadm's static pods through its whole life, on three real hosts. With words, only the stages
 * whose titles contain one of them. It needs `micromamba`, and fetches the rest.
 *
 * @module
 */
import assert from "node:assert/strict";
import { labUp, until } from "../../hosts/mod.ts";
import { THREE } from "../../lab/adopt_kit.ts";
import { MANIFEST } from "./control_plane.ts";
import { kills } from "./kills.ts";
import { adopt, audit, build, stages } from "./life.ts";
import { readiness } from "./readiness.ts";
import { security } from "./security.ts";
import { KubeadmSite } from "./site.ts";
import { reportFigures } from "../../figures.ts";

const words = Deno.args.filter((word) => !word.startsWith("-"));

Deno.test("the etcd of a kubeadm cluster is adopted and managed", async (test) => {
  await using site = new KubeadmSite(await labUp({ name: "kubeadm", hosts: 3 }));
  await build(site);
  await test.step("audit finds the traps of kubeadm's manifests, and changes nothing", () => audit(site));
  const chosen = Object.entries({ ...stages, ...security, ...readiness, ...kills })
    .filter(([title]) => words.length === 0 || words.some((word) => title.includes(word)));
  for (const [title, stage] of [["Quorate adopts what kubeadm has built", adopt] as const, ...chosen]) {
    const passed = await test.step(title, async () => {
      await stage(site);
      await site.mustBe(...THREE);
    });
    if (!passed) break;
    reportFigures({ stages: 1 });
  }
  await site.plane.stopServer();
});

Deno.test("if the image cannot be pulled, audit quotes the kubelet and offers no new cluster", async () => {
  await using site = new KubeadmSite(await labUp({ name: "kubelet", hosts: 1 }));
  const { lab, plane } = site;
  await plane.install();
  await plane.phases("n1", "certs all", "etcd local");
  await until("the member serves", () => plane.serves("n1"), 180_000);
  await plane.etcdctl("n1", "put key value");
  await lab.must("n1", `sed -i 's#image: lab.invalid#image: 127.0.0.1:1#' ${MANIFEST}`);
  const hasTried = async () => (await lab.on("n1", "journalctl -u kubelet | grep ErrImagePull")).code === 0;
  await until("the kubelet fails to pull the image", hasTried, 120_000);
  const { out, err } = await site.quorate("audit", "--from", "n1");
  const screen = (out + err).replaceAll(/[\s|]+/g, " ");
  assert.match(screen, / Log .*failed to pull/);
  assert.match(screen, / Next Read the rest of the log /);
  assert.doesNotMatch(screen, /quorate (recover|restore)/);
});
