/**
 * Reboots hosts in turn, leaders last. Each host is in maintenance meanwhile, so no other manager takes a second vote away.
 * The boot ids of all hosts are stored first, and a host is only rebooted while it still has that id.
 *
 * @module
 */
import { lookAt } from "../engine/read_only_check.ts";
import { maybeRebooting } from "../engine/steps/reboot.ts";
import { exitCodeOf } from "../model/exit_codes.ts";
import { quote } from "../playbook/render.ts";
import { type Desk, type Host, nameIn, whyNot } from "./host.ts";
import type { Progress, ProgressFile } from "./reboot_progress.ts";

interface RebootRequest {
  readonly hosts: readonly Host[];
  /** Only the hosts on which an update asks for it. */
  readonly ifNeeded: boolean;
  readonly dryRun?: boolean;
  readonly by: string;
  readonly token: string;
  readonly nowMs: number;
  /** No operator waits: return as soon as a host is down, and keep the finished list, so that no host is rebooted twice a day. */
  readonly unattended?: {
    isAllowed(host: Host): boolean;
    /** Whether all services are healthy, and nothing else is due. */
    isCalm(): Promise<boolean>;
  };
}

/** An older interrupted reboot is not continued: the same command then means a new one. */
const CONTINUE_MS = 86_400_000;
/** Less than a day, so that the next window finds it over. */
const UNATTENDED_MS = 72_000_000;
const MARK_MARGIN_MS = 600_000;

/** Returns the exit code. */
export async function rebootHosts(desk: Desk, file: ProgressFile, request: RebootRequest): Promise<number> {
  const { unattended } = request, earlier = await file.read();
  const allowed = (hosts: readonly Host[]) => hosts.filter((host) => unattended?.isAllowed(host) ?? true);
  if (earlier?.current === undefined && allowed(request.hosts).length === 0) return 0;
  const continued = continuation(desk, earlier, request);
  if (continued === undefined && await unattended?.isCalm() === false) return 0;
  const begun = continued ?? await begin(desk, earlier?.token ?? request.token, request);
  if (typeof begun === "number" && unattended && continued === undefined) {
    // It is reported once a day.
    await file.write({
      token: request.token,
      request: keyOf(request),
      startedMs: request.nowMs,
      pending: {},
    });
    return exitCodeOf.failed;
  }
  if (typeof begun === "number") return begun;
  if (unattended && begun !== earlier) await file.write(begun);
  for (let progress: Progress = begun;;) {
    const { pending, current } = progress;
    const open = request.hosts.filter(({ node }) => node.name in pending);
    const left = await inOrder(
      desk,
      open.filter((h) => h.node.name === current || allowed([h]).length > 0),
      current,
    );
    const [host] = left, names = left.map(({ node }) => node.name).join(", ");
    if (host === undefined) break;
    if (request.dryRun) {
      desk.note(`would reboot, in this order: ${names}`);
      return 0;
    }
    const { name } = host.node, { [name]: before = "", ...rest } = pending;
    if (name !== current && await unattended?.isCalm() === false) return 0;
    await file.write({ ...progress, current: name });
    const code = await rebootOne(desk, host, before, progress.token, request);
    // A refused host is not in maintenance. Without an operator, a failure ends the reboots of that day.
    if (code === exitCodeOf.refused) await file.write({ ...progress, current: undefined });
    if (unattended && code === exitCodeOf.failed) {
      await file.write({ ...progress, pending: {}, current: undefined });
    }
    if (code !== 0) {
      desk.warn(
        `the rolling reboot stopped at ${name}; not finished: ${names}. Run the same command again to continue`,
      );
      return code;
    }
    await file.write(progress = { ...progress, pending: rest, current: undefined });
  }
  if (!unattended && !request.dryRun) await file.write(undefined);
  return 0;
}

const keyOf = ({ hosts, ifNeeded }: RebootRequest): string =>
  JSON.stringify([hosts.map(({ node }) => `${node.name}=${node.host}`).sort(), ifNeeded]);

