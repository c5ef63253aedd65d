/**
 * How people give ZooKeeper its settings: in zoo.cfg, or as Java properties on its command line or in a variable.
 *
 * @module
 */
import { zookeeperSettings } from "../../../plugins/zookeeper/settings/table.ts";
import { configOf } from "../zookeeper_set_ups.ts";
import { candidates } from "./candidates/zookeeper.ts";
import * as files from "./host_files.ts";
import type { Subject, Values, Way } from "./types.ts";

const UNIT = "zookeeper.service";
const UNIT_FILE = `/etc/systemd/system/${UNIT}`;
const ENV_FILE = "/etc/zookeeper/super.env";
const JAVA_ENV = "/opt/zookeeper/conf/java.env";

/** A name that begins with -D has no key in zoo.cfg. */
const propertiesOf = (values: Values): readonly string[] =>
  Object.entries(values).map(([name, value]) => `${name.replace(/^(?!-D)/, "-Dzookeeper.")}=${value}`);

const inserting = (path: string, place: RegExp): Way =>
  files.editing(path, (values) => files.withWordsAfter(place, propertiesOf(values)));

export const zookeeper: Subject = {
  dimensions: {
    version: ["3.8", "3.9"],
    membership: ["dynamic", "dynamic", "dynamic", "static"],
    layout: ["debian", "debian", "tarball"],
    security: ["none", "none", "none", "sasl"],
    words: ["conf", "all"],
  },
  candidates,
  table: zookeeperSettings,
  ways: (setUp) => ({
    file: files.editing(configOf(setUp), (values) => files.withLines(values)),
    ...setUp.layout === "tarball" ? { flag: inserting(JAVA_ENV, /SERVER_JVMFLAGS="\S+/) } : {
      flag: inserting(UNIT_FILE, /^ExecStart=\S+/m),
      variable: files.editing(
        ENV_FILE,
        (values) => files.withWords("JDK_JAVA_OPTIONS", propertiesOf(values)),
      ),
    },
  }),

  async running(cluster, host) {
    const { words, environment } = await files.processOn(cluster, host);
    const inOrder = [environment.JAVA_TOOL_OPTIONS, environment.JDK_JAVA_OPTIONS, ...words]
      .concat(environment._JAVA_OPTIONS).join(" ").split(" ");
    const properties = files.pairsIn(inOrder.filter((word) => word.startsWith("-D")).join("\n"));
    const config = files.pairsIn(await cluster.lab.must(host, `cat ${words.at(-1)}`));
    return { ...files.withKeys(properties, (name) => name.replace("-Dzookeeper.", "")), ...config };
  },

  configKey: (name) => ["options", "settings", name],
  strip: (setUp) =>
    setUp.layout === "debian" && setUp.security === "none"
      ? `rm -r ${UNIT_FILE} ${UNIT_FILE}.d ${configOf(setUp)} /var/lib/zookeeper/myid`
      : undefined,
  restartsToChange: ({ membership }) => membership === "static",
};
