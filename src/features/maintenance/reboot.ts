/**
 * Reboots hosts in turn, leaders last. Each host is in maintenance meanwhile, so no other manager stops a second voter.
 * The boot ids of all hosts are stored first, and a host is only rebooted while it still has that id.
 *
 * @module
 */
import { checkReadOnly } from "../../engine/decision/read_only_check.ts";
import { maybeRebooting } from "../../engine/steps/reboot.ts";
import { exitCodeOf } from "../../model/problems/exit_codes.ts";
import type { Tri } from "../../model/facts/tri.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import { type Maintain, type MaintainedHost, nameIn, whyNot } from "./host.ts";
import type { Requester } from "../requester.ts";
import type { ProgressFile, RebootProgress } from "./reboot_progress.ts";
import { askUnprotected, rebootAdvice, type Unprotected, unprotectedIn } from "./unprotected.ts";

interface RebootRequest {
  readonly hosts: readonly MaintainedHost[];
  /** The operator has named the hosts, so none of them may be skipped. */
  readonly areNamed: boolean;
  /** Reboot only the hosts on which an update requires it. */
  readonly ifNeeded: boolean;
  /** For a dry run: shows the plan for the first host, and returns the exit code. */
  readonly show?: ((host: MaintainedHost, request: Maintain) => Promise<number>) | undefined;
  readonly by: string;
  readonly token: string;
  readonly nowMs: number;
}

/** An interrupted reboot is continued for this long. After that, the same command starts a new one. */
export const CONTINUE_MS = 86_400_000;
const MARK_MARGIN_MS = 600_000;

/** Reboots the hosts one at a time, and returns the exit code. */
export async function rebootHosts(
  requester: Requester,
  file: ProgressFile,
  request: RebootRequest,
): Promise<number> {
  const earlier = await file.read();
  const initial = await continuation(requester, earlier, request) ??
    await begin(requester, earlier?.token ?? request.token, request);
  if (typeof initial === "number") return initial;
  for (let progress: RebootProgress = initial;;) {
    const { pending, current, token } = progress;
    const remaining = await inOrder(
      requester,
      request.hosts.filter(({ node }) => node.name in pending),
      current,
    );
    const [host] = remaining;
    const names = remaining.map(({ node }) => node.name).join(", ");
    if (host === undefined) break;
    const { name } = host.node;
    const { [name]: before = "", ...rest } = pending;
    if (request.show !== undefined) {
      requester.note(`would reboot, in this order: ${names}`);
      return await request.show(host, maintenanceFor(host, before, { token, by: request.by }));
    }
    await file.write({ ...progress, current: name });
    const boot = await host.boot();
    const code = typeof boot === "string" && await isSkipped(host, boot, request)
      ? 0
      : await rebootOne(host, before, { token, by: request.by, waits: true, forUpdate: request.ifNeeded });
    // After a refusal the host is not in maintenance, so it is no longer the current host.
    if (code === exitCodeOf.refused) await file.write({ ...progress, current: undefined });
    if (code !== 0) {
      requester.warn(
        `the rolling reboot stopped at ${name}; not finished: ${names}. Run the same command again to continue`,
      );
      return code;
    }
    progress = { ...progress, pending: rest, current: undefined };
    await file.write(progress);
  }
  if (request.show === undefined) await file.write(undefined);
  return 0;
}

export const keyOf = ({ hosts, ifNeeded }: Pick<RebootRequest, "hosts" | "ifNeeded">): string =>
  JSON.stringify([hosts.map(({ node }) => `${node.name}=${node.host}`).sort(), ifNeeded]);

/** Whether to skip an unreachable host. A host without a member, such as a dead spare, must not block the others. */
async function isSkipped(host: MaintainedHost, why: string, { areNamed }: RebootRequest): Promise<boolean> {
  if (areNamed || !await host.isUnused()) return false;
  host.requester.warn(`${host.node.name} is skipped, because it has no member and cannot be asked: ${why}`);
  return true;
}

/**
 * Returns the earlier progress if it belongs to the same request, an exit code if another request still has a host in
 * maintenance, and undefined if a new reboot can begin.
 */
async function continuation(
  requester: Requester,
  earlier: RebootProgress | undefined,
  request: RebootRequest,
): Promise<RebootProgress | number | undefined> {
  if (earlier === undefined || Math.abs(request.nowMs - earlier.startedMs) >= CONTINUE_MS) return undefined;
  const since = new Date(earlier.startedMs).toISOString();
  const remaining = Object.keys(earlier.pending).join(", ");
  if (earlier.request === keyOf(request)) {
    requester.note(`continuing the rolling reboot that began at ${since}; remaining: ${remaining || "none"}`);
    return earlier;
  }
  if (earlier.current === undefined) return undefined;
  const checks = await Promise.all(requester.runs().map(checkReadOnly));
  const facts = checks.flatMap(({ seen }) => Object.values(seen.nodes));
  if (facts.every(({ hold }) => hold?.token !== earlier.token)) return undefined;
  requester.warn(
    `the rolling reboot that began at ${since} stopped at ${earlier.current}; not finished: ${remaining}. To finish that reboot, run its original command again. ` +
      `To abandon it, run \`quorate maintain ${earlier.current} --done\``,
  );
  return exitCodeOf.refused;
}

/** The boot id of a host, and whether it needs a reboot. */
interface Answer {
  readonly boot: string;
  readonly needs: Tri;
  readonly unprotected: Unprotected | undefined;
}

/**
 * Queries a host, and returns its answer or the reason why there is none. Without `ifNeeded`, every host needs a
 * reboot.
 */
