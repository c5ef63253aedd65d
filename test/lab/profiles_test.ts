/**
 * Each service is adopted, repaired and recovered on hosts that are like Ubuntu 26.04, and like a hardened RHEL 8 (test/hosts/profiles.ts).
 * `--job=PROFILE/SERVICE` selects one test. The release suite runs each as a job of its own.
 */
import assert from "node:assert/strict";
import { quorateCommand } from "../hosts/executable.ts";
import { type Lab, until } from "../hosts/mod.ts";
import type { Profile } from "../hosts/profiles.ts";
import type { Writer } from "../drivers/writer.ts";
import { Manager } from "../explore/manager.ts";
import { simplest } from "../explore/scenario.ts";
import { services } from "../explore/services.ts";
import type { Cluster, Scenario } from "../explore/types.ts";
import { chosenJobs, furtherTest } from "./scope.ts";

const HOSTS = ["n1", "n2", "n3"];
const LIMIT_MS = 300_000;

/** How each cluster differs from the simplest one. TLS makes Quorate run more programs on a node. */
const SET_UPS: Readonly<Record<string, Scenario["setUp"]>> = {
  etcd: { tls: "mutual" },
  zookeeper: { membership: "dynamic", security: "client-tls" },
  "kafka-kraft": { security: "tls" },
};

/** Commands, and what they print when they run as Quorate's scripts do: over SSH, through sudo, in `sh`. */
const EVIDENCE: Readonly<Record<Profile, Readonly<Record<string, RegExp>>>> = {
  ubuntu: {
    "sudo --version 2>&1": /^sudo-rs /,
    ...Object.fromEntries(
      ["cp", "date", "dd", "head", "install", "mv", "od", "stat", "sync", "timeout"]
        .map((program) => [`${program} --version`, /uutils coreutils/]),
    ),
  },
  rhel: {
    "echo $BASH_VERSION; bash -c 'echo $BASH_VERSION'": /^4\.4\..*\n4\.4\./,
    "awk --version": /^GNU Awk /,
    "command -v python3 python || echo none": /^none$/m,
    "cp /bin/true /tmp/true; /tmp/true 2>&1; rm /tmp/true": /Permission denied/,
    "umask": /^0027$/m,
  },
};

async function mustHaveProfile(lab: Lab, profile: Profile, host: string): Promise<void> {
  assert.match((await lab.ssh(`root@${host}`, "true")).stderr, /Permission denied/);
  for (const [stdin, expected] of Object.entries(EVIDENCE[profile])) {
    const { stdout, stderr } = await lab.ssh(`ops@${host}`, "sudo -n sh", { stdin });
    assert.match(stdout, expected, `${host}: ${stdin}: ${stdout}${stderr}`);
  }
}

/** Lets the service's own client write for a moment, and returns all keys that were acknowledged since it started. */
async function write(writer: Writer): Promise<readonly string[]> {
  const keys = () => writer.writes().map(({ key }) => key);
  const before = keys().length;
  writer.running.kill("SIGCONT");
  await until("writes are accepted", () => keys().length >= before + 3, LIMIT_MS);
  // Pause the writer, because a write during the loss of the majority may be lost.
  writer.running.kill("SIGSTOP");
  return keys();
}

/** Asserts that each host serves these keys, as one of three voters. */
async function mustServe(cluster: Cluster, keys: readonly string[]): Promise<void> {
  for (const host of HOSTS) {
    await until(`${host} is one of three voters, and has every write`, async () => {
      const voters = (await cluster.ask(host))?.members.filter(({ voter }) => voter).map(({ host }) => host);
      if (voters?.sort().join() !== HOSTS.join()) return false;
      const kept = await cluster.keys(host);
      return kept !== undefined && keys.every((key) => kept.has(key));
    }, LIMIT_MS);
  }
}

async function play(profile: Profile, name: string, test: Deno.TestContext): Promise<void> {
  const cluster = await (services[name] ?? assert.fail(name)).up(
    { name: `${profile}-${name.slice(0, 4)}`, hosts: HOSTS.length, profile },
    { ...simplest(name).setUp, ...SET_UPS[name] },
  );
  await using lab = cluster.lab;
  await Promise.all(HOSTS.map((host) => mustHaveProfile(lab, profile, host)));
  await cluster.start();
  const program = { argv: quorateCommand(), commit: "test", policyKeys: [] };
  using manager = new Manager(lab, program, cluster.name, console.log);
  const must = async (...args: readonly string[]): Promise<void> => {
    const { code, out, err } = await manager.run(...args);
    assert.equal(code, 0, `${args.join(" ")}: ${err}${out}`);
    assert.doesNotMatch(out + err, /command not found|syntax error|awk: |Permission denied/);
  };
  const wipe = (host: string) =>
    lab.must(
      host,
      `systemctl stop ${cluster.unit(host)} && find ${cluster.dataDirs(host).join(" ")} -mindepth 1 -delete`,
    );
  const writer = await cluster.writer();
  let written = await write(writer);
  const stages: Readonly<Record<string, () => Promise<void>>> = {
    "a cluster that was built by hand is adopted": async () => {
      await must("init", "--from", "ops@n1", ...cluster.initOptions);
      assert.deepEqual([manager.get("ssh.user"), manager.get("ssh.become")], ["ops", "sudo"]);
      // By default, `recover` watches for a minute that no member serves.
      manager.set(["policy.deadAfter", "10s"]);
      await must("apply", "-v");
    },
    "a wiped member is repaired": async () => {
      await wipe("n3");
      await must("apply", "-v");
    },
    "the cluster is recovered from the repaired member": async () => {
      await Promise.all(["n1", "n2"].map(wipe));
      await until("the quorum is lost", async () => await cluster.ask("n3") === undefined, LIMIT_MS);
      if (name === "kafka-kraft") manager.set(["options.unofficialRecovery", true]);
      // A Kafka leader resigns only some seconds after it has lost its majority, and S19 advises to wait for that.
      await until("n3 has noticed the outage", async () => {
        const { out, err } = await manager.run("recover", cluster.name, "--dry-run");
        return !(out + err).includes("if the outage has just begun");
      }, LIMIT_MS);
      await must("recover", cluster.name, "--yes-lose-writes", "-v");
      await must("apply", "-v");
    },
  };
  for (const [title, stage] of Object.entries(stages)) {
    const hasPassed = await test.step(title, async () => {
      await stage();
      await mustServe(cluster, written);
      written = await write(writer);
      await mustServe(cluster, written);
      await must("status", "--check");
    });
    if (!hasPassed) return;
  }
}

const jobs = (["ubuntu", "rhel"] as const)
  .flatMap((profile) =>
    Object.keys(services).map((name) => [`${profile}/${name}`, { profile, name }] as const)
  );

for (const [, { profile, name }] of chosenJobs(Object.fromEntries(jobs))) {
  furtherTest(
    `${name} is adopted, repaired and recovered on hosts like ${profile}`,
    (t) => play(profile, name, t),
  );
}
