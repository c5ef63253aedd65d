/** What a copy reports about its data and its original, and which incidents it ends. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { withLineage } from "../../../src/classify/no_quorum/lineage.ts";
import { forgetHosts, hostsOfReplaced } from "../../../src/cli/forget_hosts.ts";
import { viewOf } from "../../../src/engine/view/view.ts";
import { backupName, manifestText } from "../../../src/features/backup/manifest.ts";
import { ownershipState } from "../../../src/manager/former_hosts/protection.ts";
import { alertKeyOf, inOwnState } from "../../../src/manager/own_cluster.ts";
import { abandonedIncidents } from "../../../src/manager/own_state/original.ts";
import { type CopyOrigin, latchedOrigin, originEntry } from "../../../src/model/history/copy_origin.ts";
import { copyMark, formerClusters } from "../../../src/model/facts/observation.ts";
import { dataDecisionsIn, type ProtectionState } from "../../../src/model/problems/protection.ts";
import { withCopyName } from "../../../src/model/policy/unconfirmed_copy.ts";
import { firstScreen } from "../../../src/report/first_screen.ts";
import { ink } from "../../../src/report/lines.ts";
import { cluster, input, target, unreachable } from "../../unit/core_samples.ts";
import { besideProduction, PRODUCTION, serving, type Site, STAGING, stopped } from "./site.ts";
import { checkReadOnly } from "../../../src/engine/decision/read_only_check.ts";
import { cannotRecord } from "../../../src/engine/memory/run_memory.ts";
import { examine } from "../../../src/manager/examination/examine.ts";

const NAME = "c0123abc";
const CONFIRMED = `, confirmedCopy: ${NAME}`;
const DAY = 86_400_000;
const NOW = Date.now();
/** The scripted hosts answer only the node check. */
const UNASKED = { ask: () => Promise.resolve(undefined) };
const WEEK_OLD: CopyOrigin = { dataMs: NOW - 7 * DAY, wasSilent: false, originalId: "production" };

/** Staging serves a copy of production. Without `origin`, it is one that release 0.7.0 has made. */
function startCopy(site: Site, origin?: CopyOrigin): void {
  const marks = ["production", copyMark("production"), ...origin ? [originEntry([], NAME, origin)] : []];
  site.hosts[STAGING] = serving("copy", STAGING, withCopyName(marks, NAME));
}

function backUp(folder: string, takenMs: number, more: object = {}): string {
  const name = backupName(false, takenMs);
  const about = { service: "kv", plugin: "etcd", clusterId: "production", node: "n1", verified: true };
  Deno.mkdirSync(folder, { recursive: true });
  Deno.writeTextFileSync(`${folder}/${name}.snapshot`, "");
  const manifest = manifestText({ format: 1, name, ...about, bytes: 0, sha256: "0".repeat(64), ...more });
  Deno.writeTextFileSync(`${folder}/${name}.json`, manifest);
  return name;
}

const backUpProduction = ({ root }: Site, takenMs: number): string => backUp(`${root}/snapshots/kv`, takenMs);

async function stateOf(site: Site, path = "/production.yaml"): Promise<ProtectionState> {
  const run = await inOwnState(site.runOf(path, STAGING), true);
  return await ownershipState(run, { seen: await viewOf(run).observe() });
}

const problemOf = async (site: Site) => (await stateOf(site)).problems?.[0] ?? assert.fail();

besideProduction(
  "every report ranks an open decision first, also if the state is unwritable",
  async (site) => {
    startCopy(site, WEEK_OLD);
    backUpProduction(site, NOW - 2 * DAY);
    site.hosts[PRODUCTION] = unreachable;
    const { evidence } = await problemOf(site);
    const run = await inOwnState(site.runOf("/production.yaml", STAGING), true);
    const checked = await checkReadOnly({ ...run, outside: { ...run.outside, ...UNASKED } });
    const actions = new Set();
    for (const depth of ["causes", "report", "deep"] as const) {
      for (const known of [{}, { obstacles: [cannotRecord("the disk is full")] }]) {
        const { assessment } = await examine(run, { depth, dir: site.root, checked, known });
        assert.equal(assessment.problems[0]?.evidence, evidence, depth);
        actions.add(assessment.ways[0]?.text);
      }
    }
    assert.equal(actions.size, 1);
  },
);

besideProduction(
  "the restore of a silent original's later backup precedes the confirmation",
  async (site) => {
    startCopy(site, WEEK_OLD);
    backUpProduction(site, NOW - 2 * DAY);
    for (const original of [unreachable, stopped(serving("production", PRODUCTION))]) {
      site.hosts[PRODUCTION] = original;
      const { evidence, unblock, subject } = await problemOf(site);
      assert.match(
        evidence,
        /7 days old\. The original does not answer on n1 .* later backup, which is 2 days old/,
      );
      assert.match(
        unblock,
        /^decide .* gone for good.*`quorate restore kv --foreign --gone 192.0.2.1`.*confirmedCopy/,
      );
      assert.equal(subject, "staleCopy");
    }
  },
);

