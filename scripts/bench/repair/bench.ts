/**
 * One cluster, on which `quorate watch` and two scripts repair the same kind of fault in turns, under a writing client. The scripts
 * start at the instant of the fault, and know what to do.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { exists } from "../../../test/hosts/place.ts";
import { until, within } from "../../../test/hosts/process.ts";
import type { Event } from "../../../src/model/runs/event.ts";
import type { Writer } from "../../../test/drivers/writer.ts";
import { THREE } from "../../../test/lab/managed.ts";
import { FAULTS, inject, type Kind } from "../faults.ts";
import { shipped } from "../manager.ts";
import { seconds } from "../rows.ts";
import { readSpans, timeline, traced } from "../timeline.ts";
import { Watch } from "../watch.ts";
import type { ServiceName } from "./selection.ts";
import { type Subject, subjects } from "./subjects.ts";

const LIMIT_MS = { script: 120_000, repair: 330_000 };
/** The wait is part of the measured time, so it is short. After other faults, it could replace a member that is only slow. */
const POLICY_FOR_LOST_HOST = { replaceAfter: "1s" };
/** Moves the start guard's drop-in, which keeps a wiped member from starting. A cluster that is repaired by hand has none. */
const guard = (from: string, to: string): string =>
  `for dir in /etc/systemd/system/*.service.d; do
    [ ! -e "$dir/zz-quorate-guard.${from}" ] || mv "$dir/zz-quorate-guard.${from}" "$dir/zz-quorate-guard.${to}"
  done; systemctl daemon-reload`;

type Script = "documented" | "fastest";
/** `previous` is the `watch` of another version. */
export type Repairer = "watch" | "previous" | Script;

export interface BenchOptions {
  /** The source of another version, which also takes turns. */
  readonly against?: string | undefined;
  /** Runs the source, and prints where the time of each of its repairs goes. */
  readonly hasTimelines?: boolean | undefined;
}

export interface Sample {
  readonly by: Repairer;
  readonly ms: number;
  readonly stallMs: number;
}

export type Samples = Readonly<Record<Repairer, readonly Sample[]>>;

/** `heir` is the host that serves after the repair. */
interface Fault {
  readonly kind: Kind;
  readonly victim: string;
  readonly heir: string;
}

/** A repairer that is prepared before the fault. `repair` resolves when the repairer has finished its work. */
interface Ready extends AsyncDisposable {
  repair(): Promise<unknown>;
  events?(): readonly Event[];
}

export class Bench {
  members: readonly string[] = THREE;
  #megabytes = 0;

  private constructor(
    readonly name: ServiceName,
    readonly subject: Subject,
    readonly programs: Readonly<Record<"watch" | "previous", readonly string[] | undefined>>,
    readonly spansFile: string | undefined,
  ) {}

  static async up(name: ServiceName, labName: string, options: BenchOptions): Promise<Bench> {
    const previous = options.against === undefined ? undefined : await shipped(options.against);
    const subject = await subjects[name](labName);
    const { lab } = subject.site;
    const spansFile = options.hasTimelines ? `${lab.dir}/spans.json` : undefined;
    const watch = spansFile === undefined ? await shipped() : traced(spansFile);
    return new Bench(name, subject, { watch, previous }, spansFile);
  }

  /** The samples of each repairer. Throws if an acknowledged write is lost. */
  async row(megabytes: number, kind: Kind, rounds: number): Promise<Samples> {
    await this.subject.fill?.(this.members, this.#megabytes, megabytes);
    this.#megabytes = megabytes;
    const client = await this.subject.write(this.members);
    const samples = await this.#series(kind, rounds, client);
    console.log(await client.judged(this.members));
    // Without a shortcut, the documented commands are the fastest script.
    const fastest = this.subject.hasShortcutFor.includes(kind) ? "fastest" : "documented";
    const of = (by: Repairer): readonly Sample[] => samples.filter((one) => one.by === by);
    return {
      watch: of("watch"),
      previous: of("previous"),
      documented: of("documented"),
      fastest: of(fastest),
    };
  }

  /** Every third round hits the leader. The repairers take turns at being first. */
  async #series(kind: Kind, rounds: number, client: Writer): Promise<readonly Sample[]> {
    const repairers: Repairer[] = ["documented", "watch"];
    const samples: Sample[] = [];
    if (this.subject.hasShortcutFor.includes(kind)) repairers.unshift("fastest");
    if (this.programs.previous !== undefined) repairers.push("previous");
    for (let round = 0; round < rounds; round++) {
      for (const by of repairers) {
        const role = round % 3 === 2 ? "leader" : "follower";
        const began = Date.now();
        const sample = await this.#measure(kind, role, by, client);
        samples.push(sample);
        console.log(
          `${this.name}, ${this.#megabytes} MB, ${FAULTS[kind]} (${role}), ${by}: ${sample.ms} ms, ` +
            `writes stalled for ${sample.stallMs} ms ` +
            `(${seconds(Date.now() - began)} with preparation, load ${Deno.loadavg()[0]?.toFixed(1)})`,
        );
      }
      // The order changes at another interval than the victim's role, so that no repairer is always first when the leader is
      // hit.
      if (round % 2 === 0) repairers.push(...repairers.splice(0, 1));
    }
    return samples;
  }

