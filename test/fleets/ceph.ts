/**
 * Set-ups of Ceph monitors.
 *
 * @module
 */
import { monitorsByHand } from "../hosts/ceph/by_hand.ts";
import { TheirMonitors } from "../lab/adopt_ceph.ts";
import { THREE } from "../lab/adopt_kit.ts";
import { connect, type Fleet, type SetUp, write } from "./files.ts";

export interface CephFleet extends Fleet {
  /** The release of the packages: Debian 12 has 16.2, Debian 13 has 18.2. */
  readonly ceph: "16.2" | "18.2";
}

export async function setUpCeph(name: string, fleet: CephFleet, hosts = 5): Promise<SetUp> {
  const site = await TheirMonitors.up(
    `f${name.replaceAll("-", "").slice(0, 7)}`,
    ["n1", "n2", "n3", "n4", "n5"].slice(0, hosts),
    fleet.ceph === "18.2" ? { base: "trixie" } : {},
  );
  try {
    await connect(site, fleet);
    await write(site.lab, name, fleet, "ceph");
  } catch (error) {
    await site.lab.down();
    throw error;
  }
  return { site, begin: async () => void await monitorsByHand(site.lab, THREE), adoption: {} };
}
