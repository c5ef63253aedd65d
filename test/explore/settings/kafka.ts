/**
 * How people give Kafka its settings: in the properties file, with `--override`, or as dynamic configs.
 *
 * @module
 */
import { kafkaKraftSettings } from "../../../plugins/kafka-kraft/settings/table.ts";
import { PROPERTIES, UNIT } from "../kafka_set_ups.ts";
import { candidates } from "./candidates/kafka.ts";
import * as files from "./host_files.ts";
import type { Subject, Values, Way } from "./types.ts";

const UNIT_FILE = `/etc/systemd/system/${UNIT}`;

const pairsOf = (values: Values): readonly string[] =>
  Object.entries(values).map(([key, value]) => `${key}=${value}`);

const WAYS: Readonly<Record<string, Way>> = {
  file: files.editing(PROPERTIES, (values) => files.withLines(values)),
  override: files.editing(
    UNIT_FILE,
    (values) => files.withWordsAfter(/^ExecStart=.*/m, pairsOf(values).map((pair) => `--override ${pair}`)),
  ),
  dynamic: {
    isStored: true,
    isOnlyByName: true,
    give: (cluster, host, values) =>
      cluster.lab.must(
        host,
        `kafka-configs.sh --bootstrap-controller ${cluster.address(host)}:9093 --alter --entity-type brokers \
          --entity-default --add-config ${pairsOf(values).join()}`,
        { timeoutMs: 120_000 },
      ),
  },
};

export const kafka: Subject = {
  dimensions: { version: ["4.4", "4.4", "3.9"], snapshots: ["rare", "frequent"] },
  candidates,
  table: kafkaKraftSettings,
  ways: () => WAYS,

  async running(cluster, host) {
    const { words } = await files.processOn(cluster, host);
    const overrides = words.filter((_, index) => words[index - 1] === "--override");
    const path = words.find((word) => word.endsWith(".properties") && !word.startsWith("-"));
    return files.pairsIn([await cluster.lab.must(host, `cat ${path}`), ...overrides].join("\n"));
  },

  configKey: (name) => ["options", "settings", name],
  strip: () => `rm ${UNIT_FILE} ${PROPERTIES}`,
  keysOfNode: (host) => [[["options", "ids", host], host.slice(1)]],
};
