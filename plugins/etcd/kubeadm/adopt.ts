/**
 * Derives the config of an etcd cluster that kubeadm has set up, stacked or external, from its manifests.
 *
 * @module
 */
import {
  type Adopt,
  adoptWith,
  advise,
  type Asks,
  commonOptions,
  type Discovered,
  type Discovery,
  type FoundHost,
  isPath,
  obstacleOn,
  outputOf,
  processesOf,
  sameOn,
  type SetupProblem,
  type WrittenOptions,
} from "quorate";
import { hostIn } from "../options.ts";
import { flawOf, isSealed, type PodManifest, readManifest } from "./manifest.ts";

const MANIFEST = "/etc/kubernetes/manifests/etcd.yaml";

const hasUnit = (asks: Asks): boolean => processesOf(asks).some((p) => p.where === "host");

function manifestOn({ asks = {} }: FoundHost): PodManifest | undefined {
  const text = outputOf(asks["pod-manifest"]);
  return text === undefined || hasUnit(asks) ? undefined : readManifest(text);
}

/** Uses the discovery `usual`, unless a host has kubeadm's manifest. */
export const orKubeadm = (usual: Discovery): Adopt =>
  adoptWith({
    ...usual,
    probe: `${usual.probe}\nask pod-manifest 0 cat ${MANIFEST}\n`,
    read: (found, ...rest) =>
      found.some((host) => manifestOn(host) !== undefined) ? read(found) : usual.read(found, ...rest),
  });

function read(found: readonly FoundHost[]): Discovered {
  const hosts = found.map((host) => ({ ...host, manifest: manifestOn(host) }));
  const addresses = hosts.map((host) =>
    hostIn(host.member?.peerUrls[0] ?? firstUrl(host.manifest, "--initial-advertise-peer-urls") ?? "")
  );
  const obstacles = hosts.flatMap(obstaclesOn);
  const stops = obstacles.filter(({ kind }) => kind === "stop");
  const dataDir = sameOn(hosts, (host) => host.manifest?.flags["--data-dir"], (values) =>
    stops.push({
      kind: "stop",
      evidence: `--data-dir differs between the manifests: ${values}`,
      unblock: advise({ use: "the same value", on: "all nodes" }),
    }));
  if (stops.length > 0) return { addresses, options: [], problems: stops };
  // Two sets of credentials to try: kubeadm's certificate for health checks, and then the peer certificate.
  const candidates = [false, true].map((asPeer) =>
    commonOptions(
      hosts.flatMap(({ name, manifest }) =>
        manifest === undefined ? [] : { name, options: optionsOf(manifest, asPeer) }
      ),
    )
  );
  const isDefault = ([key, value]: readonly [string, unknown]): boolean => DEFAULTS[key] === value;
  const unsealed = hosts.filter((host) => host.manifest !== undefined && !isSealed(host.manifest)).map((
    host,
  ) => host.name);
  return {
    addresses,
    options: candidates.map(({ options }) => ({
      manifest: MANIFEST,
      dataDir,
      ...Object.fromEntries(Object.entries(options).filter((entry) => !isDefault(entry))),
    })),
    nodeOptions: candidates.map(({ nodeOptions }) => nodeOptions),
    problems: obstacles.length > 0 ? obstacles : unsealedNotes(unsealed),
  };
}

/** A manifest is "sealed" if its flags make etcd exit on an empty disk (`isSealed`). */
function unsealedNotes(hosts: readonly string[]): readonly SetupProblem[] {
  if (hosts.length === 0) return [];
  const names = hosts.join(", ");
  return [{
    kind: "note",
    evidence:
      `if a disk is lost on ${names}, the kubelet starts etcd there without its data, or as a second, empty cluster`,
    unblock:
      "with three or more members, the first apply edits these manifests, so that etcd exits on an empty disk. That restarts the members one at a time. " +
      "To leave the manifests unchanged, set configureMembers: false",
  }];
}

const DEFAULTS: Readonly<Record<string, number>> = { clientPort: 2379, peerPort: 2380 };

/** The options of one node. `asPeer`: Quorate uses the peer certificate, instead of kubeadm's for health checks. */
function optionsOf(manifest: PodManifest, asPeer: boolean): WrittenOptions {
  const port = (flag: string) => Number(URL.parse(firstUrl(manifest, flag) ?? "")?.port) || undefined;
  const [ca, cert, key, peerCa, peerCert, peerKey] = CERTIFICATES.map((flag) => manifest.flags[flag]);
  const client = cert?.replace(/[^/]*$/, "healthcheck-client");
  const [clientCert, clientKey] = asPeer ? [peerCert, peerKey] : [`${client}.crt`, `${client}.key`];
  return {
    clientPort: port("--advertise-client-urls"),
    peerPort: port("--initial-advertise-peer-urls"),
    tls: { ca, cert, key, ...peerCa === ca ? {} : { peerCa }, peerCert, peerKey, clientCert, clientKey },
  };
}

const CERTIFICATES = [
  "--trusted-ca-file",
  "--cert-file",
  "--key-file",
  "--peer-trusted-ca-file",
  "--peer-cert-file",
  "--peer-key-file",
];

const firstUrl = (manifest: PodManifest | undefined, flag: string): string | undefined =>
  manifest?.flags[flag]?.split(",")[0];

/** A member whose host has no manifest is no obstacle: `kubeadm reset` may have failed to remove it. */
function obstaclesOn(
  { name, asks = {}, manifest }: FoundHost & { readonly manifest: PodManifest | undefined },
): readonly SetupProblem[] {
  const stop = obstacleOn(name);
  if (hasUnit(asks)) {
    return [
      stop(
        "etcd runs directly on this host, but in a static pod on other hosts",
        advise({ use: "static pods for either all members or no members" }),
      ),
    ];
  }
  if (manifest === undefined) return [];
  const { flags, mounts } = manifest;
  const unmountedFlag = CERTIFICATES.find((flag) =>
    !isPath(flags[flag]) || !mounts.some((mount) => flags[flag]?.startsWith(`${mount}/`))
  );
  const flaw = flawOf(manifest, flags["--data-dir"] ?? "") ??
    (unmountedFlag &&
      `its ${unmountedFlag} does not name a file that is mounted from the same path on the host`);
  if (flaw === undefined) return [];
  const problem: SetupProblem = {
    ...stop(
      `${MANIFEST} differs from what kubeadm writes: ${flaw}`,
      advise({ correct: "the manifest", which: "restarts etcd" }),
    ),
    reason: { kind: "unsupported", what: "manifest" },
    effect: { does: "restarts" },
  };
  // Quorate can still ask the member if it finds the process and the certificates.
  const isReadable = unmountedFlag === undefined && isPath(flags["--data-dir"]) &&
    !("--config-file" in flags);
  return [isReadable ? { ...problem, kind: "readOnly" } : problem];
}
