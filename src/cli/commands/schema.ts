/**
 * `quorate schema` prints the JSON Schema of the config.
 *
 * @module
 */
import { configJsonSchema } from "../../config/json_schema.ts";
import { jsonText } from "../../report/json.ts";
import { type Cli, EXIT, type GlobalFlags } from "../cli.ts";
import { configFormat } from "../../manager/registry.ts";
import { command } from "../command.ts";

export default command("schema", schema);

function schema(cli: Cli, _flags: GlobalFlags): Promise<number> {
  cli.out.write(jsonText(configJsonSchema(configFormat)));
  return Promise.resolve(EXIT.ok);
}
