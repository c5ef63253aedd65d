/**
 * One host and the services on it: takes it out of service, brings it back, and waits for its reboot.
 *
 * @module
 */
import type { Requester } from "../requester.ts";
import { checkReadOnly } from "../../engine/decision/read_only_check.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import { shellFor } from "../../node/shell.ts";
import { lastLines } from "../../engine/steps/step_context.ts";
import { approvedBy, approving } from "../../model/policy/allowed_work.ts";
import { exitCodeOf, worstExit } from "../../model/problems/exit_codes.ts";
import type { Reply } from "../../model/io/fleet.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn } from "../../model/facts/observation.ts";
import type { HostWork, Request } from "../../model/runs/request.ts";
import shell from "./host.sh" with { type: "text" };

export type Maintain = Omit<Request<"maintain">, "do" | "node">;

const POLL_MS = 1_000;
const ASK_MS = 150_000;
/** For this long after a boot, a member may still lack an address, a mount or a name that it needs. */
const BOOTING_S = 600;
/** Soon after a boot, a failed start is retried for this long. With the usual back-off, that is four times. */
const AFTER_BOOT_MS = 90_000;
const RETRY_MS = 5_000;

/** The name of this host in one service's config. Configs in a folder may have different names for the same host. */
export const nameIn = (
  { target: { nodes } }: ServiceRun,
  { name, host, address }: HostNode,
): string | undefined =>
  (nodes.find((n) => n.name === name && n.host === host) ??
    nodes.find((n) => n.host === host && n.address === address))?.name;

/** The run that checks a request without carrying it out. It gets the same approval as the run that will carry it out. */
export const withRequest = <R extends ServiceRun, Q extends Request>(
  run: R,
  request: Q,
): R & { readonly request: Q } => ({
  ...run,
  request,
  target: { ...run.target, policy: approving(run.target.policy, approvedBy(request)) },
});

/** The distinct hosts among these nodes, even if the configs have different names for one host. */
export const hostsOf = <R extends ServiceRun>(
  requester: Requester<R>,
  nodes: readonly HostNode[],
): readonly MaintainedHost<R>[] =>
  nodes.filter((node, at) =>
    requester.runs().every((run) => {
      const name = nameIn(run, node);
      return name === undefined || nodes.slice(0, at).every((earlier) => nameIn(run, earlier) !== name);
    })
  ).map((node) => new MaintainedHost(requester, node));

export class MaintainedHost<R extends ServiceRun = ServiceRun> {
  constructor(readonly requester: Requester<R>, readonly node: HostNode) {}

  /**
   * The services that may have a member on this host. Every manager uses the same order, so that one of two
   * simultaneous requests succeeds.
   */
  services(): readonly { readonly run: R; readonly node: string }[] {
    return this.requester.runs().flatMap((run) => {
      const node = nameIn(run, this.node);
      return node === undefined ? [] : [{ run, node }];
    }).sort((a, b) => a.run.service.name < b.run.service.name ? -1 : 1);
  }

  /** How long a member's start may take on this host. */
  get patienceMs(): number {
    return Math.max(...this.services().map(({ run }) => run.target.policy.joinTimeoutMs));
  }

  /**
   * One run for each service, which takes its member on this host out of service. The last run also includes the work
   * on the host.
   */
  maintenanceRuns(
    { work, ...request }: Maintain,
  ): readonly (R & { readonly request: Request<"maintain"> })[] {
    return this.services().map(({ run, node }, at, all) =>
      withRequest<R, Request<"maintain">>(run, {
        do: "maintain",
        node,
        ...request,
        work: at === all.length - 1 ? work : undefined,
      })
    );
  }

  /** Stops and marks the members of all services, or of none. Returns the exit code. */
  async maintain(request: Maintain): Promise<number> {
    const judged = await Promise.all(
      this.maintenanceRuns(request).map(async (run) => {
        const { verdict, seen } = await checkReadOnly(run);
        const { node } = run.request;
        const isPermitted = verdict.kind === "change" || verdict.kind === "steady";
        return { run, node, isPermitted, wasMarked: seen.nodes[node]?.hold !== undefined };
      }),
    );
    const stopped: typeof judged = [];
    // Begin with any service that will refuse, so that no member is stopped needlessly.
    for (const one of judged.toSorted((a, b) => Number(a.isPermitted) - Number(b.isPermitted))) {
      const code = await this.requester.perform(one.run.service.name, one.run.request);
      if (code === 0) {
        if (!one.wasMarked) stopped.push(one);
        continue;
      }
      for (const { run, node } of this.requester.stop.aborted ? [] : stopped) {
        this.requester.warn(
          `${one.run.service.name} cannot do without ${node}, so ${run.service.name} is started again on that node`,
        );
        await this.requester.perform(run.service.name, { do: "resume", node, token: request.token });
      }
      return code;
    }
    return 0;
  }

