/**
 * What people do with ZooKeeper: build an ensemble by hand, change its servers without telling anybody.
 *
 * @module
 */
import type { HostNode } from "../../model/node.ts";
import type { Refusal } from "../../model/refusal.ts";
import type { Host } from "../host.ts";
import type { ManualTask } from "../model.ts";
import { idOf } from "../random.ts";
import { SERVERS, writeServer } from "./list.ts";
import type { ZooKeeper } from "./model.ts";
import { reconfigure, type Wish } from "./reconfig.ts";

const lineOf = ({ world: { model } }: ZooKeeper, node: HostNode, id: string, role: "voter" | "learner") =>
  writeServer({ id, name: "", role, peerUrls: [model.peerUrl(node)], clientUrls: [model.clientUrl(node)] });

/** With settings of its own, never seen by a manager; and named soon, unless the manager's config has a name for it. */
export function form(zk: ZooKeeper, nodes: readonly HostNode[]): void {
  const { world } = zk;
  const servers = nodes.map((n, i) => lineOf(zk, n, `${i + 1}`, "voter")).join("\n");
  const name = idOf(servers);
  nodes.forEach((node, index) => {
    const h = world.host(node.name);
    h.env.set("dataDir", world.dataDir);
    h.env.set("reconfigEnabled", zk.fixed ? "false" : "true");
    h.env.set("standaloneEnabled", "false");
    h.env.set("tickTime", "2000");
    h.env.set(SERVERS, servers);
    h.volume.files.set("myid", `${index + 1}`);
    h.volume.files.set("built by hand", name);
    h.unit.enabled = true;
    world.start(h);
  });
  const named = (): void => {
    zk.catchUp();
    const leader = [...zk.peers].find((s) => s.reigns && s.disk.realm === name);
    if (leader === undefined || !zk.consensus.propose(leader, { note: `${name} ${nodes.length}` })) {
      world.time.after(1_000, named);
    }
  };
  if (zk.options.ensemble === undefined) world.time.after(1_000, named);
}

/** Somebody changes the members without telling anybody. */
export async function changeByHand(zk: ZooKeeper, host: Host, mayLose: () => boolean): Promise<void> {
  const { world: w } = zk;
  // Files are not changed behind a manager's back here.
  if (zk.fixed) return;
  const record = w.record();
  const leader = w.leaders()[0];
  if (record === undefined || leader === undefined) return;
  const hand = async (what: string, wish: Wish) => {
    w.fault("hand", `${what} ${wish.add ?? wish.remove}`, `another hand: ${what}`);
    await reconfigure(zk, w.host(leader.host), wish, undefined);
  };
  const own = record.find((m) => m.peerUrls.includes(w.model.peerUrl(host.node)));
  const voters = record.filter((m) => m.role === "voter");
  if (own === undefined) {
    // A server that was removed runs on: nobody would name it anew before it is stopped.
    if (host.process) return;
    // Who gives an id a second time, while data of the first one is left, has two servers of one id.
    const given = [...w.hosts.values()].flatMap(({ own: { disk } }) => disk?.memberId ?? []);
    const id = `${Math.max(0, ...[...record.map((m) => m.id), ...given].map(Number)) + 1}`;
    // Somebody who does not know of observers adds a voter that does not run: while all are well that costs no quorum.
    const asVoter = voters.length > 2 && w.random.percent(40);
    await hand(`adds ${asVoter ? "a participant" : "an observer"}`, {
      add: lineOf(zk, host.node, id, asVoter ? "voter" : "learner"),
    });
  } else if (own.role !== "voter") {
    if (w.random.percent(50)) {
      await hand("promotes an observer", { add: lineOf(zk, host.node, own.id, "voter") });
    } else await hand("removes an observer", { remove: own.id });
  } else if (!zk.started(own) || (voters.length > 2 && mayLose())) {
    await hand("removes a participant", { remove: own.id });
  }
}

/** Follows the advice to finish an interrupted change of a static list, with the hosts and the lines in its text. */
export function finishingOfList(zk: ZooKeeper, advice: string): ManualTask | undefined {
  const { world: w } = zk;
  const [stopped, restarted] =
    /Stop and disable ZooKeeper on (.+?)\. On (.+?), leave exactly these voters/.exec(advice)
      ?.slice(1).map((names) => names.split(", ").map((name) => w.host(name))) ?? [];
  const lines = advice.match(/server\.\d+=[^`]+/g);
  if (stopped === undefined || restarted === undefined || lines === null) return undefined;
  const work = async (): Promise<void> => {
    for (const h of stopped) {
      w.end(h, "success");
      h.unit.enabled = false;
    }
    for (const h of restarted) {
      h.env.set(SERVERS, lines.join("\n"));
      w.end(h, "signal");
      await w.settle(20_000);
    }
  };
  return { name: "finishes a change of the list", work };
}

/** Follows the advice to remove an observer that does not run, and so keeps Quorate from naming the ensemble. */
export function removalOfObserver(zk: ZooKeeper, { reason }: Refusal): ManualTask | undefined {
  if (zk.fixed || reason?.kind !== "unsupported" || reason.what !== "unnamed") return undefined;
  const { world: w } = zk;
  const [leader] = w.leaders();
  const stopped = reason.nodes?.filter((name) => w.hosts.get(name)?.process === false) ?? [];
  const observer = w.record()?.find((m) => m.role !== "voter" && stopped.includes(w.nodeOf(m)?.name ?? ""));
  return leader && observer && {
    name: "removes an observer",
    work: () =>
      Promise.all([
        reconfigure(zk, w.host(leader.host), { remove: observer.id }, undefined),
        w.settle(20_000),
      ]),
  };
}
