import assert from "node:assert/strict";
import check from "../../../plugins/etcd/check/check.sh" with { type: "text" };
import { Host } from "../../unit/node/host.ts";

const ELECTION = "b71f75320dc06a6c is starting a new election at term 2";

Deno.test("the last election is found in both log formats, unless a leader came after it", async () => {
  await using host = new Host();
  host.write("running-files.out", "");
  const ageIn = async (log: string): Promise<string> => {
    host.write("running-log.out", `${log}\nanother line\n`);
    const clock = 'date() { [ "$1" = -d ] && command date -u "$@" || echo 10; }';
    return (await host.sh(`${check}\n${clock}\netcd_election_age`)).out;
  };
  const json = `{"level":"info","ts":"1970-01-01T01:00:08.876759+0100","msg":"${ELECTION}"}`;
  assert.equal(await ageIn(json), "2\n");
  assert.equal(await ageIn(`raft1970/01/01 00:00:07 INFO: ${ELECTION}`), "3\n");
  assert.equal(await ageIn(`${json}\nraft.node: a1 elected leader a2 at term 3`), "");
});
