/**
 * Quorate's command line on the copies of a cluster (copies.ts): `copies_main.ts NODES ARGUMENT…`. NODES is the JSON list of the
 * original's nodes.
 *
 * @module
 */
import { runLine } from "../../../src/cli/main.ts";
import { aroundProcess } from "../../../src/cli/process/process_env.ts";
import { sshFleet } from "../../../src/ssh/fleet.ts";
import { copiesOf } from "./copies.ts";

const [nodes = "", ...args] = Deno.args;
// Commands pass their environment to `compose`, which uses an inherited fleet instead of its own connections.
const around = { ...aroundProcess(), fleet: copiesOf(sshFleet(JSON.parse(nodes))) };
Deno.exit(await runLine(args, around));
