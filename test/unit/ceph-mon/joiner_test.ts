/** Tests which flags a joining monitor gets so that it equals its peers, and when its join is refused instead. */
import assert from "node:assert/strict";
import type { Asked, Change, NodeFacts, Observation } from "../../../mod.ts";
import { cephMon } from "../../../plugins/ceph-mon/mod.ts";
import { settingsIn } from "../../../plugins/ceph-mon/settings/effective.ts";
import { runningIn } from "../../../plugins/ceph-mon/settings/running.ts";
import { memberOn } from "../../../src/model/facts/observation.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { joinsUnlikePeers } from "../../../src/rules/membership/s12_joiner_settings.ts";
import { cluster, host, input, sick, target } from "../core_samples.ts";

const desired = target("n1 n2 n3 n4");
const service = cephMon.bind({
  name: "storage",
  options: { ids: {}, createCluster: false, port: 3300, legacyPort: 6789 } as never,
  nodes: desired.nodes,
});
const answer = (...lines: readonly string[]): Asked => ({ code: 0, out: `${lines.join("\n")}\n`, err: "" });
const add: Change = { case: "add", node: host("n4") };

interface Site {
  /** What the members report, as `SOURCE.NAME=VALUE`. */
  readonly peers: readonly string[];
  /** The same for n3, if it differs. */
  readonly n3?: readonly string[];
  /** The entries of the config database, as `SECTION NAME VALUE`. */
  readonly stored?: readonly string[];
  /** The output of `ceph_settings` on n4. */
  readonly own?: readonly string[];
}

function seenAt({ peers, n3 = peers, stored = [], own = [] }: Site): Observation {
  const entries = stored.map((entry) => {
    const [section, name, value] = entry.split(" ");
    return JSON.stringify({ section, name, value, mask: "" });
  });
  const member = (lines: readonly string[]): Partial<NodeFacts> => {
    const configured = lines.map((line) => Object.fromEntries([line.replace(/^\w+\./, "").split("=")]));
    return {
      ...settingsIn({ record: answer(...entries) }, undefined, configured),
      running: runningIn({ running: answer(...lines) }) ?? assert.fail(),
    };
  };
  const n4 = settingsIn({ settings: answer(...own) }, undefined, []);
  return cluster(desired, "n1 n2 n3", {
    nodes: { n1: member(peers), n2: member(peers), n3: member(n3), n4 },
  });
}

const commandsOf = (change: Change, seen: Observation): readonly string[] =>
  service.steps(change, { seen, desired: desired.desired, backup: false, joinTimeoutMs: 1 })
    .flatMap(({ action }) => action.do === "run" ? [renderCommand(action.command, () => "LATE")] : []);

/** The refusal of the join, or else the flags that it writes. Undefined if it leaves the unit alone. */
function outcome(site: Site): string | undefined {
  const seen = seenAt(site);
  const state = input(desired, seen);
  const refusal = joinsUnlikePeers({ ...state, judge: { ...state.judge, ...service } }, add) ??
    service.forbids(add, seen);
  return refusal?.evidence ??
    commandsOf(add, seen).find((text) => text.startsWith("ceph_set_flags"))?.replace("ceph_set_flags n4", "")
      .trim();
}

const LONG_LEASE = ["file.mon_lease=30"];

