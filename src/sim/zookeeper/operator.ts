/**
 * An operator who builds a ZooKeeper ensemble, or changes its servers, without Quorate.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Host } from "../host.ts";
import type { ManualTask } from "../model.ts";
import { idOf } from "../random.ts";
import { SERVERS, writeServer } from "./list.ts";
import type { ZooKeeper } from "./model.ts";
import { reconfigure, type Wish } from "./reconfig.ts";

const lineOf = ({ world: { model } }: ZooKeeper, node: HostNode, id: string, role: "voter" | "learner") =>
  writeServer({ id, name: "", role, peerUrls: [model.peerUrl(node)], clientUrls: [model.clientUrl(node)] });

/** Builds an ensemble with its own settings. The operator names it soon, unless the config has a name for it. */
export function form(zk: ZooKeeper, nodes: readonly HostNode[]): void {
  const { world } = zk;
  const servers = nodes.map((node, i) => lineOf(zk, node, `${i + 1}`, "voter")).join("\n");
  const name = idOf(servers);
  nodes.forEach((node, index) => {
    const host = world.host(node.name);
    host.env.set("dataDir", world.dataDir);
    host.env.set("reconfigEnabled", zk.fixed ? "false" : "true");
    host.env.set("standaloneEnabled", "false");
    host.env.set("tickTime", "2000");
    host.env.set(SERVERS, servers);
    host.volume.files.set("myid", `${index + 1}`);
    host.volume.files.set("built by hand", name);
    host.unit.enabled = true;
    world.start(host);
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

/** An operator changes the members without changing the config. */
export async function changeByHand(zk: ZooKeeper, host: Host, mayLose: () => boolean): Promise<void> {
  const { world } = zk;
  // Manual edits of a static list are not simulated.
  if (zk.fixed) return;
  const record = world.record();
  const leader = world.leaders()[0];
  if (record === undefined || leader === undefined) return;
  const hand = async (what: string, wish: Wish) => {
    world.fault("hand", `${what} ${wish.add ?? wish.remove}`, `another hand: ${what}`);
    await reconfigure(zk, world.host(leader.host), wish, undefined);
  };
  const own = record.find((member) => member.peerUrls.includes(world.model.peerUrl(host.node)));
  const voters = record.filter((member) => member.role === "voter");
  if (own === undefined) {
    // A removed server keeps running. An operator would stop it before adding it again.
    if (host.process) return;
    // To reuse an id whose data still exists would create two servers with one id.
    const given = [...world.hosts.values()].flatMap(({ own: { disk } }) => disk?.memberId ?? []);
    const id = `${Math.max(0, ...[...record.map((member) => member.id), ...given].map(Number)) + 1}`;
    // The operator adds a stopped voter instead of an observer. That keeps the quorum while all others are healthy.
    const asVoter = voters.length > 2 && world.random.percent(40);
    await hand(`adds ${asVoter ? "a participant" : "an observer"}`, {
      add: lineOf(zk, host.node, id, asVoter ? "voter" : "learner"),
    });
  } else if (own.role !== "voter") {
    if (world.random.percent(50)) {
      await hand("promotes an observer", { add: lineOf(zk, host.node, own.id, "voter") });
    } else await hand("removes an observer", { remove: own.id });
  } else if (!zk.started(own) || (voters.length > 2 && mayLose())) {
    await hand("removes a participant", { remove: own.id });
  }
}

/**
 * Follows the advice to finish an interrupted change of a static list. It reads the hosts and the lines from the advice's
 * text.
 */
export function finishingOfList(zk: ZooKeeper, advice: string): ManualTask | undefined {
  const { world } = zk;
  const [stopped, restarted] =
    /Stop and disable ZooKeeper on (.+?)\. On (.+?), set exactly these voters/.exec(advice)
      ?.slice(1).map((names) => names.split(", ").map((name) => world.host(name))) ?? [];
  const lines = advice.match(/server\.\d+=[^`]+/g);
  if (stopped === undefined || restarted === undefined || lines === null) return undefined;
  const work = async (): Promise<void> => {
    for (const host of stopped) {
      world.end(host, "success");
      host.unit.enabled = false;
    }
    for (const host of restarted) {
      host.env.set(SERVERS, lines.join("\n"));
      world.end(host, "signal");
      await world.settle(20_000);
    }
  };
  return { name: "finishes a change of the list", work };
}

/** Follows the advice to remove an observer that does not run, and so keeps Quorate from naming the ensemble. */
export function removalOfObserver(zk: ZooKeeper, { reason }: Refusal): ManualTask | undefined {
  if (zk.fixed || reason?.kind !== "unsupported" || reason.what !== "unnamed") return undefined;
  const { world } = zk;
  const [leader] = world.leaders();
  const stopped = reason.nodes?.filter((name) => world.hosts.get(name)?.process === false) ?? [];
  const observer = world.record()?.find((member) =>
    member.role !== "voter" && stopped.includes(world.nodeOf(member)?.name ?? "")
  );
  return leader && observer && {
    name: "removes an observer",
    work: () =>
      Promise.all([
        reconfigure(zk, world.host(leader.host), { remove: observer.id }, undefined),
        world.settle(20_000),
      ]),
  };
}
