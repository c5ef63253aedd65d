/**
 * All members share a fault. An operator runs `audit --from`, and does exactly what `Next` says.
 *
 * After `-- --long`, `--job=SERVICE` and `--only=PATTERN` select faults, and `--logs=FOLDER` keeps the members' logs.
 * `TEST_SEED` draws other faults. `UPDATE_GOLDEN=1` records the screens in test/golden/outages.
 */
import assert from "node:assert/strict";
import { labUp, until } from "../../hosts/mod.ts";
import { type OperatorShell, operatorShell } from "../../hosts/operator_shell.ts";
import { provide } from "../../hosts/setup.ts";
import { runSeed } from "../../seed.ts";
import { Site } from "../broken_settings/site.ts";
import { chosenJobs, furtherTest, option } from "../scope.ts";
import { type Cluster, clusters, issue, NEW_KEY, PKI } from "./clusters.ts";
import { drawFaults, type Fault, UNDO } from "./faults.ts";
import { assertFits, logOf, nextOf, SCREENS } from "./screen.ts";

const FAULTS = 10;
const AUDIT = "quorate audit --from n1";
const TITLE = /^\S+: (not serving|serving|state unknown|no cluster)/m;
const STOP = "systemctl kill -s KILL $unit; systemctl stop $unit; systemctl reset-failed";

const untilAllServe = (site: Site): Promise<unknown> =>
  until("all members serve", async () => (await site.states()).every((state) => state === "serves"), 150_000);

/** Forms the cluster, saves its files, and returns what `read` prints on each host. */
async function form(site: Site, cluster: Cluster): Promise<readonly string[]> {
  const { lab } = site;
  const ca = await lab.must("n1", `openssl req -x509 ${NEW_KEY} -days 900 -subj /CN=ca -keyout -`);
  await site.onEach(() =>
    `mkdir ${PKI}; cd ${PKI}; echo '${ca}' >ca.key; openssl x509 -in ca.key -out ca.crt; ${issue()}`
  );
  await site.install(lab.hosts.map((host, index) => cluster.settings(host, index + 1, lab.hosts)));
  await site.start();
  await untilAllServe(site).catch(async (error) => assert.fail(`${error}\n${(await site.logs())[0]}`));
  await site.onEach((index) => index === 0 ? cluster.write : "true");
  const data = await site.onEach(() => cluster.read);
  await site.onEach(() =>
    `${STOP}; cp -a $home /root/formed; tar -cf /root/correct.tar $file ${PKI} $(find $home -name keyring)`
  );
  return data;
}

/** Restarts the saved cluster with a fault, on hosts that Quorate has never managed. */
async function inject(site: Site, shell: OperatorShell, fault: Fault): Promise<void> {
  await site.lab.exec([...shell.bash, "-c", "rm -rf state quorate.yaml"]);
  await site.onEach(() =>
    `${STOP}; rm -rf $home /var/log/ceph/* /var/lib/quorate /etc/systemd/system/$unit.service.d/*quorate*
    cp -a /root/formed $home; ${UNDO}; journalctl --rotate --vacuum-time=1us
    set -e; ${fault.shell}; systemctl daemon-reload`
  );
  await site.start();
  assert.ok(!(await site.states()).includes("serves"), "the fault causes an outage");
}

/** Runs a command in a terminal. The screen begins at the verdict, after any provisional output. */
async function type(
  { lab }: Site,
  { bash }: OperatorShell,
  command: string,
): Promise<{ readonly code: number; readonly screen: string }> {
  const inTerminal = 'NO_COLOR=1 TERM=dumb script -qec "$0 </dev/null" /dev/null';
  const startedAt = Date.now();
  const { code, stdout } = await lab.exec([...bash, "-c", inTerminal, command], { timeoutMs: 300_000 });
  const output = stdout.replaceAll("\r", "");
  console.log(`$ ${command}\n${output}(exit ${code} after ${Date.now() - startedAt} ms)`);
  return { code, screen: output.slice(Math.max(0, output.search(TITLE))) };
}

