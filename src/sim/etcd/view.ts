/**
 * The details and the status that a node check reads from a simulated etcd.
 *
 * @module
 */
import type { ServiceView } from "../../model/facts/node.ts";
import type { Host } from "../host.ts";
import type { SimulatedPeer } from "../peer.ts";
import { ageOf } from "../programs.ts";
import type { Etcd } from "./cluster.ts";
import { listsAlone, minorOf } from "./versions.ts";
import { noAnswer } from "../model.ts";
import type { EtcdDetails } from "../../../plugins/etcd/details.ts";

/** A member that serves reports whether it asks for passwords. */
export const detailsOf = ({ passwords, programs, world }: Etcd, host: Host): EtcdDetails => ({
  passwords: (passwords && host.peer?.ready) || undefined,
  former: programs.former(host.name),
  age: ageUnproven(programs, host, world.time.now),
  failed: programs.failed.get(host.name),
  ...(host.peer?.ready && minorOf(programs.of(host.peer)) >= 6
    ? storageDetailsOf(host.peer.disk.realm, programs)
    : {}),
});
function ageUnproven(programs: Etcd["programs"], host: Host, now: number): string | undefined {
  const former = programs.former(host.name);
  if (host.process) {
    return host.peer && programs.of(host.peer) === former ? undefined : ageOf(programs, host, now);
  }
  return former === undefined || programs.works.has(host.name) ? undefined : "0";
}

/** The status fields that etcd 3.6 has added. */
function storageDetailsOf(realm: string, programs: Etcd["programs"]): EtcdDetails {
  const version = (minor: number | undefined) => minor === undefined ? undefined : `3.${minor}.0`;
  return { downgrade: version(programs.goesBackTo(realm)), stored: version(programs.agreed(realm)) };
}

const silentView: ServiceView = { ...noAnswer, pristine: "unknown", trouble: "etcd does not listen yet" };

export function viewOf(etcd: Etcd, peer: SimulatedPeer | undefined): ServiceView {
  if (peer === undefined || peer.listensAt > etcd.world.time.now) return silentView;
  // etcd listens as soon as it starts, but serves only once it knows a leader.
  const view = etcd.servingView(peer);
  const leaderless = view.local === "yes" ? "no" : "yes";
  if (!peer.ready) {
    // Until the member serves, only the elections in its journal show that a voter has no leader.
    return view.role === "voter" && etcd.leaderOf(peer) === undefined
      ? { ...silentView, local: "unknown", leaderless: "yes", trouble: "it reports that it has no leader" }
      : { ...silentView, local: "unknown", trouble: "etcdctl did not answer in time" };
  }
  // A learner checks no password. It accepts the token that a voter has issued.
  if (view.role === "learner" && etcd.passwords && etcd.leaderOf(peer) === undefined) {
    return {
      ...silentView,
      local: "unknown",
      leaderless,
      trouble: "etcdserver: rpc not supported for learner",
    };
  }
  // etcd before 3.5 answers from its own state; later ones do not answer without a leader.
  const listsMembers = view.linearizable === "yes" ||
    (view.role === "voter" && listsAlone(etcd.programs.of(peer)));
  return {
    ...view,
    leaderless,
    members: listsMembers ? view.members : undefined,
    pristine: peer.disk.pristine ? view.linearizable : "no",
    trouble: view.local === "yes" ? undefined : "etcdserver: no leader",
  };
}
