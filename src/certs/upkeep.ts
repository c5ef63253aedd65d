/**
 * A run of a service that has a signer. Every check of the loop also lists the PEM files, so a run with nothing due costs no more
 * than any other. A problem with certificates is reported at the end, and holds up no repair.
 *
 * @module
 */
import { loopOver } from "../engine/apply.ts";
import type { Ending, Preparation } from "../engine/run_end.ts";
import { type Applied, begin, type End, type Held } from "../engine/run_lock.ts";
import type { Happening } from "../model/event.ts";
import type { Observation } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { forbidsWithFiles } from "./change_guard.ts";
import { workOf } from "./due_files.ts";
import { CertificateError } from "./error.ts";
import { inventoriesIn, runsExpired } from "./inventory.ts";
import { CertificatePass } from "./pass.ts";
import { type CertificateRun, type Managed, observe, requestedPhase, situationOf } from "./situation.ts";

type Emit = (h: Happening) => void;

export const applyWithCertificates = (
  run: CertificateRun,
  certificates: Managed,
  emit: Emit,
  stop: AbortSignal,
): Promise<Applied> => begin(run, emit, (held) => new Upkeep(run, certificates, held, emit, stop).all());

class Upkeep implements Preparation {
  refusals: readonly Refusal[] = [];
  /** A run has at most one. */
  #pass: CertificatePass | undefined;

  constructor(
    readonly run: CertificateRun,
    readonly certificates: Managed,
    readonly held: Held,
    readonly emit: Emit,
    readonly stop: AbortSignal,
  ) {}

  async all(): Promise<End> {
    const { run, certificates, held, emit, stop } = this;
    const forbids: Service["forbids"] = (change, seen) =>
      forbidsWithFiles(run, certificates, change, seen) ?? run.service.forbids(change, seen);
    const early = requestedPhase(run) && await this.carryOut(await observe(run, certificates));
    // An operator's request makes the other changes only if it needs the rolling restart.
    const rest: End = early !== undefined || this.#pass?.restartsDue === false
      ? { outcome: "steady", ...early, changed: 0 }
      : await loopOver({ ...run, service: { ...run.service, forbids } }, held, emit, stop, this);
    const { changed = 0, failure } = this.#pass ?? {}, end = { ...rest, changed: rest.changed + changed };
    return failure === undefined || end.outcome === "quorumLost"
      ? this.#withRefusals(end)
      : { ...end, outcome: "failed", why: failure };
  }

  isDue(seen: Observation): boolean {
    if (this.#pass !== undefined) return false;
    try {
      const s = situationOf(this.run, this.certificates, inventoriesIn(this.run, seen));
      const { nodes, refusals } = workOf(s);
      this.refusals = refusals;
      return nodes.length > 0 || s.inventories.some((one) => runsExpired(one, s.nowMs));
    } catch (error) {
      if (!(error instanceof CertificateError)) throw error;
      this.refusals = [error.refusal];
      return false;
    }
  }

  async carryOut(seen: Observation): Promise<Ending | undefined> {
    const pass = this.#pass = new CertificatePass(
      this.run,
      this.certificates,
      this.held,
      this.emit,
      this.stop,
    );
    const end = await pass.on(inventoriesIn(this.run, seen).map(({ node }) => node.name));
    this.refusals = pass.refusals;
    return end;
  }

  #withRefusals(end: End): End {
    const [first] = this.refusals, isComplete = end.outcome === "steady" || end.outcome === "converged";
    if (first !== undefined && (isComplete || end.outcome === "failed")) {
      this.emit({ event: "refused", refusals: this.refusals });
    }
    if (!isComplete) return end;
    if (first === undefined) return end.changed > 0 ? { ...end, outcome: "converged" } : end;
    return { ...end, outcome: end.changed > 0 ? "unfinished" : "refused", why: first.evidence };
  }
}
