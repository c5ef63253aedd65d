/**
 * The step that downloads and verifies a snapshot, against `ssh HOST cat FILE` into a file, in turns. Both include their login
 * and `fsync`.
 *
 * @module
 */
import { labUp } from "../../test/hosts/mod.ts";
import { cost } from "./client.ts";
import { configure, deno } from "./manager.ts";
import type { Row } from "./rows.ts";

const MEGABYTES = 600;

export async function download(rounds = 3): Promise<readonly Row[]> {
  await using lab = await labUp({ name: "bench-fetch", hosts: 1 });
  const config = await configure(lab, { metadata: ["n1"] });
  await lab.must("n1", `head -c ${MEGABYTES}MB /dev/urandom >/root/data`, { timeoutMs: 600_000 });
  const ssh = `ssh -F none -i ${lab.dir}/id_ed25519 -o UserKnownHostsFile=${lab.dir}/known_hosts`;
  const ours: number[] = [];
  const theirs: number[] = [];
  const peaks: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const file = `${lab.dir}/copy`;
    theirs.push((await cost(lab, ["sh", "-ec", `${ssh} n1 cat /root/data >${file}; sync ${file}`])).ms);
    await Promise.all([Deno.remove(file), lab.must("n1", "ln /root/data /root/snapshot")]);
    const ran = await cost(lab, deno("download_step.ts", config, `${lab.dir}/state`));
    await Deno.remove(`${lab.dir}/state`, { recursive: true });
    ours.push(Number(ran.stdout));
    peaks.push(ran.peakMb);
  }
  const what = `download of ${MEGABYTES} MB`;
  return [
    { what, unit: "ms", ours, peer: { name: "ssh cat", values: theirs }, budget: { times: 1 / 0.8 } },
    { what: `${what}: peak memory`, unit: "MB", ours: peaks },
  ];
}
