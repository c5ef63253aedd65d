/**
 * A run of a service that has a signer. The ordinary loop starts first, and its first check also lists the PEM files. Only if that
 * shows work, the loop is stopped before any change, the certificates are installed, and the loop starts again. A problem with
 * certificates is reported at the end, and holds up no repair.
 *
 * @module
 */
import { cannotRecord, loopOver } from "../engine/apply.ts";
import { type Applied, begin, type End, type Held } from "../engine/run_lock.ts";
import type { Change } from "../model/change.ts";
import type { Happening } from "../model/event.ts";
import type { Refusal } from "../model/refusal.ts";
import { CERTIFICATES, filesOf } from "../playbook/certificates.ts";
import type { Service } from "../playbook/plugin.ts";
import { CertificateError } from "./error.ts";
import { inventoriesIn, inventoriesOf, readInventory, runsExpired } from "./inventory.ts";
import type { PassEnd } from "./pass.ts";
import { type CertificateRun, type Managed, observe, situationOf } from "./situation.ts";
import { warningsOf, workOf } from "./work.ts";

type Emit = (h: Happening) => void;

export const applyWithCertificates = (
  run: CertificateRun,
  certificates: Managed,
  emit: Emit,
  stop: AbortSignal,
): Promise<Applied> => begin(run, emit, (held) => new Upkeep(run, certificates, held, emit, stop).all());

class Upkeep {
  /** The newest list of files, by node. */
  readonly #outputs = new Map<string, string>();
  #refusals: readonly Refusal[] = [];
  #warnings: readonly Refusal[] = [];

  constructor(
    readonly run: CertificateRun,
    readonly certificates: Managed,
    readonly held: Held,
    readonly emit: Emit,
    readonly stop: AbortSignal,
  ) {}

  async all(): Promise<End> {
    const { run, certificates, held, emit, stop } = this;
    const isRequested = run.certificates !== undefined;
    const first = isRequested ? undefined : await this.#loop(true);
    if (first !== undefined) return this.#ended(first);
    const inventories = isRequested
      ? inventoriesIn(run.target, await observe(run, certificates))
      : this.#inventories();
    const trouble = held.unwritten ?? await run.outside.store.trouble();
    const reached = inventories.map(({ node }) => node.name);
    const pass: PassEnd = trouble === undefined
      ? await (await import("./pass.ts")).certificatePass(run, certificates, reached, held, emit, stop)
      : { changed: 0, refusals: [cannotRecord(trouble)] };
    if (pass.end !== undefined) return { ...pass.end, changed: pass.changed };
    this.#refusals = pass.refusals;
    const rest = isRequested && !pass.restartsDue ? undefined : await this.#loop(false);
    const end: End = { outcome: "steady", ...rest, changed: pass.changed + (rest?.changed ?? 0) };
    return pass.failure === undefined || end.outcome === "quorumLost"
      ? this.#ended(end)
      : { ...end, outcome: "failed", why: pass.failure };
  }

  #ended(end: End): End {
    if (end.outcome !== "steady" && end.outcome !== "converged") return end;
    const [first] = this.#refusals;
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
      this.emit(
        h.event === "refused"
          ? { ...h, refusals: [...this.#refusals, ...h.refusals] }
          : h.event === "observed"
          ? { ...h, troubles: [...h.troubles ?? [], ...this.#warnings] }
          : h,
      );
    };
    const run = { ...this.run, service: this.#watched() };
    const end = await loopOver(run, this.held, emit, AbortSignal.any([this.stop, due.signal]));
    return due.signal.aborted ? undefined : end;
  }

  #inventories() {
    return inventoriesOf(this.run.target, (node) => this.#outputs.get(node));
  }

  #isDue(): boolean {
    try {
      const s = situationOf(this.run, this.certificates, this.#inventories());
      const { nodes, refusals } = workOf(s);
      [this.#refusals, this.#warnings] = [refusals, warningsOf(s)];
      return nodes.length > 0 ||
        s.inventories.some((one) => runsExpired(one, s.nowMs));
    } catch (error) {
      if (!(error instanceof CertificateError)) throw error;
      this.#refusals = [error.refusal];
      return false;
    }
  }

  /** The service, which notes the files of each node that is checked, and lets no node join without them. */
  #watched(): Service {
    const { service } = this.run;
    return {
      ...service,
      read: (asks, node) => {
        const asked = asks[`task.${CERTIFICATES}`];
        if (asked?.code === 0 && asks.rights === undefined) this.#outputs.set(node.name, asked.out);
        return service.read(asks, node);
      },
      forbids: (change, seen) => this.#withoutFiles(change) ?? service.forbids(change, seen),
    };
  }

  #withoutFiles(change: Change): Refusal | undefined {
    const joining = change.case === "bootstrap"
      ? change.nodes
      : change.case === "add" || change.case === "replace" || change.case === "repairWiped"
      ? [change.node]
      : [];
    return joining.flatMap((node): readonly Refusal[] => {
      const { files, keys } = readInventory(node, this.#outputs.get(node.name) ?? "");
      const missing = filesOf(this.certificates).find((path) => !files.has(path) && !keys.has(path));
      return missing === undefined ? [] : [{
        rule: "node",
        evidence: `${node.name} has no ${missing}`,
        unblock: "correct what keeps Quorate from issuing certificates; the next run tries again",
        reason: { kind: "unsupported", what: "certificate", node: node.name },
      }];
    })[0];
  }
}
