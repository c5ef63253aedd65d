import assert from "node:assert/strict";
import { etcdDrift } from "../../../plugins/etcd/settings/drift.ts";
import { ownSettings } from "../../../plugins/etcd/settings/desired_settings.ts";
import { UNGUARDED, UNREAD } from "../../../plugins/etcd/settings/sources.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Member } from "../../../src/model/facts/observation.ts";
import { unreached } from "../../../src/node/parse.ts";
import { n1 } from "../node/host.ts";
import { options, tls } from "./options.ts";
import { member } from "./sample_member.ts";

const facts = (settings: Readonly<Record<string, string>> | undefined): NodeFacts => ({
  ...unreached(n1, { kind: "lost", detail: "" }),
  settings,
});
const own = ownSettings(options, n1);
const drift = (
  settings: Readonly<Record<string, string>> | undefined,
  given = options,
  recorded: Partial<Member> = {},
) => etcdDrift(given, facts(settings), n1, { ...member, ...recorded });

Deno.test("the settings that Quorate writes cause no drift, also with TLS and extra variables", () => {
  assert.deepEqual(drift(own), { settings: {} });
  const more = { ...options, tls, env: { ETCD_HEARTBEAT_INTERVAL: "200" } };
  const peerUrls = ["https://10.9.0.11:2380"];
  assert.deepEqual(drift(ownSettings(more, n1), more, { peerUrls }), { settings: {} });
  assert.equal(own.ETCD_LISTEN_CLIENT_URLS, "http://10.9.0.11:2379,http://127.0.0.1:2379");
});

Deno.test("a changed or missing key in a managed file is drift, and has its expected value", () => {
  const { ETCD_ADVERTISE_CLIENT_URLS: _gone, ...rest } = own;
  assert.deepEqual(drift({ ...rest, ETCD_LISTEN_PEER_URLS: "http://10.9.0.99:2380" }).settings, {
    ETCD_LISTEN_PEER_URLS: "http://10.9.0.11:2380",
    ETCD_ADVERTISE_CLIENT_URLS: "http://10.9.0.11:2379",
  });
  const more = { ...options, env: { ETCD_HEARTBEAT_INTERVAL: "200" } };
  assert.deepEqual(drift({ ...own, ETCD_HEARTBEAT_INTERVAL: "100" }, more).settings, {
    ETCD_HEARTBEAT_INTERVAL: "200",
  });
});

Deno.test("equivalent spellings of an address cause no drift", () => {
  for (
    const urls of [
      "http://127.0.0.1:2379, http://10.9.0.11:2379/",
      "http://10.9.0.11:2379",
      "http://0.0.0.0:2379",
      "http://[::]:2379",
      "http://10.9.0.11:2379,http://[::1]:2379",
    ]
  ) {
    assert.deepEqual(drift({ ...own, ETCD_LISTEN_CLIENT_URLS: urls }).settings, {}, urls);
  }
  for (const urls of ["http://127.0.0.1:2379", "http://0.0.0.0:2380", "https://10.9.0.11:2379", ""]) {
    assert.deepEqual(Object.keys(drift({ ...own, ETCD_LISTEN_CLIENT_URLS: urls }).settings), [
      "ETCD_LISTEN_CLIENT_URLS",
    ], urls);
  }
});

Deno.test("names, initial-* values and the data directory of a formed member are never drift", () => {
  const theirs = {
    ETCD_NAME: "other",
    ETCD_INITIAL_CLUSTER: "other=http://a:2380",
    ETCD_DATA_DIR: "/elsewhere",
  };
  assert.deepEqual(drift({ ...own, ...theirs, ETCD_INITIAL_CLUSTER_STATE: "existing" }), { settings: {} });
});

Deno.test("beside the start guard, no setting of a first start is drift", () => {
  for (const state of ["new", "existing"]) {
    const theirs = {
      ETCD_INITIAL_CLUSTER: "n1=http://a:2380,n2=http://b:2380",
      ETCD_INITIAL_CLUSTER_STATE: state,
    };
    assert.deepEqual(drift({ ...own, ...theirs }), { settings: {} });
  }
});

const unguarded = (settings: Readonly<Record<string, string>>) => drift({ ...settings, [UNGUARDED]: "yes" });

Deno.test("where the start guard has no effect, the settings are sealed, without a restart", () => {
  const list = { ETCD_INITIAL_CLUSTER: "n1=http://10.9.0.11:2380" };
  assert.deepEqual(unguarded({ ...own, ETCD_INITIAL_CLUSTER_STATE: "new" }), {
    settings: {},
    firstStart: { ETCD_INITIAL_CLUSTER_STATE: "existing" },
  });
  assert.deepEqual(
    unguarded({ ...own, ...list }),
    { settings: {}, firstStart: { ETCD_INITIAL_CLUSTER_STATE: "existing" } },
    "new is what etcd takes for granted",
  );
  const all = { ETCD_INITIAL_CLUSTER: "n1=http://10.9.0.11:2380,n2=http://10.9.0.12:2380" };
  const existing = { ETCD_INITIAL_CLUSTER_STATE: "existing" };
  assert.deepEqual(
    unguarded({ ...own, ...existing, ...all }),
    { settings: {}, firstStart: list },
    "it would join by its list",
  );
  assert.deepEqual(unguarded({ ...own, ...existing, ...list }), { settings: {} });
  assert.deepEqual(unguarded(own), { settings: {} });
  assert.deepEqual(unguarded({ ETCD_INITIAL_CLUSTER_STATE: "new" }), { settings: {} }, "flags configure it");
});