besideProduction("beside an original that serves, only the confirmation is offered", async (site) => {
  startCopy(site, WEEK_OLD);
  backUpProduction(site, NOW - 2 * DAY);
  const { evidence, unblock } = await problemOf(site);
  assert.match(evidence, /7 days old\. The original serves on n1 .* later backup/);
  assert.doesNotMatch(unblock, /restore/);
});

besideProduction("the backup from which the copy was made is no later backup", async (site) => {
  startCopy(site, WEEK_OLD);
  backUpProduction(site, NOW - 7 * DAY);
  site.hosts[PRODUCTION] = unreachable;
  const { evidence, unblock } = await problemOf(site);
  assert.match(evidence, /no later backup/);
  assert.doesNotMatch(unblock, /restore/);
});

besideProduction(
  "a copy of unknown age is not called up to date, nor is a target that fails",
  async (site) => {
    startCopy(site);
    site.hosts[PRODUCTION] = unreachable;
    site.keys = `, policy: { backup: { copyTo: [${site.root}/unmounted] } }`;
    assert.match((await problemOf(site)).evidence, /unknown\..*may have a later backup in .*unmounted/);
    backUpProduction(site, NOW - 30 * DAY);
    const { evidence, unblock } = await problemOf(site);
    assert.match(evidence, /Its newest backup is 30 days old/);
    assert.match(unblock, /quorate restore/);
  },
);

besideProduction("a manager without a record finds the original's backup, and no copy's", async (site) => {
  for (const folder of ["owners", "hosts"]) Deno.removeSync(`${site.root}/${folder}`, { recursive: true });
  startCopy(site, WEEK_OLD);
  site.keys = `, policy: { backup: { dir: ${site.root}/shared } }`;
  const name = backUp(`${site.root}/shared/kv`, NOW - 2 * DAY);
  backUp(`${site.root}/shared/kv`, NOW - DAY, { clusterId: "other", copyName: "c1" });
  backUp(`${site.root}/shared/kv`, NOW, { clusterId: "copy" });
  const { evidence, unblock } = await problemOf(site);
  assert.match(evidence, /cannot check whether the original answers/);
  assert.ok(unblock.includes(`--snapshot ${name}\``), unblock);
});

besideProduction("a restore records the time in its snapshot's name, and a silent original", async (site) => {
  const file = `/share/kv/${backupName(false, NOW - DAY)}.snapshot.zst.age`;
  const recorded = async (named: string): Promise<CopyOrigin | undefined> => {
    const lineage = await site.restore("/production.yaml", PRODUCTION, [], named);
    const { nodes } = cluster(target("n1"), "n1", {
      nodes: { n1: serving("copy", STAGING, withLineage([], lineage)) },
    });
    return latchedOrigin(formerClusters(nodes), lineage.copyName ?? assert.fail());
  };
  assert.deepEqual(await recorded(file), { dataMs: NOW - DAY, wasSilent: false, originalId: "production" });
  site.hosts[PRODUCTION] = unreachable;
  const ofSilent = { dataMs: undefined, wasSilent: true, originalId: "production" };
  assert.deepEqual(await recorded("/tmp/snapshot.db"), ofSilent);
  site.hosts[STAGING] = stopped(serving("rehearsal", STAGING));
  assert.deepEqual(await recorded("/tmp/snapshot.db"), ofSilent, "also in place of a rehearsal");
});

const copies = [
  { copy: "a confirmed failover", wasSilent: true, isFailover: true },
  { copy: "a copy with its own config file", wasSilent: true, path: "/rehearsal.yaml" },
  { copy: "a copy of an original that served", wasSilent: false },
  { copy: "an unconfirmed copy", wasSilent: true, keys: "" },
];

for (const { copy, wasSilent, path = "/production.yaml", keys = CONFIRMED, isFailover = false } of copies) {
  const title = `${copy} ${isFailover ? "ends and reports" : "neither ends nor reports"} its original`;
  besideProduction(title, async (site) => {
    startCopy(site, { ...WEEK_OLD, wasSilent });
    site.keys = keys;
    await site.apply(path, STAGING);
    const ended = abandonedIncidents(site.runOf(path, STAGING).origin).map((
      { dir, clusterKey },
    ) => [dir, clusterKey]);
    assert.deepEqual(ended, isFailover ? [[site.root, undefined]] : []);
    const returned = (await stateOf(site, path)).problems?.find(({ subject }) => subject === "original");
    assert.equal(returned !== undefined, isFailover);
    if (returned !== undefined) assert.match(returned.unblock, /^first find out which side the clients use/);
  });
}

async function failOver(site: Site): Promise<void> {
  startCopy(site, { ...WEEK_OLD, wasSilent: true });
  site.keys = CONFIRMED;
  await site.apply("/production.yaml", STAGING);
}

