/**
 * `deno task kubeadm [WORD…]`: etcd in kubeadm's static pods through its whole life, on three real hosts. With words, only the stages
 * whose titles contain one of them. It needs `micromamba`, and fetches the rest.
 *
 * @module
 */
import { labUp } from "../../../lab/mod.ts";
import { THREE } from "../../lab/adopt_kit.ts";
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
