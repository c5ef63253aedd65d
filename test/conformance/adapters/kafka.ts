/**
 * Kafka's KRaft controllers in the conformance suite.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { KafkaVersion } from "../../hosts/mod.ts";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";
import { Controllers, kafkaOptions } from "../../lab/kafka_kit.ts";
import { CombinedWithLoad, ControllersWithBroker } from "../../lab/kafka_load.ts";
import type { Adapter } from "../adapter.ts";
import * as step from "../steps.ts";
import { scenario, type Scenarios, type ScenarioStep, withSite } from "../steps.ts";

const {
  applies,
  becomes,
  config,
  converges,
  exits,
  fault,
  killedAfter,
  members,
  refuses,
  rejoined,
  retired,
} = step;

/** Runs shell text on the host of a role. */
const on = (role: string, script: (site: Controllers) => string): ScenarioStep =>
  withSite(Controllers, (site, s) => site.lab.must(s.host(role), script(site)));

const DROP_INS = "/etc/systemd/system/kafka-controller.service.d";
const DROP_IN = `${DROP_INS}/format.conf`;

/** The unit formats an empty disk before each start, as many set-ups do. `how` gives the flags, from the member's ids. */
const formatsAtStart = (how: (voter: string) => string): ScenarioStep =>
  withSite(Controllers, async (site, scene) => {
    const host = scene.host("follower");
    const cluster = await site.meta(host, "cluster.id");
    const voter = (await site.memberId(host)).replace(":", `@${site.address(host)}:9093:`);
    const format = `/opt/kafka/bin/kafka-storage.sh format -g -t ${cluster} -c ${site.properties} ${
      how(voter)
    }`;
    await site.lab.must(
      host,
      `printf '[Service]\\nExecStartPre=${format}\\n' >${DROP_IN}; systemctl daemon-reload`,
    );
  });

const formatsNoMore = on("follower", () => `rm ${DROP_IN}; systemctl daemon-reload`);
/** The unit has formatted the disk, and the guard has kept Kafka from starting on it. */
const startIsStopped = on(
  "follower",
  ({ unit, data }) => `! systemctl start ${unit} && test -e ${data}/meta.properties && ! pgrep -x java`,
);

/**
 * Blocks the clients' access to the follower. A quorum that a scenario starts by hand would otherwise
 * acknowledge writes, which the scenario then deletes.
 */
const hidesFromClients = (verb: "add" | "del"): ScenarioStep =>
  on("follower", (site) => `ip route ${verb} blackhole ${site.address("n1").replace(/\d+$/, "2")}`);

const guardStops = (flag: string) =>
  scenario(
    formatsAtStart(() => flag),
    fault("wiped", "follower"),
    startIsStopped,
    applies("repairWiped"),
    rejoined("follower"),
    formatsNoMore,
  );

