/**
 * Derives the config that manages existing controllers without changing them.
 *
 * @module
 */
import * as q from "quorate";
import type { Adopt, Asks, Discovered, FoundHost, SetupProblem, Wishes } from "quorate";
import { listIn, metadataDirIn } from "../broker/broker.ts";
import checkShell from "../check/check.sh" with { type: "text" };
import { settingsIn } from "../check/settings.ts";
import { launch } from "../launch.ts";
import { nodeIdIn } from "../options.ts";
import { kafkaKraftOptions as spec } from "../options_spec.ts";
import { DISABLE_AUTO_JOIN, hasAutoJoin } from "./auto_join.ts";
import installationShell from "./installation.sh" with { type: "text" };
import probeShell from "./probe.sh" with { type: "text" };
import { emptyStart, formatIn } from "./start.ts";

export const adoptControllers: Adopt = q.adoptWith({
  probe: [
    q.launchVariables({ process: "java", launch }, probeShell),
    checkShell,
    installationShell,
    probeShell,
  ].join("\n"),
  runs: (asks) => q.processesOf(asks).length > 0,
  unsupportedRelease(asks, wishes) {
    const one = q.findProcess("", asks, sought, wishes);
    const jar = "kind" in one ? undefined : q.outputOf(asks[`jar.${one.pid}`]);
    // Confluent Platform 7.8 is Kafka 3.8.
    const old = /kafka-clients-(3\.[0-8]\.\d+|7\.[0-8]\.\d+(?=-c))/.exec(jar ?? "")?.[1];
    return old === undefined ? undefined : {
      evidence: `release ${old} cannot answer Quorate's requests`,
      unblock: "upgrade to Kafka 3.9 or Confluent Platform 7.9 first",
    };
  },
  unread: "fix the reported error. Quorate asks each controller on its controller listener",
  read,
});

const OPTIONS = ["unit", "config", "dataDir", "home", "user", "listener", "port"] as const;
const sought = {
  called: "Kafka controller",
  acceptsNoUnit: true,
  isUnit: (unit: string) => new RegExp(spec.unit.pattern).test(unit),
};

/** The host of `HOST:PORT`, which may follow `NAME://` or `ID@`. */
const hostIn = (url: string | undefined): string | undefined =>
  /^(?:.*(?::\/\/|@))?\[?([\w.:-]+?)\]?:\d+$/.exec(url ?? "")?.[1];

/** What runs on a host, or why no config describes it. */
function controllerOn(name: string, all: Asks, wishes: Wishes) {
  const running = q.findProcess(name, all, sought, wishes);
  const stop = q.obstacleOn(name);
  if ("kind" in running) return running;
  const asks: Asks = Object.fromEntries(
    Object.entries(all).map(([key, asked]) => [key.replace(new RegExp(`\\.${running.pid}$`), ""), asked]),
  );
  const line = (key: string) => wishes[key] ?? q.linesOf(q.outputOf(asks[key]))[0];
  const config = line("config");
  const home = line("home");
  const settings = settingsIn(asks);
  if (!q.isPath(config) || settings === undefined) {
    return stop(
      `${config ?? "its properties file"} cannot be read`,
      "save it as text with Unix line endings",
    );
  }
  const stops: SetupProblem[] = [];
  if (!q.isPath(home)) {
    stops.push(stop("Kafka's tools were not found beside its jars", "pass --option home=FOLDER"));
  }
  const dataDir = metadataDirIn(settings)?.replace(/\/$/, "");
  if (!q.isPath(dataDir)) {
    stops.push(stop(
      `${config} has no absolute path in log.dirs`,
      "write the full path there; Kafka needs no restart",
    ));
  }
  if (asks["stops-all"] !== undefined && parseInt(q.outputOf(asks.servers) ?? "") > 1) {
    stops.push(stop(
      `${running.unit} runs kafka-server-stop, which also stops the other Kafka process on that host`,
      "delete ExecStop= from that unit, and run `systemctl daemon-reload`; systemd sends the same signal",
    ));
  }
  const [listener = "CONTROLLER"] = listIn(settings["controller.listener.names"]?.toUpperCase());
  const urlIn = (key: string) =>
    listIn(settings[key]).find((one) => one.toUpperCase().startsWith(`${listener}:`));
  const id = settings["node.id"];
  const voters = listIn(settings["controller.quorum.voters"]);
  const own = [
    voters.find((one) => one.startsWith(`${id}@`)),
    urlIn("advertised.listeners"),
    urlIn("listeners"),
  ];
  const port = Number(own.flatMap((url) => /:(\d+)$/.exec(url ?? "")?.[1] ?? []).at(-1) ?? wishes.port);
  if (Number.isNaN(port)) {
    stops.push(stop(`${config} has no port for the listener ${listener}`, "pass --option port=PORT"));
  }
  const user = line("user")?.match(spec.user.pattern)?.[0];
  const { does, why } = emptyStart(formatIn(asks), voters.length > 0);
  const note = (evidence: string, unblock: string): SetupProblem => ({
    kind: "note",
    host: name,
    evidence,
    unblock,
  });
  const hasUnit = running.unit !== "-";
  return {
    stops,
    withoutUnit: hasUnit ? undefined : { host: name, asks: all, pid: running.pid },
    options: {
      unit: hasUnit ? running.unit : undefined,
      config,
      dataDir: [dataDir].find(q.isPath),
      home: [home].find(q.isPath),
      user,
      listener,
      port: port || undefined,
    },
    id,
    // Kafka advertises the host's name for a listener without a host.
    address: own.map(hostIn).find((host) => host !== undefined && !q.isNowhere(host)) ?? line("hostname"),
    peers: [...voters, ...listIn(settings["controller.quorum.bootstrap.servers"])].flatMap((one) =>
      hostIn(one) ?? []
    ),
    notes: [
      ...does === "exits" ? [] : [note(why, FORMAT_FIX)],
      ...hasAutoJoin(settings)
        ? [
          {
            ...note(`${config} enables auto-join, so Quorate cannot remove this member`, DISABLE_AUTO_JOIN),
            effect: { does: "restarts" },
          } as const,
        ]
        : [],
    ],
  };
}

