/** A store is compared with the newest maps of the OSDs. */
import assert from "node:assert/strict";
import type { Surveyed } from "quorate";
import type { CephMonOptions } from "../../../plugins/ceph-mon/options.ts";
import { monitorConsequences, readOsdMaps } from "../../../plugins/ceph-mon/recovery/osd_maps.ts";
import { recoveryFrom, surveyedWith } from "../recovery_source.ts";

const host = (stored: string, local: string): Surveyed =>
  surveyedWith(readOsdMaps, { "stored-osds": stored, "local-osds": local });
const store = (epoch: number, accepted = "") => `fsid ab\nepoch ${epoch}\naccepted ${accepted}\nosds 0 1\n`;
const judge = (surveyed: Record<string, Surveyed>) =>
  monitorConsequences(recoveryFrom(surveyed), { ids: {} } as CephMonOptions);

Deno.test("a recovery refuses a store that is behind the newest OSD of any host", () => {
  const { objection } = judge({ n1: host(store(24), "0 ab 25 /a\n"), n2: host("", "1 ab 33 /b\n") });
  assert.match(objection?.evidence ?? "", /map 24, but osd\.1 on n2 has map 33/);
  assert.match(objection?.unblock ?? "", /explain add-osd-maps` for \S+ceph-n1 on n1, with \/b on n2$/);
});

Deno.test("the advice prefers another store with the needed OSD map to manual work", () => {
  const { objection } = judge({ n1: host(store(24), "0 ab 33 /a\n"), n2: host(store(33), "") });
  assert.match(objection?.unblock ?? "", /--from n2/);
});

Deno.test("an accepted map counts, an OSD of another cluster does not, and one that was not read is unknown", () => {
  const { objection, clients } = judge({ n1: host(store(24, "25"), "0 ab 25 /a\n1 cd 99 /b\n7\n") });
  assert.equal(objection, undefined);
  assert.match(`${clients}`, /not behind osd\.0,The newest OSD map of osd\.1, osd\.7 is unknown/);
  assert.match(`${judge({ n1: host("", "0 ab 25 /a\n") }).clients}`, /^The epoch .* is unknown/);
});

Deno.test("a restore of a snapshot from before the first OSD is refused if a remaining store lists OSDs", () => {
  const snapshot = { revision: 1n, hash: undefined, damage: undefined, details: { osds: 0, osdEpoch: 1 } };
  const restore = (surveyed: Record<string, Surveyed>, restoreBesideOsds = false) =>
    monitorConsequences(
      { ...recoveryFrom(surveyed), case: "restore", snapshot },
      { ids: {}, restoreBesideOsds } as CephMonOptions,
    );
  const left = { n2: host(store(24), "") };
  assert.match(restore(left).objection?.evidence ?? "", /the store on n2 lists OSDs/);
  assert.equal(restore(left, true).objection, undefined);
  assert.match(`${restore({}).clients}`, /lists no OSD/);
});
