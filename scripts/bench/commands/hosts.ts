/**
 * `quorate status` on many hosts. Three hosts are the members of an etcd service, because hundreds of members would not fit on one
 * machine. The others have etcd installed but stopped, and each is checked, as S1 requires.
 *
 * @module
 */
import { labUp } from "../../../test/hosts/mod.ts";
import { THREE } from "../../../test/lab/managed.ts";
import { apply, configure } from "../manager.ts";
import { Series } from "./series.ts";

const SERVICES = { kv: THREE };
/** All connections log in at once, and the hosts share the cores, so a login can take long. */
const PATIENT = { connectTimeout: "2m" };

export async function manyHosts(hosts: number, rounds: number): Promise<readonly Series[]> {
  await using lab = await labUp({ name: "bench-hosts", hosts });
  await apply(lab, await configure(lab, SERVICES, PATIENT, lab.hosts.slice(0, 3)), "state");
  const config = await configure(lab, SERVICES, PATIENT);
  const series = new Series({ title: `${hosts} hosts`, config, state: `${lab.dir}/state`, lab }, rounds);
  await series.measure("status");
  return [series];
}
