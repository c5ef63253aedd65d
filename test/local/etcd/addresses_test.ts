/** A host that no longer has the address of its member. n1's new address is 10.9.0.11. */
import assert from "node:assert/strict";
import {
  correctsAtStart,
  lastingAddress,
  readdress,
  readStale,
  staleKeys,
  staleSettings,
} from "../../../plugins/etcd/settings/address_change.ts";
import { ownEndpoint } from "../../../plugins/etcd/etcdctl.ts";
import type { EtcdSettings } from "../../../plugins/etcd/settings/sources.ts";
import type { HostNode } from "../../../src/model/facts/node.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { n1 } from "../../unit/node/host.ts";
import { EtcdHost, recorded } from "./host.ts";
import { options } from "../../unit/etcd/options.ts";
import { member, seeing } from "../../unit/etcd/sample_member.ts";
import { movesToMissingAddress } from "../../../plugins/etcd/settings/missing_address.ts";
import { sampleNode } from "../../../src/plan/sample.ts";

const OLD = "10.1.0.11";
const staleOf = (told: EtcdSettings, recorded: string, has = "127.0.0.1\n10.9.0.11\n", node: HostNode = n1) =>
  readStale({ addresses: { code: 0, out: has, err: "" } }, told, node, {
    ...member,
    peerUrls: [`http://${recorded}:2380`],
  });
const listens = (host: string): EtcdSettings => ({ ETCD_LISTEN_PEER_URLS: `http://${host}:2380` });

Deno.test("a listen address or a recorded one is stale if the host does not have it", () => {
  assert.deepEqual(staleOf(listens(OLD), OLD), { all: [OLD], recorded: OLD });
  assert.deepEqual(staleOf(listens("0.0.0.0"), OLD), { all: [OLD], recorded: OLD });
  assert.deepEqual(staleOf(listens(OLD), "n1.example"), { all: [OLD], recorded: undefined });
  const inFile = { "--config-file": "/e.yaml", ...listens(OLD) };
  assert.deepEqual(staleOf(inFile, "10.9.0.11").all, [], "etcd ignores the variable");
  assert.deepEqual(staleOf({ ...inFile, "config:ETCD_LISTEN_PEER_URLS": "http://10.2.0.1:2380" }, "n1").all, [
    "10.2.0.1",
  ]);
});

Deno.test("NAT, loopback, another spelling of IPv6, nonlocal binds and a missing answer are not stale", () => {
  assert.deepEqual(staleOf(listens("192.168.0.5"), "10.9.0.11", "192.168.0.5\n").all, []);
  assert.deepEqual(staleOf(listens("127.0.1.1"), "localhost").all, []);
  assert.deepEqual(staleOf(listens("[FD00:0::1]"), "[fd00::1]", `fd00${"0".repeat(27)}1\n`).all, []);
  assert.deepEqual(staleOf(listens(OLD), "10.9.0.11", "10.9.0.11\nnonlocal\n").all, []);
  assert.deepEqual(staleOf(listens(OLD), OLD, "").all, []);
});

Deno.test("the check reads the addresses of a host whose member is stopped", async () => {
  await using host = new EtcdHost({});
  host.write("etc/env", "ETCD_LISTEN_PEER_URLS=http://192.0.2.77:2380,http://127.0.0.1:2380\n");
  assert.match((await host.look()).settings?.staleAddresses ?? "", /^192\.0\.2\.77\b/);
});

Deno.test("a member is asked at its node's address if its advertised URL no longer leads to its host", async () => {
  const healthy = await recorded("3.5.30-healthy");
  const endpointFor = async (advertised: string): Promise<string | undefined> => {
    await using host = new EtcdHost(healthy);
    host.program("getent", `[ "$2" != own.example ] || echo '127.0.1.1 STREAM'\n`);
    await host.start({
      ETCD_DATA_DIR: host.path("data"),
      ETCD_LISTEN_CLIENT_URLS: `http://0.0.0.0:${host.port}`,
      ETCD_ADVERTISE_CLIENT_URLS: advertised,
    });
    const node = { ...n1, address: "127.0.0.1" };
    const seen = seeing(await host.look(host.options(), node));
    const endpoint = ownEndpoint(
      { ...member, clientUrls: advertised.split(",") },
      node,
      host.options(),
      seen,
    );
    return endpoint?.replace(`:${host.port}`, ":PORT");
  };
  assert.equal(await endpointFor("http://former.example:2379"), "http://127.0.0.1:PORT");
  assert.equal(await endpointFor("http://localhost:2379,http://192.0.2.77:2379"), "http://127.0.0.1:PORT");
  assert.equal(await endpointFor("http://own.example:2379"), "http://own.example:2379");
});