Deno.test("initial-cluster-state is not set to `existing` if the member list comes from another source", () => {
  const sources = [
    { ETCD_DISCOVERY_SRV: "example.com" },
    { "--discovery": "https://example.com/token" },
    { "unit:ETCD_DISCOVERY_ENDPOINTS": "http://a:2379" },
    { "unit:ETCD_INITIAL_CLUSTER": "n1=http://a:2380,n2=http://b:2380" },
    { ETCD_INITIAL_MEMBERS_OF_A_LATER_RELEASE: "a,b" },
  ];
  for (const source of sources) {
    const state = (is: string) => unguarded({ ...own, ...source, ETCD_INITIAL_CLUSTER_STATE: is });
    assert.deepEqual(state("new"), { settings: {} });
    assert.deepEqual(state("existing"), { settings: {}, firstStart: { ETCD_INITIAL_CLUSTER_STATE: "new" } });
  }
});

Deno.test("a member that flags configure keeps what it has, and its peer URL", () => {
  assert.deepEqual(drift({}, options, { peerUrls: ["http://etcd-1.example:7001"] }), { settings: {} });
  assert.deepEqual(drift({ ETCD_ADVERTISE_CLIENT_URLS: "http://a:1" }).settings, {
    ETCD_ADVERTISE_CLIENT_URLS: "http://10.9.0.11:2379",
  });
});

Deno.test("a member without a configured address gets the one that the member list has", () => {
  const firstStart = {
    ETCD_INITIAL_CLUSTER: "n1=http://10.9.0.11:2380",
    ETCD_INITIAL_CLUSTER_STATE: "existing",
  };
  const there = { unheard: "yes" };
  assert.deepEqual(drift(there), { settings: own, firstStart });
  assert.deepEqual(drift({ ...there, ...firstStart }), { settings: own }, "sealed first, then restarted");
  const alone = { peerUrls: ["http://localhost:2380"] };
  assert.deepEqual(
    drift(there, options, alone),
    { settings: {} },
    "nobody looks for a package's own cluster",
  );
});

Deno.test("a setting from a flag gets no variable, because etcd would exit on the conflict", () => {
  const { ETCD_ADVERTISE_CLIENT_URLS: _, ...rest } = own;
  const there = { ...rest, "--quota-backend-bytes": "4294967296", "--advertise-client-urls": "http://a:1" };
  const more = {
    ...options,
    env: { ETCD_QUOTA_BACKEND_BYTES: "8589934592", ETCD_HEARTBEAT_INTERVAL: "200" },
  };
  assert.deepEqual(drift(there, more), { settings: { ETCD_HEARTBEAT_INTERVAL: "200" } });
});

Deno.test("a member is not sealed if a flag sets its initial cluster", () => {
  const all = { ETCD_INITIAL_CLUSTER: "n1=http://10.9.0.11:2380,n2=http://10.9.0.12:2380" };
  const alone = { ETCD_INITIAL_CLUSTER: "n1=http://10.9.0.11:2380" };
  const state = { ETCD_INITIAL_CLUSTER_STATE: "existing" };
  const flag = (value: string) => ({ "--initial-cluster-state": value });
  assert.deepEqual(unguarded({ ...own, ...all, ...flag("new") }), { settings: {} });
  assert.deepEqual(unguarded({ ...own, ...all, ...flag("existing") }), { settings: {}, firstStart: alone });
  assert.deepEqual(unguarded({ ...own, ...alone, ...flag("existing") }), { settings: {} });
  const list = { "--initial-cluster": all.ETCD_INITIAL_CLUSTER };
  assert.deepEqual(
    unguarded({ ...own, ...list }),
    { settings: {} },
    "`existing` with all of them would start it",
  );
  assert.deepEqual(unguarded({ ...own, ...list, ...state }), { settings: {} }, "the rest is the flag's");
});

Deno.test("a variable that was written beside its flag is taken out before the next start, without a restart", () => {
  const there = { ...own, ETCD_INITIAL_CLUSTER_STATE: "existing", "--initial-cluster-state": "new" };
  assert.deepEqual(drift(there), { settings: {}, firstStart: { ETCD_INITIAL_CLUSTER_STATE: "new" } });
  assert.deepEqual(drift(there, { ...options, configureMembers: false }), { settings: {} });
});

