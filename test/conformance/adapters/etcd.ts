/**
 * etcd in the conformance suite.
 *
 * @module
 */
import assert from "node:assert/strict";
import { basename } from "node:path";
import type { EtcdVersion } from "../../hosts/mod.ts";
import { TLS } from "../../hosts/tls.ts";
import { etcd } from "../../../plugins/etcd/mod.ts";
import { Site } from "../../lab/kit.ts";
import { etcdOptions } from "../../sim/subject.ts";
import { watchChanges } from "../../../src/authoring/conformance/steps.ts";
import type { Adapter } from "../adapter.ts";
import { onHosts } from "../scenarios.ts";
import * as step from "../steps.ts";
import {
  applies,
  becomes,
  config,
  exits,
  fault,
  faultEnds,
  members,
  remember,
  restarted,
  scenario,
  withSite,
} from "../steps.ts";

const env = { ETCD_SNAPSHOT_COUNT: "20000" };
const { ctlEnv: _, ...files } = TLS;

/** Asserts that the removed member on `spare` serves no client, and does not join again. */
const staysAway = withSite(Site, async (site, scene) => {
  for (let tries = 0; tries < 3; tries++) assert.ok(!await site.note(scene.host("spare"), "away"));
  await site.mustBe(...scene.members);
});

let learnerId: string | undefined;
/**
 * Asserts that an interrupted join has left exactly one learner that never started, and no such voter, and
 * that writes continue.
 */
const learnerWaits = withSite(Site, async (site, scene) => {
  const odd = (await site.members(scene.host("leader"))).filter((m) => m.learner || !m.started);
  assert.deepEqual(odd.map((m) => [m.learner, m.started]), [[true, false]]);
  learnerId = odd[0]?.id;
  await scene.write();
});
const interruptedJoin = [
  members("all spare"),
  step.killedAfter("register-learner:$spare", "spare"),
  learnerWaits,
];

/** Before 3.5.30 and 3.6.11, etcd adds no member while another member is down. */
export const needsAllVoters: Adapter["lacks"] = {
  joinWhileSilent: [3, "etcd adds no member while $other does not answer"],
};

