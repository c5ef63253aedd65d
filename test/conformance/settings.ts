/**
 * The scenarios about a member's settings, on real hosts. They read the sockets with `ss`, and the settings
 * without Quorate.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Managed } from "../lab/managed.ts";
import type { Adapter } from "./adapter.ts";
import type { Scene } from "./scene.ts";
import * as step from "./steps.ts";
import { applies, asBefore, fault, scenario, type Scenarios, type ScenarioStep, withSite } from "./steps.ts";

/** How one service stores its settings. In shell text, `$pid`, `$host` and `$address` refer to the member. */
interface Profile {
  readonly file: string;
  /** Prints the settings in effect, without those that name the other members. */
  readonly read: string;
  /** Lines that an operator appends to the file. They differ from what Quorate would write, and one of them changes a socket. */
  readonly byHand: readonly string[];
  /** A line that the operator appends later, and the key that it sets. */
  readonly later: readonly [line: string, key: string];
  /** Quorate can restore a lost settings file from the settings of the other members. */
  readonly restoresFile: boolean;
  /** The option with free-form settings; a key, a value for it, and that key misspelt; and a setting that the service rejects. */
  readonly configured?: readonly [
    option: string,
    key: string,
    good: string,
    typo: string,
    bad: readonly [string, string],
  ];
  /** A port on which only the leader listens. */
  readonly leaderPort?: number;
}

const PROFILES: Readonly<Record<string, Profile>> = {
  etcd: {
    file: "/etc/default/etcd",
    read: String.raw`tr '\000' '\n' </proc/$pid/environ | grep ^ETCD_ | grep -v ^ETCD_INITIAL_CLUSTER`,
    byHand: [
      "ETCD_LISTEN_PEER_URLS=$(sed -n 's|^ETCD_LISTEN_PEER_URLS=\\(.*//\\).*|\\1|p' $file)0.0.0.0:2380",
      "ETCD_LISTEN_METRICS_URLS=http://$address:2381",
      "ETCD_MAX_WALS=7",
    ],
    later: ["ETCD_MAX_SNAPSHOTS=7", "ETCD_MAX_SNAPSHOTS"],
    restoresFile: true,
    configured: ["env", "ETCD_QUOTA_BACKEND_BYTES", "8589934592", "ETCD_QUOTA_BACKEND_BYTE", [
      "ETCD_QUOTA_BACKEND_BYTES",
      "8GB",
    ]],
  },
  zookeeper: {
    file: "/etc/zookeeper/quorate/zoo.cfg",
    read: "grep -vE '^(server[.]|dynamicConfigFile|clientPort=|#|$)' $file",
    byHand: ["admin.serverAddress=$address", "maxClientCnxns=77", "snapCount=77777"],
    later: ["globalOutstandingLimit=777", "globalOutstandingLimit"],
    restoresFile: true,
    configured: ["settings", "preAllocSize", "1024", "preAlocSize", ["quorumListenOnAllIPs", "maybe"]],
    leaderPort: 2888,
  },
  "kafka-kraft": {
    file: "/etc/kafka/controller.properties",
    // If a key appears twice, the last value wins.
    read: "tac $file | grep -vE '^(controller.quorum.(bootstrap|voters)|#|$)' | sort -t = -k 1,1 -us",
    byHand: [
      "$(grep ^listeners= $file | sed 's|CONTROLLER://[^,]*:|CONTROLLER://:|')",
      "queued.max.requests=77",
    ],
    later: ["num.network.threads=2", "num.network.threads"],
    restoresFile: true,
    configured: ["settings", "num.io.threads", "3", "num.io.thread", ["num.io.threads", "many"]],
  },
  "ceph-mon": {
    file: "/etc/ceph/ceph.conf",
    read: "ceph daemon mon.$host config show | grep -vE '\"mon_(host|initial_members)\"'",
    byHand: ["[mon]", "mon_compact_on_start = true", "mon_data_avail_warn = 7"],
    later: ["mon_clock_drift_allowed = 0.7", "mon_clock_drift_allowed"],
    restoresFile: false,
  },
};

const profileOf = ({ simulator }: Adapter): Profile | undefined => PROFILES[simulator.plugin.name];

const on = (site: Managed, host: string, profile: Profile | undefined, script: string): Promise<string> =>
  site.lab.must(
    host,
    `host=${host} address=${site.address(host)} file=${site.settingsFile ?? profile?.file ?? ""}
    pid=$(systemctl show -p MainPID --value ${site.unitOn(host)})\n${script}`,
  );

/** The sockets and the settings of a member. Java opens a random port for JMX. */
async function stateOf(
  site: Managed,
  host: string,
  profile: Profile | undefined,
): Promise<readonly string[]> {
  const sockets = await on(site, host, profile, `ss -ltnpH | grep -F "pid=$pid," | awk '{ print $4 }'`);
  const fixed = sockets.split("\n").filter((one) => {
    const port = Number(one.split(":").at(-1));
    return port < 32768 && port !== profile?.leaderPort;
  });
  assert.notDeepEqual(fixed, [], `${host} listens`);
  return [...fixed, ...profile === undefined ? [] : (await on(site, host, profile, profile.read)).split("\n")]
    .sort();
}

