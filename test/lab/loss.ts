/**
 * Repeatedly loses the hosts of a majority, and kills `recover` after each of its steps. One lost host comes
 * back with its old data right after the kill, and the others later. Each round must end with one cluster of
 * all hosts, which has every write that the chosen survivor had received. It takes some minutes for each
 * service and number of hosts, which is too long for CI.
 *
 * `deno task loss --service etcd-3.7 --hosts 5 --only ready,succeed`
 *
 * @module
 */
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import { until } from "../hosts/mod.ts";
import { SERVICES } from "./crash_cases.ts";
import type { Managed } from "./managed.ts";
import { reportFigures } from "../figures.ts";

/**
 * The steps of `recover`. With three hosts there is no `fence-other`, because only the survivor is left to be
 * fenced.
 */
const STEPS = ["fence-other", "fence", "ready", "succeed", "start", "wait-quorum"] as const;
type Step = typeof STEPS[number];

/** Writes a config with which Quorate notices dead hosts quickly. */
async function impatient(site: Managed, hosts: readonly string[]): Promise<string> {
  const config = site.config(hosts, { policy: { deadAfter: "0s", stabilize: "0s" } });
  const text = await Deno.readTextFile(config);
  await Deno.writeTextFile(config, text.replace("connectTimeout: 3s", "connectTimeout: 1s"));
  return config;
}

/** One cluster, of which a majority is lost in each round. */
class Losses {
  readonly #all: readonly string[];
  /** Keys that were acknowledged, and that no recovery may cost. */
  readonly #kept: string[] = [];

  constructor(readonly site: Managed, readonly config: string) {
    this.#all = site.lab.hosts.map((h) => h.name);
  }

  async #write(host: string, key: string): Promise<string> {
    await until(`${host} acknowledges ${key}`, () => this.site.note(host, key), 60_000);
    return key;
  }

  async round(step: Step): Promise<void> {
    const { lab } = this.site;
    const leader = await this.site.leader(this.#all);
    const [survivor = "", ...rest] = this.#all.filter((host) => host !== leader);
    const majority = Math.floor(this.#all.length / 2) + 1;
    const lost = [leader, ...rest.slice(0, majority - 1)];
    // With five hosts, a second host survives, and it lags behind.
    const behind = rest.slice(majority - 1);

    // Power the hosts off instead of cutting them off, because a healed link would deliver the packets that
    // the leader's host still holds.
    await Promise.all(behind.map((host) => lab.kill(host)));
    this.#kept.push(await this.#write(survivor, `received-${step}`));
    await lab.kill(survivor);
    const missed = await this.#write(leader, `missed-${step}`);
    await Promise.all(lost.map((host) => lab.kill(host)));
    await Promise.all([survivor, ...behind].map((host) => lab.boot(host)));

    await this.#killedAfter(step, survivor, behind, lost);
    const [first = "", ...others] = lost;
    await lab.boot(first);
    await until(`one cluster serves after ${step}`, async () => {
      await this.site.quorate(this.config, "apply");
      return await this.#serving(first, survivor);
    }, 180_000);
    await Promise.all(others.map((host) => lab.boot(host)));
    await until(`all are members again after ${step}`, async () => {
      const { code } = await this.site.quorate(this.config, "apply");
      await this.#serving(...others);
      return code === 0;
    }, 300_000);
    await this.#mustBeWhole(step, missed);
  }

  async #killedAfter(
    step: Step,
    survivor: string,
    behind: readonly string[],
    lost: readonly string[],
  ): Promise<void> {
    const args = ["--yes-lose-writes", ...lost.flatMap((host) => ["--gone", host]), "-o", "json"];
    await using running = this.site.start(this.config, "recover", this.site.service, ...args);
    const idOnNode = step === "fence-other" ? `fence:${behind[0]}` : `${step}:${survivor}`;
    const id = step === "wait-quorum" ? step : idOnNode;
    await running.says(new RegExp(`"event":"stepDone","step":{"id":"${id}"`), 120_000);
    running.kill("SIGKILL");
    await running.exited;
    const said = running.stderr();
    assert.match(said, new RegExp(`begins with {2}the disk of ${survivor}, whose log ends at `));
    assert.match(said, new RegExp(`acknowledged and that ${survivor} never received`));
  }

  /**
   * Writes through each of these hosts, and returns whether the last host acknowledged. Every acknowledged
   * write must be kept, which rules out two clusters.
   */
  async #serving(...hosts: readonly string[]): Promise<boolean> {
    const told = await Promise.all(hosts.map(async (host) => {
      const key = crypto.randomUUID();
      if (!await this.site.note(host, key)) return false;
      this.#kept.push(key);
      return true;
    }));
    return told.at(-1) ?? false;
  }

  async #mustBeWhole(step: Step, missed: string): Promise<void> {
    await this.site.mustBe(...this.#all);
    const again = await this.site.quorate(this.config, "apply");
    assert.deepEqual(again, { code: 0, out: "", err: "" }, "the next apply is silent");
    const there = await this.site.noted(this.#all[0] ?? "");
    assert.deepEqual(this.#kept.filter((key) => !there.has(key)), [], "writes that may not be lost");
    const before = step === "fence-other" || step === "fence";
    // Skip this check after the step `ready`, because the command that commits the recovery may already have
    // been sent.
    if (step !== "ready") {
      assert.equal(
        there.has(missed),
        before,
        "the old cluster goes on until it is decided, and not after that",
      );
    }
    if (there.has(missed)) this.#kept.push(missed);
    reportFigures({ kills: 1 });
    console.log(
      `killed after ${step}: ${
        there.has(missed) ? "the old cluster went on" : "a new one"
      }, nothing else lost`,
    );
  }
}

const { values } = parseArgs({
  options: {
    service: { type: "string", default: "zookeeper" },
    hosts: { type: "string", default: "5" },
    only: { type: "string", default: STEPS.join() },
  },
});
const up = SERVICES[values.service];
const only = values.only.split(",");
if (
  up === undefined || !["3", "5"].includes(values.hosts) || only.some((s) => !STEPS.some((one) => one === s))
) {
  console.error(
    `--service is one of ${Object.keys(SERVICES)}; --hosts 3 or 5; --only some of ${STEPS.join(", ")}`,
  );
  Deno.exit(64);
}
const { site } = await up(
  `l${values.hosts}-${values.service.replaceAll(/[.-]/g, "").slice(-9)}`,
  Number(values.hosts),
);
await using _site = site;
const config = await impatient(site, site.lab.hosts.map((h) => h.name));
await site.apply(config);
const losses = new Losses(site, config);
for (const step of STEPS) {
  if (only.includes(step) && (step !== "fence-other" || values.hosts === "5")) await losses.round(step);
}