/** Runs printed commands, and returns those that were refused or have failed. */
async function failuresOf(
  site: Site,
  shell: OperatorShell,
  commands: readonly string[],
): Promise<readonly string[]> {
  const failures: string[] = [];
  for (const command of commands) {
    if (/^(systemctl|journalctl) /.test(command)) {
      await site.onEach(() => command).catch(() => failures.push(command));
      continue;
    }
    const { code, screen } = await type(site, shell, command.replace("--from HOST", "--from n2 --from n3"));
    // The exit code of a report describes the cluster.
    const hasReported = /^quorate (audit|init) /.test(command) && code !== 1 && TITLE.test(screen);
    if (code !== 0 && !hasReported) failures.push(command);
    // After a manual fix, the next screen may say how to start the members.
    if (command === AUDIT && /^(Next)? +quorate init/m.test(screen)) {
      failures.push(...await failuresOf(site, shell, nextOf(screen).commands));
    }
  }
  return failures;
}

/**
 * Follows `Next`. Any instruction undoes the fault, so that the commands after it are tested too. But it counts as a cure
 * only if it names what is wrong, and each host.
 */
async function follow(
  site: Site,
  shell: OperatorShell,
  fault: Fault,
  screen: string,
): Promise<{ readonly isCured: boolean; readonly failures: readonly string[] }> {
  const { instruction, mentioned, commands } = nextOf(screen);
  const beforeEdit = mentioned.filter((command) =>
    /^quorate explain|journalctl|^systemctl stop/.test(command)
  );
  const failures = [...await failuresOf(site, shell, beforeEdit)];
  if (instruction !== "") await site.onEach(() => UNDO);
  const changing = mentioned.filter((command) => !beforeEdit.includes(command));
  if (changing.length === 0 && /\b(and|then) (re)?start\b/i.test(instruction)) await restart(site);
  failures.push(...await failuresOf(site, shell, [...changing, ...commands]));
  const isNamed = instruction === "" ||
    (fault.cure.test(instruction) && site.lab.hosts.every(({ name }) => instruction.includes(name)));
  const hasExited = (await site.onEach(() => "systemctl show -p MainPID --value $unit")).includes("0\n");
  const isCured = isNamed && !hasExited && failures.length === 0 &&
    await untilAllServe(site).then(() => true, () => false);
  if (isNamed && !isCured) failures.push("the advice was followed, but the cluster does not serve");
  return { isCured, failures };
}

async function restart(site: Site): Promise<void> {
  await site.onEach(() => STOP);
  await site.start();
}

async function record(site: Site, { name }: Fault, screen: string): Promise<void> {
  if (Deno.env.get("UPDATE_GOLDEN") === "1") {
    await Deno.writeTextFile(new URL(`${name}.txt`, SCREENS), screen);
  }
  const folder = option("logs");
  if (folder === undefined) return;
  const logs = await site.onEach(() => "cat /var/log/ceph/ceph-mon*; journalctl -qu $unit -o short-unix");
  await Deno.writeTextFile(`${folder}/${name}.log`, logs.join("\n"));
}

for (const [service, cluster] of chosenJobs<Cluster>(clusters)) {
  furtherTest(`${service}: the advice for a fault of all members works, and loses no data`, async (test) => {
    await provide({ iptables: "blocks connections between hosts" });
    await using lab = await labUp({ name: "operator", hosts: 3, ...cluster.lab });
    const shell = await operatorShell(lab);
    const site = new Site(lab, cluster);
    const data = await form(site, cluster);
    const results: Record<string, { readonly hasDecidingLine: boolean; readonly isCured: boolean }> = {};

    const tryFault = async (fault: Fault): Promise<void> => {
      await inject(site, shell, fault);
      const { screen } = await type(site, shell, AUDIT);
      await record(site, fault, screen);
      const hasDecidingLine = fault.decidingLine.test(logOf(screen));
      results[fault.name] = { hasDecidingLine, isCured: false };
      const { isCured, failures } = await follow(site, shell, fault, screen);
      results[fault.name] = { hasDecidingLine, isCured };
      console.log(fault.name, JSON.stringify({ hasDecidingLine, isCured, failures }));

      if ((await site.states()).some((state) => state !== "serves")) {
        await site.onEach(() => UNDO);
        await restart(site);
        await untilAllServe(site);
      }
      assert.deepEqual(await site.onEach(() => cluster.read), data, "the members have kept their data");
      assert.deepEqual(failures, []);
      assert.doesNotMatch(screen, /quorate (recover|restore)/, "all members have their data");
      assert.doesNotMatch(screen, /no cluster yet/);
      assertFits(screen);
    };
    for (const fault of drawFaults(service, runSeed(), FAULTS)) {
      const ignore = !new RegExp(option("only") ?? "").test(fault.name);
      await test.step({ name: fault.name, ignore, fn: () => tryFault(fault) });
    }
    console.table(results);
  });
}