const cases: readonly (readonly [string, Site, string | RegExp | undefined])[] = [
  [
    "gets nothing if the others have the defaults",
    { peers: ["file.auth_cluster_required=cephx"] },
    undefined,
  ],
  [
    "gets no setting that may differ",
    { peers: ["file.mon_allow_pool_delete=true", "file.mon_data=/x"] },
    undefined,
  ],
  ["gets a value from the others' ceph.conf", { peers: LONG_LEASE }, "--default-mon-lease=30"],
  [
    "gets the protection of pools against their deletion",
    { peers: ["file.mon_fake_pool_delete=true", "file.osd_pool_default_flag_nodelete=true"] },
    "--default-mon-fake-pool-delete=true --default-osd-pool-default-flag-nodelete=true",
  ],
  [
    "gets the minimum size of new pools with their size",
    { peers: ["file.osd_pool_default_size=2", "file.osd_pool_default_min_size=2"] },
    "--default-osd-pool-default-min-size=2 --default-osd-pool-default-size=2",
  ],
  [
    "gets a list without spaces",
    { peers: ["env.auth_service_required=cephx, none"] },
    "--default-auth-service-required=cephx,none",
  ],
  [
    "gets auth_supported as the options that it overrides",
    {
      peers: ["file.auth_supported=none"],
      own: ["auth_cluster_required = cephx", "auth_service_required = cephx"],
    },
    "--default-auth-cluster-required=none --default-auth-service-required=none",
  ],
  [
    "needs nothing if its own file has the value in another form",
    {
      peers: ["file.mon_lease_renew_interval_factor=0.69999999999999996"],
      own: ["mon_lease_renew_interval_factor = 0.700000"],
    },
    undefined,
  ],
  ["needs nothing that the config database gives it", {
    peers: ["mon.mon_lease=30"],
    stored: ["mon mon_lease 30.000000"],
  }, undefined],
  [
    "gets a value that the database has only for the others",
    { peers: ["mon.mon_lease=30"], stored: ["n1", "n2", "n3"].map((id) => `mon.${id} mon_lease 30`) },
    "--default-mon-lease=30",
  ],
  [
    "gets a value from the database that it needs before its first copy",
    { peers: ["mon.ms_crc_data=false"], stored: ["global ms_crc_data false"] },
    "--default-ms-crc-data=false",
  ],
  [
    "overrides the database as the others do",
    { peers: LONG_LEASE, stored: ["global mon_lease 10"] },
    "--mon-lease=30",
  ],
  [
    "keeps its drop-in",
    { peers: LONG_LEASE, own: ["written --default-mon-lease=30"] },
    "--default-mon-lease=30",
  ],
  ["loses a drop-in that is outdated", { peers: [], own: ["written --default-mon-lease=30"] }, ""],
  [
    "is refused if its own file has another value, even the default",
    { peers: LONG_LEASE, own: ["mon_lease = 5.000000", "given mon_lease"] },
    /^mon_lease is 5 in \/etc\/ceph\/ceph\.conf or the unit on n4, .* but 30 on n1, n2, n3/,
  ],
  [
    "is refused if the database has another value for its name",
    { peers: [], stored: ["mon.n4 mon_lease 1"] },
    /^mon_lease is 1 in the config database \(mon\.n4\)/,
  ],
  [
    "is refused if the drop-in would hide its CEPH_ARGS",
    { peers: LONG_LEASE, own: ["arguments"] },
    /^mon_lease is not set in \/etc\/ceph\/ceph\.conf/,
  ],
  ["is refused if the others disagree", { peers: LONG_LEASE, n3: [] }, /^the members disagree on mon_lease/],
];

for (const [title, site, expected] of cases) {
  Deno.test(`a new monitor ${title}`, () => {
    if (expected instanceof RegExp) assert.match(outcome(site) ?? "", expected);
    else assert.equal(outcome(site), expected);
  });
}

Deno.test("the test start has the flags, and the drop-in is written before the store is created", () => {
  const seen = seenAt({ peers: LONG_LEASE });
  const member = { ...memberOn(seen, "n3") ?? assert.fail(), ...sick };
  const commands = commandsOf({ case: "replace", member, node: host("n4"), dead: true }, seen);
  const placeOf = (text: string): number => commands.findIndex((command) => command.includes(text));
  assert.match(commands[placeOf("ceph_try")] ?? "", / --default-mon-lease=30$/);
  assert.ok(
    placeOf("ceph_stage") < placeOf("ceph_set_flags") && placeOf("ceph_set_flags") < placeOf("ceph_make"),
  );
});

Deno.test("a join waits while ceph-conf times out on its node", () => {
  const { details } = service.read({ settings: { code: 124, out: "", err: "" } }, host("n4"));
  const objection = service.forbids(add, cluster(desired, "n1 n2 n3", { nodes: { n4: { details } } }));
  assert.deepEqual([objection?.rule, objection?.passes], ["S12", true]);
});

Deno.test("a flag of the drop-in is reported while it decides a value, and is a warning if it overrides others", () => {
  const noticesOf = (flag: string, running: string) =>
    (service.read({ written: answer(flag), running: answer(running) }, host("n4")).notices ?? [])
      .filter(({ text }) => /mon_lease=30 from \S+ceph-mon@n4\S+zz-quorate-settings/.test(text))
      .map(({ minor }) => minor ? "remark" : "warning");
  assert.deepEqual(noticesOf("--default-mon-lease=30", "default.mon_lease=30"), ["remark"]);
  assert.deepEqual(noticesOf("--default-mon-lease=30", "mon.mon_lease=30"), []);
  assert.deepEqual(noticesOf("--mon-lease=30", "env.mon_lease=30"), ["warning"]);
  assert.deepEqual(noticesOf("--mon-lease=30", "cmdline.mon_lease=30"), ["warning"]);
  assert.deepEqual(noticesOf("", "cmdline.mon_lease=30"), []);
});
