/** Compares the plugin's table of settings with the definitions in each release's own jars. It starts no hosts. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { EQUAL_NAMES, kafkaKraftSettings } from "../../plugins/kafka-kraft/settings/table.ts";
import { cached } from "../hosts/later.ts";
import { must } from "../hosts/process.ts";
import { setup } from "../hosts/setup.ts";
import { type KafkaVersion, laterKafka } from "../hosts/versions.ts";
import { furtherTest } from "./scope.ts";

const PROGRAM = fileURLToPath(new URL("../hosts/kafka/Settings.java", import.meta.url));
const TYPES: Readonly<Record<string, string>> = { INT: "integer", LONG: "integer", BOOLEAN: "boolean" };

/** The name, type and default of each setting. The authorizer's settings and the features have only a name. */
async function settingsOf(version: KafkaVersion): Promise<readonly (readonly string[])[]> {
  await setup(undefined, undefined, version);
  const jars = `${cached(laterKafka(version)?.name ?? assert.fail())}/opt/kafka/libs/*`;
  const output = await must(["/usr/bin/java", "-XX:TieredStopAtLevel=1", "-cp", jars, PROGRAM], {
    timeoutMs: 180_000,
  });
  return output.trim().split("\n").map((line) => line.split("\t"));
}

furtherTest("the table of Kafka's settings covers each supported release", async (test) => {
  const defined = new Set<string>();
  for (const version of ["3.9", "4.4"] as const) {
    const settings = await settingsOf(version);
    const names = settings.map(([name = ""]) => name);
    for (const name of names) defined.add(name);

    await test.step(`each setting of ${version} has a row`, () => {
      for (const name of ["node.id", "super.users", "server.max.startup.time.ms", "feature.kraft.version"]) {
        assert.ok(names.includes(name), name);
      }
      assert.deepEqual(names.filter((name) => kafkaKraftSettings.rowOf(name) === undefined), []);
    });

    await test.step(`the settings that must be equal have the types and defaults of ${version}`, () => {
      for (const [name = "", type, value] of settings) {
        const row = kafkaKraftSettings.rowOf(name);
        if (row?.kind !== "equal" || type === undefined) continue;
        assert.deepEqual([row.type, row.default], [TYPES[type], value], name);
      }
    });
  }

  await test.step("each setting that must be equal exists in a release", () => {
    assert.deepEqual(EQUAL_NAMES.filter((name) => !defined.has(name)), []);
  });
});
