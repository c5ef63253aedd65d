/**
 * The facts of the files that a service names or keeps: owners, modes, checksums, disks and certificates.
 *
 * @module
 */
import { type Fields, fieldsIn } from "../../playbook/formats/certificate_fields.ts";
import { bytes } from "../../report/format.ts";
import { type Fact, isoTime, MISSING } from "./fact.ts";
import { type Gathered, linesOf, sectionsOf, startedMsOf } from "./gather.ts";
import { isPath } from "./secrets.ts";
import { HIDDEN } from "../../model/scrub.ts";

export interface Stat {
  readonly path: string;
  /** Left out: it does not exist. */
  readonly access?: string;
  /** For a symbolic link to nothing: where it leads. */
  readonly target?: string;
  readonly owner?: string;
  readonly group?: string;
  readonly mode?: number;
  /** For an empty file: `access` once it has content. */
  readonly whenFilled?: string;
  readonly isDirectory?: boolean;
  readonly isProgram?: boolean;
  readonly writtenMs?: number;
  readonly changedMs?: number;
}

export const statsOf = ({ asks }: Gathered, section: "named" | "data"): readonly Stat[] =>
  (sectionsOf(asks, "files").get(section) ?? []).map(statOf);

/** Reads a line in the `stat_format` of gather.sh. */
export function statOf(line: string): Stat {
  const [path = "", owners = "", mode = "", type = "", , written, changed] = line.split("|");
  if (owners === MISSING) return { path, ...isPath(mode) && { target: mode } };
  const [owner = "", group = ""] = owners.split(":");
  const rights = `owned by ${owners}, mode ${mode}`;
  const isFile = type.startsWith("regular");
  const kind = type === "regular file" || type === "directory" ? "" : `, ${type.replace("regular ", "")}`;
  return {
    path,
    access: `${rights}${kind}`,
    owner,
    group,
    mode: parseInt(mode, 8),
    ...type === "regular empty file" && { whenFilled: rights },
    isDirectory: type === "directory",
    isProgram: isFile && (/[1357]/.test(mode.slice(-3)) || path.endsWith(".jar")),
    ...isFile && { writtenMs: Number(written) * 1000 },
    // Each write moves this time too, so it dates a new owner or mode only if it is the later one.
    ...Number(changed) > Number(written) && { changedMs: Number(changed) * 1000 },
  };
}

/** Log segments and snapshots are numbered differently on each member. */
const unnumbered = (path: string): string =>
  path.replace(/[^/]*$/, (name) => name.replaceAll(/(?<![a-z])[\da-f]*\d[\da-f]*/g, "*"));

/** A process deletes such files when it exits, so their absence is a result of the fault. It may free its lock long before it ends. */
const WHILE_RUNNING = /[./_-](lock|pid|a?sock|socket|tmp)$(?<!^(\/var)?\/tmp)/;

export function fileFacts(host: Gathered): readonly Fact[] {
  const fact = (name: string, stats: readonly Stat[]): Fact => {
    const changedMs = Math.max(0, ...stats.map((one) => one.changedMs ?? 0));
    // A numbered file comes and goes: it may be new and empty, and its mode depends on the tool that made it.
    const accessOf = ({ access = MISSING, owner, group, mode = 0 }: Stat): string =>
      name.includes("*") && mode >= 0o600 && mode <= 0o777 ? `owned by ${owner}:${group}` : access;
    const value = [...new Set(stats.map(accessOf))].sort().join(" and ");
    const { target, whenFilled } = stats[0] ?? {};
    const owner = [...new Set(stats.flatMap((stat) => stat.owner ?? []))].sort().join(" and ");
    return {
      topic: "file",
      name,
      value,
      isOptional: true,
      ...changedMs > 0 && { changedMs },
      ...owner && { owner },
      ...whenFilled && !name.includes("*") && { whenFilled },
      ...target && { shown: `a link to ${target}, which is missing` },
    };
  };
  // What only resembles a path may be a secret.
  const named = statsOf(host, "named").filter(({ path, access }) =>
    access !== undefined ||
    (isPath(path) && !(WHILE_RUNNING.test(path) && (host.pid === undefined || path.endsWith("lock"))))
  );
  const data = statsOf(host, "data");
  const attributes = (sectionsOf(host.asks, "files").get("attributes") ?? []).map((line): Fact => {
    const [flags = "", path] = line.split(" ");
    const value = flags.includes("i") ? "immutable (chattr +i)" : "append-only (chattr +a)";
    return { topic: "file", name: `attribute of ${path}`, value, isAbnormal: true };
  });
  const contents = linesOf(host.asks.checksums?.out).flatMap((line): readonly Fact[] => {
    const [sum, size, name = ""] = line.split(" ");
    const stat = [...named, ...data].find(({ path }) => path === name);
    const isData = name.startsWith(`${host.dataDir}/`);
    // What the running process has written there is its state, such as its last vote.
    if (isData && (stat?.writtenMs ?? 0) > (startedMsOf(host) ?? Infinity)) return [];
    return [{
      topic: "content",
      name,
      value: `checksum ${sum}, ${size} bytes`,
      isOptional: true,
      // A script may do little more than set a password.
      ...(!stat?.isProgram || name.endsWith(".sh")) && { shown: HIDDEN, isSecret: true },
      ...stat?.writtenMs !== undefined && { changedMs: stat.changedMs ?? stat.writtenMs },
      ...isData && { isIndividual: true },
    }];
  });
  return [
    ...[...Map.groupBy(data, ({ path }) => unnumbered(path))].map(([name, stats]) => fact(name, stats)),
    // The drop-ins are compared by their directives.
    ...named.filter(({ path }) => !/\/systemd\/.*\.d(\/|$)/.test(path)).map((one) => fact(one.path, [one])),
    ...attributes,
    ...contents,
  ];
}

