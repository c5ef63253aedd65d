/**
 * A run of a service that has a signer. The ordinary loop starts first, and its first check also lists the PEM files. Only if that
 * shows work, the loop is stopped before any change, the certificates are installed, and the loop starts again. A problem with
 * certificates is reported at the end, and holds up no repair.
 *
 * @module
 */
import { loopOver } from "../engine/apply.ts";
import { cannotRecord } from "../engine/run_memory.ts";
import type { Outside } from "../engine/outside.ts";
import { type Applied, begin, type End, type Held } from "../engine/run_lock.ts";
import type { Happening } from "../model/event.ts";
import type { NodeFacts } from "../model/node.ts";
import type { Refusal } from "../model/refusal.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { forbidsWithFiles } from "./change_guard.ts";
import { CertificateError } from "./error.ts";
import { inventoriesIn, runsExpired } from "./inventory.ts";
import { certificatePass, type PassEnd } from "./install_pass.ts";
import { type CertificateRun, type Managed, observe, situationOf } from "./situation.ts";
import { workOf } from "./due_files.ts";

type Emit = (h: Happening) => void;

export const applyWithCertificates = (
  run: CertificateRun,
  certificates: Managed,
  emit: Emit,
  stop: AbortSignal,
): Promise<Applied> => begin(run, emit, (held) => new Upkeep(run, certificates, held, emit, stop).all());

class Upkeep {
  /** The newest facts, by node. */
  readonly #nodes: Record<string, NodeFacts> = {};
  #refusals: readonly Refusal[] = [];

  constructor(
    readonly run: CertificateRun,
    readonly certificates: Managed,
    readonly held: Held,
    readonly emit: Emit,
    readonly stop: AbortSignal,
  ) {}

  async all(): Promise<End> {
    const { run, certificates, held, emit, stop } = this;
    const isRequested = run.request?.do === "certs";
    const first = isRequested ? undefined : await this.#loop(true);
    if (first !== undefined) return this.#ended(first);
    const inventories = isRequested
      ? inventoriesIn(run, await observe(run, certificates))
      : this.#inventories();
    const trouble = held.unwritten ?? await run.outside.store.trouble();
    const reached = inventories.map(({ node }) => node.name);
    const pass: PassEnd = trouble === undefined
      ? await certificatePass(run, certificates, reached, held, emit, stop)
      : { changed: 0, refusals: [cannotRecord(trouble)] };
    if (pass.end !== undefined) return { ...pass.end, changed: pass.changed };
    this.#refusals = pass.refusals;
    const rest = isRequested && !pass.restartsDue ? undefined : await this.#loop(false);
    const end: End = { outcome: "steady", ...rest, changed: pass.changed + (rest?.changed ?? 0) };
    return pass.failure === undefined || end.outcome === "quorumLost"
      ? this.#ended(end)
      : { ...end, outcome: "failed", why: pass.failure };
  }

  /** What keeps certificates from being issued may be the cause of a refusal or of a lost quorum. */
  #explained(h: Happening): Happening {
    const [first] = this.#refusals;
    if (h.event === "refused") return { ...h, refusals: [...this.#refusals, ...h.refusals] };
    if (h.event !== "quorumLost" || first === undefined) return h;
    const { evidence, unblock } = h.refusal;
    return {
      ...h,
      refusal: {
        ...h.refusal,
        evidence: `${evidence}; ${first.evidence}`,
        unblock: `${first.unblock}. Otherwise: ${unblock}`,
      },
    };
  }

  #ended(end: End): End {
    const [first] = this.#refusals;
    if (end.outcome === "failed" && first !== undefined) {
      this.emit({ event: "refused", refusals: this.#refusals });
    }
    if (end.outcome !== "steady" && end.outcome !== "converged") return end;
    if (first === undefined) return end.changed > 0 ? { ...end, outcome: "converged" } : end;
    this.emit({ event: "refused", refusals: this.#refusals });
    return { ...end, outcome: end.changed > 0 ? "unfinished" : "refused", why: first.evidence };
  }

  /** `mayGiveWay`: returns undefined, with nothing changed or reported, if certificates are due. */
  async #loop(mayGiveWay: boolean): Promise<End | undefined> {
    const due = new AbortController();
    const emit: Emit = (h) => {
      if (h.event === "changeStarted") mayGiveWay = false;
      if (h.event === "observed" && mayGiveWay && this.#isDue()) due.abort();
      if (due.signal.aborted) return;
      this.emit(this.#explained(h));
    };
    const run = { ...this.run, service: this.#guarded(), outside: this.#watched() };
    const end = await loopOver(run, this.held, emit, AbortSignal.any([this.stop, due.signal]));
    return due.signal.aborted ? undefined : end;
  }

  #inventories() {
    return inventoriesIn(this.run, { nodes: this.#nodes });
  }

  #isDue(): boolean {
    try {
      const s = situationOf(this.run, this.certificates, this.#inventories());
      const { nodes, refusals } = workOf(s);
      this.#refusals = refusals;
      return nodes.length > 0 ||
        s.inventories.some((one) => runsExpired(one, s.nowMs));
    } catch (error) {
      if (!(error instanceof CertificateError)) throw error;
      this.#refusals = [error.refusal];
      return false;
    }
  }

  /** Notes the facts of each node that the loop checks. */
  #watched(): Outside {
    const { outside } = this.run;
    const check: Outside["checks"]["check"] = async (service, node, ...rest) =>
      this.#nodes[node.name] = await outside.checks.check(service, node, ...rest);
    return { ...outside, checks: { ...outside.checks, check } };
  }

  #guarded(): Service {
    const { run, certificates } = this, { service } = run;
    return {
      ...service,
      forbids: (change, seen) =>
        forbidsWithFiles(run, certificates, change, seen) ?? service.forbids(change, seen),
    };
  }
}
