/**
 * What the service's own client knows: which writes were acknowledged, who serves, and which writes must still exist.
 *
 * @module
 */
import type { Running } from "../hosts/mod.ts";
import type { Write, Writer } from "../drivers/writer.ts";
import { sleep } from "./manager.ts";
import type { Answer, Cluster } from "./types.ts";

/** The answers of the hosts that serve. */
export type Survey = ReadonlyMap<string, Answer>;

export type { Write };

export const surveyText = (survey: Survey): string =>
  [...survey].map(([host, { members, leads }]) =>
    `${host} ${leads ? "leads" : "serves"} [${
      members.map((m) => m.voter ? m.host : `(${m.host})`).sort().join(" ")
    }]`
  ).join(", ") || "no member serves";

/** Polls until `holds`, with growing pauses. It tries at least twice, so that one slow call decides nothing. */
export async function eventually(holds: () => Promise<boolean>, ms: number): Promise<boolean> {
  const deadline = Date.now() + ms;
  for (let tries = 1;; tries++) {
    const isLast = tries > 1 && Date.now() > deadline;
    if (await holds()) return true;
    if (isLast) return false;
    await sleep(Math.min(500 * 2 ** (tries - 1), 4_000));
  }
}

export class Witness {
  readonly writer: Running;
  /** The voters, as a serving member last listed them. */
  voters: readonly string[] = ["n1", "n2", "n3"];
  lastSurvey: Survey = new Map();
  /** The times of the surveys that found three voters or more. */
  readonly threeVotersAt: number[] = [];
  /** For each host, a time before which it is known to have had all writes. */
  readonly #servedAt = new Map<string, number>();
  /** Hosts that have lost data, and have not served since. */
  readonly #lacking = new Set<string>();
  /** Spans of time whose writes may be lost. */
  readonly #excused: { readonly from: number; readonly to: number }[] = [];

  constructor(
    readonly cluster: Cluster,
    readonly client: Writer,
    readonly isDown: (host: string) => boolean,
    readonly log: (line: string) => void,
  ) {
    this.writer = client.running;
  }

  writes(): readonly Write[] {
    return this.client.writes();
  }

  /** Waits for two writes that are acknowledged after `since`; the first may have been sent earlier. */
  async writesContinue(ms: number, since = Date.now()): Promise<boolean> {
    const deadline = Date.now() + ms;
    while ((this.writes().at(-2)?.at ?? 0) <= since) {
      if (Date.now() > deadline) return false;
      await sleep(100);
    }
    return true;
  }

  async survey(): Promise<Survey> {
    const { cluster } = this;
    const began = Date.now();
    const hosts = cluster.lab.hosts.map(({ name }) => name).filter((host) => !this.isDown(host));
    const answers = await Promise.all(hosts.map(async (host) => [host, await cluster.ask(host)] as const));
    const survey = new Map(answers.flatMap(([host, answer]) => answer === undefined ? [] : [[host, answer]]));
    for (const [host, { members }] of survey) {
      this.voters = members.filter(({ voter }) => voter).map(({ host }) => host);
      this.#servedAt.set(host, began);
      this.#lacking.delete(host);
    }
    if (survey.size > 0 && this.voters.length >= 3) this.threeVotersAt.push(began);
    this.log(`client: ${surveyText(survey)}`);
    return this.lastSurvey = survey;
  }

  hasServedSince(host: string, ms: number): boolean {
    return (this.#servedAt.get(host) ?? 0) > ms;
  }

  /**
   * Records that these hosts have lost their data. A majority has each acknowledged write, so a copy survives
   * the loss of one disk. After a second loss, only the writes that an intact member is known to have must
   * survive.
   */
  dataWasLost(hosts: readonly string[]): void {
    hosts.forEach((host) => this.#lacking.add(host));
    const intact = this.voters.filter((host) => !this.#lacking.has(host));
    if (this.voters.length - intact.length < Math.min(2, this.voters.length)) return;
    this.excuse(Math.max(0, ...intact.map((host) => this.#servedAt.get(host) ?? 0)));
  }

  /** The writes between this time and now may be lost. */
  excuse(from: number): void {
    this.#excused.push({ from, to: Date.now() });
    this.log(`client: writes of the last ${((Date.now() - from) / 1000).toFixed(1)} s may be lost`);
  }

  get mayHaveLostWrites(): boolean {
    return this.#excused.length > 0;
  }
  get hasIntactCopy(): boolean {
    return this.voters.some((host) => !this.#lacking.has(host));
  }

  /** The writes that the host's member lacks although it must have them. Undefined if it does not answer. */
  async lostOn(host: string): Promise<readonly Write[] | undefined> {
    const required = this.writes().filter(({ at }) =>
      !this.#excused.some(({ from, to }) => from <= at && at <= to)
    );
    const keys = await this.cluster.keys(host);
    return keys && required.filter(({ key }) => !keys.has(key));
  }
}