/** Kafka's own traps: each of these commands or starts loses the quorum or acknowledged writes if nothing prevents it. */
const traps: Scenarios = {
  "observerFormat: a unit that formats a wiped disk for an observer leaves no dead voter": guardStops(
    "--no-initial-controllers",
  ),
  "standalone: a unit that formats a wiped disk does not start a second quorum": guardStops("--standalone"),
  "standaloneAlone: nor does it while the other members are down": scenario(
    formatsAtStart(() => "--standalone"),
    fault("wiped", "follower"),
    fault("stopped", "leader other"),
    startIsStopped,
    converges("restart", "repairWiped"),
    rejoined("follower"),
    formatsNoMore,
  ),
  "standaloneRemoved: nor does it on a host that is no longer a member": scenario(
    formatsAtStart(() => "--standalone"),
    becomes("leader other spare", "replace"),
    retired("follower"),
    formatsNoMore,
  ),
  "oldIdentity: a wiped disk with its former ids does not elect a member that lacks the last write": scenario(
    formatsAtStart((voter) => `--initial-controllers ${voter}`),
    fault("crashed", "other"),
    fault("wiped", "follower"),
    fault("disabled", "leader"),
    fault("startedByHand", "other"),
    startIsStopped,
    exits(4, "apply", '"rule":"S19"'),
    step.faultEnds("disabled", "leader"),
    converges("repairWiped"),
    rejoined("follower"),
    formatsNoMore,
  ),
  "frozenJoin: an observer that has stopped fetching gets no vote": scenario(
    members("all spare"),
    killedAfter("start-existing:$spare"),
    on("spare", ({ unit }) => `systemctl kill -s STOP ${unit}`),
    config({ policy: { joinTimeout: "5s" } }),
    async (s) => assert.doesNotMatch((await s.bed.run(["apply"])).text, /"changeDone","case":"add"/),
    step.serve("all"),
    on("spare", ({ unit }) => `systemctl kill -s CONT ${unit} || :`),
    config({}),
    members("all"),
    converges(),
    retired("spare"),
  ),
  "otherCluster: a controller of another cluster does not join": scenario(
    on(
      "spare",
      ({ data }) =>
        `mkdir -p ${data}; printf '%s\\n' version=1 node.id=3009 cluster.id=anotherClusterOfKafkaA \\
        directory.id=anotherDirectoryOfKafA >${data}/meta.properties`,
    ),
    members("all spare"),
    step.leavesAlone(3, "apply", "anotherClusterOfKafkaA"),
    members("all"),
    on("spare", ({ data }) => `rm ${data}/meta.properties`),
  ),
  "secondQuorum: a reinstalled host that leads alone does not replace the stopped cluster": scenario(
    fault("stopped", "all"),
    hidesFromClients("add"),
    withSite(Controllers, async (site, scene) => {
      const host = scene.host("follower");
      const cluster = await site.meta(host, "cluster.id");
      await scene.bed.cause("wiped", host);
      await site.lab.must(
        host,
        `set -e; mv /var/lib/quorate ${DROP_INS} /root; systemctl daemon-reload
        runuser -u kafka -- kafka-storage.sh format -t ${cluster} -c ${site.properties} --standalone
        systemctl start ${site.unit}`,
      );
      await site.leader([host]);
    }),
    refuses("S3", "$follower serves alone"),
    on(
      "follower",
      ({ unit, data }) =>
        `set -e; systemctl stop ${unit}; find ${data} -mindepth 1 -delete
        mv /root/quorate /var/lib; mv /root/${unit}.service.d ${DROP_INS}; systemctl daemon-reload`,
    ),
    hidesFromClients("del"),
    converges("restart", "repairWiped"),
    rejoined("follower"),
  ),
  "deadVoter: a live voter is not removed while the quorum needs it": scenario(
    fault("disabled", "other"),
    members("leader other"),
    refuses("S6", "$follower"),
    members("all"),
    step.faultEnds("disabled", "other"),
    applies("repairCrashed"),
  ),
};

const forAll: Scenarios = {
  "endpoints: the voters' addresses are printed, and an audit changes nothing": scenario(
    withSite(Controllers, async (site, scene) => {
      const { text } = await scene.bed.run(["endpoints", site.service]);
      assert.deepEqual(
        [...new Set(text.match(/[\d.]+(?=:9093)/g))].sort(),
        scene.members.map((host) => site.address(host)).sort(),
      );
      const before = await scene.bed.fingerprint();
      assert.match((await scene.bed.run(["audit"])).text, new RegExp(site.service));
      assert.equal(await scene.bed.fingerprint(), before);
    }),
  ),
  "drift: each member is restarted for a new setting": scenario(
    step.remember,
    config({ options: { settings: { "queued.max.requests": "400" } } }),
    applies("repairConfig"),
    step.restarted("all"),
  ),
};

const forDedicated: Scenarios = {
  "damaged: a controller whose ids are overwritten joins again": scenario(
    fault("stopped", "follower"),
    on("follower", ({ data }) => `head -c 120 /dev/zero >${data}/meta.properties`),
    converges(),
    rejoined("follower"),
  ),
  "killedJoin: the next run promotes an observer that is joining, or gives it up": scenario(
    members("all spare"),
    killedAfter("start-existing:$spare"),
    becomes("all", "remove"),
    retired("spare"),
    members("leader other spare"),
    killedAfter("start-existing:$spare"),
    converges("add", "remove"),
    retired("follower"),
  ),
};

const onHosts = (all: Scenarios): Scenarios =>
  Object.fromEntries(Object.entries(all).map(([name, one]) => [name, { ...one, only: "hosts" }]));

