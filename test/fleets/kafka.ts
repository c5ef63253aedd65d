/**
 * Set-ups of Kafka. Each JVM is expensive, so their test is shorter than for other services: an audit, an
 * adoption, and the repair of a wiped controller. In their files, `@CLUSTER@` stands for the cluster id.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Lab, labUp, until } from "../hosts/mod.ts";
import { KafkaDriver } from "../drivers/kafka.ts";
import { Theirs, THREE } from "../lab/adopt_kit.ts";
import { editConfig } from "../lab/managed.ts";
import { auditUntouched } from "./audit.ts";
import { connect, type Fleet, write } from "./files.ts";
import scripts from "./kafka_scripts.sh" with { type: "text" };

export interface KafkaFleet extends Fleet {
  readonly kafka: keyof typeof LAYOUTS;
  /** @default "kafka" */
  readonly user?: string;
  readonly config: string;
  /** A directory of topics besides `dataDir`. */
  readonly topics?: string;
  /** Shell text that runs on each host after its files are written. */
  readonly written?: string;
  /**
   * The flags with which each host is formatted once. `@VOTERS@` stands for the initial voters. If omitted,
   * the unit formats the disk.
   */
  readonly format?: string;
  readonly static?: boolean;
  /**
   * The properties of a client for the brokers. If set, the test also creates topics, and restarts and
   * maintains the nodes.
   */
  readonly client?: string;
  readonly autoJoin?: boolean;
  /** At the end a fourth host joins, which has Kafka and its properties, but no unit. */
  readonly grows?: boolean;
  /** Regular expressions that the output of `init` must match. */
  readonly notes?: readonly string[];
}

const LAYOUTS = {
  apache: { scripts: "/opt/kafka_2.13-4.4.0 .sh libs", storage: "/opt/kafka/bin/kafka-storage.sh" },
  confluent: { scripts: "/usr '' share/java/kafka", storage: "/usr/bin/kafka-storage" },
};
const CLUSTER = "theirOwnKafkaClusterAA";
/**
 * Settings for a busy test machine: a long fetch timeout prevents elections, and a small cleaner buffer fits
 * a small heap.
 */
const PATIENT = "controller.quorum.fetch.timeout.ms=8000\nlog.cleaner.dedupe.buffer.size=4194304\n";

/** The adoption also turns auto-join off for the next start. */
const WITH_AUTO_JOIN = {
  effects: THREE.flatMap(() => ["latches", "configures"]),
  written: /^(\/var\/lib\/quorate\/|\S+\/controller\.properties).*\n/gm,
};

class TheirKafka extends Theirs {
  readonly plugin = "kafka-kraft";
  protected readonly trace =
    "pgrep -x java; find /etc /root /usr/local /opt /srv/bin /var/lib/quorate -xdev -type f " +
    "-newer /etc/hostname ! -path '*/data/*' ! -path '*/logs/*' -printf '%p %T@ %s\\n' 2>/dev/null | sort";
  readonly #keys: string[] = [];
  readonly driver: KafkaDriver;

  constructor(lab: Lab, readonly fleet: KafkaFleet) {
    super(lab);
    this.driver = new KafkaDriver(lab, { data: fleet.dataDir });
  }

  protected override async members(host: string): Promise<string> {
    return (await this.driver.voters(host)).join();
  }
  /**
   * Asserts that a new write and all earlier writes reach these hosts, and that the number of voters equals
   * the number of hosts.
   */
  async serves(...hosts: readonly string[]): Promise<void> {
    const { driver } = this;
    const keys = this.#keys;
    keys.push(await driver.replicate(hosts));
    for (const host of hosts) await driver.eventually(host, `has ${keys.join(" ")}`, keys.join("\n"));
    await until("all vote", async () => (await driver.voters(hosts[0] ?? "")).length === hosts.length);
  }
  override async mustBe(...hosts: readonly string[]): Promise<void> {
    await this.serves(...hosts);
    await this.driver.mustBe(hosts);
  }
}

