/** Which addresses a node advertises, and which ones Quorate makes it advertise. */
import assert from "node:assert/strict";
import { advertisedWith } from "../../../plugins/kafka-kraft/advertised.ts";
import { brokerListeners } from "../../../plugins/kafka-kraft/broker/broker.ts";

const needed = (listeners: string, advertised?: string) =>
  advertisedWith("10.0.0.1:9093", { listeners, ...advertised && { "advertised.listeners": advertised } }, {
    listener: "C",
  });

Deno.test("advertised.listeners gets a controller entry only if it has none and the default is wrong", () => {
  for (const host of ["", "0.0.0.0", "[::]", "name"]) {
    assert.equal(needed(`C://${host}:9093`), "C://10.0.0.1:9093");
  }
  assert.equal(needed("C://10.0.0.1:9093", "c://:9093"), "C://10.0.0.1:9093");
  assert.equal(needed("C://10.0.0.1:9093"), undefined);
  assert.equal(needed("C://:9093", "c://name:9093"), undefined);
});

Deno.test("the broker of a combined node advertises what it did before", () => {
  assert.equal(needed("B://:9092, C://:9093"), "B://:9092,C://10.0.0.1:9093");
  assert.equal(needed("B://0.0.0.0:9092,C://:9093", "B://name:19092"), "B://name:19092,C://10.0.0.1:9093");
});

Deno.test("a broker is known by its advertised address, if other nodes can use that", () => {
  const node = { name: "n1", host: "n1", address: "10.0.0.1", labels: {} };
  const address = (advertised: string) =>
    brokerListeners(node, { listeners: "B://:9092", "advertised.listeners": advertised })[0]?.advertised;
  assert.equal(address("b://name:19092"), "name:19092");
  for (const host of ["", "localhost", "${env:HOST}"]) {
    assert.equal(address(`B://${host}:9092`), "10.0.0.1:9092");
  }
});
