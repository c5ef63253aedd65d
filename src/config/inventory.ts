/**
 * The keys `inventory:` and `provision:` of a service, which connect it to the installer that has built it.
 *
 * @module
 */
import * as v from "valibot";
import { nearest } from "../model/advice/did_you_mean.ts";
import {
  defaultInventory,
  type InventoryFormat,
  placeholders,
  placeholdersIn,
  type Provision,
} from "../model/network/inventory.ts";
import { badKey, badValue, type ConfigFinding, type Place } from "./source_positions.ts";
import { commandWords, duration, setting, text } from "./value_types.ts";

const listed = placeholders.map((name) => `{${name}}`).join(", ");
const template = text('text in quotes, such as "{id}"');

export const inventorySchema = v.pipe(
  v.strictObject({
    groups: setting(
      v.pipe(
        v.array(text("the name of a group", /^\w[\w.-]*$/), "a list of group names, such as [servers]"),
        v.minLength(1, "a list of at least one group name"),
      ),
      "The groups that have all members. Default: one, named after the service.",
    ),
    hostname: setting(template, 'The name of a member in the inventory. Default: "{node}".'),
    vars: setting(
      v.record(
        text("the name of a variable", /^[A-Za-z_]\w*$/),
        template,
        'a map of variables, such as { server_id: "{id}" }',
      ),
      `The variables of each member, besides ansible_host. These and hostname may contain ${listed}.`,
    ),
  }, "a map with the keys groups, hostname and vars"),
  v.description("The form of the Ansible inventory that `quorate inventory`, `publish` and `provision` use."),
);

export const provisionSchema = v.pipe(
  v.strictObject({
    command: v.pipe(
      v.union(
        [v.pipe(v.string(), v.regex(/\S/, "a shell command")), commandWords],
        "a shell command, or a list of a program and its arguments",
      ),
      v.description(
        "A shell command, or a program and its arguments. It runs in the config file's folder, with the variables QUORATE_SERVICE, QUORATE_NODE, " +
          "QUORATE_HOST, QUORATE_ADDRESS, QUORATE_ID, QUORATE_HOSTNAME (its name in the inventory), QUORATE_REPLACES (the former node, if any) and QUORATE_INVENTORY.",
      ),
    ),
    timeout: v.exactOptional(duration("The time limit of the command.", 1_000), "30m"),
  }, "a map with command, such as { command: ./provision.sh }"),
  v.description(
    "A command on the management node that prepares a node which lacks something, before it joins. Default: none.",
  ),
);

interface Written {
  readonly inventory?: v.InferOutput<typeof inventorySchema>;
  readonly provision?: v.InferOutput<typeof provisionSchema>;
}

/**
 * Converts `inventory:` and `provision:` to their form in `ServiceConfig`. `folder`: the absolute path of the config's
 * folder.
 */
export function installerSettings(
  service: string,
  written: Written,
  folder: string,
): { readonly inventory?: InventoryFormat; readonly provision?: Provision } {
  const inventory = { ...defaultInventory(service), ...written.inventory };
  const { command, timeout: timeoutMs = 0 } = written.provision ?? {};
  const words = typeof command === "string" ? ["sh", "-ec", command] : command;
  return {
    ...written.inventory && { inventory },
    ...words && { provision: { command: words, folder, timeoutMs, inventory } },
  };
}

/** `place` is the path of keys that leads to the service. */
export function* installerProblems(
  { inventory = {}, provision }: Written,
  place: Place,
): Generator<ConfigFinding> {
  const { hostname, groups = [], vars = {} } = inventory;
  const at = [...place, "inventory"];
  const templates = [
    { place: [...at, "hostname"], value: hostname ?? "" },
    ...Object.entries(vars).map(([name, value]) => ({ place: [...at, "vars", name], value })),
  ];
  for (const { place, value } of templates) {
    for (const name of placeholdersIn(value).filter((one) => !placeholders.includes(one))) {
      const near = nearest(name, placeholders);
      yield badValue(place, `there is no placeholder {${name}}`, near ? `{${near}}` : `one of ${listed}`);
    }
  }
  if (hostname !== undefined && placeholdersIn(hostname).length === 0) {
    yield badValue([...at, "hostname"], "all members would have this name", `text with one of ${listed}`);
  }
  const twice = groups.findIndex((group, index) => groups.indexOf(group) !== index);
  if (twice >= 0) {
    yield badValue([...at, "groups", twice], `${groups[twice]} is listed twice`, "each group once");
  }
  const words = [provision?.command ?? []].flat();
  const name = words.flatMap((word) => placeholdersIn(word.replaceAll("${", ""))).find((one) =>
    placeholders.includes(one)
  );
  if (name !== undefined) {
    yield badKey(
      [...place, "provision", "command"],
      `Quorate does not fill in {${name}} in a command`,
      'a variable, such as "$QUORATE_NODE" or "$QUORATE_ID"',
    );
  }
}