/** The progress of the same request, or the exit code while another one is in the middle of a host. */
function continuation(
  desk: Desk,
  earlier: Progress | undefined,
  request: RebootRequest,
): Progress | number | undefined {
  const limitMs = request.unattended && earlier?.current === undefined ? UNATTENDED_MS : CONTINUE_MS;
  if (earlier === undefined || Math.abs(request.nowMs - earlier.startedMs) >= limitMs) return undefined;
  const since = new Date(earlier.startedMs).toISOString(), left = Object.keys(earlier.pending).join(", ");
  if (earlier.request === keyOf(request)) {
    desk.note(`continuing the rolling reboot that began at ${since}; remaining: ${left || "none"}`);
    return earlier;
  }
  if (earlier.current === undefined) return undefined;
  desk.warn(
    `the rolling reboot that began at ${since} stopped at ${earlier.current}; not finished: ${left}. To finish that reboot, run its original command again, ` +
      "or delete reboot.json in the state directory to abandon the reboot",
  );
  return exitCodeOf.refused;
}

/** `token` is that of earlier requests, so that a host which one of them has left in maintenance can be finished. */
async function begin(desk: Desk, token: string, request: RebootRequest): Promise<Progress | number> {
  const { hosts, ifNeeded, unattended, nowMs } = request;
  const script = `${
    ifNeeded ? "host_needs_reboot || exit 0; " : ""
  }host_boot_id || exit; ! host_has_osds || echo osds`;
  const replies = await Promise.all(
    hosts.map(async (host) => [host.node.name, await host.ask(script)] as const),
  );
  const pending: Record<string, string> = {}, withOsds: string[] = [];
  for (const [name, reply] of replies) {
    if (reply.kind !== "exited" || reply.code !== 0) {
      const advice = unattended ? "" : ". To skip that host, name the other hosts in the command";
      desk.warn(`nothing was rebooted, because ${name} cannot be asked: ${whyNot(reply)}${advice}`);
      return exitCodeOf.refused;
    }
    const [id, osds] = new TextDecoder().decode(reply.stdout).trim().split("\n");
    if (id) pending[name] = id;
    if (osds) withOsds.push(name);
  }
  const { length } = Object.keys(pending);
  if (withOsds.length > 0 && (length > 1 || unattended)) {
    desk.warn(
      `nothing was rebooted: there are Ceph OSDs on ${
        withOsds.join(", ")
      }, and Quorate only protects the monitors. ` +
        "Reboot these hosts one at a time, by naming one host in each command. Before each reboot, check `ceph osd ok-to-stop`",
    );
    return exitCodeOf.refused;
  }
  if (length === 0) desk.note("no host needs a reboot");
  return { token, request: keyOf(request), startedMs: nowMs, pending };
}

/** The host that was begun comes first, and hosts that lead more services come later. */
async function inOrder(
  desk: Desk,
  hosts: readonly Host[],
  current: string | undefined,
): Promise<readonly Host[]> {
  if (hosts.length < 2) return hosts;
  const looks = await Promise.all(desk.runs().map(async (run) => ({ run, ...await lookAt(run) })));
  const rank = ({ node }: Host): number =>
    node.name === current
      ? -1
      : looks.filter(({ run, seen }) =>
        seen.members.some((m) => m.leader && m.node !== undefined && m.node === nameIn(run, node))
      ).length;
  return hosts.toSorted((a, b) => rank(a) - rank(b));
}

async function rebootOne(
  desk: Desk,
  host: Host,
  before: string,
  token: string,
  { by, unattended }: RebootRequest,
): Promise<number> {
  const { name } = host.node;
  const notBack = (): number => {
    if (desk.stop.aborted || unattended) return exitCodeOf.unfinished;
    desk.warn(`${name} has not come back within policy.joinTimeout; check its console`);
    return exitCodeOf.failed;
  };
  const waitMs = unattended ? 0 : host.patienceMs;
  const now = await host.untilBack(undefined, waitMs);
  if (now === undefined) return notBack();
  if (now === before) {
    if (unattended?.isAllowed(host) === false) return await host.resume(token) || exitCodeOf.refused;
    const code = await host.maintain({ token, by, why: "reboot", forMs: host.patienceMs + MARK_MARGIN_MS });
    if (code !== 0) return code;
    if (desk.stop.aborted) return exitCodeOf.unfinished;
    desk.note(`${name}: rebooting`);
    const reply = await host.ask(`host_reboot ${quote(before)}`);
    if (!maybeRebooting(reply)) {
      desk.warn(`${name} does not reboot: ${whyNot(reply)}`);
      await host.resume(token);
      return exitCodeOf.failed;
    }
    if (await host.untilBack(before, waitMs) === undefined) return notBack();
  }
  const code = await host.resume(token);
  if (code === 0) desk.note(`${name}: rebooted, and its members are healthy`);
  return code;
}
