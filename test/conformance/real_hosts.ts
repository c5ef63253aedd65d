/**
 * Plays scenarios on real hosts. Quorate runs through its command line, and the service's own client verifies
 * the results.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { until } from "../hosts/mod.ts";
import { exists } from "../hosts/place.ts";
import type { WatchedChange } from "../../src/authoring/conformance/effects.ts";
import type { Client, Managed, More } from "../lab/managed.ts";
import { furtherTest, long, option, rotating } from "../lab/scope.ts";
import type { Adapter } from "./adapter.ts";
import { scenariosOf } from "./scenarios.ts";
import { noteSettings } from "./settings.ts";
import { Suite } from "./scene.ts";
import type {
  InjectedFault,
  LaterCheck,
  Testbed,
  TestbedResult,
} from "../../src/authoring/conformance/testbed.ts";

const WATCH = fileURLToPath(new URL("../effects/main.ts", import.meta.url));
/**
 * On a busy machine, one check of Ceph with a dead host takes 15 s, and a replacement needs about twenty
 * checks.
 */
const LIMIT_MS = 400_000;
const LOST = "/root/lost";

interface SetUps {
  /** The set-up for the default run. `plays` has the space-separated keys of its scenarios. */
  readonly usual?: { readonly adapter: Adapter; readonly plays: string };
  /** `--long` plays all scenarios with one of these adapters, which the seed chooses. */
  readonly inTurn: readonly Adapter[];
}

/**
 * Registers the test of one service on real hosts. `--only=KEY,…` plays these scenarios, with the set-up of `--long`.
 * `--passed=FILE` appends the scenarios that pass to this file, and leaves out those that it has, so an interrupted run can be
 * resumed. With `--effects`, each command of `apply` is compared with its declared effect.
 */
export function conformsOnHosts({ usual, inTurn }: SetUps): void {
  const only = option("only")?.split(",");
  if (long || only !== undefined || usual === undefined) {
    const test = only === undefined ? furtherTest : Deno.test;
    for (const adapter of rotating(inTurn)) test(titleOf(adapter), (test) => play(test, adapter, 5, only));
    return;
  }
  const { adapter, plays } = usual;
  Deno.test(titleOf(adapter), (test) => play(test, adapter, 4, plays.split(" ")));
}

const titleOf = ({ name }: Adapter): string => `${name} conforms on real hosts`;

async function play(
  test: Deno.TestContext,
  adapter: Adapter,
  hosts: number,
  keys: readonly string[] | undefined,
): Promise<void> {
  const file = option("passed");
  const passed = file !== undefined && exists(file) ? Deno.readTextFileSync(file).split("\n") : [];
  const lineOf = (name: string): string => `${adapter.name}: ${name}`;
  const chosen = Object.entries(scenariosOf(adapter, "hosts", keys));
  const left = chosen.filter(([name]) => !passed.includes(lineOf(name)));
  await using site = await adapter.up(hosts);
  const checksEffects = adapter.checksEffects || Deno.args.includes("--effects");
  const suite = new Suite(adapter, new RealHosts(site, adapter, checksEffects));
  await suite.play(test, Object.fromEntries(left), (name) => {
    if (file !== undefined) Deno.writeTextFileSync(file, `${lineOf(name)}\n`, { append: true });
  });
  if (adapter.checksEffects && keys === undefined && file === undefined) suite.mustHaveSeenEachEffect();
}

export class RealHosts implements Testbed {
  readonly isReal = true;
  readonly hosts: readonly string[];
  readonly service: string;
  #config = "";
  #written: string[] = [];
  /** The client, which writes continuously until its writes are verified. */
  #client: Client | "judged" | undefined;

  constructor(readonly site: Managed, readonly adapter: Adapter, readonly checksEffects: boolean) {
    this.hosts = site.lab.hosts.map(({ name }) => name);
    this.service = site.service;
  }

