/**
 * What the tests of the audit share: they ask for a prediction, cause the event, and compare.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Running, until } from "../hosts/mod.ts";
import type { Audit, AuditEvent, AuditOutcome } from "../../src/model/problems/audit.ts";
import type { Theirs } from "./adopt_kit.ts";
import { editConfig, startTool } from "./managed.ts";
import { withSignals } from "./backup_defrag_kit.ts";

type Predictions = Partial<Record<AuditEvent, AuditOutcome | readonly [AuditOutcome, RegExp]>>;

/** A cluster that was built by hand, before and after Quorate manages it. */
export class Audited {
  #isAdopted = false;
  #watch: Running | undefined;
  #newAlerts: ReturnType<typeof withSignals> = () => [];
  #alerts = "";

  /** `more` has the arguments that the operator passes in addition to `--from`. */
  constructor(readonly site: Theirs, readonly more: readonly string[] = []) {}

  /**
   * Waits until a complete audit has these rows, because a member that has just started is not healthy at
   * once.
   */
  async predicts(wanted: Predictions): Promise<void> {
    const from = this.#isAdopted ? [] : ["--from", "n1", ...this.more];
    let said = "";
    const holds = async (): Promise<boolean> => {
      const { out, err } = await this.site.quorate("audit", "-o", "json", ...from);
      const audit: Audit | undefined = out === "" ? undefined : JSON.parse(out).services[0];
      const rows = audit?.rows.filter(({ event }) => event in wanted) ?? [];
      said = `${err}${JSON.stringify(rows, null, 1)}`;
      return audit?.complete === true && rows.every(({ event, outcome, findings }) => {
        const one = wanted[event] ?? "unknown";
        const [expected, text] = typeof one === "string" ? [one, /^/] : one;
        return outcome === expected && text.test(JSON.stringify(findings[0]));
      });
    };
    await until("the audit predicts that", holds, 90_000).catch(() => assert.fail(said));
  }

  /** Adopts the cluster with alerts and metrics. */
  async adopt(): Promise<void> {
    await this.site.exits(0, "init --from n1", ...this.more);
    this.#newAlerts = withSignals(this.site.config);
    this.#isAdopted = true;
    this.set({ stabilize: "0s", removalWindow: "0s", alertAfter: "0s", deadAfter: "0s" });
    await this.site.apply();
  }

  /** Sets keys of the policy. */
  set(policy: object): void {
    editConfig(this.site.config, (service) => service.policy = { ...service.policy, ...policy });
  }

  addSpare(name: string): void {
    editConfig(this.site.config, (service, all) => {
      all.nodes[name] = { host: this.site.address(name) };
      service.spares = [name];
      service.policy.replaceAfter = "15s";
    });
  }

  watch(...flags: readonly string[]): void {
    this.#watch = startTool(this.site.lab, ["watch", "--every", "5s", ...flags], this.site.lab.dir);
  }

  async killWatch(): Promise<void> {
    this.#watch?.kill("SIGKILL");
    await this.#watch?.exited;
  }

  /** Waits until `watch` has made the condition true. */
  until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    return until(what, holds, 240_000).catch((error) => assert.fail(`${error}\n${this.#watch?.stderr()}`));
  }

  serves(...hosts: readonly string[]): Promise<void> {
    return this.until(`${hosts} serve`, () => this.site.mustBe(...hosts).then(() => true, () => false));
  }

  /** Causes an event, and waits for an alert about it. */
  async alerts(text: RegExp, event: () => Promise<unknown>): Promise<void> {
    this.#newAlerts();
    this.#alerts = "";
    await event();
    await this.until(
      `an alert says ${text}`,
      () => text.test(this.#alerts += JSON.stringify(this.#newAlerts())),
    );
  }
}
