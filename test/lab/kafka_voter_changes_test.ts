/**
 * The traps of Kafka's voter changes and of wiped controllers, on real hosts, only with `--long`. This file has those that no other
 * test causes. A name in quotes is a scenario of test/conformance.
 *
 * | trap                                                      | test                                          |
 * | --------------------------------------------------------- | --------------------------------------------- |
 * | adding a frozen observer                                  | "frozenJoin"                                  |
 * | adding an unknown directory id                            | here                                          |
 * | adding or removing again (errors 126 and 127)             | here                                          |
 * | another cluster id                                        | "otherCluster"                                |
 * | a removed follower or leader runs on as an observer       | "remove", "add", "killed"                     |
 * | the leader is killed                                      | "repairLeader"                                |
 * | removing a live voter while another is dead               | "deadVoter"; here if it dies after the plan   |
 * | a removal that times out takes effect                     | here                                          |
 * | a voter restarts with another port                        | here                                          |
 * | a static quorum removes nobody, and has no directory ids  | kafka_static_test.ts                          |
 * | its conversion leaves `controller.quorum.voters` behind   | kafka_static_test.ts                          |
 * | auto-join undoes a removal, or adds a wiped controller    | kafka_auto_join_test.ts, fleet kafka-wrapper  |
 * | a removed combined node is still a broker                 | kafka_combined_test.ts                        |
 * | a removed controller stays registered                     | kafka_settings_test.ts, kafka_static_test.ts  |
 * | a unit or a script formats before each start              | test/fleets/kafka-wrapper and kafka-daemon    |
 *
 * A wiped controller has the start guard. A reinstalled host has neither the guard nor the marks.
 *
 * | a wiped controller is started                             | with the guard    | on a reinstalled host     |
 * | --------------------------------------------------------- | ----------------- | ------------------------- |
 * | without `format`                                          | "startedEmpty"    | Kafka exits               |
 * | as an observer, which leaves a dead voter                 | "observerFormat"  | here                      |
 * | as an observer with the dead leader's id, without quorum  | "lastCopy"        | here                      |
 * | `--standalone`, while the leader lives                    | "standalone"      | here                      |
 * | `--standalone`, while the others are down                 | "standaloneAlone" | "secondQuorum"            |
 * | `--standalone`, after its removal                         | here              | here                      |
 * | `--initial-controllers` with its former ids               | "oldIdentity"     | here                      |
 *
 * @module
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { Controllers } from "./kafka_kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

/** Text that only the plugin's script for this request has. */
const REQUESTS = { countVoters: "following=", addVoter: "call 00500000", removeVoter: "call 00510000" };

/** A `timeout` that delays the script with this request until /run/race/go exists, and records its errors. */
const delaying = (request: string): string =>
  `#!/bin/sh
  case "$*" in *"${request}"*) ;; *) exec /usr/bin/timeout "$@" ;; esac
  touch /run/race/held
  until [ -e /run/race/go ]; do sleep 0.1; done
  /usr/bin/timeout "$@" 2>/run/race/last; code=$?
  tee -a /run/race/errors </run/race/last >&2; exit $code`;

/** Runs `apply`, and `meanwhile` just before it sends this request. `errors` are Kafka's answers to such requests. */
async function race(
  site: Controllers,
  config: string,
  request: keyof typeof REQUESTS,
  meanwhile: () => Promise<unknown>,
) {
  const onAll = async (script: string, stdin = "") =>
    (await Promise.all(THREE.map((host) => site.lab.must(host, script, { stdin })))).join("");
  await onAll(
    "mkdir /run/race; touch /run/race/errors; cat >/run/race/timeout; install /run/race/timeout /usr/local/bin",
    delaying(REQUESTS[request]),
  );
  try {
    await using apply = site.start(config, "apply", "-v");
    let hasExited = false;
    void apply.exited.then(() => hasExited = true);
    const isHeld = async () => hasExited || (await onAll("ls /run/race")).includes("held");
    await until(`apply reaches ${request}`, isHeld, 120_000);
    assert.ok(!hasExited, apply.stderr());
    await meanwhile();
    await onAll("touch /run/race/go");
    const { code } = await apply.exited;
    return { code, said: apply.stdout() + apply.stderr(), errors: await onAll("cat /run/race/errors") };
  } finally {
    await onAll("rm -r /usr/local/bin/timeout /run/race");
  }
}

