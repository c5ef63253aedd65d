/**
 * metad's playbook. It supplies the commands; `standardPlaybook` puts them in order for each case.
 *
 * @module
 */
import {
  type CaseContext,
  configureNewStep,
  configureStep,
  derived,
  enableFormed,
  healthyMembers,
  type HostNode,
  type Member,
  memberId,
  type PlanContext,
  planContext,
  promoteStep,
  registerStep,
  removeStep,
  sh,
  snapshotSteps,
  standardPlaybook,
  text,
  transferSteps,
} from "quorate";
import { type Metad, type MetadOptions, urlOf } from "./options.ts";

type Context = PlanContext<MetadOptions>;

const layout = ({ service, options: { unit, dataDir } }: Context) => ({
  service,
  unit,
  dataDir,
  process: "metad",
  diskId: "metad_disk_id",
});

/** `metad ctl` for the healthy members, except the one that leaves. */
function ctl(c: Context, leaving?: Member) {
  const urls = healthyMembers(c.seen).filter((m) => m.id !== leaving?.id).flatMap((m) => {
    const host = c.nodes.find((n) => n.name === m.node);
    return host === undefined ? m.clientUrls : [urlOf(host, c)];
  });
  return sh`metad ctl ${urls.join(",")}`;
}

/** Writes the settings of a first start. */
function configure(n: HostNode, c: Context, join: "new" | "existing") {
  const settings = [
    `METAD_NAME=${n.name}`,
    `METAD_URL=${urlOf(n, c)}`,
    `METAD_DATA=${c.options.dataDir}`,
    `METAD_JOIN=${join}`,
  ];
  return sh`quorate_set_keys ${c.options.envFile} ${settings}`;
}

/** metad refuses a member change until the previous one is committed. */
const retry = { forMs: 30_000, everyMs: 300, when: "is not through yet" };

export const metadPlaybook = standardPlaybook({
  context: (f: CaseContext<Metad>) => planContext(f, f.options.options),
  layout,

  // A node joins as a learner. The member id does not exist while the change is planned, so it is a late value.
  register: (n, c) => {
    const undo = sh`${ctl(c)} remove ${memberId({ node: n.name })}`;
    return [registerStep(n, sh`${ctl(c)} add ${urlOf(n, c)}`, { retry, undo })];
  },
  configure: (n, c) => [configureStep(n, layout(c), configure(n, c, "existing"))],
  promote: (n, c) => [promoteStep(n, sh`${ctl(c)} promote ${memberId({ node: n.name })}`)],

  // A member leaves. `derived` in metad.ts chooses the next leader.
  transfer: (m, c) => transferSteps(m, c.seen, sh`${ctl(c)} lead ${derived("heir")}`),
  remove: (m, c) => [removeStep(m, sh`${ctl(c, m)} remove ${m.id}`, { retry })],

  snapshot: (c, leaving) =>
    snapshotSteps(c, leaving, "snapshot.json", (file, host) => {
      const folder = `/var/lib/quorate/${c.service}`;
      const read = sh`metad ctl ${urlOf(host, c)} members >/dev/null`;
      return {
        title: "copy the data after a read through a majority",
        command: sh`mkdir -p ${folder} && ${read} && cp ${`${c.options.dataDir}/state.json`} ${file}`,
      };
    }),

  // A new cluster. Once it has formed, a member that loses its disk must not start as `new` again.
  configureNew: (n, c, { token }) => {
    const members = c.desired.map((m) => `${m.name}=${urlOf(m, c)}`).join(",");
    const cluster = [text`METAD_MEMBERS=${members}`, text`METAD_TOKEN=${token}`];
    return [configureNewStep(n, layout(c), sh`${configure(n, c, "new")} ${cluster}`)];
  },
  enable: (n, c) => {
    const { envFile, unit } = c.options;
    return [
      enableFormed(
        n,
        layout(c),
        sh`quorate_set_keys ${envFile} METAD_JOIN=existing && quorate_enable ${unit}`,
      ),
    ];
  },
});
