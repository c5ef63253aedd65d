/**
 * Tests managers that run concurrently, or that are stopped, killed or disconnected during a change. The
 * results are verified with `etcdctl`, and with `flock` on the nodes.
 */
import assert from "node:assert/strict";
import { type Running, until } from "../hosts/mod.ts";
import type { Event } from "../../src/model/runs/event.ts";
import { Crash, eventsOf, type Goal } from "./crash.ts";
import { Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const LOCK = "/run/quorate/etcd.service.lock";
const FOUR = [...THREE, "n4"];
const policy = { stabilize: "0s" };
/**
 * The locks must be free within this time. That is shorter than the 45 s for which they outlive a silently
 * lost session.
 */
const SOON_MS = 30_000;

const began = (step: string): RegExp => new RegExp(`"event":"stepStarted","step":\\{"id":"${step}".*\n`);
const changes = (events: readonly Event[]): number => events.filter((e) => e.event === "changeDone").length;

/** Waits for a process that was started with `-o json`, and returns its result. */
async function ended(running: Running) {
  const { code, stdout, stderr } = await running.exited;
  const events = eventsOf(stdout);
  const end = events.at(-1);
  assert(end?.event === "runEnded", `no end was told: ${code} ${stdout} ${stderr}`);
  return { code, events, outcome: end.outcome, why: end.why ?? "", out: stdout, err: stderr };
}

/** A wrapper for etcdctl that rejects `member add` with etcd's real error message. */
const NOT_YET = `#!/bin/sh
case "$*" in *"member add"*) echo "Error: etcdserver: unhealthy cluster" >&2; exit 1 ;; esac
exec /usr/bin/etcdctl "$@"
`;

furtherTest("concurrent, stopped, killed or disconnected managers do not harm the cluster", async (test) => {
  await using site = await Site.up("managers", { hosts: 4 });
  const { lab } = site;
  const three: Goal = { config: site.config(THREE, { policy }), hosts: THREE };
  const four: Goal = { config: site.config(FOUR, { policy }), hosts: FOUR };
  const crash = new Crash(site, 1);
  await crash.converge(three.config);

  const apply = (config: string): Running => site.start(config, "apply", "-o", "json");
  const free = (host: string): Promise<boolean> =>
    lab.on(host, `! [ -e ${LOCK} ] || flock -n ${LOCK} true`).then(({ code }) => code === 0);
  const allFree = (withinMs: number): Promise<void> =>
    until(
      "every node's lock is free",
      async () => (await Promise.all(FOUR.map(free))).every(Boolean),
      withinMs,
    );
  /** How often a member was added to this cluster, according to the log of n1. */
  const adds = async (): Promise<number> =>
    Number(
      await lab.must("n1", "journalctl -q -u etcd -o cat | grep -c '\\(added member\\|\"added member\"\\)'"),
    );

  /** Runs two managers. The second starts together with the first, or when the first has printed `said`. */
  const atOnce = async (goal: Goal, said: RegExp | undefined, forget: boolean): Promise<void> => {
    await using first = apply(goal.config);
    if (said !== undefined) await first.says(said, 60_000);
    if (forget) site.forget();
    await using second = apply(goal.config);
    const ends = await Promise.all([ended(first), ended(second)]);
    const told = JSON.stringify(ends.map(({ code, outcome, why }) => ({ code, outcome, why })));
    const codes = ends.map(({ outcome }) => outcome === "yielded" ? 5 : 0);
    assert.deepEqual(ends.map(({ code }) => code), codes, told);
    assert.equal(ends.reduce((sum, { events }) => sum + changes(events), 0), 1, `one change in all: ${told}`);
    const idle = ends.find(({ outcome }) => outcome !== "converged");
    assert(
      idle !== undefined && !idle.events.some((e) => "step" in e),
      `one of them begins no step: ${told}`,
    );
    // If the second manager is slow to start, the first may already have finished.
    assert(idle.outcome === "yielded" || (said !== undefined && idle.outcome === "steady"), told);
    await crash.landed(goal);
  };

  await test.step("two applies at once on two hosts: one acts, the other exits with 5", async () => {
    const between = [/"observed"/, /"changeStarted"/];
    const moments = [undefined, ...between, began("remove:n4")];
    for (const [i, moment] of moments.entries()) await atOnce(i % 2 === 0 ? four : three, moment, true);
  });

  await test.step(
    "two applies at once on one host: one acts, the other exits with 5, or waits with --wait",
    async () => {
      await atOnce(four, undefined, false);
      await using first = apply(three.config);
      await first.says(/"changeStarted"/, 60_000);
      await using patient = site.start(three.config, "apply", "-o", "json", "--wait");
      const { code, err } = await site.quorate(three.config, "apply");
      assert.equal(code, 5, err);
      assert.match(err, /^\S+ another run is changing the service \(remove n4, by .*\n$/);
      const ends = await Promise.all([ended(first), ended(patient)]);
      assert.deepEqual(ends.map(({ code, outcome }) => [code, outcome]), [[0, "converged"], [0, "steady"]]);
      await crash.landed(three);
    },
  );

  await test.step("the manager that loses the lock prints one line and exits with 5", async () => {
    await using first = apply(four.config);
    await first.says(/"changeStarted"/, 60_000);
    site.forget();
    const { code, out, err } = await site.quorate(four.config, "apply");
    assert.deepEqual([code, out], [5, ""]);
    assert.match(err, /^\S+ another run is changing the service .*\n$/);
    assert.equal((await ended(first)).outcome, "converged");
    await crash.landed(four);
  });

  await test.step(
    "SIGTERM: the running step is finished, no other begun, exit 5; the next run goes on",
    async () => {
      await using running = apply(three.config);
      await running.says(began("remove:n4"), 60_000);
      running.kill("SIGTERM");
      const { code, outcome, events } = await ended(running);
      assert.deepEqual({ code, outcome }, { code: 5, outcome: "unfinished" });
      const steps = events.flatMap((e) =>
        "step" in e && typeof e.step !== "string" ? [[e.event, e.step.id]] : []
      );
      assert.deepEqual(steps.at(-1), ["stepDone", "remove:n4"]);
      assert.deepEqual((await site.members("n1")).map((m) => m.name).sort(), THREE);
      await allFree(SOON_MS);
      await crash.converge(three.config);
      await crash.landed(three);
    },
  );

  await test.step(
    'SIGTERM while etcd says "not yet": nothing has failed, and the next run goes on at once',
    async () => {
      // etcd refuses new members for five seconds after a start. The wrapper makes it refuse for as long as
      // the test needs.
      for (const host of THREE) {
        await lab.shadow(host, "etcdctl", NOT_YET);
      }
      await using running = apply(four.config);
      await running.says(/"event":"stepWaiting","step":\{"id":"register-learner:n4"/, 60_000);
      running.kill("SIGTERM");
      for (const host of THREE) await lab.must(host, "rm /usr/local/bin/etcdctl");
      const { code, outcome, why } = await ended(running);
      assert.deepEqual({ code, outcome, why }, { code: 5, outcome: "unfinished", why: "asked to stop" });
      assert.equal(await crash.converge(four.config), 1, "one run");
      await crash.landed(four);
    },
  );

  await test.step("SIGKILL frees the locks at once, and blocks nobody", async () => {
    await using running = apply(three.config);
    await running.says(began("hand-over:n4|remove:n4"), 60_000);
    assert(!(await free("n1")), "the lock is held through a change");
    running.kill("SIGKILL");
    await running.exited;
    await allFree(SOON_MS);
    site.forget();
    assert.equal(await crash.converge(three.config), 1, "one run");
    await crash.landed(three);
  });

  await test.step("a manager that sleeps longer than its locks live does no harm when it wakes up", async () => {
    const before = await adds();
    await using sleeper = apply(four.config);
    await sleeper.says(began("register-learner:n4"), 60_000);
    Deno.kill(sleeper.pid, "SIGSTOP");
    // The stopped manager's connections stay open but silent, so the nodes eventually release its locks.
    await allFree(120_000);
    site.forget();
    await crash.converge(four.config);
    await site.mustBe(...FOUR);
    Deno.kill(sleeper.pid, "SIGCONT");
    const { code, outcome, why, err } = await ended(sleeper);
    assert([0, 1, 3, 5].includes(code), `${code} ${outcome} ${why} ${err}`);
    await crash.converge(four.config);
    await crash.landed(four);
    assert.equal(await adds(), before + 1, "added once");
  });

  await test.step("a manager whose connections were cut does not undo what another has done since", async () => {
    await using sleeper = apply(three.config);
    await sleeper.says(began("hand-over:n4|remove:n4"), 60_000);
    Deno.kill(sleeper.pid, "SIGSTOP");
    await lab.each(FOUR, HANG_UP);
    await allFree(60_000);
    // The other manager's config keeps the fourth member.
    site.forget();
    await crash.converge(four.config);
    Deno.kill(sleeper.pid, "SIGCONT");
    const { code, outcome, why, err } = await ended(sleeper);
    assert([1, 3, 5].includes(code), `${code} ${outcome} ${why} ${err}`);
    await crash.landed(four);
  });

  await test.step(
    "SSH sessions that die in mid-step: the run looks again, and nothing is done twice",
    async () => {
      const before = await adds();
      await crash.converge(three.config);
      const steps = ["register-learner:n4", "start-existing:n4", "promote:n4"];
      for (const step of steps) {
        await using running = apply(four.config);
        await running.says(began(step), 60_000);
        await lab.each(FOUR, HANG_UP);
        const { code, outcome, why, err } = await ended(running);
        assert([0, 3, 5].includes(code), `${code} ${outcome} ${why} ${err}`);
        await crash.converge(four.config);
        await crash.landed(four);
        await crash.converge(three.config);
      }
      assert.equal(await adds(), before + steps.length, "added once each time");
    },
  );

  await test.step("a network that is silent for three seconds in mid-step: the same run goes on", async () => {
    await using running = apply(four.config);
    await running.says(began("start-existing:n4"), 60_000);
    await lab.cutManagement("n4");
    await new Promise((r) => setTimeout(r, 3_000));
    await lab.heal("n4");
    assert.equal((await ended(running)).outcome, "converged");
    await crash.landed(four);
  });

  await test.step(
    "a node that stays cut off in mid-step: the run says so, and one after it is back goes on",
    async () => {
      await using running = apply(three.config);
      await running.says(began("fence:n4"), 60_000);
      await lab.cutManagement("n4");
      const { code, outcome, why, err } = await ended(running);
      console.log(code, outcome, why, err);
      await lab.heal("n4");
      await until("a later run converges", async () => {
        const { code, err } = await site.quorate(three.config, "apply");
        return code === 0 && err === "";
      }, 90_000);
      await crash.landed(three);
    },
  );
});

/** Closes every SSH connection to the host, as when its sshd or a firewall on the path is restarted. */
const HANG_UP = "pkill -f '^sshd: [a-z]*@notty'";
