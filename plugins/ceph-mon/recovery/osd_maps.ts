/**
 * Compares the OSD map of a store or a snapshot with the newest maps of the OSDs.
 *
 * An OSD ignores maps that are not newer than its own. Under monitors that are behind, it stays in `booting` after its next start,
 * and a new pool gets the id and the objects of a pool that the monitors never knew.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  type Asks,
  type Consequences,
  type Objection,
  outputOf,
  type RecoverySource,
  type Surveyed,
} from "quorate";
import { type CephMonOptions, monitorOn, placeOf } from "../options.ts";
import { osdsInStore, PROCEDURE } from "./osds.ts";

/** `ID FSID EPOCH DIR`, or only `ID` for an OSD whose newest map cannot be read. */
const LOCAL_OSD_LINE = /^(\d+)(?: (\S+) (\d+) (\/.*))?$/gm;

/** The OSD map of a store. A field is undefined if it could not be read. */
interface StoredMap {
  readonly fsid?: string | undefined;
  readonly epoch?: number | undefined;
  /** The epoch of a map that was accepted but not seen committed. A recovery commits it. */
  readonly accepted?: number | undefined;
  readonly osds?: readonly string[] | undefined;
}

interface LocalOsd {
  readonly id: string;
  readonly newest?: { readonly fsid: string; readonly epoch: number; readonly dir: string };
}

/** The details of a node's survey. */
interface OsdMaps {
  readonly stored?: StoredMap;
  readonly local?: readonly LocalOsd[];
}

export const osdMapsOf = (surveyed: Surveyed | undefined): OsdMaps => surveyed?.details ?? {};

/** Reads `ceph_stored_osds` and `ceph_local_osds`. */
export function readOsdMaps(asks: Asks): OsdMaps {
  const text = outputOf(asks["stored-osds"]) ?? "";
  const field = (name: string) => new RegExp(`^${name} (.*)$`, "m").exec(text)?.[1];
  const number = (name: string) => /^\d+$/.test(field(name) ?? "") ? Number(field(name)) : undefined;
  const lines = (asks["local-osds"]?.out ?? "").matchAll(LOCAL_OSD_LINE);
  return {
    stored: {
      fsid: field("fsid") || undefined,
      epoch: number("epoch"),
      accepted: number("accepted"),
      osds: field("osds")?.split(" ").filter((id) => id !== ""),
    },
    local: [...lines].map(([, id = "", fsid, epoch, dir = ""]) =>
      fsid === undefined ? { id } : { id, newest: { fsid, epoch: Number(epoch), dir } }
    ),
  };
}

const epochOf = ({ epoch, accepted = 0 }: StoredMap = {}): number | undefined =>
  epoch === undefined ? undefined : Math.max(epoch, accepted);

function chosenMap({ case: kind, node, surveyed, snapshot }: RecoverySource): StoredMap {
  if (kind === "recover") return osdMapsOf(surveyed[node.name]).stored ?? {};
  const { osds, osdEpoch }: { osds?: number; osdEpoch?: number } = snapshot?.details ?? {};
  return { fsid: snapshot?.landmarks?.fsid?.digest, epoch: osdEpoch, osds: osds === 0 ? [] : undefined };
}

const RESTART =
  "Afterwards, restart the Ceph managers, the metadata servers and the clients, which may have newer maps. Create later keys and " +
  "settings again";

const NO_OSDS_YET =
  "The snapshot lists no OSD. Do not continue if the cluster has got one since, on a host that is not under `nodes:`";

