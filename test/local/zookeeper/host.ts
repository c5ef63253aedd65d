/** Runs shell text on a test host, with the shell functions of the core and of ZooKeeper. */
import { zookeeperShell } from "../../../plugins/zookeeper/shell.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import type { NodeReader } from "../../../src/playbook/contract/node_reader.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import type { Host, Ran } from "../../unit/node/host.ts";

export const run = (host: Host, text: string): Promise<Ran> =>
  host.sh(`${nodeShell}\n${zookeeperShell}\n${text}\n`);

/** Reads the files in the host's folder `data`. */
export const readerOf = (host: Host): NodeReader => async (command) => {
  const output = `output-${crypto.randomUUID()}`;
  const text = renderCommand(command, () => "");
  const { code, err } = await run(host, `dir=${host.path("data")}; ${text} >${host.path(output)}`);
  if (code !== 0) throw new Error(err);
  return await Deno.readFile(host.path(output));
};
