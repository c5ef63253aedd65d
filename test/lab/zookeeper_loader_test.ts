/** Compares the reader of ZooKeeper's files, and the cut on the node, with ZooKeeper's own loader on generated disks. */
import assert from "node:assert/strict";
import { historyOf } from "../../plugins/zookeeper/history/history.ts";
import { historyDetails } from "../../plugins/zookeeper/recovery/history_details.ts";
import { zookeeperShell } from "../../plugins/zookeeper/shell.ts";
import { shellFor } from "../../src/node/shell.ts";
import fc from "../fast_check.ts";
import { labUp } from "../hosts/mod.ts";
import { filesOf } from "../unit/zookeeper/data_files.ts";
import { generatedDisks } from "../unit/zookeeper/generated_disks.ts";
import { releaseTest } from "./scope.ts";

/** Prints a line for each folder: the names of the znodes that ZooKeeper loads from it, or `fails`. */
const LOADER = `
import java.io.File;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
public class Loader {
  public static void main(String[] folders) {
    for (String folder : folders) {
      try {
        ZKDatabase database = new ZKDatabase(new FileTxnSnapLog(new File(folder), new File(folder)));
        database.loadDataBase();
        System.out.println(folder + " " + String.join(" ", database.getChildren("/", null, null)));
      } catch (Exception error) {
        System.out.println(folder + " fails");
      }
    }
  }
}`;

/** Copies the history of the disk $1 as a recovery does. */
const COPY =
  `mkdir -p copy$1/version-2; for file in $(zk_history_files disk$1); do cp disk$1/$file copy$1/version-2/; done; zk_cut_copy copy$1`;

for (const zookeeper of ["3.8", "3.9"] as const) {
  releaseTest(
    `the reader gives the state that ZooKeeper ${zookeeper} loads, or reports what is missing`,
    async () => {
      await using lab = await labUp({ name: "zloader", hosts: 1, zookeeper });
      const cases = await Promise.all(
        fc.sample(generatedDisks, 300).map(async (generated) => {
          const files = filesOf(generated.disk);
          const history = await historyOf(files);
          return { ...generated, history, words: historyDetails(history, files.all).copyArguments ?? [] };
        }),
      );
      const writes = cases.flatMap(({ disk, words }, index) => [
        `mkdir -p disk${index}/version-2`,
        ...Object.entries(disk).map(([name, bytes]) =>
          `echo ${bytes.toBase64()} | base64 -d >disk${index}/version-2/${name}`
        ),
        `zk_history='${words.join(" ")}'; copy ${index} || exit`,
      ]);
      const script = `${shellFor(COPY, zookeeperShell)}\ncopy() { ${COPY}; }\ncd /root\n${writes.join("\n")}
cat >Loader.java <<'END'${LOADER}\nEND
java -cp "$(ls /usr/share/java/zookeeper*.jar | tr '\\n' :)" Loader.java disk* copy*`;
      const printed = await lab.must("n1", "cat >/root/script && sh /root/script", {
        stdin: script,
        timeoutMs: 600_000,
      });
      const loaded = new Map(
        printed.trim().split("\n").map((line) => line.trim().split(" ")).map((
          [folder, ...names],
        ) => [folder, names.filter((name) => name !== "zookeeper").sort().join()]),
      );

      for (const [index, { committed, history }] of cases.entries()) {
        const { end, dropped, holes, fault, isUnloadable } = history;
        const upToEnd = committed.filter((zxid) => zxid <= end).map((zxid) => zxid.toString(16)).sort()
          .join();
        const [disk, copy] = [loaded.get(`disk${index}`), loaded.get(`copy${index}`)];
        const about = `disk ${index}: ${Deno.inspect(history, { depth: 4 })}`;
        assert.equal(copy === "fails", isUnloadable, about);
        if (fault !== undefined) assert.equal(disk, "fails", about);
        if (!isUnloadable && holes.length === 0) assert.equal(copy, upToEnd, about);
        if (!isUnloadable && end > 0n) assert.ok(copy?.split(",").includes(end.toString(16)), about);
        if (fault === undefined && dropped.length === 0) assert.equal(disk, copy, about);
      }
      for (const finding of ["cut", "fault"] as const) {
        assert.ok(cases.some(({ history }) => history[finding]), finding);
      }
      assert.ok(cases.some(({ history }) => history.holes.length > 0));
    },
  );
}
