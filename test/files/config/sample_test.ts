import assert from "node:assert/strict";
import { configJsonSchema } from "../../../src/config/json_schema.ts";
import { isMap } from "../../../src/config/unknown_keys.ts";
import { loadConfig } from "../../../src/config/find_file.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { sampleConfig } from "../../../src/config/init_template.ts";
import { plugins as builtIn } from "../../../src/manager/registry.ts";
import { configFormat, plugins } from "./plugins.ts";

const examples = new URL("../../../examples/", import.meta.url);

for (const { name } of [...Deno.readDirSync(examples)].filter((one) => one.name.endsWith(".yaml"))) {
  Deno.test(`the example ${name} is valid, without a warning`, async () => {
    const { config, problems } = await loadConfig({ path: name, env: {}, cwd: examples.pathname }, {
      ...configFormat,
      plugins: builtIn,
    });
    assert.deepEqual(problems, []);
    assert.ok(config);
  });
}

for (const plugin of plugins) {
  Deno.test(`the sample config for ${plugin.name} is valid as it is, and with every line uncommented`, () => {
    const sample = sampleConfig([plugin]);
    const bare = parseConfig(sample, "quorate.yaml", { ...configFormat, plugins: [plugin] });
    assert.deepEqual(bare.problems, []);
    const whole = sample.replaceAll(/^( *)# ( *[A-Za-z]+:( |$))/gm, "$1$2");
    const full = parseConfig(whole, "quorate.yaml", { ...configFormat, plugins: [plugin] });
    assert.deepEqual(full.problems, []);
    assert.deepEqual(full.config?.services[0]?.policy, bare.config?.services[0]?.policy);
  });
}

Deno.test("the JSON Schema describes every key that the reader takes", () => {
  const missing: string[] = [];
  const walk = (schema: unknown, at: string): void => {
    if (!isMap(schema)) return;
    for (const [key, one] of Object.entries(isMap(schema.properties) ? schema.properties : {})) {
      if (!isMap(one) || (typeof one.description !== "string" && !Array.isArray(one.anyOf))) {
        missing.push(`${at}.${key}`);
      }
      walk(one, `${at}.${key}`);
    }
    walk(schema.additionalProperties, `${at}.*`);
    for (const one of Array.isArray(schema.anyOf) ? schema.anyOf : []) walk(one, at);
  };
  const schema = configJsonSchema(configFormat);
  walk(schema, "");
  assert.deepEqual(missing, []);
  const text = JSON.stringify(schema);
  assert.ok(text.startsWith('{"title":"quorate.yaml"'));
  for (const key of ["$schema", "knownHosts", "repairTries", "peerPort", "words"]) {
    assert.ok(text.includes(`"${key}"`));
  }
});
