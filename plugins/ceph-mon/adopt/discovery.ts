/**
 * Reads the monitor on one host from the answers of probe.sh.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  type Asked,
  type Asks,
  findProcess,
  type FoundHost,
  linesOf,
  obstacleOn,
  type Problem,
  processesOf,
  quote,
  type SetupProblem,
  type Unitless,
  type Wishes,
} from "quorate";
import { answersIn, type MonitorStatus, readStatus } from "../check/mon_status.ts";
import { loopbackProblem } from "../check/probing.ts";
import { placeOf } from "../options.ts";
import { MONITOR_NAME } from "../options_spec.ts";
import { isLoginRefused, keyCommand } from "../settings/cephx.ts";

/** The exit status after SIGALRM, which ends the wait for a monitor that hangs. */
const TIMED_OUT = 142;
const UNIT = /^ceph-mon@(.+)\.service$/;
const NAME_PATTERN = new RegExp(MONITOR_NAME);
const isUnit = (unit: string): boolean => NAME_PATTERN.test(UNIT.exec(unit)?.[1] ?? "");

export function nameInUnit({ name, asks = {} }: FoundHost, adoptOptions: Wishes): string | undefined {
  const found = findProcess(name, asks, { called: "Ceph monitor", isUnit }, adoptOptions);
  return "kind" in found ? undefined : UNIT.exec(found.unit)?.[1];
}

/**
 * Finds a monitor that runs outside any unit. The unit that Quorate suggests adds `-f`, without which the
 * monitor would detach.
 */
export function unitlessOn({ name: host, asks = {} }: FoundHost): readonly Unitless[] {
  const [only, ...others] = processesOf(asks).filter(({ where }) => where === "host");
  const unit = asks[`unit-for.${only?.pid}`]?.out;
  if (only === undefined || others.length > 0 || !unit || !isUnit(unit)) return [];
  return [{
    host,
    asks,
    pid: only.pid,
    unit,
    forUnit: (args) => ["-f", ...args.filter((word) => word !== "-f")],
  }];
}

/** Returns the monitor that runs on a host, or the reason why it cannot be adopted. */
export function monitorAt(
  host: FoundHost,
  adoptOptions: Wishes,
): Pick<MonitorStatus, "name" | "members"> | SetupProblem {
  const asks = host.asks ?? {};
  const problemOnHost = obstacleOn(host.name);
  const managerProblem = otherManager(host);
  if (managerProblem !== undefined) return managerProblem;
  const monitor = unitlessOn(host)[0] ??
    findProcess(host.name, asks, { called: "Ceph monitor", isUnit }, adoptOptions);
  if ("kind" in monitor) return monitor;
  if (asks.ceph?.code !== 0) {
    return problemOnHost(
      "there is no `ceph` program",
      advise(
        { install: "ceph-common there" },
        ":",
        { note: "Quorate needs that package to query the cluster" },
      ),
    );
  }
  const name = UNIT.exec(monitor.unit)?.[1] ?? "";
  const status = readStatus(answersIn(asks)[0]);
  const obstacle = unreachableMonitor(host, monitor, name, status) ??
    obstacleToRepair(host, monitor, name, status);
  if (obstacle !== undefined) return obstacle;
  const isStopped = asks[`elsewhere.${monitor.pid}`] !== undefined;
  if (isStopped || asks.status?.code === TIMED_OUT) return { name, members: [] };
  const error = asks.status?.err.trim().split("\n").at(-1) ?? "it was not asked";
  return status ?? {
    effect: { does: "restarts" },
    ...problemOnHost(
      `its admin socket gave an incomplete answer: ${error}`,
      advise(
        { check: "that /run/ceph exists and that perl is installed" },
        { if: "the socket was deleted", note: "a restart of the monitor creates it again" },
      ),
    ),
  };
}

function otherManager({ name: host, asks = {} }: FoundHost): SetupProblem | undefined {
  const problemOnHost = obstacleOn(host);
  const processes = processesOf(asks);
  if (processes.some((p) => linesOf(asks[`started.${p.pid}`]?.out).includes("rook"))) {
    return problemOnHost(
      "Rook runs this monitor, and starts it again whenever somebody stops it",
      advise({ use: "Rook to manage this cluster's monitors" }),
    );
  }
  if (asks.cephadm?.code === 0 && !processes.some((p) => UNIT.test(p.unit))) {
    return problemOnHost(
      "cephadm runs this monitor, and redeploys the monitor whenever it is missing",
      advise({ to: "change this cluster's monitors", use: "`ceph orch apply mon` with the full placement" }),
    );
  }
  return undefined;
}

