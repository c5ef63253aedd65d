import assert from "node:assert/strict";
import { etcdSettings } from "../../../plugins/etcd/settings/table.ts";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { cluster, input, target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { forbidsOf } from "../../../plugins/etcd/forbids.ts";
import { etcdNotices } from "../../../plugins/etcd/check/warnings.ts";
import type { EtcdOptions } from "../../../plugins/etcd/options.ts";
import type { Change } from "../../../src/model/runs/change.ts";
import { n1, view } from "../node/host.ts";
import { options, tls } from "./options.ts";
import { seeing } from "./sample_member.ts";
import { readDetails } from "../../../plugins/etcd/check/read_settings.ts";

const runs = (version: string, leads = true) =>
  view({ version, identity: { clusterId: "c1", memberId: "a1" }, leaderId: leads ? "a1" : "b2" });
const texts = (version: string, installed = version, told = {}, leads = true) =>
  etcdNotices(runs(version, leads), installed, told, options).map((n) => n.text);

Deno.test("a version with serious bugs is reported once for the cluster, with the version to upgrade to", () => {
  const [one, ...more] = texts("3.5.12");
  assert.match(one ?? "", /^etcd 3\.5\.12 may corrupt .*; \d more known faults?: upgrade to 3\.5\.37$/);
  assert.deepEqual([more, texts("3.5.12", "3.5.12", {}, false)], [[], []]);
  assert.match(texts("3.4.45")[0] ?? "", /^etcd 3\.4 has had no fixes since 2026-06-01: upgrade to 3\.5$/);
  for (const good of ["3.5.33", "3.6.17", "3.7.4", "3.8.0"]) assert.deepEqual(texts(good), [], good);
});

Deno.test("a binary that was replaced under a running member is reported, with its effect on the next start", () => {
  assert.match(texts("3.5.33", "3.6.17")[0] ?? "", /3\.6\.17 is installed: the next start is an upgrade/);
  assert.match(texts("3.6.17", "3.6.18")[0] ?? "", /the next start runs it$/);
  assert.match(texts("3.6.17", "3.5.33")[0] ?? "", /is a downgrade/);
});

Deno.test("an upgraded member that does not serve is reported with the way to restore its former binary", () => {
  const said = (linearizable: "yes" | "no", former: string) =>
    etcdNotices(view({ linearizable, version: undefined }), "3.6.17", {}, options, former)
      .map((n) => n.text);
  assert.match(
    said("no", "3.5.33")[0] ?? "",
    /while another member runs 3\.5, `quorate apply` rolls this member back to 3\.5\.33$/,
  );
  assert.deepEqual([said("yes", "3.5.33"), said("no", "3.6.17")], [[], []]);
});

Deno.test("settings that would break the next start, or that it would ignore, are reported", () => {
  const both = { ETCD_INITIAL_CLUSTER_STATE: "existing", "--initial-cluster-state": "new" };
  assert.match(
    texts("3.6.17", "3.6.17", both)[0] ?? "",
    /will not start again: etcd\.service passes --initial-/,
  );
  const flag = { "--experimental-initial-corrupt-check": "true" };
  assert.deepEqual(texts("3.6.17", "3.6.17", flag), []);
  assert.match(texts("3.6.17", "3.7.4", flag)[1] ?? "", /will not start again with --experimental-initial/);
  const variable = {
    ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK: "true",
    ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME: "1h",
  };
  assert.deepEqual(texts("3.7.4", "3.7.4", variable), [
    "etcd 3.7.4 ignores ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME (use ETCD_CORRUPT_CHECK_TIME), " +
    "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK (use InitialCorruptCheck=… in ETCD_FEATURE_GATES)",
  ]);
});

Deno.test("a difference from the config that Quorate does not correct is reported", () => {
  const said = (told: Readonly<Record<string, string>>, more: Partial<EtcdOptions>) =>
    etcdNotices(runs("3.6.17"), "3.6.17", told, { ...options, ...more }).map((n) => n.text);
  const env = { ETCD_QUOTA_BACKEND_BYTES: "8" };
  const flag = { "--quota-backend-bytes": "4" };
  assert.match(
    said(flag, { env })[0] ?? "",
    /passes --quota-backend-bytes=4, but the config asks for 8: remove the flag/,
  );
  assert.deepEqual(said(flag, { env, configureMembers: false }), []);
  assert.deepEqual(said({ "--quota-backend-bytes": "8" }, { env }), []);
  assert.deepEqual(said({ "--quota-backend-bytes": "0x8" }, { env }), []);
  const open = { tls: { ...tls, clientCertAuth: false } };
  const asking = { ETCD_TRUSTED_CA_FILE: tls.ca };
  assert.match(said(asking, open)[0] ?? "", /so clients need a certificate although/);
  assert.deepEqual([said({}, open), said(asking, { tls }), said(asking, { ...open, env: asking })], [
    [],
    [],
    [],
  ]);
});

Deno.test("an adopted ETCD_TRUSTED_CA_FILE that overrides options.tls is reported", () => {
  const said = (file: string, clientCertAuth: boolean) =>
    etcdNotices(runs("3.6.17"), "3.6.17", {}, {
      ...options,
      tls: { ...tls, clientCertAuth },
      env: { ETCD_TRUSTED_CA_FILE: file },
    })
      .map((n) => n.text).join();
  assert.match(said("/old/ca.crt", false), /does not check clients against options.tls.ca .*\/old\/ca.crt/);
  assert.match(said("none", true), /does not check clients against options.tls.ca/);
  assert.deepEqual([said("none", false), said(tls.ca, true)], ["", ""]);
});

Deno.test("a node is not added if its settings would make etcd exit", () => {
  const add: Change = { case: "add", node: n1 };
  const forbidden = (installed: string, settings: Readonly<Record<string, string>>, env = {}) => {
    return forbidsOf({ etcd: { ...options, env }, nodes: [] })(add, seeing({ installed, settings }))
      ?.evidence;
  };
  assert.equal(forbidden("3.4.23", { ETCD_LOGGER: "capnslog" }), undefined);
  assert.match(
    forbidden("3.5.33", { ETCD_LOGGER: "capnslog" }) ?? "",
    /would not start on n1 with ETCD_LOGGER=/,
  );
  assert.match(
    forbidden("3.6.17", {}, { ETCD_V2_DEPRECATION: "not-yet" }) ?? "",
    /ETCD_V2_DEPRECATION=not-yet/,
  );
  assert.match(
    forbidden("3.7.4", { "--experimental-memory-mlock": "true" }) ?? "",
    /does not know this flag/,
  );
  assert.match(
    forbidden("3.5.33", { "--feature-gates": "LeaseCheckpoint=true" }) ?? "",
    /etcd 3\.5\.33 does not know this flag/,
    "an earlier version does not know what came later",
  );
  const twice = { ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK: "true" };
  const gates = { ETCD_FEATURE_GATES: "InitialCorruptCheck=true" };
  assert.match(
    forbidden("3.6.17", twice, gates) ?? "",
    /ETCD_FEATURE_GATES also sets InitialCorruptCheck/,
  );
  assert.equal(forbidden("3.7.4", twice, gates), undefined);
});

Deno.test("a downgrade that was enabled is read from the status", () => {
  const status = (info: string) => ({ code: 0, out: `[{"Status":{"downgradeInfo":{${info}}}}]`, err: "" });
  const env = { code: 0, out: "", err: "" };
  assert.equal(
    readDetails({ env, status: status('"enabled":true,"targetVersion":"3.6.0"') }, options).downgrade,
    "3.6.0",
  );
  assert.equal(readDetails({ env, status: status("") }, options).downgrade, undefined);
  const stored = { code: 0, out: '[{"Status":{"storageVersion":"3.7.0"}}]', err: "" };
  assert.equal(readDetails({ env, status: stored }, options).stored, "3.7.0");
});

Deno.test("a flag that keeps the peers on http is reported if the config asks for TLS", () => {
  const flags = { "--listen-peer-urls": "http://10.0.0.11:2380" };
  const isReported = (options: EtcdOptions) =>
    etcdNotices(runs("3.6.17"), "3.6.17", flags, options).some((n) =>
      n.text.startsWith("peers connect without TLS")
    );
  assert.deepEqual([{ ...options, tls }, options].map(isReported), [true, false]);
});

Deno.test("a flag that overrides the config is reported once, with its cure", () => {
  const [name, value] = ["ETCD_QUOTA_BACKEND_BYTES", "8"];
  const notices = etcdNotices(runs("3.6.17"), "3.6.17", { "--quota-backend-bytes": "4" }, {
    ...options,
    env: { [name]: value },
  });
  const config = target("n1");
  const seen = cluster(config, "n1", {
    nodes: { n1: { notices, running: { [name]: { value: "4", source: "a flag" } } } },
  });
  const judge = { ...fakeService, settingsTable: etcdSettings, configured: () => ({ [name]: value }) };
  const [warning, ...others] = assess(input(config, seen, { judge })).warnings.filter(({ about }) =>
    about === name
  );
  assert.deepEqual([warning?.code, others], ["notInEffect", []]);
  assert.match(warning?.evidence ?? "", /remove the flag/);
});
