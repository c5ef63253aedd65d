/** The check reads the ids in all directories of a controller that does not answer. */
import assert from "node:assert/strict";
import { statedIdsIn } from "../../../plugins/kafka-kraft/check/stated_ids.ts";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { shellFor } from "../../../src/node/shell.ts";
import type { Asks } from "../../../src/playbook/contract/plugin.ts";
import { answered } from "../../unit/node/host.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

// https://blog.samolab.com/blog/zookeeper-kraft
Deno.test("each directory states its ids, and so do the settings of a node without a latch", async () => {
  using folder = tempFolder({
    "topics/meta.properties": "cluster.id=c-1\nbroker.id=1\ndirectory.id=A\n",
    "meta/meta.properties": "cluster.id=c-1\nnode.id=100\n",
  });
  const { path } = folder;
  const lines = `log.dirs=${path}/topics/,${path}/missing,${path}/meta\nmetadata.log.dir=${path}/meta\n`;
  await Deno.writeTextFile(`${path}/lines`, lines);
  const command = "kafka_directory_ids lines";
  const args = ["-c", shellFor(command, bound({ plugin: kafkaKraft }).service.shell) + command];
  const { code, stdout } = await new Deno.Command("sh", { args, cwd: path }).output();
  const directories = answered(new TextDecoder().decode(stdout), code);

  const settings = { "node.id": "2", "controller.quorum.voters": "4@n2:9093,3@n1:9093" };
  const stated = (asks: Asks): readonly string[] =>
    statedIdsIn(asks, settings, "n1:9093", { config: "server.properties" })
      .map(({ of, id, kind, place }) => `${kind === "data" ? place.replace(path, "") : kind} ${of} ${id}`);
  const ofData = ["/topics cluster c-1", "/topics member 1", "/meta cluster c-1", "/meta member 100"];
  assert.deepEqual(stated({ directories }), [...ofData, "setting member 2", "list member 3"]);
  assert.deepEqual(stated({ directories, latch: answered("") }), ofData);
});