  async #measure(
    kind: Kind,
    role: "leader" | "follower",
    by: Repairer,
    client: Writer,
  ): Promise<Sample> {
    const { subject, members } = this;
    const { site } = subject;
    const spare = site.lab.hosts.find(({ name }) => !members.includes(name))?.name ?? "";
    const victim = await site[role](members);
    const fault = { kind, victim, heir: kind === "lost" ? spare : victim };
    let began: number;
    let serves: number | undefined;
    let events: readonly Event[] | undefined;
    {
      await using ready =
        await (by === "watch" || by === "previous" ? this.#watch(by, fault) : this.#script(by, fault));
      if (kind !== "killed") await subject.acceptsChanges?.(members);
      await client.goesOn("before the fault");
      began = await inject(site, kind, victim);
      [serves] = await within(Promise.all([subject.serves(fault.heir), ready.repair()]), LIMIT_MS.repair) ??
        [];
      events = ready.events?.();
    }
    if (serves === undefined) {
      const lines = (events ?? []).slice(-40).map((event) => JSON.stringify(event));
      throw new Error([`${fault.heir} does not serve after the repair by ${by}`, ...lines].join("\n"));
    }
    if (by === "watch" && this.spansFile !== undefined) {
      console.log(timeline({ from: began, to: serves }, events ?? [], await readSpans(this.spansFile)));
    }
    await client.goesOn("after the repair");
    this.members = members.map((name) => name === victim ? fault.heir : name);
    if (kind === "lost") await Promise.all([site.mustBe(...this.members), subject.reinstall(victim)]);
    return { by, ms: serves - began, stallMs: client.stallSince(began) };
  }

  /** A new `watch` is started for each fault, because `watch` backs off after the third exit of a member. */
  async #watch(by: "watch" | "previous", { kind, victim }: Fault): Promise<Ready> {
    const { site } = this.subject;
    const config = await this.subject.config(kind === "lost" ? POLICY_FOR_LOST_HOST : {});
    const watch = new Watch(
      site.lab,
      this.programs[by] ?? [],
      config,
      by === "watch" ? site.state : `${site.state}-${by}`,
    );
    await watch.inSync(site.service);
    await watch.awaitsExit(victim);
    const since = watch.events.length;
    return {
      repair: () => watch.inSync(site.service, since),
      events: () => watch.events,
      [Symbol.asyncDispose]: () => watch[Symbol.asyncDispose](),
    };
  }

  /** The script's SSH connections are opened before the fault, as those of `watch` are. */
  async #script(mode: Script, { kind, victim, heir }: Fault): Promise<Ready> {
    const { site: { lab }, env } = this.subject;
    const others = this.members.filter((name) => name !== victim);
    const sockets = await Deno.makeTempDir({ dir: lab.dir });
    const cleanUp = new AsyncDisposableStack();
    const ssh = [
      "ssh",
      "-F",
      "none",
      "-i",
      `${lab.dir}/id_ed25519`,
      "-o",
      `UserKnownHostsFile=${lab.dir}/known_hosts`,
    ];
    await Promise.all([heir, ...others].map((host) => {
      cleanUp.use(lab.spawn([...ssh, "-o", "BatchMode=yes", "-MN", "-S", `${sockets}/${host}`, host]));
      return until(`ssh has logged in to ${host}`, () => exists(`${sockets}/${host}`));
    }));
    if (kind === "wiped") {
      await lab.must(victim, guard("conf", "off"));
      cleanUp.defer(async () => void await lab.must(victim, guard("off", "conf")));
    }
    const script = fileURLToPath(new URL(`${this.name}.sh`, import.meta.url));
    return {
      repair: () =>
        lab.mustExec(["bash", script, sockets, mode, kind, victim, heir, ...others], {
          env: { ...env },
          timeoutMs: LIMIT_MS.script,
        }),
      [Symbol.asyncDispose]: () => cleanUp.disposeAsync(),
    };
  }
}
