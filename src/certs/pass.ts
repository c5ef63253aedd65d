/**
 * Installs the certificates that are due, one node at a time. It needs neither a quorum nor the service's API, so it also works
 * when everything has expired. A majority of the members may be unknown then, so it locks every node that it can reach (S20).
 *
 * @module
 */
import { type Locks, nodeLocks } from "../engine/node_locks.ts";
import type { End, Held } from "../engine/run_lock.ts";
import { lastLines, script, whyStopped } from "../engine/steps/step_context.ts";
import type { Happening } from "../model/event.ts";
import type { HostNode } from "../model/node.ts";
import { memberText, type Observation } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import { CERTIFICATES, withFiles } from "../playbook/certificates.ts";
import { type Command, sh } from "../playbook/command.ts";
import { renderCommand } from "../playbook/render.ts";
import { paused } from "../rules/s23_paused.ts";
import { endOf, timeText } from "./certificate.ts";
import { CertificateError } from "./error.ts";
import { expiredRestarts } from "./expired_restart.ts";
import { installCommand, type Issued, issueFor } from "./installation.ts";
import { inventoriesIn, type Phase, rotationLine, runsExpired } from "./inventory.ts";
import { allow } from "./rotation.ts";
import type { Signer } from "./signer.ts";
import { type CertificateRun, type Managed, observe, situationOf } from "./situation.ts";
import { isUrgent, type NodeWork, type Situation, workOf } from "./work.ts";
import { unclearCluster } from "../rules/unclear_cluster.ts";

const STEP_MS = 120_000;

export interface PassEnd {
  readonly changed: number;
  readonly refusals: readonly Refusal[];
  readonly failure?: string | undefined;
  /** The run must end with this. */
  readonly end?: Omit<End, "changed">;
  /** Members have to be restarted one at a time. */
  readonly restartsDue?: boolean;
}

interface Step {
  readonly id: string;
  readonly title: string;
  readonly on: string;
  /** May return a note for the operator. */
  run(): Promise<string | undefined>;
}

/** `reached`: the nodes to lock. */
export async function certificatePass(
  run: CertificateRun,
  certificates: Managed,
  reached: readonly string[],
  held: Held,
  emit: (h: Happening) => void,
  stop: AbortSignal,
): Promise<PassEnd> {
  const pause = paused(run.target);
  if (pause !== undefined) return { changed: 0, refusals: [pause] };
  const locks = nodeLocks(run);
  try {
    const locked = new Set<string>(), refusals: Refusal[] = [];
    for (const node of reached.toSorted()) {
      const reply = await locks.on(node);
      if (reply.kind === "busy") {
        emit({ event: "yielded", holder: reply.holder });
        return { changed: 0, refusals: [], end: { outcome: "yielded" } };
      }
      if (reply.kind === "held") locked.add(node);
      else refusals.push(reply.refusal);
    }
    const pass = new Pass(run, certificates, locks, locked, held, emit, stop);
    const end = await pass.all();
    return { ...end, refusals: [...refusals, ...end.refusals] };
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error;
    return { changed: 0, refusals: [error.refusal] };
  } finally {
    await locks.close();
  }
}

class Pass {
  #changed = 0;
  #failure: string | undefined;
  #notRestarted: readonly Refusal[] = [];

  constructor(
    readonly run: CertificateRun,
    readonly certificates: Managed,
    readonly locks: Locks,
    readonly locked: ReadonlySet<string>,
    readonly held: Held,
    readonly emit: (h: Happening) => void,
    readonly stop: AbortSignal,
  ) {}

  async all(): Promise<PassEnd> {
    const { run, certificates } = this;
    const seen = await observe(run, certificates);
    const unclear = unclearCluster(run.target, seen, await run.outside.store.readMemory());
    if (unclear.length > 0) return { changed: 0, refusals: unclear };
    const inventories = inventoriesIn(run.target, seen).filter(({ node }) => this.locked.has(node.name));
    const found = situationOf(run, certificates, inventories);
    const s = run.certificates === undefined || run.certificates === "renew"
      ? found
      : await this.#allow(found, run.certificates, seen);
    const { nodes, refusals } = workOf(s);
    for (const work of nodes) {
      if (this.stop.aborted) {
        return {
          changed: this.#changed,
          refusals,
          end: { outcome: "unfinished", why: whyStopped(this.stop) },
        };
      }
      // After a failure, members whose files still work keep them.
      if (this.#failure === undefined || isUrgent(work)) await this.#install(s, work, seen);
    }
    const restartsDue = (!certificates.reloads || nodes.some(({ bundles }) => bundles.length > 0) ||
      inventories.some(({ restart }) => restart !== undefined)) && await this.#restartExpired();
    return {
      changed: this.#changed,
      refusals: [
        ...refusals,
        ...this.#notRestarted,
        ...run.certificates === "renew" ? this.#missed(s, seen) : [],
      ],
      failure: this.#failure,
      restartsDue,
    };
  }

  #missed({ inventories }: Situation, seen: Observation): readonly Refusal[] {
    const members = seen.state === "held"
      ? seen.members.map(memberText)
      : this.run.target.desired.map((n) => n.name);
    const missed = members.filter((name) => !inventories.some(({ node }) => node.name === name));
    return missed.length === 0 ? [] : [{
      rule: "node",
      evidence: `the certificates of ${missed.join(", ")} could not be read, and were not renewed`,
      unblock: "see `quorate hosts`, and run this command again",
    }];
  }