/** The adapter for one Kafka release. The traps are the same in all releases. */
export const kafkaAdapter = (version: KafkaVersion): Adapter => ({
  name: `Kafka ${version}`,
  lacks: {
    backup: [64, "has no backups"],
    certs: [78, "has no signer"],
    defrag: [64, "has no defragmentation"],
    downgrade: [3, '"rule":"S22"'],
    moveLeader: [3, "no command that transfers leadership"],
    recover: [3, "no official recovery"],
    restore: [1, "cannot restore a snapshot"],
  },
  neverDeclares: ["movesLeaderFrom", "registersLearner", "updatesPeerUrl"],
  keepsIds: false,
  scenarios: onHosts({ ...forAll, ...forDedicated, ...version === "4.4" && traps }),
  simulator: {
    plugin: kafkaKraft,
    options: { ...kafkaOptions, installCommands: { "3.9.2": "true", "4.4.0": "true" } },
    versions: ["3.9.2", "4.4.0"],
  },
  up: (hosts) => ControllersWithBroker.up(`k${Deno.pid}`, hosts, version),
});

const dedicated = kafkaAdapter("4.4");
const { recover: _, ...lacksWithRecovery } = dedicated.lacks;
/**
 * The adapter for the simulator, which also plays the opt-in `recover`. On real hosts,
 * test/lab/kafka_recovery_test.ts covers `recover`.
 */
export const simulatedKafka: Adapter = {
  ...dedicated,
  lacks: lacksWithRecovery,
  simulator: {
    ...dedicated.simulator,
    options: { ...dedicated.simulator.options, unofficialRecovery: true },
  },
};

/**
 * Asserts that a former voter keeps its data and its unit, and that its broker runs unless a fault has
 * stopped it.
 */
const keepsBroker = (role: string): ScenarioStep =>
  withSite(Controllers, async ({ lab, unit, data, service }, scene) => {
    const host = scene.host(role);
    assert.equal((await scene.bed.setAside(host)).at(-1), scene.newestAside.get(host));
    await lab.must(
      host,
      `set -ex; test -s ${data}/meta.properties; test ! -e /var/lib/quorate/${service}/latch; systemctl is-enabled ${unit}`,
    );
    if (scene.down.has(host)) return;
    await scene.bed.until(
      `the broker on ${host} runs`,
      async () => await scene.bed.process(host) !== undefined,
    );
  });

/** If Kafka waits for the wiped node to lead a partition, `apply` refuses until the operator has followed its advice. */
const electsIfAdvised = withSite(
  CombinedWithLoad,
  (site, scene) =>
    scene.bed.until("the wiped node has joined", async () => {
      const { text } = await scene.bed.run(["apply"]);
      const host = scene.host("follower");
      if (text.includes("quorate explain elect-unclean-leader")) {
        await site.lab.on(
          host,
          "kafka-run-class.sh org.apache.kafka.tools.LeaderElectionCommand --election-type unclean --all-topic-partitions " +
            `--bootstrap-server ${site.address(host)}:9092`,
        );
      }
      return text.includes('"outcome":"converged"');
    }),
);

export const combinedKafka = (version: KafkaVersion): Adapter => ({
  ...kafkaAdapter(version),
  name: `Kafka ${version} with combined nodes`,
  lacks: { ...kafkaAdapter(version).lacks, recover: [3, "recover"] },
  mustBeReleased: keepsBroker,
  scenarios: onHosts(forAll),
  instead: {
    // A rebuild is refused, because it would set the broker's topics aside.
    rebuild: scenario(step.leavesAlone(3, "rebuild $service $follower", "$follower is also a broker")),
    // If a former voter's broker is running, the refusal names that broker instead.
    wipedAll: scenario(
      fault("wiped", "all"),
      refuses("S19", '"needed":2'),
      fault("marksLost", "all"),
      refuses("S1", '"kind":"(vanished|runs)"'),
      step.faultEnds("wiped", "all"),
      converges("restart"),
    ),
    // Kafka may be left with the wiped node as the only eligible replica. An unclean election may then choose
    // the stale replica, so the producer is paused and only metadata is written.
    lastCopy: scenario(
      withSite(CombinedWithLoad, (site) => site.signalProducer("SIGSTOP")),
      fault("crashed", "other"),
      fault("wiped", "leader"),
      fault("poweredOff", "follower"),
      refuses("S19", "$leader has lost its data"),
      step.faultEnds("poweredOff", "follower"),
      electsIfAdvised,
      withSite(CombinedWithLoad, (site) => site.signalProducer("SIGCONT")),
      converges(),
      rejoined("leader"),
    ),
  },
  up: (hosts) => CombinedWithLoad.up(`k${Deno.pid}`, hosts, version),
});