const moved = {
  staleAddresses: OLD,
  ETCD_LISTEN_CLIENT_URLS: `http://${OLD}:2379,http://127.0.0.1:2379`,
  ETCD_LISTEN_METRICS_URLS: `http://${OLD}:2381`,
  ETCD_ADVERTISE_CLIENT_URLS: `http://${OLD}:2379`,
};
const written = (settings: EtcdSettings, node = n1): readonly string[] =>
  readdress(node, seeing({ settings }), options).flatMap(({ action }) =>
    action.do === "run" ? renderCommand(action.command, () => "").split(" ").slice(3) : []
  );
const refused = (settings: EtcdSettings) =>
  staleSettings(options, { case: "add", node: n1 }, seeing({ settings }));

Deno.test("in the environment file only the old address is replaced", () => {
  assert.deepEqual(written(moved), [
    "ETCD_LISTEN_CLIENT_URLS=http://10.9.0.11:2379,http://127.0.0.1:2379",
    "ETCD_LISTEN_METRICS_URLS=http://10.9.0.11:2381",
    "ETCD_ADVERTISE_CLIENT_URLS=http://10.9.0.11:2379",
  ]);
  const said = (out: string) => ({ code: 0, out, err: "" });
  const named = { ...n1, address: "n1.example" };
  const resolving = (to: string, more = ""): EtcdSettings => ({
    ...moved,
    ...staleKeys({ addresses: said(`127.0.1.1\n10.9.0.11\n${more}`), "own-name": said(`${to} STREAM\n`) }, {
      all: [OLD],
      recorded: undefined,
    }),
  });
  // If the name resolves to loopback, only a host with one address shows where its peers reach it.
  assert.deepEqual(written(resolving("127.0.1.1"), named), written(resolving("10.9.0.11"), named));
  assert.deepEqual(written(resolving("127.0.1.1", "192.0.2.1\n"), named), [
    "ETCD_ADVERTISE_CLIENT_URLS=http://n1.example:2379",
  ]);
  assert.deepEqual(written(resolving("10.9.0.11"), named), [
    "ETCD_LISTEN_CLIENT_URLS=http://10.9.0.11:2379,http://127.0.0.1:2379",
    "ETCD_LISTEN_METRICS_URLS=http://10.9.0.11:2381",
    "ETCD_ADVERTISE_CLIENT_URLS=http://n1.example:2379",
  ]);
  assert.equal(refused(moved), undefined);
  const stale = { all: [OLD], recorded: undefined };
  assert.equal(lastingAddress(stale, moved, n1, options), undefined, "the next start corrects it");
  assert.equal(lastingAddress(stale, moved, n1, { ...options, configureMembers: false }), OLD);
});

Deno.test("for a flag or a config file, the refusal names the place and the new value", () => {
  const flag = { staleAddresses: OLD, "--listen-peer-urls": `http://${OLD}:2380` };
  assert.deepEqual(written(flag), []);
  assert.match(
    refused(flag)?.unblock ?? "",
    /in etcd.service .*: set --listen-peer-urls to http:..10.9.0.11:2380\n.*daemon-reload/,
  );
  const file = {
    staleAddresses: OLD,
    "--config-file": "/e.yaml",
    "config:ETCD_LISTEN_PEER_URLS": `http://${OLD}:2380`,
  };
  assert.match(
    refused(file)?.unblock ?? "",
    /^on n1, in \/e.yaml: set listen-peer-urls to http:..10.9.0.11:2380\n/,
  );
});

Deno.test("an address of the config that the host lacks is not written", () => {
  const settings = { ...listens("10.9.0.11"), staleAddresses: "10.9.0.11" };
  assert.deepEqual(written(settings), []);
  assert.match(refused(settings)?.unblock ?? "", /correct nodes.n1 in the config/);
});

Deno.test("a member is not moved to an address that its host lacks, except behind NAT", () => {
  const refusalWith = (...all: readonly string[]) =>
    movesToMissingAddress({
      case: "repairConfig",
      node: n1,
      member: { ...member, peerUrls: [`http://${OLD}:2380`] },
      peerUrl: "http://10.9.0.11:2380",
      settings: {},
      latchOnly: false,
    }, { nodes: { n1: { ...sampleNode("n1"), addresses: { all, named: [] } } } });
  assert.equal(refusalWith(OLD)?.rule, "S12");
  assert.equal(refusalWith(OLD, "10.9.0.11"), undefined);
  assert.equal(refusalWith("192.168.0.5"), undefined);
});

Deno.test("a start corrects an address only if Quorate may write every setting that has it", () => {
  assert.ok(correctsAtStart(moved, n1, options));
  assert.ok(!correctsAtStart(moved, n1, { ...options, configureMembers: false }));
  assert.ok(!correctsAtStart({ ...moved, "--listen-peer-urls": `http://${OLD}:2380` }, n1, options));
  assert.ok(!correctsAtStart(listens("0.0.0.0"), n1, options));
});
