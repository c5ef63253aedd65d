/** Each built-in table of settings decides each name once, names tests that exist, and agrees with the manual. */
import assert from "node:assert/strict";
import { cephMonSettings } from "../../plugins/ceph-mon/settings/table.ts";
import { etcdSettings } from "../../plugins/etcd/settings/table.ts";
import { kafkaKraftSettings } from "../../plugins/kafka-kraft/settings/table.ts";
import { zookeeperSettings } from "../../plugins/zookeeper/settings/table.ts";
import { isSecret } from "../../src/model/text/secret.ts";

const tables = {
  "ceph-mon": cephMonSettings,
  etcd: etcdSettings,
  "kafka-kraft": kafkaKraftSettings,
  zookeeper: zookeeperSettings,
};

/** A text without case and punctuation, because one setting is written as a flag, a variable or a key. */
const lettersOf = (text: string) => text.toLowerCase().replace(/[^a-z0-9]/g, "");

/** Whether the file has one of the names, without the prefix that only the table uses. */
function mentions(path: string, names: readonly string[]) {
  const text = lettersOf(Deno.readTextFileSync(path));
  const prefix = /^(ETCD_(FEATURE_GATES\.)?|cluster\.|monmap\.(mons\.)?|feature\.|-D)/;
  return names.some((name) => text.includes(lettersOf(name.replace(prefix, ""))));
}

for (const [plugin, { rows }] of Object.entries(tables)) {
  Deno.test(`the table of ${plugin} has each name once`, () => {
    const names = rows.flatMap((row) => row.names);
    assert.deepEqual(names.filter((name, at) => names.indexOf(name) !== at), []);
  });

  Deno.test(`each test that the table of ${plugin} names mentions a setting of its row`, () => {
    const unproven = rows.flatMap((row) =>
      "test" in row && !mentions(row.test, row.names) ? [`${row.names[0]}: ${row.test}`] : []
    );
    assert.deepEqual(unproven, []);
  });

  Deno.test(`no equal row of ${plugin} has the name of a secret, which could not be compared`, () => {
    const names = rows.filter(({ kind }) => kind === "equal").flatMap((row) => row.names);
    assert.deepEqual(names.filter((name) => isSecret(name)), []);
  });

  Deno.test(`the manual of ${plugin} lists each setting that forbids a change`, () => {
    const unlisted = rows.filter(({ kind, names }) =>
      kind === "forbids" && !mentions(`docs/${plugin}.md`, names)
    );
    assert.deepEqual(unlisted.map(({ names }) => names[0]), []);
  });
}