export function monitorConsequences(source: RecoverySource, options: CephMonOptions): Consequences {
  const map = chosenMap(source);
  const epoch = epochOf(map);
  const needsNoOsds = source.case === "restore" && !options.restoreBesideOsds;
  const withOsds = Object.keys(source.surveyed).find((host) => {
    const { fsid, osds = [] } = osdMapsOf(source.surveyed[host]).stored ?? {};
    return osds.length > 0 && fsid === (map.fsid ?? fsid);
  });
  if (needsNoOsds && withOsds !== undefined) return { objection: osdsInStore(withOsds) };
  const found = Object.entries(source.surveyed)
    .flatMap(([host, surveyed]) => (osdMapsOf(surveyed).local ?? []).map((osd) => ({ ...osd, host })));
  const known = found.flatMap(({ newest, ...osd }) => newest === undefined ? [] : [{ ...osd, ...newest }])
    .filter(({ fsid }) => map.fsid === undefined || fsid === map.fsid);
  known.sort((first, second) => second.epoch - first.epoch);
  const [newestOsd] = known;
  const restart = source.behind === undefined ? [] : [RESTART];
  if (epoch === undefined) {
    const example = newestOsd === undefined ? "" : `; osd.${newestOsd.id} has map ${newestOsd.epoch}`;
    return {
      clients: [`The epoch of this OSD map is unknown, so OSDs may have newer maps${example}`, ...restart],
    };
  }
  if (newestOsd !== undefined && newestOsd.epoch > epoch) {
    return { objection: behindOsd(source, epoch, newestOsd, options) };
  }

  const knownIds = known.map(({ id }) => id);
  const silentIds = found.filter(({ newest }) => newest === undefined).map(({ id }) => id);
  const unreadIds = [...map.osds ?? [], ...silentIds].filter((id) => !knownIds.includes(id));
  const unread = map.osds === undefined ? "any other OSD" : osdNames(unreadIds);
  const notes: string[] = [];
  if (needsNoOsds && map.osds?.length === 0) notes.push(NO_OSDS_YET);
  if (knownIds.length > 0) notes.push(`OSD map ${epoch} is not behind ${osdNames(knownIds)}`);
  if (unread !== "") {
    notes.push(
      `The newest OSD map of ${unread} is unknown. Run \`ceph daemon osd.ID status\` on each host, or add the hosts ` +
        `under \`nodes:\` and stop the OSDs that do not answer: Quorate reads stopped OSDs after the confirmation. ` +
        `Do not continue if a newest_map is above ${epoch}`,
    );
  }
  return { clients: [...notes, ...restart] };
}

const MOST_NAMED = 8;

function osdNames(ids: readonly string[]): string {
  const names = [...new Set(ids)].map((id) => `osd.${id}`);
  const more = names.length - MOST_NAMED;
  return names.slice(0, MOST_NAMED).join(", ") + (more > 0 ? ` and ${more} more` : "");
}

interface NewestOsd {
  readonly id: string;
  readonly host: string;
  readonly epoch: number;
  readonly dir: string;
}

function behindOsd(
  source: RecoverySource,
  epoch: number,
  osd: NewestOsd,
  options: CephMonOptions,
): Objection {
  const data = source.case === "recover" ? `the store on ${source.node.name}` : "the snapshot";
  return {
    rule: "S22",
    evidence:
      `${data} ends at OSD map ${epoch}, but osd.${osd.id} on ${osd.host} has map ${osd.epoch}. OSDs would hang ` +
      "at their next start, and a new pool could show the objects of a lost one",
    unblock: source.case === "recover" ? catchUpAdvice(source, osd, options) : PROCEDURE,
    reason: { kind: "unsupported", what: "besideOsds" },
    preconditions: [{ kind: "changedByHand", what: "besideOsds" }],
    remedies: [{ do: "quorate", args: ["audit"] }],
  };
}

/**
 * Advises how to catch up with the OSDs' maps. Unlike a store that is rebuilt from the OSDs, the surviving
 * store keeps its keys, its settings and its file systems.
 */
function catchUpAdvice(
  { node, surveyed }: RecoverySource,
  osd: NewestOsd,
  options: CephMonOptions,
): AdviceText {
  const current = Object.keys(surveyed).find((name) =>
    typeof surveyed[name]?.log === "object" && surveyed[name].gap === undefined &&
    (epochOf(osdMapsOf(surveyed[name]).stored) ?? 0) >= osd.epoch
  );
  if (current !== undefined) {
    return advise({ to: `use the store on ${current}, which has that map`, addFlags: `--from ${current}` });
  }
  const { dataDir } = placeOf(monitorOn(node, options));
  const where = `for ${dataDir} on ${node.name}, with ${osd.dir} on ${osd.host}`;
  return advise(
    { bringBack: "a monitor", with: "a newer store" },
    { if: "none is left", procedure: ["add-osd-maps", where] },
  );
}
