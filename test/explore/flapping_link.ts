/**
 * A link that drops again and again, while another member is to be taken out of service.
 * Source: http://status.serverdensity.com/incidents/mkndjdppmhpf
 *
 * @module
 */
import { Violation } from "./findings.ts";
import { type Scene, Skip, type Value } from "./types.ts";
import { eventually } from "./witness.ts";

/** Takes the link down during `work`. Afterwards, a run sees the member serve again. */
async function duringDrop<T>(scene: Scene, host: string, work: () => Promise<T>): Promise<T> {
  const { lab, cluster } = scene;
  await lab.cut(host);
  const result = await work();
  await lab.heal(host);
  const serves = async () => await cluster.ask(host) !== undefined;
  if (!await eventually(serves, 60_000 * cluster.slowness)) throw new Skip(`${host} has not rejoined`);
  await scene.runOnce();
  return result;
}

/** The quorum may need an election first. */
const keepsWriting = async (scene: Scene): Promise<boolean> =>
  await scene.writesContinue() || await scene.writesContinue() || await scene.writesContinue();

export const flappingLink: Value = {
  aimed: true,
  managed: true,
  alone: true,
  // The other two members must be sound, and no spare may end the flapping.
  fits: ({ condition, events: [first, ...later], spare }) =>
    condition === "none" && !spare && first?.startsWith("flapping-link") === true &&
    !later.some((one) => one.startsWith("flapping-link")),
  async happen(scene, host) {
    const other = scene.members().find((name) => name !== host) ?? "";
    // Raise `policy.stabilize`, because with the scenario's 0s Quorate would forget each outage at once.
    const takeBack = scene.edit(["policy.stabilize", "5s"]);
    scene.fault({ hosts: [host] });
    try {
      for (let drops = 0; drops < 2; drops++) {
        await duringDrop(scene, host, async () => {
          await keepsWriting(scene);
          await scene.runOnce();
        });
      }
      const { code, err } = await scene.quorate("maintain", other);
      if (code === 3) return;
      if (code !== 0) throw new Violation("request", `maintain has failed: ${err}`);
      const remove = async () => void await scene.quorate("maintain", other, "--done");
      scene.fault({ hosts: [other], byQuorate: true, remove });
      if (!await duringDrop(scene, host, () => keepsWriting(scene))) {
        throw new Violation(
          "quorum-cost",
          `maintain has stopped ${other}, although the link of ${host} flaps`,
        );
      }
    } finally {
      takeBack();
    }
  },
};
