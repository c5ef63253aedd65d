import assert from "node:assert/strict";
import type { HostNode } from "../../../src/model/facts/node.ts";
import type { Settings } from "../../../src/model/settings/settings.ts";
import { hostLike, type Peer, sharedSettings } from "../../../src/playbook/checks/peer_settings.ts";
import { member } from "../etcd/sample_member.ts";

const at = (address: string): HostNode => ({ name: "n", host: address, address, labels: {} });
const peer = (settings: Settings): Peer => ({ node: at("10.0.0.1"), member, settings });

Deno.test("peers share a setting only if all have it, and it is no file, class or secret", () => {
  const all = {
    tick: "2000",
    ratio: "0.5",
    words: "srvr,conf",
    file: "/etc/a",
    plugin: "a.B",
    password: "x",
    id: "1",
  };
  const peers = [peer({ ...all, rack: "a", only: "1" }), peer({ ...all, rack: "b" })];
  assert.deepEqual(sharedSettings(peers, (key) => key !== "id"), {
    tick: "2000",
    ratio: "0.5",
    words: "srvr,conf",
  });
  assert.deepEqual(sharedSettings(peers.slice(1), () => true), {});
});

Deno.test("a node listens in the network in which its peer does", () => {
  const facts = {
    addresses: { all: ["203.0.113.4", "10.0.0.4", "10.8.0.4", "fd00:1::4"], named: ["10.0.0.4"] },
  };
  const like = (host: string) => hostLike(host, at("n1"), at("n4"), facts);
  assert.deepEqual(
    ["0.0.0.0", "127.0.0.1", "n1", "10.0.0.1", "10.8.0.1", "fd00:1:0::1", "192.168.0.1", "other-name"].map(
      like,
    ),
    ["0.0.0.0", "127.0.0.1", "n4", "10.0.0.4", "10.8.0.4", "fd00:1::4", undefined, undefined],
  );
  assert.equal(hostLike("10.0.0.1", at("10.0.0.1"), at("172.16.0.4"), undefined), "172.16.0.4");
});