const FORMAT_FIX =
  "the first `quorate apply` installs a start guard. Delete that command too, because a reinstalled host has no guard";

const noBackups = (home: string): SetupProblem => ({
  kind: "note",
  evidence: "Quorate takes no backups of Kafka's metadata, because Kafka has no supported way to restore one",
  unblock:
    `keep what you need to create it again: the output of \`kafka-topics --describe\`, \`kafka-configs --describe\` and \`kafka-acls --list\`. These tools are in ${home}/bin`,
});

function read(found: readonly FoundHost[], wishes: Wishes): Discovered {
  const stops: SetupProblem[] = [];
  const hosts = found.map(({ name, asks, member }) => {
    const seen = asks && controllerOn(name, asks, wishes);
    if (seen !== undefined) stops.push(..."kind" in seen ? [seen] : seen.stops);
    const own = seen === undefined || "kind" in seen ? undefined : seen;
    const id = member === undefined ? own?.id : nodeIdIn(member.id);
    return { ...own, name, id, address: hostIn(member?.peerUrls[0]) ?? own?.address };
  });
  const options = OPTIONS.flatMap((key) => {
    const differs = (values: string) =>
      stops.push({
        kind: "stop",
        evidence: `the hosts differ in \`${key}\`: ${values}`,
        unblock: `give all hosts the same value${
          key === "config" || key === "home" ? `, or a link at one path, and pass --option ${key}=PATH` : ""
        }`,
      });
    const value = wishes[key] ?? q.sameOn(hosts, (h) => h.options?.[key], differs);
    return value === undefined || value === spec[key].default ? [] : [[key, value] as const];
  });
  const ids = hosts.flatMap(({ name, id }) => id?.match(spec.ids.values) ? [[name, id] as const] : []);
  const home = hosts.find((h) => h.options)?.options?.home ?? spec.home.default;
  const unit = hosts.flatMap((h) => h.options?.unit ?? [])[0] ?? spec.unit.default;
  const limits = q.withoutOwnUnit(
    "Kafka",
    hosts.flatMap(({ withoutUnit }) => withoutUnit ? { ...withoutUnit, unit } : []),
  );
  const isKnown = hosts.some((h) => h.options !== undefined);
  return {
    addresses: hosts.map((h) => h.address),
    options: isKnown ? [{ ...Object.fromEntries(options), ids: Object.fromEntries(ids) }] : [],
    problems: isKnown && stops.length === 0
      ? [...limits, ...hosts.flatMap((h) => h.notes ?? []), noBackups(home)]
      : stops,
    peers: [...new Set(hosts.flatMap((h) => h.peers ?? []))],
  };
}
