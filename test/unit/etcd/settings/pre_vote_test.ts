import assert from "node:assert/strict";
import type { Asked } from "quorate";
import { readTold } from "../../../../plugins/etcd/check/read_settings.ts";
import { lacksPreVote } from "../../../../plugins/etcd/settings/pre_vote.ts";
import { options } from "../options.ts";

const answer = (out: string): Asked => ({ code: 0, out, err: "" });
const OFF = "ETCD_PRE_VOTE=false";
const members = [
  { source: "the default of 3.4", version: "3.4.23", lacks: true },
  { source: "the default of 3.5", lacks: false },
  { source: "a flag in 3.4", version: "3.4.23", running: "--pre-vote=true", lacks: false },
  { source: "a flag", running: "--pre-vote=false", lacks: true },
  { source: "a variable of the unit", running: OFF, lacks: true },
  { source: "the environment file", running: OFF, env: OFF, lacks: true },
  { source: "the config file", running: "--config-file=/etc/etcd.yml", config: OFF, lacks: true },
];

for (const { source, version = "3.5.30", running = "", env = "", config = "", lacks } of members) {
  Deno.test(`lacksPreVote() follows ${source}`, () => {
    const asks = { told: answer(`process\n${running}\n`), env: answer(env), config: answer(config) };
    assert.equal(lacksPreVote(version, readTold(asks, options)), lacks);
  });
}
