/** Runs shell text on a test host, with the shell functions of the core and of ZooKeeper. */
import { zookeeperShell } from "../../../plugins/zookeeper/shell.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import type { Host, Ran } from "../../unit/node/host.ts";

export const run = (host: Host, text: string): Promise<Ran> =>
  host.sh(`${nodeShell}\n${zookeeperShell}\n${text}\n`);
