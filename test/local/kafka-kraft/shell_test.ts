/** The shell functions that read a data directory and edit properties. */
import assert from "node:assert/strict";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";
import { shellFor } from "../../../src/node/shell.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { Host } from "../../unit/node/host.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

const { shell } = bound({ plugin: kafkaKraft }).service;

async function run(
  command: string,
  files: Readonly<Record<string, string>>,
): Promise<readonly [number, string]> {
  using folder = tempFolder(files);
  const args = ["-c", `${shellFor(command, shell)}${command}`];
  const { code, stdout } = await new Deno.Command("sh", { args, cwd: folder.path }).output();
  return [code, new TextDecoder().decode(stdout)];
}

Deno.test("a Kafka directory is classified as a member's, blank, empty or unknown, and a broker's is kept", async () => {
  const meta = { "meta.properties": "#\ncluster.id=a-b_c\ndirectory.id=D\nnode.id=7\nversion=1" };
  const formatted = { "__cluster_metadata-0/00000000000000000000-0000000000.checkpoint": "x" };
  const log = { "__cluster_metadata-0/00000000000000000000.log": "x" };
  for (
    const [files, expected] of [
      [{ ...meta, ...log }, [0, "abc 7:D\n"]],
      [{ ...meta, "__cluster_metadata-0/00000000000000000900-0000000002.checkpoint": "x" }, [0, "abc 7:D\n"]],
      [{ ...meta, ...formatted, "__cluster_metadata-0/00000000000000000000.log": "" }, [
        0,
        "abc 7:D blank\n",
      ]],
      [{}, [1, ""]],
      [formatted, [1, ""]],
      [log, [2, ""]],
      [{ "meta.properties": "cluster.id=a\nbroker.id=7\n" }, [2, ""]],
      [{ ...meta, ...log, "orders-0/00000000000000000000.log": "x" }, [2, ""]],
      [{ ...meta, ...log, "replication-offset-checkpoint": "" }, [2, ""]],
    ] as const
  ) {
    assert.deepEqual(await run("kafka_disk_id .", files), expected, Object.keys(files).join());
  }
});

Deno.test("a key is replaced with its continued lines, and all other lines stay", async () => {
  const file = "# node.id=1 \\\n node.id : 2\n\nlist=a,\\\nnode.id=x\nlog.dirs=/a,\\\n  /b\nlast=z\\";
  assert.deepEqual(await run("kafka_properties file node.id=3 log.dirs=/c", { file }), [
    0,
    "# node.id=1 \\\n node.id : 3\n\nlist=a,\\\nnode.id=x\nlast=z\\\n\nlog.dirs=/c\n",
  ]);
  assert.deepEqual(await run("kafka_properties missing node.id=3", {}), [0, "node.id=3\n"]);
});

Deno.test("a property is set in its place, and taking it back restores the file", async () => {
  await using host = new Host();
  const before = "# Maintained by Ansible\na = 1\nnode.id=3 \nlog.dirs=/data\nz=9\n";
  const file = host.write("properties", before);
  const run = async (command: string) => {
    assert.equal((await host.sh(`${shellFor(command, shell)}${command}\n`)).err, "");
    return host.read("properties");
  };
  assert.equal(await run(`kafka_configure ${file} log.dirs=/data node.id=3`), before);
  assert.equal(
    await run(`kafka_set_settings kv ${file} a=2 b=c=d`),
    `${before.replace("a = 1", "a = 2")}b=c=d\n`,
  );
  assert.equal(await run(`kafka_take_back kv ${file}`), before);
  assert.equal(await run(`kafka_set_id ${file} 4`), before.replace("id=3 ", "id=4"));
});

Deno.test("a controller's stored vote is deleted only if it is for itself in a lost election", async () => {
  const state = (leader: number, vote: string) => `{"leaderId":${leader},"votedId":${vote},"data_version":1}`;
  const file = "__cluster_metadata-0/quorum-state";
  const asCaller = 'kafka_find_user() { :; }; kafka_as_user() { "$@"; }';
  for (
    const [id, before, after] of [
      [7, state(8, "7"), state(8, "-1")],
      [3001, state(-1, "3001"), `${state(-1, "-1")}  `],
      [7, state(7, "7"), state(7, "7")],
      [7, state(8, "77"), state(8, "77")],
    ] as const
  ) {
    const files = { "meta.properties": `node.id=${id}\n`, [file]: before };
    assert.deepEqual(await run(`${asCaller}; kafka_drop_own_vote unit "$PWD" && cat ${file}`, files), [
      0,
      after,
    ]);
  }
});

