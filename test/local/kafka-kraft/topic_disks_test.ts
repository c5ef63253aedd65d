import assert from "node:assert/strict";
import brokerShell from "../../../plugins/kafka-kraft/broker/broker.sh" with { type: "text" };

const files = [
  { has: "no final line break", lines: "log.dirs=/a, /b c", dirs: ["/a", "/b c"] },
  { has: "both keys", lines: "log.dirs : /a\nlog.dir=/b", dirs: ["/a"] },
  { has: "only log.dir", lines: "metadata.log.dir=/a\nlog.dir /b\n", dirs: ["/b"] },
];

for (const { has, lines, dirs } of files) {
  Deno.test(`kafka_topic_disks lists the directories of a file with ${has}`, async () => {
    const path = await Deno.makeTempFile();
    try {
      await Deno.writeTextFile(path, `process.roles=broker,controller\n${lines}`);
      const script = `${brokerShell}\nquorate_place_of() { quorate_lines=$1; }\nkafka_topic_disks "$0"`;
      const { stdout } = await new Deno.Command("sh", { args: ["-c", script, path] }).output();
      assert.deepEqual(new TextDecoder().decode(stdout).match(/^\/.*/gm), dirs);
    } finally {
      await Deno.remove(path);
    }
  });
}
