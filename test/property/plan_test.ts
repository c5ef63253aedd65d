/**
 * On many simulated fleets, `apply` runs exactly the steps that `plan` has shown, if nothing else happens.
 */
import assert from "node:assert/strict";
import { etcd } from "../../plugins/etcd/mod.ts";
import { zookeeper } from "../../plugins/zookeeper/mod.ts";
import { type Ahead, type Did, type Fleet, lookAhead } from "../sim/ahead.ts";
import {
  adoptedOnFive,
  etcdOnFive,
  etcdOptions,
  staticOnFive,
  zookeeperOnFive,
  zookeeperOptions,
} from "../sim/subject.ts";

const etcdFleet = (): Fleet => {
  const subject = etcdOnFive();
  const { service: name, nodes } = subject.target;
  const env = { ETCD_QUOTA_BACKEND_BYTES: "4294967296" };
  return {
    ...subject,
    withSetting: etcd.bind({ name, nodes, options: { ...etcdOptions, env } }),
    prepare(node, env) {
      env.set("ETCD_LISTEN_PEER_URLS", `http://${node.address}:2380`);
      env.set("ETCD_LISTEN_CLIENT_URLS", `http://${node.address}:2379,http://127.0.0.1:2379`);
      env.set("ETCD_ADVERTISE_CLIENT_URLS", `http://${node.address}:2379`);
    },
  };
};
const zookeeperFleet = (
  subject: ReturnType<typeof zookeeperOnFive>,
  more: { readonly membership?: "static"; readonly ensemble?: string } = {},
): Fleet => {
  const { service: name, nodes } = subject.target;
  const options = { ...zookeeperOptions, ...more, settings: { tickTime: "3000" } };
  return { ...subject, withSetting: zookeeper.bind({ name, nodes, options }) };
};

/** Elections are random, and they decide which member comes last. So compare without order. */
const unordered = (list: readonly string[]): readonly string[] => list.toSorted();
/** Whether a command has a value that is unknown when the plan is made, or that each run generates again. */
const isOpen = (command: string): boolean => / <|=<|'<|token=|_TOKEN=|zk_name|zk_configure/.test(command);

/**
 * Returns the first difference between a plan and its run. `electing` means that the service cannot transfer
 * leadership, so the order of restarts after the first is random.
 */
function difference({ plan, planned, ran, refusals }: Ahead, electing: boolean): string | undefined {
  const restart = planned.findIndex((d) => d.change.startsWith("restart "));
  const isNaming = planned[0]?.steps.some((id) => id.startsWith("name-ensemble:")) === true;
  const certain = restart < 0 ? ran.length : restart + 1;
  for (let i = 0; i < Math.max(planned.slice(0, certain).length, certain); i++) {
    const [will, did] = [planned[i], ran[i]];
    if (will === undefined || did === undefined || will.change !== did.change) {
      return `change ${i + 1}: ${will?.change ?? "nothing"} is planned, ${did?.change ?? "nothing"} runs`;
    }
    const order = electing && i > 0 ? unordered : (list: readonly string[]) => list;
    // The step `keep-ids` may be missing from the plan. Whether it is needed shows only after the first latch
    // has created `/quorate`.
    const isForeseen = (id: string): boolean => id !== "keep-ids" || will.steps.includes(id) || !isNaming;
    const [wanted, done] = [order(will.steps).join(" "), order(did.steps.filter(isForeseen)).join(" ")];
    if (wanted !== done) return `${will.change}: planned ${wanted}; ran ${done}`;
    const other = will.steps.find((id) => will.skipped.has(id) !== did.skipped.has(id) && !isChance(id));
    if (other !== undefined) return `${will.change}: only one of plan and run skips ${other}`;
    const command = i === 0 ? otherCommand(will, did) : undefined;
    if (command !== undefined) return command;
  }
  if (restart >= 0) {
    // After a restart of the whole cluster, compare only the kinds of change. The new leader is random, and
    // the plan could not query the stopped service.
    const rest = (list: readonly Did[]) => list.slice(certain).map((d) => d.change.split(" ")[0] ?? "");
    const left = rest(ran);
    for (const kind of rest(planned)) {
      const at = left.indexOf(kind);
      if (at < 0) return `after the restart ${kind} is planned once more than it runs`;
      left.splice(at, 1);
    }
    return undefined;
  }
  if (planned.length > ran.length) return `${planned[ran.length]?.change} is planned, and nothing runs`;
  const rules = (list: Ahead["refusals"]) => list.map((r) => r.rule).join();
  return rules(plan.refusals) === rules(refusals)
    ? undefined
    : `the plan ends with ${rules(plan.refusals) || "nothing"}, the run with ${rules(refusals) || "nothing"}`;
}

/**
 * Matches the steps that make a leader step down in a service without leadership transfer. They depend on
 * random elections.
 */
const isChance = (id: string): boolean => id.startsWith("yield:");

function otherCommand(will: Did, did: Did): string | undefined {
  for (const [id, command] of did.commands) {
    const planned = will.commands.get(id);
    if (planned !== undefined && planned !== command && !isOpen(planned)) {
      return `${id}: planned ${planned}; ran ${command}`;
    }
  }
  return undefined;
}

const fleets = [
  { name: "etcd", fleet: etcdFleet(), electing: false },
  { name: "ZooKeeper", fleet: zookeeperFleet(zookeeperOnFive()), electing: true },
  {
    name: "static ZooKeeper",
    fleet: zookeeperFleet(staticOnFive(), { membership: "static" }),
    electing: true,
  },
  {
    name: "an ensemble without a name",
    fleet: zookeeperFleet(adoptedOnFive(), { ensemble: "adopted 3" }),
    electing: true,
  },
];
const SEEDS = 60;

for (const { name, fleet, electing } of fleets) {
  Deno.test(`${name}: the changes and steps of a plan are those that run`, async () => {
    const cases = new Set<string>();
    for (let seed = 1; seed <= SEEDS; seed++) {
      const ahead = await lookAhead(fleet, seed);
      for (const { change } of ahead.ran) cases.add(change.split(" ")[0] ?? "");
      const differs = difference(ahead, electing);
      assert.equal(differs, undefined, `seed ${seed}: ${ahead.story.join("; ")}\n${differs}`);
    }
    // The seeds must cover all of these cases.
    const expected = "add bootstrap remove repairConfig repairCrashed repairWiped restart".split(" ");
    assert.deepEqual(expected.filter((c) => !cases.has(c)), []);
  });
}
