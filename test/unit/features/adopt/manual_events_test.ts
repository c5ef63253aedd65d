import assert from "node:assert/strict";
import { etcdCertificates } from "../../../../plugins/etcd/certs/files.ts";
import { zookeeper } from "../../../../plugins/zookeeper/mod.ts";
import type { ZooKeeperOptions } from "../../../../plugins/zookeeper/options.ts";
import type { Judge } from "../../../../src/classify/input.ts";
import { manualEvents } from "../../../../src/features/adopt/manual_events.ts";
import type { Observation } from "../../../../src/model/facts/observation.ts";
import { input, sick, target, view } from "../../core_samples.ts";
import { options as etcdOptions } from "../../etcd/options.ts";
import { changed, machine, unrecorded } from "../../machines/samples.ts";
import * as lists from "../../zookeeper/lists.ts";
import { nodes } from "../../zookeeper/options.ts";

const THREE = "n1 n2 n3";

function eventsOf(members: string, more: Partial<Judge>, seen = unrecorded(members)) {
  const base = input(target(members), seen);
  return manualEvents({ ...base, judge: { ...base.judge, ...more } });
}

Deno.test("manualEvents() finds nothing for three members of a service that gives new ids", () => {
  assert.deepEqual(eventsOf(THREE, { newIds: () => "always" }), []);
});

Deno.test("manualEvents() names a reinstallation without new ids, and advises no command for today", () => {
  const found = eventsOf(THREE, {});
  assert.deepEqual(found.map(({ events, fix }) => [events, fix]), [[["a host is reinstalled"], undefined]]);
});

Deno.test("manualEvents() names a reinstallation if Quorate cannot issue the host's certificates", () => {
  const eventsWith = (more: object) => {
    const tls = { ca: "/ca.crt", cert: "/n.crt", key: "/n.key", clientCertAuth: true, ...more };
    return eventsOf(THREE, {
      newIds: () => "always",
      certificates: etcdCertificates({ ...etcdOptions, tls }),
    });
  };
  const found = eventsWith({});
  assert.deepEqual(found.map(({ events }) => events), [["a host is reinstalled"]]);
  assert.match(found[0]?.why ?? "", /lacks its certificates, such as \/n\.crt/);
  assert.deepEqual(eventsWith({ issue: { ca: "ca", lifetime: 1 } }), []);
});

Deno.test("manualEvents() says that any failure stops two members", () => {
  const [failures] = eventsOf("n1 n2", { newIds: () => "always" });
  assert.equal(failures?.events.length, 4);
  assert.equal(failures?.fix, "run at least 3 members");
});

Deno.test("manualEvents() predicts nothing while a member is unhealthy", () => {
  assert.deepEqual(eventsOf(THREE, {}, changed(unrecorded(THREE), "n3", {}, sick)), []);
});

/** The events of a static ensemble with ZooKeeper's default words, before its first `apply`. */
function eventsOfStaticEnsemble(more: Partial<ZooKeeperOptions>) {
  const seen = [1, 2, 3].reduce((all: Observation, id) =>
    lists.withNode(all, `n${id}`, {
      latch: "none",
      machine: machine(`n${id}`),
      view: view(`${id}`),
      details: { unnamed: true, rejectsConf: true, written: lists.list(1, 2, 3), listVersion: "0" },
    }), lists.seenOf([1, 2, 3]));
  const options = { ...lists.options, ensemble: `${seen.clusterId} 3`, ...more };
  const judge = zookeeper.bind({ name: "kv", options, nodes });
  return manualEvents(input({ ...lists.target, desired: nodes.slice(0, 3) }, seen, { judge }));
}

Deno.test("manualEvents() names allowPause as the one decision for a static ensemble of three", () => {
  const [found, ...others] = eventsOfStaticEnsemble({});
  assert.deepEqual([found?.events, others], [["a host is reinstalled", "you replace a lost host"], []]);
  assert.match(found?.fix ?? "", /^set options\.allowPause: true\. .* clients wait a few seconds/);
  assert.deepEqual(eventsOfStaticEnsemble({ allowPause: true }), []);
});