export async function answerOf(host: MaintainedHost, ifNeeded: boolean): Promise<Answer | string> {
  const units = host.services().map(({ run, node: name }) =>
    placedOn(run.service, { ...host.node, name }).unit
  );
  const lines = await host.ask(
    `quorate_boot_id && ${ifNeeded ? "host_needs_reboot" : "echo yes"} || exit; ${askUnprotected(units)}`,
  );
  if (typeof lines === "string") return lines;
  const [boot = "", needs, found] = lines;
  return {
    boot,
    needs: needs === "yes" || needs === "no" ? needs : "unknown",
    unprotected: unprotectedIn(found),
  };
}

export const unknownRebootText = (names: readonly string[]): string =>
  `it is unknown whether a reboot is needed on ${
    names.join(", ")
  }: there is no kernel in /boot, and no needs-restarting. ` +
  "Let your update job create /run/reboot-required";

/**
 * Queries the hosts, and returns the initial progress or an exit code. `token` is reused from earlier requests, so that
 * this one can finish a host which they left in maintenance.
 */
async function begin(
  requester: Requester,
  token: string,
  request: RebootRequest,
): Promise<RebootProgress | number> {
  const { hosts, ifNeeded, nowMs } = request;
  const answers = await Promise.all(
    hosts.map(async (host) => [host, await answerOf(host, ifNeeded)] as const),
  );
  const pending: Record<string, string> = {};
  const unsure: string[] = [];
  const unprotected = new Map<Unprotected, readonly string[]>();
  for (const [host, answer] of answers) {
    const { name } = host.node;
    if (typeof answer === "string") {
      if (await isSkipped(host, answer, request)) continue;
      requester.warn(
        `nothing was rebooted, because ${name} cannot be asked: ${answer}. To skip that host, name the other hosts in the command`,
      );
      return exitCodeOf.refused;
    }
    if (answer.needs === "unknown") unsure.push(name);
    if (answer.needs !== "yes") continue;
    pending[name] = answer.boot;
    const kind = answer.unprotected;
    if (kind !== undefined) unprotected.set(kind, [...unprotected.get(kind) ?? [], name]);
  }
  const { length: pendingCount } = Object.keys(pending);
  if (unprotected.size > 0 && pendingCount > 1) {
    for (const [kind, names] of unprotected) {
      requester.warn(
        `nothing was rebooted: there are ${kind.name} on ${names.join(", ")}, ` +
          `and Quorate only protects ${kind.protects}; ${rebootAdvice(kind)}`,
      );
    }
    return exitCodeOf.refused;
  }
  if (unsure.length > 0) requester.warn(unknownRebootText(unsure));
  else if (pendingCount === 0) requester.note("no host needs a reboot");
  return { token, request: keyOf(request), startedMs: nowMs, pending };
}

/** Sorts the hosts: `current` first, and the others by the number of services that they lead. */
export async function inOrder(
  requester: Requester,
  hosts: readonly MaintainedHost[],
  current: string | undefined,
): Promise<readonly MaintainedHost[]> {
  if (hosts.length < 2) return hosts;
  const checks = await Promise.all(
    requester.runs().map(async (run) => ({ run, ...await checkReadOnly(run) })),
  );
  const rank = ({ node }: MaintainedHost): number =>
    node.name === current
      ? -1
      : checks.filter(({ run, seen }) =>
        seen.members.some((m) => m.leader && m.node !== undefined && m.node === nameIn(run, node))
      ).length;
  return hosts.toSorted((a, b) => rank(a) - rank(b));
}

const maintenanceFor = (
  host: MaintainedHost,
  boot: string,
  by: Pick<Maintain, "token" | "by">,
): Maintain => ({
  ...by,
  why: "reboot",
  forMs: host.patienceMs + MARK_MARGIN_MS,
  work: { do: "rebootHost", boot },
});

/**
 * Reboots the host if it still has the boot id `before`, and ends its maintenance. Returns the exit code. If `waits` is
 * false, it returns "unfinished" while the host or one of its members is down.
 */
export async function rebootOne(
  host: MaintainedHost,
  before: string,
  { token, by, unattended, waits, forUpdate }: Pick<Maintain, "token" | "by" | "unattended"> & {
    readonly waits: boolean;
    readonly forUpdate: boolean;
  },
): Promise<number> {
  const { requester, node: { name } } = host;
  const codeWhileDown = (): number => {
    if (requester.stop.aborted || !waits) return exitCodeOf.unfinished;
    requester.warn(`${name} has not come back within policy.joinTimeout; check its console`);
    return exitCodeOf.failed;
  };
  const waitMs = waits ? host.patienceMs : 0;
  const currentBoot = await host.untilBack(undefined, waitMs);
  if (currentBoot === undefined) return codeWhileDown();
  if (currentBoot === before) {
    const maintenance = maintenanceFor(host, before, { token, by });
    const code = await host.maintain({ ...maintenance, ...unattended && { unattended } });
    if (code !== 0) return code;
    if (requester.stop.aborted) return exitCodeOf.unfinished;
    requester.note(`${name}: rebooting`);
    const reply = await host.work({ do: "rebootHost", boot: before, forUpdate });
    if (reply === undefined || !maybeRebooting(reply)) {
      requester.warn(
        `${name} does not reboot: ${reply === undefined ? "the command was not sent" : whyNot(reply)}`,
      );
      await host.resume(token, 0);
      return exitCodeOf.failed;
    }
    if (await host.untilBack(before, waitMs) === undefined) return codeWhileDown();
  }
  if (!waits) return await host.resume(token, 0) === 0 ? 0 : exitCodeOf.unfinished;
  const code = await host.resume(token);
  if (code === 0) requester.note(`${name}: rebooted, and its members are healthy`);
  return code;
}