async function build(name: string, site: TheirKafka): Promise<void> {
  const { lab, fleet } = site;
  const { user = "kafka", config, topics, format, written = ":" } = fleet;
  const layout = LAYOUTS[fleet.kafka];
  await connect(site, fleet);
  await Promise.all(lab.hosts.map(({ name: host }) =>
    lab.must(
      host,
      `set -e; sh -s ${layout.scripts}; useradd --system --user-group ${user}
      [ ! -d /opt/kafka_2.13-4.4.0 ] || ln -s kafka_2.13-4.4.0 /opt/kafka
      ${topics === undefined ? "" : `install -d -o ${user} ${topics}`}`,
      { stdin: scripts },
    )
  ));
  const fill = (text: string) =>
    text.replace("@CLUSTER@", CLUSTER) + (/^process\.roles/m.test(text) ? PATIENT : "");
  await write(lab, name, fleet, user, fill);
  const voters = THREE.map((host) => `${host[1]}@${site.address(host)}:9093:theDirectoryOfNode00${host[1]}A`);
  const formats = format === undefined
    ? ":"
    : `runuser -u ${user} -- ${layout.storage} format -t ${CLUSTER} -c ${config} ${
      format.replace("@VOTERS@", voters.join())
    }`;
  await lab.each(THREE, `set -e; ${written}; ${formats}; systemctl enable --now ${fleet.unit}`);
  await site.serves(...THREE).catch(async (cause) => {
    throw new Error(
      await lab.must("n1", `journalctl -o cat -u ${fleet.unit} | grep -v '^\\s' | tail -n 20`),
      { cause },
    );
  });
}

type Step = (title: string, run: () => Promise<void>) => Promise<unknown>;

/**
 * Tests stops of combined broker and controller nodes in a static quorum, whose unit formats the disk at each
 * start.
 */
async function stopsOf(site: TheirKafka, step: Step): Promise<void> {
  const { lab, plugin, fleet: { unit, config, dataDir, client } } = site;
  const topics = (flags: string) =>
    lab.must(
      "n1",
      `/opt/lab-kafka/bin/kafka-topics.sh --bootstrap-server ${
        site.address("n1")
      }:9092 --command-config ${client} ${flags}`,
    );
  const starts = () => lab.each(THREE, `systemctl show -p InvocationID ${unit}`);
  await step("its nodes are restarted in turn", async () => {
    await topics("--create --topic kept --replica-assignment 1:2:3");
    const before = await starts();
    await site.exits(0, `restart ${plugin}`);
    await site.serves(...THREE);
    assert.deepEqual((await starts()).filter((one) => before.includes(one)), []);
  });
  await step("a node is stopped for maintenance, unless it has the only replica of a topic", async () => {
    await topics("--create --topic single --replica-assignment 3");
    await until("n3 has it", async () => (await lab.on("n3", `test -d ${dataDir}/single-0`)).code === 0);
    assert.match((await site.exits(3, "maintain n3")).err, /would take single-0 offline/);
    await site.exits(0, "maintain n2");
    assert.equal((await lab.on("n2", "pgrep -x java")).code, 1);
    await site.exits(0, "maintain n2 --done");
    await site.serves(...THREE);
  });
  await step("a node is not stopped if its `format` would fail", async () => {
    await lab.must("n2", `sed -i s/^controller.quorum.voters/#off#/ ${config}`);
    const { err } = await site.exits(3, "maintain n2");
    await lab.must("n2", `sed -i s/^#off#/controller.quorum.voters/ ${config}`);
    assert.match(err, /fails without controller.quorum.voters/);
  });
  await step("a wiped voter does not start, and returns as advised", async () => {
    await lab.must("n2", `systemctl stop ${unit} && find ${dataDir}/ -mindepth 1 -delete`);
    // The unit formats the disk before the start guard stops the start.
    assert.notEqual((await lab.on("n2", `systemctl start ${unit}`)).code, 0);
    await lab.must("n2", `systemctl stop ${unit}`);
    const { err } = await site.exits(3, "apply");
    const [, advised = ""] = /`quorate (rebuild \S+ n2 --yes)`/.exec(err.replaceAll(/\s+/g, " ")) ??
      assert.fail(err);
    await site.exits(0, advised);
    await site.serves(...THREE);
    assert.match(
      (await site.exits(0, "status --check")).out,
      /3 of 3 voters healthy[^]*would be refused .*the quorum is static/,
    );
  });
}

