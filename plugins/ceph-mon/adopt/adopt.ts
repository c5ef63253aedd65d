/**
 * Derives the config that manages existing monitors without changing them. Containers of cephadm and Rook are not adopted:
 * these tools restart a monitor that is stopped.
 *
 * @module
 */
import {
  type Adopt,
  adoptWith,
  type Asked,
  type Asks,
  type Discovered,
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
  withoutOwnUnit,
} from "quorate";
import text from "./probe.sh" with { type: "text" };
import check from "../check/check.sh" with { type: "text" };
import { isLoginRefused, keyCommand } from "../settings/cephx.ts";
import { hostOf, placeOf } from "../options.ts";
import { loopbackProblem } from "../check/probing.ts";
import { monHostIn } from "../settings/mon_host.ts";
import settings from "../settings/effective.sh" with { type: "text" };
import { cephMonOptions, MONITOR_NAME } from "../options_spec.ts";
import { answersIn, type MonitorStatus, readStatus } from "../check/mon_status.ts";

export const adoptMonitors: Adopt = adoptWith({
  probe: `${check}\n${settings}\n${text}`,
  runs: (asks) => (asks.processes?.out ?? "") !== "",
  unsupportedRelease({ status, release }) {
    const [, version, major] =
      /(?:ceph version |"version": *")((\d+)\.\d+\.\d+)/.exec((release ?? status)?.out ?? "") ?? [];
    return !(Number(major) < 14) ? undefined : {
      evidence: `Ceph ${version} is not supported, because its monitors lack the protocol msgr2`,
      unblock: "upgrade to Ceph 16.2 or later first",
    };
  },
  unread:
    "fix the reported error. Quorate queries the cluster with the `ceph` command, using the key in the monitor's data directory",
  read,
});

const UNIT = /^ceph-mon@(.+)\.service$/;
const isName = new RegExp(MONITOR_NAME);
const isUnit = (unit: string): boolean => isName.test(UNIT.exec(unit)?.[1] ?? "");

function read(found: readonly FoundHost[], wishes: Wishes): Discovered {
  const stops: SetupProblem[] = [];
  const hosts = found.map((host) => {
    const seen = host.asks === undefined ? undefined : monitorAt(host, wishes);
    if (seen !== undefined && "kind" in seen) stops.push(seen);
    const status = seen === undefined || "kind" in seen ? undefined : seen;
    const id = host.member?.id ?? status?.name ?? nameInUnit(host, wishes);
    const own = host.member ?? status?.members.find((m) => m.id === status.name);
    return { name: host.name, id, addresses: own?.peerUrls ?? [], listed: status?.members ?? [] };
  });
  const addresses = hosts.map((h) => h.addresses.flatMap((a) => hostOf(a) ?? [])[0]);
  // A stopped monitor has its map only in its store, and a wiped one has none.
  const peers = [
    ...new Set([
      ...hosts.flatMap((h) => h.listed).flatMap((m) => hostOf(m.peerUrls[0] ?? "") ?? []),
      ...found.flatMap(({ asks }, i) => asks === undefined || hosts[i]?.listed.length ? [] : monHostIn(asks)),
    ]),
  ];
  if (found.every((h) => h.asks === undefined)) {
    return { addresses, options: [], problems: stops, peers };
  }
  const ids = hosts.flatMap((h) => h.id === undefined || h.id === h.name ? [] : [[h.name, h.id] as const]);
  // A single monitor may lack one of the two protocols.
  const all = hosts.flatMap((h) => h.addresses);
  const port = portOf(all, "v2");
  const legacyPort = all.length === 0 ? undefined : portOf(all, "v1") ?? 0;
  const told = {
    ...(ids.length === 0 ? {} : { ids: Object.fromEntries(ids) }),
    ...(port === undefined || port === cephMonOptions.port.default ? {} : { port }),
    ...(legacyPort === undefined || legacyPort === cephMonOptions.legacyPort.default ? {} : { legacyPort }),
  };
  return {
    addresses,
    options: [told],
    problems: stops.length > 0
      ? stops
      : [...withoutOwnUnit("ceph-mon", found.flatMap(unitlessOn)), ...found.flatMap(strangersOn)],
    peers,
  };
}

function nameInUnit({ name, asks = {} }: FoundHost, wishes: Wishes): string | undefined {
  const found = findProcess(name, asks, { called: "Ceph monitor", isUnit }, wishes);
  return "kind" in found ? undefined : UNIT.exec(found.unit)?.[1];
}

/** The monitor of a host on which no unit runs one. Without `-f`, it would detach from its new unit. */
function unitlessOn({ name: host, asks = {} }: FoundHost): readonly Unitless[] {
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

/** They are in the way only once the store is gone, so the monitors are taken over. */
function strangersOn({ name, asks }: FoundHost): readonly SetupProblem[] {
  const files = linesOf(asks?.strangers?.out);
  return files.length === 0 ? [] : [{
    kind: "note",
    host: name,
    evidence: `the monitor's data directory holds files that are not Ceph's: ${files.join(", ")}`,
    unblock:
      "move those files elsewhere: Quorate cannot create a new store in a directory that contains them",
  }];
}

function portOf(addresses: readonly string[], version: "v1" | "v2"): number | undefined {
  const [port] = addresses.flatMap((a) => new RegExp(`^${version}:.*:(\\d+)(?:/\\d+)?$`).exec(a)?.[1] ?? []);
  return port === undefined ? undefined : Number(port);
}

/** What runs on a host, or why no config keeps it. */
function monitorAt(host: FoundHost, wishes: Wishes): Pick<MonitorStatus, "name" | "members"> | SetupProblem {
  const asks = host.asks ?? {};
  const stop = obstacleOn(host.name);
  const processes = processesOf(asks);
  if (processes.some((p) => linesOf(asks[`started.${p.pid}`]?.out).includes("rook"))) {
    return stop(
      "Rook runs this monitor, and starts it again whenever somebody stops it",
      "leave this cluster's monitors to Rook",
    );
  }
  if (asks.cephadm?.code === 0 && !processes.some((p) => UNIT.test(p.unit))) {
    return stop(
      "cephadm runs this monitor, and redeploys the monitor whenever it is missing",
      "change this cluster's monitors with `ceph orch apply mon`",
    );
  }
  const one = unitlessOn(host)[0] ?? findProcess(host.name, asks, { called: "Ceph monitor", isUnit }, wishes);
  if ("kind" in one) return one;
  if (asks.ceph?.code !== 0) {
    return stop(
      "there is no `ceph` program",
      "install ceph-common there: Quorate needs that package to query the cluster",
    );
  }
  const name = UNIT.exec(one.unit)?.[1] ?? "";
  const { dataDir } = placeOf(name);
  const status = readStatus(answersIn(asks)[0]);
  const obstacles = [
    loopbackProblem(asks, status ?? readStatus(answersIn(asks, "other-status")[0])),
    otherClusterName(asks[`started.${one.pid}`]) ?? otherSocket(asks, name),
  ].filter((found) => found !== undefined);
  if (obstacles.length > 0) {
    return {
      comesFirst: true,
      effect: obstacles.find(({ effect }) => effect)?.effect,
      ...stop(
        obstacles.map(({ evidence }) => evidence).join(". Also, "),
        obstacles.map(({ unblock }) => unblock).join(". Also, "),
      ),
    };
  }
  const stopped = asks[`elsewhere.${one.pid}`];
  const [data] = linesOf((stopped ?? asks.elsewhere)?.out);
  if (data !== undefined) {
    return stop(
      `the monitor's data is in ${data}, but Quorate expects it in ${dataDir}`,
      `run \`ln -sT ${quote(data)} ${dataDir}\` on that host, after you have moved any existing ` +
        "file out of the way. The monitor needs no restart",
    );
  }
  const lacks = linesOf(asks.lacks?.out);
  if (lacks.length > 0) {
    return stop(
      `a repair needs ${lacks.join(", ")}, which the host does not have`,
      "install ceph-base, ceph-common, tar and gzip there",
    );
  }
  if (isLoginRefused(asks.login)) {
    // A monitor reads the file only when it starts. One that has found the others already has a key that they accept.
    return {
      comesFirst: true,
      ...stop(
        `the key in ${dataDir}/keyring is missing or not valid, and a repair needs that key`,
        status?.state === "probing"
          ? `write the current key into that file: ${
            keyCommand(dataDir)
          }. Then restart the monitor, which is outside the quorum: \`systemctl restart ${one.unit}\``
          : `write the current key into that file; the monitor needs no restart: ${keyCommand(dataDir)}`,
      ),
    };
  }
  // 142: the alarm has ended the wait for a monitor that hangs.
  if (stopped !== undefined || asks.status?.code === 142) return { name, members: [] };
  const error = asks.status?.err.trim().split("\n").at(-1) ?? "it was not asked";
  return status ?? {
    effect: { does: "restarts" },
    ...stop(
      `its admin socket gave an incomplete answer: ${error}`,
      "check that /run/ceph exists and that perl is installed. If the socket was deleted, a restart of the monitor creates it again",
    ),
  };
}

/** The name is part of every path of the monitor. */
function otherClusterName(started: Asked | undefined): Problem | undefined {
  const [, name = "ceph"] = /^--cluster[=\n](.+)/m.exec(started?.out ?? "") ?? [];
  return name === "ceph" ? undefined : {
    evidence: `the cluster has the name ${name}, but Quorate supports only the default name, ceph`,
    unblock: "manage these monitors without Quorate, or rename the cluster; Ceph has deprecated other names",
  };
}

function otherSocket(asks: Asks, id: string): Problem | undefined {
  const [path] = linesOf(asks.socket?.out);
  return asks["other-status"]?.code !== 0 ? undefined : {
    evidence: `the monitor's admin socket is ${path}, but Quorate expects /run/ceph/ceph-mon.${id}.asok`,
    unblock: "remove the setting admin_socket or run_dir of the monitors, which needs a restart",
    effect: { does: "restarts" },
  };
}
