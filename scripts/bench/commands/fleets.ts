/**
 * The commands that check every host, on three hosts and on many. Three hosts are the members of an etcd service, because hundreds
 * of members would not fit on one machine. The others have etcd installed but stopped, and each is checked, as S1 requires.
 *
 * @module
 */
import { statePaths } from "../../../src/state/paths.ts";
import { type Lab, labUp } from "../../../test/hosts/mod.ts";
import { THREE, writeSshConfig } from "../../../test/lab/managed.ts";
import { apply, configure } from "../manager.ts";
import { copiesToFill, recordedRun, SERVICE, writeHistory, writeJournal } from "./old_state.ts";
import { Series } from "./series.ts";

/** All connections log in at once, and the hosts share the cores, so a login can take long. */
const PATIENT = { connectTimeout: "2m" };
/** The exit code with which `audit` reports an unprotected failure. */
const FINDINGS = 2;

export async function fleets(hosts: number): Promise<readonly Series[]> {
  return [...await threeHosts(), await manyHosts(hosts)];
}

async function threeHosts(): Promise<readonly Series[]> {
  await using lab = await labUp({ name: "bench-hosts", hosts: THREE });
  writeSshConfig(lab);
  const fresh = await seriesOf(lab, "3 hosts");
  await fresh.measure("apply", { title: "apply, new cluster" });
  await checkAll(fresh);
  for (const command of ["wait", "explain n1", `endpoints ${SERVICE}`, "status -o html"]) {
    await fresh.measure(command);
  }
  await fresh.measure("audit --from n1", { code: FINDINGS });
  await fresh.measure(`init --from n1 ${lab.dir}/adopted.yaml`, { title: "init --from n1" });

  const aged = await seriesOf(lab, "3 hosts, full journal and history");
  const { state } = aged.input;
  const repair = recordedRun("converged");
  writeJournal(state, repair, copiesToFill(repair));
  await Deno.remove(statePaths(state).histories, { recursive: true });
  writeHistory(state, 365);
  await checkAll(aged);
  await aged.measure("status -o html");
  return [fresh, aged];
}

async function manyHosts(hosts: number): Promise<Series> {
  await using lab = await labUp({ name: "bench-hosts", hosts });
  await apply(lab, await configure(lab, { [SERVICE]: THREE }, PATIENT, lab.hosts.slice(0, 3)), "state");
  const series = await seriesOf(lab, `${hosts} hosts`);
  await checkAll(series);
  return series;
}

async function seriesOf(lab: Lab, title: string): Promise<Series> {
  const config = await configure(lab, { [SERVICE]: THREE }, PATIENT);
  return new Series({ title, config, state: `${lab.dir}/state`, lab });
}

async function checkAll(series: Series): Promise<void> {
  for (const command of ["apply", "plan", "status", "hosts"]) await series.measure(command);
  await series.measure("audit", { code: FINDINGS });
}