  /** Records the phase on every node before any file changes. One such mark is enough to resume. */
  async #allow<S extends Situation>(s: S, phase: Phase, seen: Observation): Promise<S> {
    const rotation = allow(s, phase, seen);
    for (const { node } of s.inventories) {
      await this.#on(node, sh`quorate_mark ${s.service} certificates-rotation ${rotationLine(rotation)}`);
    }
    return { ...s, inventories: s.inventories.map((one) => ({ ...one, rotation })) };
  }

  async #install(
    s: Situation & { readonly signer: Signer },
    work: NodeWork,
    seen: Observation,
  ): Promise<void> {
    const { node } = work.on, issued: Issued[] = [];
    const files = [...work.bundles.map(({ path }) => path), ...work.renewals.map(({ leaf }) => leaf.cert)];
    await this.#change(node.name, [
      ...work.renewals.map((renewal): Step => ({
        id: `sign-${renewal.leaf.use}:${node.name}`,
        title: `issue ${renewal.leaf.cert}: ${renewal.why}`,
        on: node.name,
        run: async () => {
          const one = await issueFor(s, work, renewal, seen, (command) => this.#on(node, command));
          issued.push(one);
          const caEnd = endOf([...s.signer.cas, ...one.chain.slice(1)]);
          return endOf(one.chain) < caEnd
            ? undefined
            : `it is valid only until its CA expires, ${timeText(caEnd)}`;
        },
      })),
      {
        id: `install:${node.name}`,
        title: `install ${files.join(", ")} on ${node.name}`,
        on: node.name,
        run: () => this.#on(node, sh`${this.#files} && ${installCommand(s, work, issued)}`),
      },
    ]);
  }

  /** Restarts members that run with expired files. Returns whether restarts remain for the rolling restart. */
  async #restartExpired(): Promise<boolean> {
    const { run, certificates } = this;
    const seen = await observe(run, certificates);
    const stale = inventoriesIn(run.target, seen).filter(({ node, running, restart }) =>
      this.locked.has(node.name) && running && restart !== undefined
    );
    const expired = stale.filter((one) => runsExpired(one, run.outside.clock.wall())).map(({ node }) => node);
    const { nodes, refusals } = expiredRestarts(expired, seen);
    this.#notRestarted = refusals;
    if (nodes.length === 0 || this.stop.aborted) return stale.length > 0;
    const names = nodes.map(({ name }) => name).join(",");
    await this.#change(names, [{
      id: "restart",
      title: `restart the service on ${names}: it runs with expired certificates`,
      on: names,
      run: async () => {
        const ends = await Promise.allSettled(nodes.map((node) =>
          // Exit code 75: it has started, and waits for its peers.
          this.#on(
            node,
            sh`${this.#files} && { (${certificates.restart(node)}) || [ $? = 75 ]; } && certs_loaded`,
          )
        ));
        for (const end of ends) if (end.status === "rejected") throw end.reason;
        return undefined;
      },
    }]);
    return true;
  }

  get #files(): Command {
    return withFiles(this.certificates, this.run.service.name, this.run.service.unit);
  }

  /** Runs steps with the same events as the engine's, so that terminal, journal and alerts show them. */
  async #change(subject: string, steps: readonly Step[]): Promise<void> {
    const { clock } = this.run.outside, { emit } = this;
    const began = clock.now();
    const names = steps.map(({ id, title }) => ({ id, title }));
    emit({ event: "changeStarted", case: CERTIFICATES, subject, steps: names });
    for (const [at, { id, title, on, run }] of steps.entries()) {
      const step = { id, title, index: at + 1, total: steps.length }, since = clock.now();
      emit({ event: "stepStarted", step, on });
      try {
        const output = await run();
        emit({ event: "stepDone", step, ms: clock.now() - since, ...output && { output } });
      } catch (error) {
        if (!(error instanceof CertificateError)) throw error;
        const failure = { on, what: error.message, next: error.unblock };
        this.#failure ??= `${error.message} (on ${on})`;
        return emit({ event: "stepFailed", step, ms: clock.now() - since, failure });
      }
    }
    this.#changed++;
    emit({ event: "changeDone", case: CERTIFICATES, subject, ms: clock.now() - began });
  }

  /** Runs a command in the session that holds the node's lock, and returns its output. */
  async #on({ name }: HostNode, command: Command): Promise<string> {
    const again = "the next run continues";
    const [lock, lease] = [await this.locks.on(name), await this.held.lease.holds()];
    if (lock.kind !== "held" || lease.kind !== "held" || !(await this.locks.alive()).has(name)) {
      throw new CertificateError(`this run has lost its lease, or its lock on ${name}`, again);
    }
    const text = script(renderCommand(command, () => "''"), this.run, name);
    const reply = await lock.session.run(text, { timeoutMs: STEP_MS });
    if (reply.kind !== "exited") {
      const what = reply.kind === "timedOut" ? "did not finish in time" : "lost its connection";
      throw new CertificateError(`the command on ${name} ${what}`, again);
    }
    if (reply.code === 0) return new TextDecoder().decode(reply.stdout).trim();
    throw new CertificateError(
      lastLines(reply.stderr).split("\n").slice(-3).join("; ") || `exit code ${reply.code}`,
      `correct that on ${name}, and run the command again`,
    );
  }
}