Deno.test("a torn last batch is cut off, and damage before the end of the index deletes no log", async () => {
  // Returns a record batch of 64 bytes, whose header has the offset, the length 52, the epoch 3, and the
  // format.
  const batch = (offset: number, format = 2) =>
    String.fromCharCode(0, 0, 0, 0, 0, 0, 0, offset, 0, 0, 0, 52, 0, 0, 0, 3, format).padEnd(64, "\0");
  const name = "__cluster_metadata-0/00000000000000000000";
  const files = (log: string) => ({
    "meta.properties": "cluster.id=a\ndirectory.id=D\nnode.id=7",
    [`${name}.log`]: log,
    [`${name}.index`]: "\0\0\0\x02\0\0\x01\0",
  });
  const trim =
    `kafka_as_user() { "$@"; }; kafka_trim_log ./__cluster_metadata-0 || echo refused; stat -c %s ${name}.log`;
  const log = (format: number) => batch(0) + batch(1, format) + batch(2) + batch(3) + batch(4);
  assert.deepEqual(await run(trim, files(`${log(2)}torn`)), [0, "3 5\n320\n"]);
  assert.deepEqual(await run(trim, files(log(9))), [0, "refused\n320\n"]);
  assert.deepEqual(await run("kafka_log_ends . 64", files(log(2))), [0, "3 5\n"]);
  assert.deepEqual(await run("kafka_log_ends . 63", files(log(2))), [2, ""]);
});

Deno.test("without awk, the end of a log is unknown, and the log is not reported as damaged", async () => {
  const files = {
    "meta.properties": "cluster.id=a\ndirectory.id=D\nnode.id=7",
    "__cluster_metadata-0/00000000000000000000.log": "x",
  };
  const command =
    `mkdir .bin && for one in cat grep ls od sed stat tr; do ln -s "$(command -v $one)" .bin; done
    PATH=$PWD/.bin; kafka_log_ends . 2>&1`;
  const [code, output] = await run(command, files);
  assert.equal(code, 2);
  assert.match(output, /^awk is not installed.*\n$/);
});

Deno.test("a log is recovered only if it names voters, and none of the last ones is a broker", async () => {
  const voters = (...ids: readonly number[]) =>
    `| offset: 1 KRaftVoters ${JSON.stringify({ version: 0, voters: ids.map((voterId) => ({ voterId })) })}`;
  const broker = (type: string, brokerId: number) =>
    `| offset: 2 payload: ${JSON.stringify({ type: `${type}_BROKER_RECORD`, data: { brokerId } })}`;
  const check =
    "kafka_dump_log() { cat dump; }; kafka_needs_dedicated_voters unit home . advice 2>&1 && echo passes";
  const END = "exit code 0";
  for (
    const [expected, ...lines] of [
      [/^passes/, voters(1, 2), broker("REGISTER", 12), END],
      [/^passes/, voters(1, 2), broker("REGISTER", 2), voters(1), END],
      [/^passes/, voters(1, 2), broker("REGISTER", 2), broker("UNREGISTER", 2), END],
      [/voter 2 is also a broker/, broker("REGISTER", 2), voters(1, 2), END],
      [/the quorum is static/, broker("REGISTER", 2), END],
      [/cannot read the log/, voters(1, 2), "exit code 1"],
    ] as const
  ) assert.match((await run(check, { dump: lines.join("\n") }))[1], expected);
});

Deno.test("a rejected value is attributed to Quorate only if the join would set its key", async () => {
  const keyOf = (key: string) =>
    run(
      `kafka_edit_named_in 'Invalid value x for configuration ${key}: Not a number' 'a.b=x\nlisteners'`,
      {},
    );
  assert.deepEqual([await keyOf("a.b"), await keyOf("listeners")], [[0, "a.b\n"], [1, ""]]);
});
