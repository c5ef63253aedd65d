/**
 * Reads the controller on one host from the answers of probe.sh.
 *
 * @module
 */
import * as q from "quorate";
import type { Asks, SetupProblem, Wishes } from "quorate";
import { hasAutoJoin } from "../auto_join/setting.ts";
import { listIn, metadataDirIn } from "../broker/broker.ts";
import { settingsIn } from "../check/settings.ts";
import { kafkaKraftOptions as spec } from "../options_spec.ts";
import { AUTO_JOIN } from "../wire/requests.ts";
import { emptyStart, formatIn } from "./start.ts";

/** Captures the host of `n1:9093`, `1@n1:9093` or `CONTROLLER://[fd00::1]:9093`. */
const HOST_IN_ENDPOINT = /^(?:.*(?::\/\/|@))?\[?([\w.:-]+?)\]?:\d+$/;
/** What the probe prints as the unit of a process that runs outside any. */
const NO_UNIT = "-";

export const sought = {
  called: "Kafka controller",
  acceptsNoUnit: true,
  isUnit: (unit: string) => new RegExp(spec.unit.pattern).test(unit),
};

/** The host of `HOST:PORT`, which may follow `NAME://` or `ID@`. */
export const hostIn = (url: string | undefined): string | undefined => HOST_IN_ENDPOINT.exec(url ?? "")?.[1];

/** Returns the controller that runs on a host, or the reason why it cannot be adopted. */
export function controllerOn(name: string, hostAsks: Asks, givenOptions: Wishes) {
  const running = q.findProcess(name, hostAsks, sought, givenOptions);
  const obstacle = q.obstacleOn(name);
  if ("kind" in running) return running;
  const asks = answersAbout(running, hostAsks);
  const valueOf = (key: string) => givenOptions[key] ?? q.linesOf(q.outputOf(asks[key]))[0];
  const config = valueOf("config");
  const home = valueOf("home");
  const settings = settingsIn(asks);
  if (!q.isPath(config) || settings === undefined) {
    return obstacle(
      `${config ?? "its properties file"} cannot be read`,
      q.advise({ correct: "it", soThat: "it is text with Unix line endings" }),
    );
  }
  const obstacles: SetupProblem[] = [];
  if (!q.isPath(home)) {
    obstacles.push(
      obstacle(
        "Kafka's tools were not found beside its jars",
        q.advise({ addFlags: "--option home=FOLDER" }),
      ),
    );
  }
  const dataDir = metadataDirIn(settings)?.replace(/\/$/, "");
  if (!q.isPath(dataDir)) {
    obstacles.push(obstacle(
      `${config} has no absolute path in log.dirs`,
      q.advise({ set: "the full path there" }, q.NO_RESTART),
    ));
  }
  const hasOtherKafka = parseInt(q.outputOf(asks.servers) ?? "") > 1;
  if (asks["stops-all"] !== undefined && hasOtherKafka) {
    obstacles.push(obstacle(
      `${running.unit} runs kafka-server-stop, which also stops the other Kafka process on that host`,
      q.advise(
        { unset: ["ExecStop=", "that unit"] },
        "and",
        { shell: "systemctl daemon-reload" },
        { note: "the signal from systemd is the same" },
      ),
    ));
  }
  const [listener = "CONTROLLER"] = listIn(settings["controller.listener.names"]?.toUpperCase());
  const urlIn = (key: string) =>
    listIn(settings[key]).find((entry) => entry.toUpperCase().startsWith(`${listener}:`));
  const id = settings["node.id"];
  const voters = listIn(settings["controller.quorum.voters"]);
  const listensOn = urlIn("listeners")?.split("://")[1];
  const ownEndpoints = [
    // A wrong node.id would select the address of another voter, whose host the search would then skip.
    voters.find((entry) => entry.endsWith(`@${listensOn}`)) ??
      voters.find((entry) => entry.startsWith(`${id}@`)),
    urlIn("advertised.listeners"),
    urlIn("listeners"),
  ];
  const port = Number(
    ownEndpoints.flatMap((url) => /:(\d+)$/.exec(url ?? "")?.[1] ?? []).at(-1) ?? givenOptions.port,
  );
  if (Number.isNaN(port)) {
    obstacles.push(
      obstacle(
        `${config} has no port for the listener ${listener}`,
        q.advise({ addFlags: "--option port=PORT" }),
      ),
    );
  }
  const user = valueOf("user")?.match(spec.user.pattern)?.[0];
  const hasUnit = running.unit !== NO_UNIT;
  return {
    stops: obstacles,
    withoutUnit: hasUnit ? undefined : { host: name, asks: hostAsks, pid: running.pid },
    options: {
      unit: hasUnit ? running.unit : undefined,
      config,
      dataDir: q.isPath(dataDir) ? dataDir : undefined,
      home: q.isPath(home) ? home : undefined,
      user,
      listener,
      port: port || undefined,
    },
    id,
    // Kafka advertises the host's name for a listener without a host.
    address: ownEndpoints.map(hostIn).find((host) => host !== undefined && !q.isNowhere(host)) ??
      valueOf("hostname"),
    peers: [...voters, ...listIn(settings["controller.quorum.bootstrap.servers"])].flatMap((entry) =>
      hostIn(entry) ?? []
    ),
    notes: notesOf(name, asks, config, settings),
  };
}

/** Gives the answers about one process the names that they have in a node check: `settings.1234` becomes `settings`. */
function answersAbout({ pid }: Pick<q.Unitless, "pid">, hostAsks: Asks): Asks {
  const pidSuffix = new RegExp(`\\.${pid}$`);
  return Object.fromEntries(
    Object.entries(hostAsks).map(([key, asked]) => [key.replace(pidSuffix, ""), asked]),
  );
}

function notesOf(host: string, asks: Asks, config: string, settings: q.Settings): readonly SetupProblem[] {
  const notes: SetupProblem[] = [];
  const isStatic = listIn(settings["controller.quorum.voters"]).length > 0;
  const { does, why } = emptyStart(formatIn(asks), isStatic);
  if (does !== "exits") notes.push({ kind: "note", host, evidence: why, unblock: FORMAT_FIX });
  if (hasAutoJoin(settings)) {
    const evidence = `${config} enables auto-join, with which a replaced host makes itself a voter again`;
    notes.push({ kind: "note", host, evidence, unblock: AUTO_JOIN_FIX });
  }
  return notes;
}

const AUTO_JOIN_FIX = `the first \`quorate apply\` sets ${AUTO_JOIN}=false there, without a restart. ` +
  "If another tool generates the file, set it in that tool";

const FORMAT_FIX =
  "the first `quorate apply` installs a start guard. Delete that command too, because a reinstalled host has no guard";