furtherTest("Kafka's traps cost neither the quorum nor an acknowledged write", async (test) => {
  await using site = await Controllers.up("kafka-traps", 3, "4.4");
  const { lab, unit, data, properties } = site;
  const config = await site.formed(THREE);
  const cluster = await site.meta("n1", "cluster.id");

  const written: string[] = [];
  const write = async (host: string): Promise<void> => {
    const key = crypto.randomUUID();
    await until("a write is acknowledged", () => site.note(host, key));
    written.push(key);
  };
  const mustHaveAllWrites = async (...hosts: readonly string[]): Promise<void> => {
    await site.mustBe(...hosts);
    for (const host of hosts) {
      const keys = await site.noted(host);
      assert.deepEqual(written.filter((key) => !keys.has(key)), [], `lost on ${host}`);
    }
  };
  /** Each trap begins with three voters and a new write. A failure ends the test, because it leaves the hosts in any state. */
  const trap = async (
    name: string,
    play: (leader: string, follower: string, other: string) => Promise<void>,
  ) =>
    assert.ok(
      await test.step(name, async () => {
        site.forget();
        await site.converges(config, ...THREE);
        const leader = await site.leader(THREE);
        const [follower = "", other = ""] = THREE.filter((host) => host !== leader);
        await write(leader);
        await play(leader, follower, other);
      }),
    );

  const start = (host: string) => lab.must(host, `systemctl start ${unit}`);
  const crash = (host: string) => lab.must(host, `systemctl kill -s KILL ${unit}; systemctl stop ${unit}`);
  const runs = async (host: string) => (await site.running()).some(({ name }) => name === host);
  const format = (host: string, flags: string) =>
    lab.must(
      host,
      `set -e; systemctl stop ${unit}; mkdir -p ${data}; chown kafka ${data}; find ${data} -mindepth 1 -delete
      runuser -u kafka -- kafka-storage.sh format -t ${cluster} -c ${properties} ${flags}`,
    );
  const reinstall = async (host: string, flags: string): Promise<void> => {
    await format(host, flags);
    await lab.must(
      host,
      `rm -r /var/lib/quorate /etc/systemd/system/${unit}.service.d; systemctl daemon-reload`,
    );
  };
  const tool = (host: string, leader: string, command: string) =>
    lab.must(host, `kafka-metadata-quorum.sh --bootstrap-controller ${site.address(leader)}:9093 ${command}`);
  const observes = async (host: string, leader: string): Promise<void> => {
    const line = new RegExp(`${await site.meta(host, "directory.id")}\\s.*Observer`);
    await until(`${host} answers`, async () => await lab.must(host, "ss -Hltn sport = 9093") !== "");
    await until(
      `${host} observes`,
      async () => line.test(await tool(leader, leader, "describe --replication")),
    );
  };

  /**
   * Quorate does not guess which member's data a reinstalled host has. It advises removing that member, and
   * adding it again.
   */
  const removeAsAdvised = async (host: string): Promise<void> => {
    // Kafka may exit on such data, so the state of its unit is not compared.
    const before = await site.memberId(host);
    const advice = new RegExp(`S3 [^]*remove ${host} from .members:., apply, and add it again`);
    assert.match(await site.prints(config, 3, "apply -v"), advice);
    assert.equal(await site.memberId(host), before);
    await site.apply(site.config(THREE.filter((one) => one !== host)));
  };

  await trap("a voter that moves to another port keeps its vote and its data", async (leader, moved) => {
    const before = await site.memberId(moved);
    const listen = (port: number) =>
      lab.must(moved, `sed -i '/listeners=/s/:909./:${port}/' ${properties}; systemctl restart ${unit}`);
    await listen(9094);
    await until(`${moved} answers`, async () => await lab.must(moved, "ss -Hltn sport = 9094") !== "");
    await until(
      "the leader lists the new port",
      async () => (await tool(leader, leader, "describe --status")).includes(":9094"),
    );
    const untouched = await site.revisions();
    await site.apply(config);
    assert.equal(await site.revisions(), untouched);
    assert.match(await site.prints(config, 0, "status"), /:9094, but the config expects/);
    await listen(9093);
    await site.applied(config);
    assert.equal(await site.memberId(moved), before);
    await mustHaveAllWrites(...THREE);
  });

  await trap("a hand-made observer leaves no dead voter, and is added twice", async (leader, wiped) => {
    await reinstall(wiped, "--no-initial-controllers");
    await start(wiped);
    await observes(wiped, leader);
    await removeAsAdvised(wiped);
    const { code, said, errors } = await race(
      site,
      config,
      "addVoter",
      () => tool(wiped, leader, `--command-config ${properties} add-controller`),
    );
    assert.match(errors, /error 126/);
    assert.equal(code, 0, said);
    await mustHaveAllWrites(...THREE);
  });

  await trap("a standalone controller that the leader pulls in gets no vote", async (leader, wiped) => {
    await reinstall(wiped, "--standalone");
    const standalone = await site.memberId(wiped);
    await start(wiped);
    await until(
      `${wiped} has a log`,
      async () => (await lab.on(wiped, `test -s ${data}/*/*.log`)).code === 0,
    );
    await write(leader);
    // The wiped controller serves alone until the leader has contacted it. In that state, the advice is to
    // stop it.
    const said = await site.prints(config, 3, "apply -v");
    if (said.includes(`fix    stop the service on ${wiped}`)) await lab.must(wiped, `systemctl stop ${unit}`);
    await removeAsAdvised(wiped);
    await site.applied(config);
    assert.notEqual(await site.memberId(wiped), standalone);
    await mustHaveAllWrites(...THREE);
  });

  await trap("an empty disk is not started beside a voter that is behind", async (leader, last, behind) => {
    const before = await site.memberId(leader);
    await crash(behind);
    await write(leader);
    await crash(leader);
    await lab.must(last, `systemctl disable --now ${unit}`);
    const former = `--initial-controllers ${before.replace(":", `@${site.address(leader)}:9093:`)}`;
    await start(behind);
    for (const flags of ["--no-initial-controllers", former]) {
      await (flags === former ? format : reinstall)(leader, flags);
      site.forget();
      const { code, err } = await site.quorate(config, "apply");
      assert.notEqual(code, 0);
      assert.match(err, /\(S19\)$/m);
      assert.ok(!await runs(leader), err);
    }
    await lab.must(last, `systemctl enable --now ${unit}`);
    await site.leader([last, behind]);
    await write(last);
    await removeAsAdvised(leader);
    await site.applied(config);
    assert.notEqual(await site.memberId(leader), before);
    await mustHaveAllWrites(...THREE);
  });

  await trap("a removal stops if another voter dies after the plan", async (leader, leaving, dead) => {
    const { code, said } = await race(
      site,
      site.config([leader, dead]),
      "countVoters",
      () => crash(dead),
    );
    assert.notEqual(code, 0, said);
    assert.match(said, /\bS[67]\b/);
    await write(leader);
    await start(dead);
    await mustHaveAllWrites(leader, leaving, dead);
  });

  await trap(
    "a removal that Kafka cannot commit leaves the voter's data alone",
    async (leader, leaving, other) => {
      const two = site.config([leader, other]);
      const before = await site.memberId(leaving);
      const signal = (name: string) => lab.must(other, `systemctl kill -s ${name} ${unit}`);
      const { code, said, errors } = await race(site, two, "removeVoter", () => signal("STOP"));
      try {
        assert.match(errors, /error [67]\b/);
        assert.equal(code, 5, said);
        assert.doesNotMatch(said, /Nothing was changed/);
        assert.equal(await site.memberId(leaving), before);
        assert.ok(await runs(leaving));
      } finally {
        await signal("CONT");
      }
      await site.applied(two);
      assert.ok(!await runs(leaving));
      await mustHaveAllWrites(leader, other);

      // The next trap needs a join that was interrupted.
      await site.killApplyAt(config, /"stepDone"[^\n]*"start-existing:/);
      await format(leaving, "--no-initial-controllers");
    },
  );

  await trap("the id of a joiner's lost disk gets no vote", () => mustHaveAllWrites(...THREE));

  await trap("a voter is removed twice, and then leads a second quorum", async (leader, leaving, other) => {
    const two = site.config([leader, other]);
    const [id, directory] = (await site.memberId(leaving)).split(":");
    const remove = `remove-controller --controller-id ${id} --controller-directory-id=${directory}`;
    const { code, said, errors } = await race(site, two, "removeVoter", () => tool(leader, leader, remove));
    assert.match(errors, /error 127/);
    assert.equal(code, 0, said);

    await format(leaving, "--standalone");
    await lab.on(leaving, `systemctl start ${unit}`);
    assert.ok(!await runs(leaving));

    await reinstall(leaving, "--standalone");
    await start(leaving);
    await site.leader([leaving]);
    assert.ok(await site.note(leaving, "second"));
    await site.refuses(config, "S3", new RegExp(leaving));
    await site.refuses(site.config([leaving]), "S3", new RegExp(leaving));
    await mustHaveAllWrites(leader, other);
    assert.ok(!(await site.noted(leader)).has("second"));
  });
});
