/**
 * Lets `quorate init --from` find a plugin's service in containers.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { adoptWith, discoveryOf, problemOfRemark } from "../../playbook/checks/remarks.ts";
import type {
  Adopt,
  Discovery,
  FoundHost,
  Remark,
  SetupProblem,
  WrittenOptions,
} from "../../playbook/contract/adopt.ts";
import { linesOf, processesOf } from "../../playbook/checks/discovery.ts";
import type { Asks } from "../../playbook/contract/plugin.ts";
import { unitCommand } from "../../playbook/formats/unit_text.ts";
import command from "./command.sh" with { type: "text" };
import discovery from "./discovery.sh" with { type: "text" };
import runtime from "./runtime.sh" with { type: "text" };

/** What a plugin supplies so that its containers can be discovered. */
export interface ContainerDiscovery {
  /** The name of the service in messages. */
  readonly called: string;
  /**
   * Shell text that defines `container_probe PID UNIT`. That function must give the same answers as the plugin's own
   * probe gives for a process on the host, using host paths. It also gives the answer `obstacle.PID`, in the format of
   * `container_obstacle`.
   */
  readonly probe: string;
  /** What Quorate does not do for this service in containers. */
  readonly note?: Pick<Remark, "what" | "now">;
  /** Corrects the options that the plugin has derived from the answers of a host. */
  options?(found: WrittenOptions, asks: Asks, pid: string): WrittenOptions;
}

/** Extends a plugin's adoption so that it also finds the service in a container. */
export const alsoInContainers = (plain: Adopt, own: ContainerDiscovery): Adopt =>
  adoptWith(discoverInContainers(discoveryOf(plain), own));

/** Extends a plugin's discovery so that it also finds the service in a container. */
export const discoverInContainers = (plain: Discovery, own: ContainerDiscovery): Discovery => ({
  ...plain,
  probe: [plain.probe, command, runtime, discovery, own.probe, PROBE].join("\n"),
  read(found, wishes, yaml) {
    const adopted = plain.read(found, wishes, yaml);
    const asked = found.flatMap(({ name, asks }) =>
      asks === undefined || processesOf(asks).length === 0
        ? []
        : [{ name, asks, pid: containerOn(asks, wishes.unit) }]
    );
    const contained = asked.flatMap(({ pid, ...host }) => pid === undefined ? [] : [{ ...host, pid }]);
    const stops = found.flatMap((host) => withoutUnit(host, own.called));
    if (stops.length === 0 && contained.length > 0 && contained.length < asked.length) {
      stops.push({
        kind: "stop",
        evidence: `${own.called} runs in a container on ${
          contained.map((h) => h.name).join(", ")
        }, but not on the other hosts`,
        unblock: advise({
          use: "containers for either all members or no members",
          which: "needs restarts",
        }),
        effect: { does: "restarts" },
      });
    }
    if (stops.length > 0) return { ...adopted, options: [], problems: stops };
    const [first] = contained;
    if (first === undefined) return adopted;
    const obstacles = contained.flatMap(({ name, asks, pid }): readonly SetupProblem[] => {
      const [evidence, unblock] = linesOf(asks[`obstacle.${pid}`]?.out);
      return evidence === undefined || unblock === undefined ? [] : [{
        kind: "readOnly",
        host: name,
        evidence,
        unblock,
        reason: { kind: "unsupported", what: "container" },
        effect: { does: "restarts" },
      }];
    });
    return {
      ...adopted,
      options: adopted.options.map((way) => ({
        ...own.options?.(way, first.asks, first.pid) ?? way,
        container: true,
      })),
      problems: [
        ...adopted.problems,
        ...(own.note === undefined ? [] : [problemOfRemark({ kind: "note", ...own.note })]),
        ...obstacles,
      ],
    };
  },
});

const PROBE = `container_discover
[ ! -e containers.out ] || for id in $(cat containers.out); do
	read -r unit <"container-unit.$id.out" && container_read "$unit" && container_probe "$id" "$unit"
done`;

/** The process of the service, if a unit runs it in a container. */
const containerOn = (asks: Asks, unit: string | undefined): string | undefined =>
  processesOf(asks).find((p) => (unit ?? p.unit) === p.unit && linesOf(asks.containers?.out).includes(p.pid))
    ?.pid;

/** Refuses a container that no systemd unit starts, and suggests a unit for it. */
function withoutUnit({ name: host, asks = {} }: FoundHost, called: string): readonly SetupProblem[] {
  const processes = processesOf(asks);
  if (processes.some((p) => p.where === "host")) return [];
  return processes.flatMap(({ pid }): readonly SetupProblem[] => {
    const lines = linesOf(asks[`wanted-unit.${pid}`]?.out);
    const all = (kind: string) =>
      lines.flatMap((line) => line.startsWith(`${kind} `) ? line.slice(kind.length + 1) || [] : []);
    const [[cli], [image], name] = [all("runtime"), all("image"), all("name")[0]?.replace(/^\//, "")];
    if (cli === undefined || image === undefined || name === undefined || !/^\w[\w.-]*$/.test(name)) {
      return [];
    }
    const flags = ["network", "user", "volume", "entrypoint"].flatMap((kind) =>
      all(kind).map((one) => `--${kind}=${one}`)
    );
    const run = [
      cli,
      "run",
      "--rm",
      `--name=${name}`,
      `--env-file=/etc/${name}.env`,
      ...flags,
      image,
      ...all("argument"),
    ];
    const needs = cli.endsWith("docker") ? "docker.service" : "network-online.target";
    return [{
      kind: "stop",
      host,
      evidence:
        `no systemd unit creates the container ${name}, in which ${called} runs. The container runtime may start the container at any time, so Quorate cannot ` +
        "keep it stopped (S16, S17)",
      unblock: advise(
        {
          if: "a unit does create it",
          give: ["it", "--name, and each option as `--option=VALUE`"],
          soThat: "Quorate can read the command",
        },
        "otherwise",
        {
          install:
            `the following unit as /etc/systemd/system/${name}.service, with any ports, limits and capabilities of the container`,
          lines: [
            "[Unit]",
            `Wants=${needs}`,
            `After=${needs}`,
            "[Service]",
            `ExecStartPre=-${unitCommand([cli, "rm", "--force", name])}`,
            `ExecStart=${unitCommand(run)}`,
            `ExecStop=-${unitCommand([cli, "stop", name])}`,
            "Restart=on-failure",
            "[Install]",
            "WantedBy=multi-user.target",
          ],
        },
        {
          check:
            "that all data is on the volumes in ExecStart, and then switch one member at a time, while the others serve",
          lines: [
            `(umask 077; ${cli} inspect --format '{{range .Config.Env}}{{println .}}{{end}}' ${name} >/etc/${name}.env)`,
            `${cli} stop ${name} && systemctl enable --now ${name}.service`,
          ],
        },
      ),
    }];
  });
}
