/** A scripted night on real hosts: the incidents in the history must match the script. `QUORATE_KEEP` names a folder for its files. */
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { type Running, until } from "../hosts/mod.ts";
import { readHistory } from "../../src/features/history/read.ts";
import type { History, Incident } from "../../src/features/history/types.ts";
import { servicePaths, statePaths } from "../../src/state/paths.ts";
import { Site } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const LIMIT_MS = 300_000;

furtherTest("the incidents of a night match what was done to the cluster", async () => {
  await using site = await Site.up("night", { hosts: 4 });
  const policy = { replaceAfter: "20s", stabilize: "2s" };
  const config = site.config(THREE, { policy, spares: ["n4"] });
  assert.equal((await site.start(config, "apply").exited).code, 0);
  await site.lead("n1", THREE);

  const script: string[] = [];
  const note = (what: string): number => (script.push(`${new Date().toISOString()}  ${what}`), Date.now());
  const history = (): Promise<History> => readHistory(site.state, site.service, { nowMs: Date.now() });
  const faults = async (): Promise<readonly Incident[]> =>
    (await history()).incidents.filter((i) => !i.planned);
  const start = (): Running => site.start(config, "watch", "--every", "3s", "-o", "json");
  let watch = start();
  const printed = (pattern: RegExp): number => watch.stdout().match(pattern)?.length ?? 0;
  /** Waits for this many further passes that find nothing to do. */
  const steady = (passes: number): Promise<void> => {
    const count = (): number => printed(/"outcome":"steady"/g);
    const before = count();
    return until("steady passes", () => count() >= before + passes, LIMIT_MS);
  };
  const repaired = async (incidents: number): Promise<void> => {
    await until(`${incidents} incidents have ended`, async () => {
      const all = await faults();
      return all.length >= incidents && all.every(({ ongoing }) => !ongoing);
    }, LIMIT_MS);
    await steady(3);
  };
  const stop = async (): Promise<void> => {
    watch.kill("SIGTERM");
    await watch.exited;
  };

  try {
    note("the cluster n1, n2, n3 is healthy, with the leader n1 and the spare n4; `quorate watch` starts");
    await steady(1);
    const file = servicePaths(site.state, site.service).history;
    const before = Deno.readTextFileSync(file);
    await steady(3);
    assert.equal(Deno.readTextFileSync(file), before, "a steady cluster adds nothing");

    const crashMs = note("etcd on n2 crashes (SIGQUIT); Quorate is to restart it");
    await site.lab.must("n2", "systemctl kill -s QUIT etcd");
    await repaired(1);

    const onBoth = (command: string) => Promise.all(["n2", "n3"].map((host) => site.lab.must(host, command)));
    const lossMs = note("an operator masks and stops etcd on n2 and n3: the quorum is lost");
    await onBoth("systemctl mask --now etcd");
    await until("a run that gives up", () => printed(/"outcome":"(quorumLost|refused)"/g) > 0, LIMIT_MS);
    await until("a long outage", () => Date.now() > lossMs + 20_000, LIMIT_MS);
    const unmaskMs = note("the operator unmasks both units; Quorate is to start them");
    await onBoth("systemctl unmask etcd");
    await repaired(2);

    const editMs = note(
      "an operator sets ETCD_SNAPSHOT_COUNT to 20000 in the config; Quorate is to restart each member",
    );
    editConfig(config, (service) => service.options = { env: { ETCD_SNAPSHOT_COUNT: "20000" } });
    const restarted = /"changeDone","case":"repairConfig","subject":"n\d","ms"/g;
    await until("three restarts", () => printed(restarted) >= 3, LIMIT_MS);
    await steady(3);

    await stop();
    const offMs = note("`quorate watch` is stopped");
    await site.lab.kill("n2");
    note("the host n2 is switched off and on; etcd starts with it");
    await site.lab.boot("n2");
    await site.serving("n2");
    await until("a long pause", () => Date.now() > offMs + 30_000, LIMIT_MS);
    const onMs = note("`quorate watch` is started again");
    watch = start();
    await steady(2);

    note("an operator makes n1 the leader with etcdctl, unless it leads already");
    await site.lead("n1", THREE);
    await steady(2);
    const deathMs = note("the host n3 dies for good; Quorate is to replace it with n4 after 20 s");
    await site.lab.kill("n3");
    await repaired(3);
    await site.mustBe("n1", "n2", "n4");
    const endMs = note("the cluster n1, n2, n4 is healthy; the night ends");
    await stop();

    const { entries, quorum, lanes, marks } = await history();
    const [crash, loss, death, ...others] = await faults();
    assert.ok(crash && loss && death);
    assert.deepEqual(others, []);
    const isWithin = (one: { fromMs: number; toMs: number }, fromMs: number, toMs: number): boolean =>
      fromMs <= one.fromMs && one.toMs <= toMs;
    const story = ({ entries }: Incident): string => entries.map(({ text }) => text).join("\n");

    assert.ok(isWithin(crash, crashMs, lossMs));
    assert.deepEqual([crash.members, crash.lostMs, crash.reducedMs > 0], [["n2"], 0, true]);
    assert.match(crash.cause, /^n2 .*SIGQUIT/);
    assert.match(
      story(crash),
      /`quorate watch --every 3s` \(\S+@\S+\) began: restart unhealthy member n2[^]*: done in/,
    );

    assert.ok(isWithin(loss, lossMs, editMs));
    assert.deepEqual([loss.members.toSorted(), loss.lostMs > 0], [["n2", "n3"], true]);
    assert.ok(
      quorum.some(({ state, fromMs, toMs }) => state === "lost" && fromMs < unmaskMs && unmaskMs < toMs),
    );
    assert.match(story(loss), /the unit on n2 was masked[^]*the unit on n2 was unmasked/);
    assert.match(story(loss), /QUORUM LOST[^]*began: restart [^]*the quorum is back/);

    assert.deepEqual(marks.filter(({ kind }) => kind === "config").map(({ text }) => text), [
      "the config was edited: options.env.ETCD_SNAPSHOT_COUNT: (not set) → 20000",
    ]);

    const restarts = entries.filter(({ atMs, text }) =>
      editMs < atMs && atMs < offMs && /has restarted|is unhealthy/.test(text)
    );
    assert.deepEqual([...new Set(restarts.map(({ member }) => member))].toSorted(), THREE);

    const gaps = quorum.filter(({ evidence, fromMs }) =>
      evidence === "Quorate did not check" && fromMs > crashMs
    );
    assert.deepEqual(
      gaps.map(({ fromMs, toMs }) => editMs < fromMs && fromMs <= offMs && onMs <= toMs && toMs < deathMs),
      [true],
    );
    assert.deepEqual(entries.filter(({ kind }) => kind === "boot").map(({ member }) => member), ["n2"]);

    assert.ok(isWithin(death, deathMs, endMs));
    assert.deepEqual([death.members, death.lostMs], [["n3"], 0]);
    assert.match(
      story(death),
      /is unreachable[^]*began: replace n3 with n4[^]*n4 (is now a|has joined as) voter/,
    );
    assert.deepEqual(lanes.map(({ member, spans }) => `${member} ${spans.at(-1)?.health}`), [
      "n1 healthy",
      "n2 healthy",
      "n3 unreachable",
      "n4 healthy",
    ]);
    assert.match(
      await site.prints(config, 0, `journal ${loss.id} -o markdown`),
      /^# Incident .*: quorum lost\n/,
    );
  } finally {
    const keep = Deno.env.get("QUORATE_KEEP");
    if (keep !== undefined) {
      cpSync(site.state, `${keep}/state`, { recursive: true });
      cpSync(config, `${keep}/quorate.yaml`);
      Deno.writeTextFileSync(`${keep}/journal.txt`, await site.prints(config, 0, "journal"));
      Deno.writeTextFileSync(`${keep}/page.html`, (await site.quorate(config, "status", "-o", "html")).out);
      Deno.writeTextFileSync(`${keep}/status.json`, (await site.quorate(config, "status", "-o", "json")).out);
      Deno.writeTextFileSync(`${keep}-script.txt`, `${script.join("\n")}\n`);
    }
  }
});