export const etcdAdapter = (
  hosts: { readonly etcd: EtcdVersion; readonly tls?: true; readonly base?: "trixie" },
): Adapter => ({
  name: `etcd ${hosts.etcd}${hosts.tls ? " with TLS" : ""}${hosts.base ? ` of ${hosts.base}` : ""}`,
  lacks: {
    ...!hosts.tls && { certs: [78, "has no signer"] },
    // Debian's packages are 3.4.23 and 3.5.16.
    ...(hosts.etcd === "3.4" || hosts.base === "trixie") && {
      defrag: [3, "whose defragmentation can corrupt data"],
      ...needsAllVoters,
    },
  },
  neverDeclares: [],
  keepsIds: false,
  // The lab keeps its CA in the folder `tls` beside the config.
  tls: { options: { tls: { ...files, issue: { ca: "tls" } } }, port: 2379 },
  simulator: {
    plugin: etcd,
    options: etcdOptions,
    versions: ["3.5.33", "3.6.17", "3.7.4"],
    prepare(world) {
      // The package's default runs on n4, and n5 has only the binary.
      world.start(world.host("n4"));
      world.host("n4").unit.enabled = true;
      world.host("n5").unit.loaded = false;
    },
  },
  // Another Debian release brings its own etcd version.
  up: (count) => Site.up(`etcd${Deno.pid}`, { hosts: count, ...hosts.base ? { base: hosts.base } : hosts }),

  scenarios: {
    "peerUrl: settings and the peer port change, and change back": scenario(
      remember,
      config({ options: { env, peerPort: 2390 } }),
      applies("repairConfig"),
      restarted("all"),
      config({ options: { env } }),
      applies("repairConfig"),
    ),
    "joinsUpgraded: a host with an earlier version joins with that of the cluster": {
      only: "simulator",
      installed: (versions) => versions[0],
      ...scenario(
        config({ version: "3.6" }),
        applies("upgrade"),
        becomes("leader follower spare", "replace"),
        (s) => assert.equal(s.bed.version?.(s.host("spare")), "3.6.17"),
      ),
    },
    "turnsBack: an upgrade ends a downgrade that is not finished": {
      only: "simulator",
      installed: (versions) => versions.at(-1),
      ...scenario(
        config({ version: "3.6", policy: { upgrade: { downgrade: true } } }),
        async (s) => assert.deepEqual(await watchChanges(s, 1), ["downgrade"]),
        config({ version: "3.7" }),
        applies("upgrade"),
      ),
    },
    "ownLines: a setting reaches each process, and an operator's lines stay": onHosts(scenario(
      withSite(Site, async ({ lab }, scene) => {
        const add = "printf '%s\\n' '# a line of mine' ETCD_MAX_TXN_OPS=256 >>/etc/default/etcd";
        for (const host of scene.members) await lab.must(host, add);
      }),
      config({ options: { env: { ETCD_SNAPSHOT_COUNT: "30000" } } }),
      applies("repairConfig"),
      withSite(Site, async ({ lab }, scene) => {
        for (const host of scene.members) {
          const both = await lab.must(
            host,
            "cat /etc/default/etcd; tr '\\0' '\\n' </proc/$(pidof etcd)/environ",
          );
          assert.match(both, /^# a line of mine\nETCD_MAX_TXN_OPS=256$/m);
          assert.equal(
            both.match(/^ETCD_SNAPSHOT_COUNT="?30000"?$/gm)?.length,
            2,
            "in the file and the process",
          );
        }
      }),
    )),
    "packageDefault: a host joins on which the package's default runs": onHosts(scenario(
      withSite(Site, async ({ lab }, scene) => {
        await lab.freshDisk(scene.host("fifth"));
        await lab.must(scene.host("fifth"), "systemctl enable -q --now etcd");
      }),
      withSite(Site, (site) => site.prepare()),
      becomes("leader follower fifth", "replace"),
    )),
    "onlyBinary: a host joins that has no unit and no settings": onHosts(scenario(
      withSite(Site, async (site, scene) => {
        const files = "/etc/default/etcd /etc/init.d/etcd /usr/lib/systemd/system/etcd.service";
        await site.lab.freshDisk(scene.host("spare"));
        await site.lab.must(scene.host("spare"), `rm -f ${files}; systemctl daemon-reload`);
        await site.prepare();
      }),
      becomes("follower other spare", "replace"),
    )),
    "staysAway: a member that was cut off at its removal never serves again": onHosts(scenario(
      becomes("all spare", "add"),
      fault("cutOff", "spare"),
      becomes("all", "remove"),
      staysAway,
      faultEnds("cutOff", "spare"),
      staysAway,
      withSite(Site, ({ lab }, s) => lab.reboot(s.host("spare"))),
      staysAway,
      applies("retire"),
      step.retired("spare"),
    )),
    "learnerWaits: a host that is cut off during its join finishes it later, with the same id": onHosts(
      scenario(
        members("all spare"),
        withSite(Site, async (site, scene) => {
          await using run = site.start(site.config(scene.members), "apply", "-o", "json");
          await run.says(/"event":"stepDone","step":{"id":"register-learner:/, 120_000);
          await site.lab.cut(scene.host("spare"));
          assert.equal((await run.exited).code, 5, run.stdout());
        }),
        learnerWaits,
        exits(3, "apply"),
        faultEnds("cutOff", "spare"),
        step.converges(),
        async (s) => assert.equal(await s.bed.memberId(s.host("spare")), learnerId),
        becomes("all", "remove"),
      ),
    ),
    "learnerUnwanted: a learner that never started is removed if the config drops it": onHosts(scenario(
      ...interruptedJoin,
      members("all"),
      step.converges(),
      faultEnds("cutOff", "spare"),
    )),
    "learnerLate: a learner that never started is removed after policy.joinTimeout": onHosts(scenario(
      ...interruptedJoin,
      config({ policy: { joinTimeout: "1s" } }),
      // The first run only records that it has seen the learner.
      exits(3, "apply"),
      exits(5, "apply"),
      step.serve("all"),
      faultEnds("cutOff", "spare"),
      config({}),
      step.converges("add"),
      becomes("all", "remove"),
    )),
    "alarm: NOSPACE is refused with the command that helps": onHosts(scenario(
      withSite(Site, async (site, scene) => {
        const host = scene.host("leader");
        const alarm = '{"action":"ACTIVATE","alarm":"NOSPACE"}';
        const own = (path: string) => `${site.lab.dir}/tls/${host}/${basename(path)}`;
        const tls = hosts.tls
          ? ["--cacert", own(TLS.ca), "--cert", own(TLS.clientCert), "--key", own(TLS.clientKey)]
          : [];
        await site.lab.mustExec([
          "curl",
          "-fsS",
          "--noproxy",
          "*",
          ...tls,
          "-d",
          alarm,
          `${site.url(host)}/v3/maintenance/alarm`,
        ]);
        assert.equal((await site.etcdctl(host, "put full yes")).code, 1, "no write passes");
      }),
      exits(0, "status", "NOSPACE"),
      step.refuses("alarm", "compact-history"),
      withSite(Site, (site, s) => site.etcdctl(s.host("leader"), "alarm disarm")),
      step.converges(),
    )),
  },
});