besideProduction(
  "a failover is healthy while its original is silent, or once that is forgotten",
  async (site) => {
    await failOver(site);
    const healthy = site.hosts[PRODUCTION] ?? assert.fail();
    site.hosts[PRODUCTION] = unreachable;
    assert.equal((await stateOf(site)).state, "notConfigured");
    site.hosts[PRODUCTION] = { ...healthy, view: undefined };
    assert.equal((await stateOf(site)).state, "unknown");
    site.hosts[PRODUCTION] = healthy;
    const run = site.runOf("/production.yaml", STAGING);
    assert.equal(hostsOfReplaced(run, "production").length, 1);
    await forgetHosts(run, "production");
    assert.equal((await stateOf(site)).state, "notConfigured");
  },
);

besideProduction("a config that returns to the original ends the incidents of its copy", async (site) => {
  await failOver(site);
  const keys = abandonedIncidents(site.runOf("/production.yaml", PRODUCTION).origin).map((one) =>
    one.clusterKey
  );
  assert.deepEqual(keys, [NAME]);
});

besideProduction("a new copy has one id in its config, its alerts and its folder", async (site) => {
  const { stateDir: ofEmptyHosts = "" } = await inOwnState(site.runOf("/rehearsal.yaml", STAGING), true);
  Deno.mkdirSync(ofEmptyHosts, { recursive: true });
  startCopy(site, WEEK_OLD);
  await site.apply("/rehearsal.yaml", STAGING);
  const run = site.runOf("/rehearsal.yaml", STAGING);
  assert.deepEqual([alertKeyOf(run), run.stateDir], [NAME, `${site.root}/clusters/kv@${NAME}`]);
  assert.deepEqual(abandonedIncidents(run.origin).map(({ dir }) => dir), [ofEmptyHosts]);
});

besideProduction(
  "a copy that gets new data has that data's age, in any order of the entries",
  async (site) => {
    const first = originEntry([], NAME, { ...WEEK_OLD, wasSilent: true });
    const second = originEntry([first], NAME, { dataMs: NOW, wasSilent: false, originalId: "a:b.2" });
    for (const former of [[first, second], [second, first, originEntry([], "other", WEEK_OLD)]]) {
      site.hosts[STAGING] = serving("copy", STAGING, former);
      const { nodes } = await viewOf(site.runOf("/rehearsal.yaml", STAGING)).observe();
      assert.deepEqual(latchedOrigin(formerClusters(nodes), NAME), {
        dataMs: NOW,
        wasSilent: false,
        originalId: "a:b.2",
      });
    }
  },
);

besideProduction("status advises the later backup before the start of a stopped rehearsal", async (site) => {
  startCopy(site, WEEK_OLD);
  await site.apply("/rehearsal.yaml", STAGING);
  site.hosts[STAGING] = stopped(site.hosts[STAGING] ?? {});
  backUpProduction(site, NOW - 2 * DAY);
  assert.equal((await stateOf(site)).state, "unknown", "production serves");

  site.hosts[PRODUCTION] = unreachable;
  assert.equal((await stateOf(site, "/rehearsal.yaml")).state, "unknown", "this config is no failover");
  assert.equal(
    (await stateOf(site, "/failover.yaml")).problems?.[0]?.subject,
    "staleCopy",
    "a new one may be",
  );
  const run = await inOwnState(site.runOf("/production.yaml", STAGING), true);
  const seen = await viewOf(run).observe();
  const decisions = dataDecisionsIn([{ name: "ownership", ...await ownershipState(run, { seen }) }]);
  const assessment = assess(input(run.target, seen), { decisions });
  const screen = ink(firstScreen({ seen, assessment }), false);
  assert.match(screen, /Problem +This cluster is a copy.* later backup, which is 2 days old/i);
  assert.match(screen, /Next .* gone for good.*, run `quorate restore kv --foreign --gone 192.0.2.1`/);
  assert.doesNotMatch(screen, /No acknowledged write/);
});

besideProduction(
  "a rehearsal's sources include production's backup, and its own snapshots hide nothing",
  async (site) => {
    startCopy(site, WEEK_OLD);
    await site.apply("/rehearsal.yaml", STAGING);
    const ofOriginal = async (path: string) => {
      const run = await inOwnState(site.runOf(path, STAGING), true);
      backUp(run.backups?.folder ?? assert.fail(), NOW, { clusterId: "copy", copyName: NAME });
      // A damaged snapshot is no source.
      Deno.writeTextFileSync(`${run.backups?.folder}/${backupName(true, NOW + 1_000)}.snapshot`, "");
      const stored = await run.outside.ownBackups?.(await viewOf(run).observe(), 60_000);
      assert.deepEqual(stored?.found.map(({ clusterId }) => clusterId), ["copy"]);
      return [stored?.ofOriginal?.name, stored?.ofOriginal?.mayBeLater, stored?.ofOriginal?.mayBeMeant];
    };
    const source = backUpProduction(site, NOW - 7 * DAY);
    assert.deepEqual(await ofOriginal("/rehearsal.yaml"), [source, false, false]);
    assert.deepEqual(await ofOriginal("/production.yaml"), [source, false, true]);
    const later = backUpProduction(site, NOW - 2 * DAY);
    assert.deepEqual(await ofOriginal("/rehearsal.yaml"), [later, true, false]);
  },
);