const FULL_BYTES = 16 * 1024 ** 2;
const LOW_SHARE = 0.05;

export function diskFacts({ asks }: Gathered): readonly Fact[] {
  const measured = new Set<string>();
  return linesOf(asks.disks?.out).flatMap((line): readonly Fact[] => {
    const [place = "", numbers = "", mount = ""] = line.split("|");
    const [size = 0, blocks = 0, free = 0, inodes = 0, spare = 0] = numbers.split(" ").map(Number);
    const [point = "", type, options = ""] = mount.split(" ");
    if (blocks === 0) return [];
    const flags = options.split(",").filter((one) => /^(ro|noexec|emergency_ro|shutdown|sync)$/.test(one));
    const about = { topic: "disk", path: place, isOptional: true } as const;
    const mounted = {
      ...about,
      name: `mount of ${place}`,
      value: [`${type} on ${point}`, ...flags.map((one) => one === "ro" ? "read-only" : one)].join(", "),
    };
    if (measured.has(point)) return point === "" ? [] : [mounted];
    if (point !== "") measured.add(point);
    const room = inodes > 0 && spare < 8
      ? "out of inodes"
      : free / blocks >= LOW_SHARE
      ? "sufficient"
      : free * size < FULL_BYTES
      ? "used up"
      : "low";
    const shown = `${room}, ${bytes(free * size)} of ${bytes(blocks * size)} free`;
    const isAbnormal = room !== "sufficient" && room !== "low";
    return [
      ...point === "" ? [] : [mounted],
      { ...about, name: `space for ${place}`, value: room, shown, ...isAbnormal && { isAbnormal } },
    ];
  });
}

const asPem = (hex: string): string =>
  `-----BEGIN CERTIFICATE-----${Uint8Array.fromHex(hex).toBase64()}-----END CERTIFICATE-----`;

/** The certificates in each PEM file and Java store. None: no password in the settings opens the store. */
export const certificatesOf = ({ asks }: Gathered): ReadonlyMap<string, readonly Fields[]> =>
  new Map([...sectionsOf(asks, "certificates")].map(([path, lines]) => [
    path,
    fieldsIn(lines.map((line) => /^hex ([\da-f]{2})+$/.test(line) ? asPem(line.slice(4)) : line).join("\n")),
  ]));

/** A bundle of CAs is valid as long as one of them is. A chain needs all its certificates. */
export function validUntil(all: readonly Fields[]): number {
  const isBundle = all.every(({ subject, issuer }) => subject === issuer);
  return (isBundle ? Math.max : Math.min)(...all.map(({ until }) => until));
}

/** The common name in a DER name, which is the attribute 2.5.4.3. */
function commonName(hex: string): string {
  const [, size = "0", rest = ""] = /0603550403..(..)(.*)/.exec(hex) ?? [];
  return new TextDecoder().decode(
    Uint8Array.fromHex(rest.slice(0, 2 * parseInt(size, 16)).replace(/^(.(..)*)$/, "")),
  );
}

export function certificateFacts(host: Gathered): readonly Fact[] {
  const { nowMs, node } = host;
  const stats = statsOf(host, "named");
  return [...certificatesOf(host)].flatMap(([path, all]): readonly Fact[] => {
    const [first] = all;
    const changedMs = stats.find((one) => one.path === path)?.writtenMs;
    const about = { topic: "certificate", isOptional: true, ...changedMs && { changedMs } } as const;
    if (first === undefined) {
      return [{ ...about, name: path, value: "unreadable with the configured passwords" }];
    }
    const until = validUntil(all);
    const value = until < nowMs
      ? `expired since ${isoTime(until)}`
      : first.from > nowMs
      ? `not valid before ${isoTime(first.from)}`
      : "valid";
    const issuer = `"${commonName(first.issuer)}" (key ${
      (first.issuerKeyId ?? first.keyId ?? "unknown").slice(0, 8)
    })`;
    const names = (address: string): boolean => first.hosts.includes(address.toLowerCase());
    const isOwn = names(node.address);
    const isAnothers = !isOwn && host.others?.addresses.some(names);
    return [
      { ...about, name: path, value, ...value !== "valid" && { isAbnormal: true } },
      { ...about, name: `issuer of ${path}`, value: issuer },
      {
        ...about,
        name: `usage of ${path}`,
        value: first.lacks.length === 0
          ? "unlimited in TLS"
          : `limited: its extended key usage lacks ${first.lacks.join(" and ")}`,
        ...first.lacks.length > 0 && { abnormalIf: /key ?usage|unsupported.certificate/i },
      },
      {
        ...about,
        name: `subject of ${path}`,
        value: isOwn ? "this host" : "not this host",
        ...isAnothers && { isAbnormal: true },
        ...!isOwn && { shown: `${first.hosts.join(", ") || "without host names"}, not ${node.address}` },
      },
    ];
  });
}
