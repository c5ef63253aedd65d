/**
 * Installs the certificates that are due, one node at a time. It needs neither a quorum nor the service's API, so it also works
 * when everything has expired. A majority of the members may be unknown then, so it locks every node that it can reach (S20).
 *
 * @module
 */
import { type Locks, nodeLocks } from "../engine/node_locks.ts";
import type { End, Held } from "../engine/run_lock.ts";
import { stabilize } from "../engine/stabilize.ts";
import { NOT_AFTER_MS } from "../engine/steps/command_step.ts";
import { lastLines, script, whyStopped } from "../engine/steps/step_context.ts";
import type { Happening } from "../model/event.ts";
import type { About } from "../model/fleet.ts";
import type { HostNode } from "../model/node.ts";
import { memberText, type Observation } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import { CERTIFICATES, withFiles } from "../playbook/certificates.ts";
import { type Command, sh } from "../playbook/dsl/command.ts";
import { configures, restarts } from "../playbook/dsl/effect.ts";
import { settled } from "../playbook/dsl/probe.ts";
import { renderCommand } from "../playbook/dsl/render.ts";
import { paused } from "../rules/s23_paused.ts";
import { unclearCluster } from "../rules/unclear_cluster.ts";
import { endOf, timeText } from "./certificate.ts";
import { CertificateError } from "./error.ts";
import { expiredRestarts } from "./expired_restart.ts";
import { installCommand, type Issued, issueFor } from "./installation.ts";
import { inventoriesIn, type Inventory, type Phase, rotationLine, runsExpired } from "./inventory.ts";
import { allow } from "./rotation.ts";
import { type CertificateRun, type Managed, observe, situationOf, viewWithFiles } from "./situation.ts";
import { isUrgent, type NodeWork, type Situation, workOf } from "./due_files.ts";
import { placedOn } from "../playbook/contract/placement.ts";