  async reset(): Promise<void> {
    await this.site.reset();
    [this.#written, this.#client] = [[], undefined];
  }
  until(what: string, holds: () => Promise<boolean>): Promise<void> {
    return until(what, holds, LIMIT_MS);
  }

  // ---- faults ---------------------------------------------------------------------------------------------------------

  /** For each fault, a function that injects it and a function that removes it. */
  #faults(
    host: string,
  ): Readonly<Record<InjectedFault, readonly [begin: () => unknown, end?: () => unknown]>> {
    const { site } = this;
    const { lab } = site;
    const unit = site.unitOn(host);
    const data = site.dataOn(host);
    const sh = (script: string) => () => lab.must(host, script);
    const stop = `systemctl stop ${unit}`;
    const kill = `systemctl kill -s KILL ${unit}; ${stop}`;
    const move = (from: string, to: string) => `find ${from} -mindepth 1 -maxdepth 1 -exec mv -t ${to} {} +`;
    const wipe = `${kill}; rm -rf ${LOST}; mkdir ${LOST} && ${move(data, LOST)}`;
    const stay = `/run/systemd/system/${unit}.service.d/stay.conf`;
    const crash = `mkdir -p $(dirname ${stay}); printf '[Service]\\nRestart=no\\n' >${stay}
      systemctl daemon-reload && systemctl kill -s KILL ${unit} || exit
      until systemctl is-failed -q ${unit}; do sleep 0.05; done; rm ${stay}; systemctl daemon-reload`;
    const startEmpty = `${wipe}; ${site.opened()}; systemctl start --no-block ${unit}
      for i in $(seq 100); do
        sleep 0.2
        case $(systemctl show -p ActiveState,SubState --value ${unit} | tr '\\n' -) in failed-*|*auto-restart-) exit 0; esac
      done; exit 1`;
    // systemd cannot mask a unit whose file is in /etc, so move the file away first.
    const own = `/etc/systemd/system/${unit}.service`;
    const mask = `${stop}; [ ! -e ${own} ] || mv ${own} /root/unit; systemctl -q mask ${unit}`;
    const unmask = `rm ${own}; [ ! -e /root/unit ] || mv /root/unit ${own}; systemctl daemon-reload`;
    const dropIns = `/etc/systemd/system/${unit}.service.d`;
    const startLate = `set -e; mkdir -p ${dropIns}
      printf '%s\\n' '[Service]' Restart=no 'ExecStartPre=+/bin/test -e /run/late' >${dropIns}/late.conf
      printf '%s\\n' '[Unit]' After=ssh.service '[Service]' 'ExecStart=/bin/sh -c "sleep 8; touch /run/late"' \\
        '[Install]' WantedBy=multi-user.target >/etc/systemd/system/late.service
      touch /run/late; systemctl -q enable late`;
    const heal = async () => {
      await lab.heal(host);
      // Kill the old connections, because TCP's backoff would delay them for as long again as the cut has
      // lasted.
      await lab.on(host, "ss -K -tn '( sport != :22 )'");
    };
    const stopAnd = (then: () => unknown) => () => lab.on(host, stop).then(then);
    return {
      stopped: [sh(stop), () => {}],
      crashed: [sh(crash)],
      disabled: [sh(`systemctl -q disable --now ${unit}`), sh(`systemctl -q enable ${unit}`)],
      masked: [sh(mask), sh(unmask)],
      startedByHand: [sh(`systemctl start ${unit}`)],
      wiped: [sh(wipe), sh(move(LOST, data))],
      startedEmpty: [sh(startEmpty)],
      diskFull: [stopAnd(() => lab.fillDisk(host)), () => lab.freeDisk(host)],
      diskReadOnly: [stopAnd(() => lab.readOnly(host, data)), () => lab.writable(host, data)],
      poweredOff: [() => lab.kill(host), () => lab.boot(host)],
      frozen: [() => lab.freeze(host), () => lab.thaw(host)],
      cutOff: [() => lab.cut(host), heal],
      unmanaged: [() => lab.cutManagement(host), () => lab.heal(host)],
      latchLost: [sh(`rm /var/lib/quorate/${site.service}/latch`)],
      // The two files that are kept are not marks. They hold ZooKeeper's password for membership changes.
      marksLost: [sh("find /var/lib/quorate -type f ! -name super ! -name java.env -delete")],
      startsLate: [sh(startLate), sh(`rm ${dropIns}/late.conf; systemctl -q disable late`)],
      oldData: [sh(`for day in 1 2; do mkdir -p ${data}.quorate-2020010\${day}T000000Z-c1-m1/member; done`)],
    };
  }
  async cause(fault: InjectedFault, host: string): Promise<void> {
    await this.#faults(host)[fault][0]();
  }
  async end(fault: InjectedFault, host: string): Promise<void> {
    await (this.#faults(host)[fault][1] ?? assert.fail(`${fault} has no end`))();
  }

  // ---- Quorate --------------------------------------------------------------------------------------------------------

  configure(members: readonly string[], more: More): void {
    this.#config = this.site.config(members, more);
  }
  switchManager(): void {
    this.site.forget();
  }
  async run([command = "", ...args]: readonly string[]): Promise<TestbedResult> {
    const format = ["status", "wait", "forget"].includes(command) ? [] : ["-o", "json"];
    // Confirm that the clients are updated (S31). The writer knows every host or follows the members, but
    // Quorate cannot see that while it stays connected to one member.
    const confirms = command === "apply" && typeof this.#client === "object" ? ["--clients-updated"] : [];
    const { code, out, err } = await this.site.quorate(
      this.#config,
      command,
      ...args,
      ...confirms,
      ...format,
    );
    assert.doesNotMatch(out + err, /super:\S|PRIVATE KEY-----/);
    const events = out.split("\n").filter((one) => one.startsWith('{"time"')).map((one) => JSON.parse(one));
    return { code, events, text: out.replace(/^.*"event":"step(Started|Done|Skipped)".*\n/gm, "") + err };
  }
  killAfter(step: string): Promise<void> {
    return this.site.killApplyAt(this.#config, new RegExp(`"stepDone","step":{"id":"${step}"`), LIMIT_MS);
  }
  get watchChanges() {
    return !this.checksEffects ? undefined : async (most: number): Promise<readonly WatchedChange[]> => {
      const argv = [
        Deno.execPath(),
        "run",
        "-A",
        "--no-check",
        WATCH,
        this.#config,
        this.site.state,
        `${most}`,
      ];
      const stdout = await this.site.lab.mustExec(argv, { timeoutMs: 2 * LIMIT_MS });
      return JSON.parse(stdout);
    };
  }
  mustBeSteady(): Promise<void> {
    return this.site.mustBeSteady(this.#config);
  }

  // ---- verification ----

  mustBe(members: readonly string[]): Promise<void> {
    return this.site.mustBe(...members);
  }
  leader(among: readonly string[]): Promise<string> {
    return this.site.leader(among);
  }
  async write(host: string): Promise<boolean> {
    const key = crypto.randomUUID().slice(0, 8);
    if (!await this.site.note(host, key)) return false;
    this.#written.push(key);
    this.#client ??= await this.site.client?.(host);
    return true;
  }
  async mustHaveWrites(members: readonly string[], isLast: boolean): Promise<void> {
    const kept = await this.site.noted(members.at(-1) ?? "");
    assert.deepEqual(this.#written.filter((key) => !kept.has(key)), [], "acknowledged writes that are lost");
    if (typeof this.#client !== "object") return;
    await this.#client.goesOn("after the scenario");
    if (!isLast) return;
    await this.#client.judged(members);
    this.#client = "judged";
  }
  /** Forgets all acknowledged writes, after the cluster was deliberately recreated without its data. */
  givesUpAllWrites(): void {
    this.#written = [];
  }
  async writeToLose(host: string): Promise<LaterCheck> {
    assert.ok(await this.site.note(host, "late"));
    return async () => assert.ok(!(await this.site.noted(host)).has("late"));
  }
  noteSettings(host: string): Promise<LaterCheck> {
    return noteSettings(this.site, this.adapter, host);
  }
  backupRemains(host: string): Promise<string> {
    return this.site.lab.must(
      host,
      "ls -d /var/lib/quorate/*/backup 2>/dev/null; systemctl list-units --no-legend 'quorate-backup*'",
    );
  }
  memberId(host: string): Promise<string> {
    return this.site.memberId(host);
  }
  async process(host: string): Promise<string | undefined> {
    const pid = await this.site.lab.must(host, `systemctl show -p MainPID --value ${this.site.unitOn(host)}`);
    return pid === "0" ? undefined : `${pid} of ${await this.site.bootId(host)}`;
  }
  fingerprint(): Promise<string> {
    return this.site.revisions();
  }
  async setAside(host: string): Promise<readonly string[]> {
    const { stdout } = await this.site.lab.on(host, `ls -d ${this.site.dataOn(host)}.quorate-2*`);
    return stdout.split("\n").filter((path) => path !== "");
  }
  async mustBeFenced(host: string): Promise<void> {
    const unit = this.site.unitOn(host);
    const { stdout } = await this.site.lab.on(
      host,
      `systemctl is-active ${unit}; systemctl is-enabled ${unit}; ls -A ${this.site.dataOn(host)}
      systemctl start ${unit} && echo started; systemctl is-active ${unit}`,
    );
    assert.equal(stdout, "inactive\ndisabled\ninactive\n");
    assert.ok((await this.site.running()).every(({ name }) => name !== host), "no process is left");
  }
}