  /**
   * Ends the maintenance, and waits until the members are healthy. A failure of one service does not stop the others. With
   * `token`, it refuses to end the maintenance of another request. Soon after a boot, it tries again for `retryMs`.
   */
  async resume(token?: string, retryMs = AFTER_BOOT_MS): Promise<number> {
    const clock = this.services()[0]?.run.outside.clock;
    if (clock === undefined) return 0;
    const until = clock.now() + retryMs;
    const { stop } = this.requester;
    for (let isFirst = true;; isFirst = false) {
      const codes: number[] = [];
      for (const { run, node } of this.services()) {
        codes.push(await this.requester.perform(run.service.name, { do: "resume", node, token }));
      }
      const down = (await this.#states()).find(({ member, isHeld }) =>
        member && member.health !== "healthy" && !isHeld
      );
      const code = worstExit(codes);
      if (down === undefined && code === 0) return 0;
      // Retry unless it was a plain refusal, because a member may come up right after its start has failed.
      const mayBeTemporary = down !== undefined || code !== exitCodeOf.refused;
      const hasTime = clock.now() < until && !stop.aborted;
      const triesAgain = mayBeTemporary && hasTime && (!isFirst || await this.#isBooting());
      if (!triesAgain) {
        if (down) {
          this.requester.warn(
            `${down.service} is not healthy on ${down.node}; see \`quorate status ${down.service}\``,
          );
        }
        return code || exitCodeOf.unfinished;
      }
      if (isFirst) {
        this.requester.note(
          `${this.node.name}: the host has just booted, so Quorate keeps trying for up to ${
            retryMs / 1000
          } s`,
        );
      }
      await clock.sleep(RETRY_MS, stop);
    }
  }

  /** Whether this host is unused: every service has its quorum, and has neither a member nor a maintenance here. */
  async isUnused(): Promise<boolean> {
    return (await this.#states()).every(({ hasQuorum, member, isHeld }) => hasQuorum && !member && !isHeld);
  }

  /** The state of each service on this host. `isHeld`: the node is in maintenance. */
  #states() {
    return Promise.all(
      this.services().map(async ({ run, node }) => {
        const { seen } = await checkReadOnly(run);
        const isHeld = seen.nodes[node]?.hold !== undefined;
        return {
          service: run.service.name,
          node,
          hasQuorum: seen.state === "held",
          member: memberOn(seen, node),
          isHeld,
        };
      }),
    );
  }

  async #isBooting(): Promise<boolean> {
    return typeof await this.ask(`[ "$(host_uptime)" -lt ${BOOTING_S} ]`) !== "string";
  }

  /** Reboots the host in maintenance, or runs a command on it. Returns the host's answer, or undefined if nothing was sent. */
  async work(work: HostWork): Promise<Reply | undefined> {
    for (const [at, { run, node }] of this.services().entries()) {
      const isLast = at === this.services().length - 1;
      const { outcome, reply } = await this.requester.onHost(run.service.name, node, work, isLast);
      if (isLast || exitCodeOf[outcome] !== 0) return reply;
    }
    return undefined;
  }

  /** Runs a script that only reads, and may call the functions of host.sh. Returns its lines, or why it has failed. */
  async ask(script: string): Promise<readonly string[] | string> {
    const [first] = this.services();
    if (first === undefined) throw new TypeError(`Cannot reach ${this.node.name}: no config has it`);
    const text = `${
      shellFor("quorate_boot_id quorate_has_osds quorate_pids_with_word", "")
    }${shell}\n${script}\n`;
    const reply = await first.run.outside.fleet.run(first.node, text, { timeoutMs: ASK_MS });
    if (reply.kind !== "exited" || reply.code !== 0) return whyNot(reply);
    return new TextDecoder().decode(reply.stdout).trim().split("\n");
  }

  /** The host's boot id, or the reason why it could not be read. */
  async boot(): Promise<{ readonly id: string; readonly isStopping: boolean } | string> {
    const lines = await this.ask("quorate_boot_id || exit; ! host_is_stopping || echo stopping");
    return typeof lines === "string" ? lines : { id: lines[0] ?? "", isStopping: lines.length > 1 };
  }

  /**
   * Waits until the host answers and is not about to shut down; with `before`, until it also has another boot id. Returns that
   * id, or undefined after `waitMs` or a signal.
   */
  async untilBack(before?: string, waitMs = this.patienceMs): Promise<string | undefined> {
    const clock = this.services()[0]?.run.outside.clock;
    if (clock === undefined) return undefined;
    const until = clock.now() + waitMs;
    for (let isFirst = true; !this.requester.stop.aborted; isFirst = false) {
      const boot = await this.boot();
      if (typeof boot !== "string" && !boot.isStopping && boot.id !== before) return boot.id;
      if (clock.now() >= until) break;
      if (isFirst) this.requester.note(`${this.node.name}: waiting until the host is back`);
      await clock.sleep(POLL_MS, this.requester.stop);
    }
    return undefined;
  }
}

/** Why a script did not succeed. */
export function whyNot(reply: Reply): string {
  switch (reply.kind) {
    case "exited":
      return lastLines(reply.stderr) || `exit code ${reply.code}`;
    case "timedOut":
      return "it did not answer in time";
    case "lost":
      return reply.detail;
    case "unreachable":
      return reply.trouble.detail;
  }
}
