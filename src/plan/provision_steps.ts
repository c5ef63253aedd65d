/**
 * The steps that provision a node. An installer usually starts the service, with the settings of a new cluster or with an id that a
 * member still has. So the unit is fenced first, in a way that lets every start succeed and start nothing. The join that follows
 * configures the node, and removes the fence.
 *
 * @module
 */
import { advise } from "../model/advice/advise.ts";
import type { Provision } from "../model/network/inventory.ts";
import type { HostNode } from "../model/facts/node.ts";
import { memberOn, type Observation } from "../model/facts/observation.ts";
import type { ProvisionWork } from "../model/runs/request.ts";
import { placedOn } from "../playbook/contract/placement.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { type Command, sh } from "../playbook/dsl/command.ts";
import { effect, setsAside } from "../playbook/dsl/effect.ts";
import { given, refuse, run, type Step, step } from "../playbook/dsl/step.ts";
import { management, node } from "../playbook/dsl/where.ts";
import { discardPackageData } from "../playbook/standard/fence_latch_steps.ts";

export function provisionSteps(
  service: Service,
  host: HostNode,
  work: ProvisionWork,
  seen: Observation,
): readonly Step[] {
  const { name, unit, dataDir, process, diskId, provision, supervisor } = placedOn(service, host);
  if (provision === undefined || diskId === undefined || supervisor?.capabilities.systemdUnit === false) {
    const why = `Quorate cannot keep the provision command from starting ${name} on ${host.name}, because ${
      diskId === undefined ? "the plugin has no `diskId`" : "systemd does not run it"
    }`;
    return [
      step(
        "refuse",
        refuse(
          "config",
          why,
          advise(
            { give: [host.name, `the software and the settings of ${name} by hand`] },
            "or",
            { removeKey: "`provision:`" },
          ),
        ),
      ),
    ];
  }
  const onNode = { on: node(host), idempotent: true } as const;
  const facts = seen.nodes[host.name];
  const hasMarks = facts?.latch !== "none" || facts.started !== "none";
  const words = [unit, name, process, dataDir];
  return [
    ...discardPackageData(host, seen, { service: name, unit, dataDir, process, diskId }),
    step(`hold:${host.name}`, run(sh`quorate_hold ${words} ${diskId}`), {
      ...onNode,
      title: `make each start of ${unit} on ${host.name} do nothing`,
      effect: effect("fences", host),
    }),
    step(`provision:${host.name}`, run(command(name, host, work, provision)), {
      title: `run the provision command for ${host.name}, with the id ${work.id}`,
      on: management,
      effect: { does: "provisions", node: host.name },
      idempotent: true,
      timeoutMs: provision.timeoutMs,
    }),
    // The repair of a member sets the remains of its data aside itself, but only if a mark shows that the node had a member.
    ...given(memberOn(seen, host.name) === undefined || !hasMarks, () => [
      step(`set-format-aside:${host.name}`, run(sh`quorate_set_blank_aside ${words} ${diskId}`), {
        ...onNode,
        title: `set the data directory on ${host.name} aside, if the command has formatted it`,
        effect: setsAside(host, "pristine"),
      }),
    ]),
    step(`end-hold:${host.name}`, run(sh`quorate_fence ${words}`), {
      ...onNode,
      title: `fence ${host.name} until it joins`,
      effect: effect("fences", host),
    }),
  ];
}

/**
 * Ansible needs a UTF-8 locale, and folders to write in, but the scheduled service has a read-only home. The output goes
 * through a file, because a daemon that the command leaves behind would keep a pipe open. Only the error lines are printed,
 * because Ansible follows them with long summaries.
 */
function command(service: string, node: HostNode, work: ProvisionWork, provision: Provision): Command {
  const variables = Object.entries({
    SERVICE: service,
    NODE: node.name,
    HOST: node.host,
    ADDRESS: node.address,
    HOSTNAME: work.hostname,
    ID: work.id,
    REPLACES: work.replaces ?? "",
  }).map(([name, value]) => `QUORATE_${name}=${value}`);
  return sh`(
work=$(mktemp -d) && log=${
    provision.log ?? sh`$work/log`
  } && (umask 077 && mkdir -p "$(dirname "$log")" && : >"$log") || exit
trap '{ grep -aE "^(fatal:|failed:|ERROR!|.ERROR.:)" "$log" || grep -a . "$log"; } | tail -n 12 | cut -c 1-1000; rm -rf "$work"' EXIT
trap 'exit 143' TERM
printf %s ${work.inventory} >"$work/inventory.yml" && cd ${provision.folder} || exit
[ -w "$HOME" ] || export ANSIBLE_LOCAL_TEMP="$work" ANSIBLE_SSH_CONTROL_PATH_DIR="$work"
export LC_ALL=C.UTF-8 QUORATE_INVENTORY="$work/inventory.yml" ${variables}
${provision.command} </dev/null >"$log" 2>&1
)`;
}
