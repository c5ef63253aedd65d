/**
 * Saves the files that are needed to diagnose a scenario without playing it again.
 *
 * @module
 */
import { placeOf } from "../hosts/place.ts";
import { run } from "../hosts/process.ts";
import type { Stage } from "./stage.ts";

/**
 * Writes Quorate's config, state and output, and each host's journal and settings, into an existing folder.
 */
export async function saveEvidence(stage: Stage, folder: string): Promise<void> {
  const { lab, cluster, manager } = stage;
  const save = (name: string, text: string) => Deno.writeTextFile(`${folder}/${name}`, text);
  const outputs = manager.processes.map(({ args, at, running }) =>
    `### ${new Date(at).toISOString()} quorate ${args.join(" ")}\n${running.stderr()}${running.stdout()}`
  );
  await save("quorate.txt", outputs.join("\n"));
  const copy =
    `tar -C "$1" -c --ignore-failed-read --exclude='*.snapshot*' quorate.yaml alerts.jsonl state | tar -C "$2" -x`;
  await run(["sh", "-c", copy, "copy", lab.dir, folder]);
  await Promise.all(lab.hosts.map(async ({ name }) => {
    // The journal is read from the disk, because the host may be down.
    const journal = `${placeOf(lab.name).disk(name)}/up/var/log/journal`;
    const logged = await run(["journalctl", "--utc", "-o", "short-precise", "-n", "6000", "-D", journal]);
    await save(`${name}.journal.txt`, logged.stdout.replace(/^.* sshd\[.*\n/gm, "") + logged.stderr);
    const unit = cluster.unit(name);
    const dirs = cluster.dataDirs(name).map((dir) => `${dir}/ ${dir}.*`).join(" ");
    const script = `exec 2>&1; timeout 5 systemctl status -n 0 ${unit}; timeout 5 systemctl cat ${unit}
      df -k ${dirs}; find ${dirs} -maxdepth 3 -ls
      find /var/lib/quorate ${
      cluster.files(name).join(" ")
    } -type f ! -name '*.key' | xargs grep -Il . | xargs tail -v -n 1500`;
    await save(`${name}.txt`, await lab.on(name, script).then(({ stdout }) => stdout, String));
  }));
}
