/**
 * Derives the config that manages an existing etcd cluster without changing it, and notes for the operator.
 *
 * @module
 */
import {
  advise,
  type Discovered,
  type Discovery,
  findProcess,
  type FoundHost,
  launchVariables,
  type SetupProblem,
  type Wishes,
  withoutOwnUnit,
  type WrittenOptions,
} from "quorate";
import binaryShell from "../binary.sh" with { type: "text" };
import text from "./probe.sh" with { type: "text" };
import { launch } from "../launch.ts";
import { startsEmpty } from "../settings/drift.ts";
import { findEtcd, type HostWithEtcd } from "./discovery.ts";
import { commonSchemes } from "./obstacles.ts";
import { driftOf, optionsOf, sharedSettings } from "./settings.ts";
import { isStandalone, peersOf, urlsOf } from "./urls.ts";
import { isOn } from "../settings/sources.ts";
import { versionInOutput } from "../versions/version.ts";
import { tlsOf } from "./tls.ts";
import { hostOptions, type MemberHost, ownOptions } from "./host_options.ts";

/** Versions 2.x and 3.0 to 3.3, which have no members without a vote. */
const BEFORE_LEARNERS = /^(2|3\.[0-3])\./;

export const adoptEtcd: Discovery = {
  probe: launchVariables({ process: "etcd", launch }) + binaryShell + text,
  runs: (asks) => asks.manifest?.code === 0 || (asks.processes?.out ?? "") !== "",
  unsupportedRelease(asks, givenOptions) {
    const etcdProcess = findProcess(
      "",
      asks,
      { called: "etcd", isUnit: () => true, acceptsNoUnit: true },
      givenOptions,
    );
    const release = "kind" in etcdProcess
      ? undefined
      : versionInOutput(asks[`version.${etcdProcess.pid}`]?.out);
    return release === undefined || !BEFORE_LEARNERS.test(release) ? undefined : {
      evidence:
        `etcd ${release} is not supported, because it lets a new member vote before it holds any data`,
      unblock: advise(
        { upgrade: "to etcd 3.4 or later first" },
        { if: "the cluster is down", note: "the guide to disaster recovery in etcd's documentation applies" },
      ),
    };
  },
  unread: advise(
    { if: "etcd needs other credentials", add: ["ETCDCTL_… variables", "a file"], on: "each host" },
    "and",
    { addFlags: "--option ctlEnv=/PATH" },
  ),
  keepingSettings: { configureMembers: "false" },
  read,
};

function read(
  found: readonly FoundHost[],
  givenOptions: Wishes,
  yaml: (text: string) => unknown = () => undefined,
): Discovered {
  const stops: SetupProblem[] = [];
  const hosts: MemberHost[] = [];
  for (const { name, member, asks } of found) {
    const result = asks && findEtcd(name, asks, givenOptions, yaml);
    const isProblem = result !== undefined && "kind" in result;
    if (isProblem) stops.push(result);
    const etcd = isProblem ? undefined : result;
    if (etcd !== undefined && asks?.etcdctl?.code !== 0) stops.push(noEtcdctl(name));
    hosts.push({ name, member, etcd, ...urlsOf(member, etcd) });
  }
  const addresses = hosts.map((host) => host.peer?.host);
  const running = hosts.flatMap(({ name, etcd }) => etcd === undefined ? [] : [{ name, etcd }]);
  const first = running[0]?.etcd;
  if (first === undefined) {
    return { addresses, options: [], problems: stops, ...peersOf(hosts) };
  }

  const { schemes, problems: obstacles } = commonSchemes(hosts, givenOptions);
  const tls = tlsOf(running, schemes, givenOptions);
  const shared = sharedSettings(running);
  const env = { ...tls.env, ...shared.env };
  const { options: common, nodeOptions } = hostOptions(hosts);
  const drift = driftOf(hosts, (host) => optionsOf(ownOptions(host), tls.on(host.name), tls, env));
  const options = tls.candidates.map((credentials): WrittenOptions => ({
    ...common,
    ...Object.keys(env).length > 0 && { env },
    ...credentials.options,
    ...drift.length > 0 && { configureMembers: false },
  }));
  const exceptions = tls.candidates.map((credentials) =>
    Object.fromEntries(
      hosts.map(({ name }) => [name, { ...nodeOptions[name], ...credentials.nodeOptions[name] }]),
    )
  );
  const problems = stops.length > 0 ? stops : [
    ...obstacles,
    ...withoutOwnUnit("etcd", running.flatMap(({ etcd }) => etcd.unitless ?? [])),
    ...tls.problems,
    ...shared.problems,
    ...emptyStartNotes(running),
    ...givenOptions.ctlEnv !== undefined || first.ctlEnv !== undefined ? withoutGateway(running) : [],
    ...drift,
  ];
  const standalone = hosts.filter(isStandalone).map(({ name }) => name);
  return { addresses, options, nodeOptions: exceptions, problems, standalone, ...peersOf(hosts) };
}

const noEtcdctl = (host: string): SetupProblem => ({
  kind: "stop",
  host,
  evidence: "there is no etcdctl on the PATH or beside etcd",
  unblock: advise(
    { to: "name its folder", addFlags: "--option toolsDir=/PATH" },
    "otherwise",
    { install: "it (Debian: etcd-client)" },
  ),
});

/**
 * Notes members whose HTTP gateway is off. The readiness checks consider only the installed version, but this
 * becomes an obstacle after an upgrade to 3.6.
 */
function withoutGateway(hosts: readonly HostWithEtcd[]): readonly SetupProblem[] {
  const names = hosts.filter(({ etcd: { settings } }) =>
    !isOn(settings.ETCD_ENABLE_GRPC_GATEWAY ?? "true") && !isOn(settings.ETCD_CLIENT_CERT_AUTH)
  ).map(({ name }) => name);
  return names.length === 0 ? [] : [{
    kind: "note",
    evidence:
      `${names.join(", ")}: on etcd 3.6 or later, Quorate could not repair a wiped or damaged member. ` +
      "With password authentication, a learner reports its status only over HTTP",
    unblock: "remove enable-grpc-gateway from etcd's settings, which needs a restart",
    effect: { does: "restarts", nodes: names },
  }];
}

function emptyStartNotes(hosts: readonly HostWithEtcd[]): readonly SetupProblem[] {
  const names = hosts.filter((host) => startsEmpty(host.etcd.next)).map((host) => host.name).join(", ");
  return names === "" ? [] : [{
    kind: "note",
    evidence:
      `if a disk is lost on ${names}, etcd could start there on the empty disk, and vote without its data`,
    actionable: false,
    unblock:
      "the first apply prevents that without a restart, with a drop-in that lets the unit start only while the " +
      "data exists. With policy.readOnly, Quorate does not write that drop-in",
  }];
}