Deno.test("if etcd uses a config file, no variable is written and no peer URL is updated", () => {
  const there = { ETCD_LISTEN_PEER_URLS: "http://x:1", "--config-file": "/etc/etcd/etcd.conf" };
  assert.deepEqual(drift(there, options, { peerUrls: ["http://other:1"] }), { settings: {} });
  const { ETCD_LISTEN_PEER_URLS: _, ...rest } = own;
  const listens = { ...rest, "--listen-peer-urls": "http://other:1" };
  assert.deepEqual(drift(listens, options, { peerUrls: ["http://other:1"] }), { settings: {} });
});

Deno.test("another peer URL in the member list is drift", () => {
  assert.equal(drift(own, options, { peerUrls: ["http://10.9.0.12:2380"] }).peerUrl, "http://10.9.0.11:2380");
  assert.equal(
    drift(own, options, { peerUrls: ["http://10.9.0.11:2380", "http://x:1"] }).peerUrl,
    "http://10.9.0.11:2380",
  );
});

Deno.test("settings that could not be read are no drift", () => {
  assert.deepEqual(drift(undefined), { settings: {} });
});

Deno.test("with a host name, etcd listens on all addresses and advertises the name", () => {
  const named = ownSettings(options, { ...n1, address: "etcd-1.example" });
  assert.equal(named.ETCD_LISTEN_PEER_URLS, "http://0.0.0.0:2380");
  assert.equal(named.ETCD_LISTEN_CLIENT_URLS, "http://0.0.0.0:2379");
  assert.equal(named.ETCD_ADVERTISE_CLIENT_URLS, "http://etcd-1.example:2379");
});

Deno.test("where the config leaves members alone, nothing is drift, not even a peer URL", () => {
  const left = { ...options, configureMembers: false };
  assert.deepEqual(drift({ ...own, ETCD_LISTEN_PEER_URLS: "x" }, left, { peerUrls: ["http://other:1"] }), {
    settings: {},
  });
});

Deno.test("a CA is set for clients only where they must show certificates: etcd would ask for them wherever it is", () => {
  const { ETCD_TRUSTED_CA_FILE: strict } = ownSettings({ ...options, tls }, n1);
  assert.equal(strict, tls.ca);
  const open = { ...options, tls: { ...tls, clientCertAuth: false } };
  const { ETCD_TRUSTED_CA_FILE: lax, ETCD_PEER_TRUSTED_CA_FILE: peers } = ownSettings(open, n1);
  assert.deepEqual([lax, peers], [undefined, tls.ca]);
  // A member that already runs with the client CA keeps it and is not restarted, unless the config removes
  // it.
  const there = { ...ownSettings(open, n1), ETCD_TRUSTED_CA_FILE: tls.ca };
  const peerUrls = ["https://10.9.0.11:2380"];
  assert.deepEqual(drift(there, open, { peerUrls }), { settings: {} });
  const without = { ...open, env: { ETCD_TRUSTED_CA_FILE: "none" } };
  assert.deepEqual(drift(there, without, { peerUrls }).settings, { ETCD_TRUSTED_CA_FILE: "" });
  assert.deepEqual(drift(ownSettings(open, n1), without, { peerUrls }), { settings: {} });
});

Deno.test("boolean settings are compared as etcd parses them", () => {
  const peerUrls = ["https://10.9.0.11:2380"];
  const secured = { ...options, tls };
  const there = { ...ownSettings(secured, n1), ETCD_PEER_CLIENT_CERT_AUTH: "True" };
  assert.deepEqual(drift(there, secured, { peerUrls }), { settings: {} });
  assert.deepEqual(drift({ ...there, ETCD_CLIENT_CERT_AUTH: "0" }, secured, { peerUrls }).settings, {
    ETCD_CLIENT_CERT_AUTH: "true",
  });
});

Deno.test("certificate authentication is configured separately for peers and for clients", () => {
  const auth = (more: object) => {
    const { ETCD_CLIENT_CERT_AUTH, ETCD_PEER_CLIENT_CERT_AUTH } = ownSettings({
      ...options,
      tls: { ...tls, ...more },
    }, n1);
    return [ETCD_CLIENT_CERT_AUTH, ETCD_PEER_CLIENT_CERT_AUTH];
  };
  assert.deepEqual(auth({}), ["true", "true"]);
  assert.deepEqual(auth({ clientCertAuth: false }), ["false", "false"]);
  assert.deepEqual(auth({ clientCertAuth: false, peerClientCertAuth: true }), ["false", "true"]);
});

Deno.test("no member is restarted for a file that its unit does not read", () => {
  const differs = { ...own, ETCD_LISTEN_PEER_URLS: "http://10.9.0.99:2380" };
  const moved = { peerUrls: ["http://10.9.0.99:2380"] };
  assert.deepEqual(Object.keys(drift(differs, options, moved)), ["settings", "peerUrl"]);
  assert.deepEqual(drift({ ...differs, [UNREAD]: options.envFile }, options, moved), { settings: {} });
});