/**
 * Records the sockets and settings of a member, and returns a function that asserts that they are unchanged.
 */
export async function noteSettings(
  site: Managed,
  adapter: Adapter,
  host: string,
): Promise<() => Promise<void>> {
  const profile = profileOf(adapter);
  const before = await stateOf(site, host, profile);
  return async () => {
    // Retry, because a broker in the same process opens its ports later than the controller.
    let after: readonly string[] = [];
    for (let tries = adapter.mustBeReleased ? 60 : 1; tries > 0 && after.join() !== before.join(); tries--) {
      after = await stateOf(site, host, profile);
      if (after.join() !== before.join()) await new Promise((resolve) => setTimeout(resolve, 1_000));
    }
    assert.deepEqual(after, before, `the sockets and settings of ${host}`);
  };
}

const shell = (role: string, profile: Profile, script: string): ScenarioStep =>
  withSite(Managed, (site, s) => on(site, s.host(role), profile, script));
const append = (lines: readonly string[]): string =>
  `text="${lines.join("\n")}" && mkdir -p \${file%/*} && printf '\\n%s\\n' "$text" >>$file`;

/** An operator edits the file of each member, and restarts it. */
const editsByHand = (profile: Profile): ScenarioStep =>
  withSite(Managed, async (site, scene) => {
    for (const host of scene.members.toReversed()) {
      await on(site, host, profile, `${append(profile.byHand)} && systemctl restart ${site.unitOn(host)}`);
      await scene.bed.until(`${host} serves again`, () => scene.bed.write(host));
      await site.mustBe(...scene.members);
    }
  });

/**
 * Runs `apply`, which must complete a change of this kind. It must report a difference that matches
 * `reported`, or none if that is omitted.
 */
const repairs = (kind: string, role: string, reported?: string): ScenarioStep => async (scene: Scene) => {
  const { code, events, text } = await scene.bed.run(["apply"]);
  assert.ok(code === 0 && events.some((e) => e.event === "changeDone" && e.case === kind), text);
  const reports = events.flatMap((e) => e.event === "warned" && e.unplanned ? e.text : []);
  if (reported === undefined) assert.deepEqual(reports, []);
  else assert.match(reports.join("\n"), new RegExp(`on ${scene.host(role)} differs.*${reported}`));
  scene.down.clear();
  scene.ids.delete(scene.host(role));
};

function ownSettings(profile: Profile, isCombined: boolean): Scenarios {
  const losesFile = shell("follower", profile, "rm $file");
  const withoutFile = profile.restoresFile
    ? [
      asBefore("follower", fault("crashed", "follower"), losesFile, repairs("repairCrashed", "follower")),
      asBefore("follower", fault("wiped", "follower"), losesFile, repairs("repairWiped", "follower")),
    ]
    : [
      fault("wiped", "follower"),
      shell("follower", profile, ": >$file"),
      repairs("repairWiped", "follower", "mon_data_avail_warn: 7 → \\(not set\\)"),
    ];
  return {
    "asBefore: a repaired member has the sockets and settings that an operator gave it": {
      only: "hosts",
      spoilsHosts: true,
      ...scenario(
        editsByHand(profile),
        step.converges(),
        asBefore("follower", fault("crashed", "follower"), repairs("repairCrashed", "follower")),
        asBefore("follower", fault("wiped", "follower"), repairs("repairWiped", "follower")),
        // A broker's file belongs to the operator, so Quorate does not restore it.
        ...isCombined ? [] : withoutFile,
        fault("crashed", "other"),
        shell("other", profile, append([profile.later[0]])),
        repairs("repairCrashed", "other", profile.later[1]),
        step.exits(0, "status", profile.later[1]),
      ),
    },
  };
}

function configuredSettings(
  [option, key, good, typo, [badKey, badValue]]: NonNullable<Profile["configured"]>,
): Scenarios {
  const sets = (name: string, value: string): ScenarioStep =>
    withSite(Managed, (site, scene) => {
      const own: Readonly<Record<string, object | undefined>> = { ...site.defaultOptions };
      return step.config({ options: { [option]: { ...own[option], [name]: value } } })(scene);
    });
  return {
    "ignoredSetting: a setting that the service ignores or rejects restarts no member": {
      only: "hosts",
      ...scenario(
        sets(typo, good),
        step.leavesAlone(3, "plan", `did you mean ${key}\\?`),
        step.refuses("S12", `no setting ${typo}.*did you mean ${key}\\?`),
        sets(badKey, badValue),
        step.refuses("S12", `${badValue}.*under options.${option} in the config`),
        sets(key, good),
        step.leavesAlone(0, "plan", `"key": ?"${key}",\\s*"to": ?"${good}"`),
        step.remember,
        applies("repairConfig"),
        step.restarted("all"),
      ),
    },
  };
}

/** A plugin without a profile has its sockets compared in the other scenarios. */
export function settingsScenarios(adapter: Adapter): Scenarios {
  const profile = profileOf(adapter);
  if (profile === undefined) return {};
  return {
    ...profile.configured && configuredSettings(profile.configured),
    ...ownSettings(profile, adapter.mustBeReleased !== undefined),
  };
}