const STEP_MS = 120_000;
/** How long a restarted member is waited for, before the next one is judged. */
const REJOIN_MS = 60_000;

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
  readonly #deadlineAt: number;

  constructor(
    readonly run: CertificateRun,
    readonly certificates: Managed,
    readonly locks: Locks,
    readonly locked: ReadonlySet<string>,
    readonly held: Held,
    readonly emit: (h: Happening) => void,
    readonly stop: AbortSignal,
  ) {
    this.#deadlineAt = run.outside.clock.now() + run.target.policy.deadlineMs;
  }

  async all(): Promise<PassEnd> {
    const { run, certificates } = this;
    const seen = await observe(run, certificates);
    const unclear = await this.#unclear(seen);
    if (unclear.length > 0) return { changed: 0, refusals: unclear };
    const inventories = this.#inventories(seen);
    const found = situationOf(run, certificates, inventories, seen);
    const phase = run.request?.do === "certs" ? run.request.phase : undefined;
    const s = phase === undefined || phase === "renew" ? found : await this.#allow(found, phase, seen);
    const { nodes, refusals } = workOf(s);
    for (const work of nodes) {
      const why = this.#interruption;
      if (why !== undefined) return { changed: this.#changed, refusals, end: { outcome: "unfinished", why } };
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
        ...phase === "renew" ? this.#missed(s, seen) : [],
      ],
      failure: this.#failure,
      restartsDue,
    };
  }

  get #interruption(): string | undefined {
    if (this.stop.aborted) return whyStopped(this.stop);
    return this.run.outside.clock.now() > this.#deadlineAt ? "policy.deadline has passed" : undefined;
  }

  async #unclear(seen: Observation): Promise<readonly Refusal[]> {
    return unclearCluster(this.run.target, seen, await this.run.outside.store.readMemory());
  }

  #inventories(seen: Observation): readonly Inventory[] {
    return inventoriesIn(this.run, seen).filter(({ node }) => this.locked.has(node.name));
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
  async #allow(s: Situation, phase: Phase, seen: Observation): Promise<Situation> {
    const rotation = allow(s, phase, seen);
    for (const { node } of s.inventories) {
      await this.#on(node, sh`quorate_mark ${s.service} certificates-rotation ${rotationLine(rotation)}`);
    }
    return { ...s, inventories: s.inventories.map((one) => ({ ...one, rotation })) };
  }

  async #install(
    s: Situation,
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
          const one = await issueFor(
            s,
            work,
            renewal,
            seen,
            (command) => this.#on(node, command),
            () => this.run.outside.clock.wall(),
          );
          issued.push(one);
          const caEnd = endOf([...s.signer.cas, ...one.chain.slice(1)]);
          return endOf(one.chain) < caEnd
            ? undefined
            : `the new certificate is valid only until its CA expires on ${timeText(caEnd)}`;
        },
      })),
      {
        id: `install:${node.name}`,
        title: `install ${files.join(", ")} on ${node.name}`,
        on: node.name,
        run: () =>
          this.#on(node, sh`${this.#filesOn(node)} && ${installCommand(s, work, issued)}`, {
            step: "install",
            effect: configures(node, "unchanged"),
          }),
      },
    ]);
  }

  /** Restarts members that run with expired files. Returns whether restarts remain for the rolling restart. */
  async #restartExpired(): Promise<boolean> {
    const { run, certificates, emit, stop } = this, { clock } = run.outside;
    const view = viewWithFiles(run, certificates), restarted = new Set<string>();
    for (;;) {
      view.forget();
      const alive = await this.locks.alive(), seen = await view.observe();
      const inventories = this.#inventories(seen).filter(({ node }) => alive.has(node.name));
      const isDue = restarted.size > 0 ||
        inventories.some(({ running, restart }) => running && restart !== undefined);
      const unclear = await this.#unclear(seen);
      const { nodes, together, refusals } = expiredRestarts({
        ...run,
        certificates,
        seen,
        inventories,
        nowMs: clock.wall(),
      });
      this.#notRestarted = unclear.length > 0 ? unclear : refusals;
      if (
        nodes.length === 0 || unclear.length > 0 || this.#interruption !== undefined ||
        nodes.some(({ name }) => restarted.has(name))
      ) return isDue;
      // Members are restarted together only if a majority has valid files, and those nodes are locked.
      const lost = together ? undefined : this.locks.lost(run.target, seen, alive);
      if (lost !== undefined) {
        this.#notRestarted = [lost];
        return isDue;
      }
      if (!await this.#restart(nodes)) return true;
      const rejoined = () => {
        view.forget();
        const until = clock.now() + REJOIN_MS;
        return view.until(settled(nodes), () => clock.now() > until || stop.aborted);
      };
      if (together) {
        // While all members are starting, none answers, and the run would end with a refusal.
        await rejoined();
        return true;
      }
      nodes.forEach(({ name }) => restarted.add(name));
      if (!inventories.some((one) => runsExpired(one, clock.wall()) && !restarted.has(one.node.name))) {
        return true;
      }
      await rejoined();
      await stabilize(run, view, emit, stop, this.#deadlineAt);
    }
  }

  #restart(nodes: readonly HostNode[]): Promise<boolean> {
    const names = nodes.map(({ name }) => name).join(",");
    return this.#change(names, [{
      id: "restart",
      title: `restart the service on ${names}: it runs with expired certificates`,
      on: names,
      run: async () => {
        // A joint restart may interrupt the service. Without one of its hosts, it may no longer be needed.
        const alive = nodes.length > 1 ? await this.locks.alive() : undefined;
        const gone = nodes.find(({ name }) => alive?.has(name) === false);
        if (gone !== undefined) {
          throw new CertificateError(`this run has lost its lock on ${gone.name}`, "the next run continues");
        }
        const ends = await Promise.allSettled(nodes.map((node) =>
          this.#on(
            node,
            sh`${this.#filesOn(node)} && { ( ${
              (placedOn(this.run.service, node).certificates ?? this.certificates).restart(node)
            } ) || certs_still_starting; } && certs_loaded`,
            { step: "restart", effect: restarts(node, { elects: true }) },
          )
        ));
        for (const end of ends) if (end.status === "rejected") throw end.reason;
        return undefined;
      },
    }]);
  }

  #filesOn(node: HostNode): Command {
    const { certificates = this.certificates, name, unit } = placedOn(this.run.service, node);
    return withFiles(certificates, name, unit);
  }

  /** Runs steps with the same events as the engine's, so that terminal, journal and alerts show them. Returns whether all have succeeded. */
  async #change(subject: string, steps: readonly Step[]): Promise<boolean> {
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
        emit({ event: "stepFailed", step, ms: clock.now() - since, failure });
        return false;
      }
    }
    this.#changed++;
    emit({ event: "changeDone", case: CERTIFICATES, subject, ms: clock.now() - began });
    return true;
  }

  /** Runs a command in the session that holds the node's lock, and returns its output. */
  async #on({ name }: HostNode, command: Command, about?: About): Promise<string> {
    const again = "the next run continues";
    const [lock, lease] = [await this.locks.on(name), await this.held.lease.holds()];
    if (lock.kind !== "held" || lease.kind !== "held" || !(await this.locks.alive()).has(name)) {
      throw new CertificateError(`this run has lost its lease, or its lock on ${name}`, again);
    }
    const text = script(renderCommand(command, () => "''"), this.run, name);
    const reply = await lock.session.run(text, {
      timeoutMs: STEP_MS,
      notAfterMs: NOT_AFTER_MS,
      ...about && { about },
    });
    if (reply.kind !== "exited") {
      const what = reply.kind === "timedOut" ? "did not finish in time" : "lost its connection";
      throw new CertificateError(`the command on ${name} ${what}`, again);
    }
    if (reply.code === 0) return new TextDecoder().decode(reply.stdout).trim();
    throw new CertificateError(
      lastLines(reply.stderr).split("\n").slice(-3).join("; ") || `exit code ${reply.code}`,
      `fix the reported error on ${name}, and run the command again`,
    );
  }
}