export async function liveKafka(
  name: string,
  fleet: KafkaFleet,
  step: Step,
  onlyAudit: boolean,
): Promise<void> {
  await using site = new TheirKafka(
    await labUp({ name: `f${name.slice(-7)}`, hosts: fleet.grows ? 4 : 3, kafka: "4.4" }),
    fleet,
  );
  const { lab } = site;
  const { unit, config, dataDir, topics = "", notes = [], noted = ":" } = fleet;
  await build(name, site);

  await step("the audit finds its traps, and changes no file", async () => {
    const busy = new RegExp(`${dataDir}/|/(data|logs)/`);
    assert.deepEqual(await auditUntouched(site, busy), fleet.traps);
  });
  if (onlyAudit) return;
  const isAdopted = await step("the cluster is adopted unchanged", async () => {
    const said = (await site.adopted(fleet.autoJoin ? WITH_AUTO_JOIN : {})).replaceAll(/\s+/g, " ");
    for (const note of notes) assert.match(said, new RegExp(note));
    assert.doesNotMatch(await Deno.readTextFile(site.config), /2\.13-4\.4\.0|secret/);
    assert.match((await site.exits(0, "status -v")).out, /3 of 3 voters healthy[^]*\b4\.4\.0/);
    await site.edit(...THREE);
  });
  if (isAdopted === false) return;
  if (fleet.client !== undefined) await stopsOf(site, step);
  if (fleet.static) {
    // After `stopsOf`, the leader still has the directory id of n2's lost disk.
    const isDynamic = await step("its quorum becomes dynamic", async () => {
      editConfig(site.config, ({ options }) => options.convertStaticQuorum = true);
      await site.apply();
      await site.mustBe(...THREE);
    });
    if (isDynamic === false) return;
  }
  await step("a wiped controller does not start, and returns with a new directory id", async () => {
    const before = await site.driver.memberId("n1");
    await lab.must("n1", `systemctl stop ${unit} && find ${dataDir}/ ${topics} -mindepth 1 -delete`);
    assert.notEqual((await lab.on("n1", `systemctl start ${unit}`)).code, 0);
    assert.equal(await lab.must("n1", `find ${dataDir}/ -name '*.log'`), "");
    if (fleet.noted !== undefined) {
      const { code, err } = await site.quorate("apply");
      assert.deepEqual([code === 0, /[Dd]elete that ExecStartPre=/.test(err)], [false, true], err);
      await lab.each(THREE, noted);
    }
    await site.apply();
    await site.mustBe(...THREE);
    assert.notEqual(await site.driver.memberId("n1"), before);
    await site.exits(0, "status --check");
  });
  await step("the audit with the config finds no trap", async () => {
    const { out } = await site.exits(2, "audit -o json");
    assert.match(out, /the start guard keeps it from starting empty/);
  });
  if (fleet.grows) {
    await step("a spare is tested, and joins with a unit that Quorate writes", async () => {
      editConfig(site.config, (service, { nodes }) => {
        nodes.n4 = { host: site.address("n4") };
        service.spares = ["n4"];
      });
      await lab.must(
        "n4",
        `find /etc/systemd /usr/lib/systemd -name '${unit}*' -exec rm -r {} + ; systemctl daemon-reload`,
      );
      await lab.must("n4", "chmod a-x /usr/bin/kafka-storage");
      assert.match((await site.quorate("status")).out, /kafka-storage.sh is missing/);
      await lab.must("n4", "chmod a+x /usr/bin/kafka-storage");
      editConfig(
        site.config,
        (service) => Object.assign(service, { members: [...THREE, "n4"], spares: undefined }),
      );
      await site.apply();
      await site.mustBe(...THREE, "n4");
    });
  }
  if (!fleet.autoJoin) return;
  await step("a controller with auto-join is restarted without it, and then removed", async () => {
    assert.match(await lab.must("n1", `cat ${config}`), /^controller.quorum.auto.join.enable *= *false\r?$/m);
    await lab.must("n3", `sed -i /auto.join/s/false/true/ ${config} && systemctl restart ${unit}`);
    await site.mustBe(...THREE);
    await site.becomes("n1", "n2");
  });
}