furtherTest(
  "a failed start is in its incident, and a history that cannot be written stops no repair",
  async () => {
    await using site = await Site.up("history", { hosts: 3 });
    const config = await site.formed(THREE);
    const dropIn = "/etc/systemd/system/etcd.service.d/limit.conf";
    await site.lab.must(
      "n2",
      `mkdir -p "$(dirname ${dropIn})" && printf '[Service]\\nLimitNOFILE=20\\n' >${dropIn} && systemctl daemon-reload && systemctl stop etcd`,
    );
    await site.apply(config, 1);
    const text = await site.prints(config, 0, "journal");
    assert.match(
      text,
      /Ended +not by the last check\n +Cause +n2 [^\n]*\(diagnosis: [^\n]*(LimitNOFILE|file descriptor)/,
    );
    assert.match(text, /n2 has failed: file descriptor limit[^]*member n2: failed after /);
    assert.match(text, / failed .* member n2: [^\n]*LimitNOFILE is 20/, "also in the list of runs");

    await site.lab.must("n2", `rm ${dropIn} && systemctl daemon-reload`);
    const folder = statePaths(site.state).histories;
    Deno.removeSync(folder, { recursive: true });
    Deno.writeTextFileSync(folder, "");
    const repair = await site.prints(config, 0, "apply --retry");
    assert.equal(repair.match(/the history in \S+ could not be written/g)?.length, 1);
    await site.mustBe(...THREE);
  },
);
