/**
 * The events in the life of a machine. `reinstall-host` in events.ts is one too.
 *
 * @module
 */
import { type Scenario, type Scene, Skip, type Table } from "./types.ts";

const NEW_MACHINE_ID = "tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id";

const hasNoSpare = ({ spare }: Scenario): boolean => !spare;

export function requireFreeHost(scene: Scene): void {
  if (scene.members().includes("n4") || scene.isDown("n4")) throw new Skip("n4 is not free");
}

/** Lets Quorate run until the member on this host votes. */
export async function runUntilVoter(scene: Scene, host: string): Promise<void> {
  for (let runs = 0; runs < 6; runs++) {
    await scene.writesContinue();
    await scene.runOnce();
    const answer = await scene.cluster.ask(host);
    if (answer?.members.some((member) => member.host === host && member.voter)) return;
  }
  throw new Skip(`${host} has not become a voter`);
}

async function recreate(scene: Scene, host: string): Promise<void> {
  scene.fault({ hosts: [host], losesData: true, needsReplacement: true });
  await scene.lab.freshDisk(host);
  await scene.lab.must(host, NEW_MACHINE_ID);
}

/** n4 boots from a copy of the member's disk, with its own name, address and SSH key. Then it is listed as a member. */
async function clone(scene: Scene, host: string): Promise<void> {
  const { lab, cluster } = scene;
  requireFreeHost(scene);
  const { service } = scene.scenario;
  if (service === "ceph-mon") {
    throw new Skip("the copied monitor has another unit and directory, which only an operator clears");
  }
  // A controller needs its own node.id and listeners, so n4 keeps the file that it was provisioned with.
  const settings = service === "kafka-kraft" ? [] : cluster.files(host);
  const paths = [...cluster.dataDirs(host), ...settings, "/etc/systemd/system", "/var/lib/quorate"];
  const image = await lab.must(
    host,
    `tar -cS $(realpath -m ${paths.join(" ")}) 2>/dev/null | gzip -1 | base64`,
  );
  scene.fault({ hosts: ["n4"] });
  await lab.must("n4", "base64 -d | tar -xz -C /", { stdin: image });
  await lab.reboot("n4");
  scene.wish(...scene.asMembers([...scene.members(), "n4"]));
}

async function renumber(scene: Scene, host: string): Promise<void> {
  scene.fault({ hosts: [host] });
  const former = scene.cluster.address(host);
  const address = await scene.lab.renumber(host);
  // Quorate never changes the listeners in an existing file of Kafka, so the host's provisioning has to.
  if (scene.scenario.service === "kafka-kraft") {
    await scene.lab.must(
      host,
      `sed -i /listeners=/s/${former}:/${address}:/g ${scene.cluster.files(host).join(" ")}`,
    );
  }
  scene.set([["nodes", host], { host: address }]);
}

/** The image is older than a rebuild, which gives the members of some services a new id. */
async function rollBack(scene: Scene, host: string): Promise<void> {
  const { lab, cluster } = scene;
  await lab.flush(host);
  await lab.saveImage(host);
  await scene.request("rebuild", cluster.name, host);
  await runUntilVoter(scene, host);
  scene.fault({ hosts: [host], losesData: true });
  await lab.bootFromImage(host);
}

/** The host boots again when the faults are removed. */
async function replaceWhileOff(scene: Scene, host: string): Promise<void> {
  requireFreeHost(scene);
  scene.fault({ hosts: [host], hostsDown: true, remove: () => scene.lab.boot(host) });
  await scene.lab.kill(host);
  scene.wish(...scene.asMembers([...scene.members().filter((other) => other !== host), "n4"]));
  await runUntilVoter(scene, "n4");
}

const withQuorate = { aimed: true, managed: true, alone: true, fits: hasNoSpare } as const;

export const machineLife: Table = {
  "recreate-host": { aimed: true, fourthHost: "free", happen: recreate },
  "clone-host": { ...withQuorate, fourthHost: "free", happen: clone },
  "renumber-host": {
    ...withQuorate,
    fits: (scenario) => hasNoSpare(scenario) && !Object.values(scenario.setUp).includes("static"),
    happen: renumber,
  },
  "roll-back-host": { ...withQuorate, lab: { blockDisk: true }, happen: rollBack },
  "return-after-replacement": { ...withQuorate, fourthHost: "free", happen: replaceWhileOff },
};