/** Returns a problem if the other monitors or Quorate cannot connect to this monitor. */
function unreachableMonitor(
  { name: host, asks = {} }: FoundHost,
  monitor: Pick<Unitless, "pid" | "unit">,
  name: string,
  status: MonitorStatus | undefined,
): SetupProblem | undefined {
  const problemOnHost = obstacleOn(host);
  const obstacles = [
    loopbackProblem(asks, status ?? readStatus(answersIn(asks, "other-status")[0])),
    otherClusterName(asks[`started.${monitor.pid}`]) ?? otherSocket(asks, name),
  ].filter((found) => found !== undefined);
  if (obstacles.length > 0) {
    return {
      comesFirst: true,
      effect: obstacles.find(({ effect }) => effect)?.effect,
      ...problemOnHost(
        obstacles.map(({ evidence }) => evidence).join(". Also, "),
        advise(...obstacles.map(({ unblock }) => unblock)),
      ),
    };
  }
  return undefined;
}

function obstacleToRepair(
  { name: host, asks = {} }: FoundHost,
  monitor: Pick<Unitless, "pid" | "unit">,
  name: string,
  status: MonitorStatus | undefined,
): SetupProblem | undefined {
  const problemOnHost = obstacleOn(host);
  const { dataDir } = placeOf(name);
  const [actualDataDir, state] = linesOf((asks[`elsewhere.${monitor.pid}`] ?? asks.elsewhere)?.out);
  // The usual directory may then have the only store, which a link must not replace.
  if (state === "missing") {
    return problemOnHost(
      `mon_data is ${actualDataDir}, which is missing`,
      advise({ mount: "its disk" }, "or", { correct: "mon_data" }),
    );
  }
  if (actualDataDir !== undefined) {
    return problemOnHost(
      `the monitor's data is in ${actualDataDir}, but Quorate expects it in ${dataDir}`,
      advise(
        {
          if: `${dataDir} exists, and holds no store that you need`,
          procedure: ["move-file-aside", "for it"],
        },
        { once: "that path is free", shell: `ln -sT ${quote(actualDataDir)} ${dataDir}`, on: "that host" },
        ".",
        { note: "the monitor needs no restart" },
      ),
    );
  }
  const missingPrograms = linesOf(asks.lacks?.out);
  if (missingPrograms.length > 0) {
    return problemOnHost(
      `a repair needs ${missingPrograms.join(", ")}, which the host does not have`,
      advise({ install: "ceph-base, ceph-common, tar and gzip there" }),
    );
  }
  if (isLoginRefused(asks.login)) {
    // A monitor reads its keyring only when it starts. If it has found the other monitors, its key in memory is valid.
    return {
      comesFirst: true,
      ...problemOnHost(
        `the key in ${dataDir}/keyring is missing or not valid, and a repair needs that key`,
        advise(
          { write: ["the current key", "that file"], with: keyCommand(dataDir) },
          status?.state === "probing"
            ? {
              restart: "the monitor, which is outside the quorum,",
              with: `\`systemctl restart ${monitor.unit}\``,
            }
            : { note: "the monitor needs no restart" },
        ),
      ),
    };
  }
  return undefined;
}

/** Rejects a custom cluster name, because that name is part of every path that the monitor uses. */
function otherClusterName(
  started: Asked | undefined,
): Problem & { readonly unblock: AdviceText } | undefined {
  const [, name = "ceph"] = /^--cluster[=\n](.+)/m.exec(started?.out ?? "") ?? [];
  return name === "ceph" ? undefined : {
    evidence: `the cluster has the name ${name}, but Quorate supports only the default name, ceph`,
    unblock: advise(
      { use: "another tool for these monitors" },
      "or",
      { give: ["the cluster", "the name ceph"] },
      { note: "all other names are deprecated in Ceph" },
    ),
  };
}

function otherSocket(asks: Asks, id: string): Problem & { readonly unblock: AdviceText } | undefined {
  const [path] = linesOf(asks.socket?.out);
  return asks["other-status"]?.code !== 0 ? undefined : {
    evidence: `the monitor's admin socket is ${path}, but Quorate expects /run/ceph/ceph-mon.${id}.asok`,
    unblock: advise({ removeSetting: "admin_socket or run_dir of the monitors", which: "needs a restart" }),
    effect: { does: "restarts" },
  };
}
