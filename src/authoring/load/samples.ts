/**
 * The sample states on which the cases of an author's file are run.
 *
 * @module
 */
import type { Case, Change } from "../../model/runs/change.ts";
import type { Target } from "../../model/facts/observation.ts";
import { CERTIFICATE_STEPS, type HostWork, type RequestedWork } from "../../model/runs/request.ts";
import { ofTasks, type Sample, sampleCase, samplesOf } from "../../plan/sample.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { step, wait } from "../../playbook/dsl/step.ts";
import { BACKUP } from "../../playbook/standard/backup.ts";

/** The cases of requests, each with a sample. */
export const REQUEST_CASES = new Map<string, RequestedWork>([
  ["restartMember", { do: "restart" }],
  ["stopMember", { do: "stop", on: [], entries: {} }],
  ["rebootHost", { do: "rebootHost", boot: "1" }],
  ["runOnHost", { do: "runOnHost", command: "true", timeoutMs: 1_000 }],
  ["forget", { do: "forget", cluster: "1", unit: "a", process: "a", dataDir: "/a" }],
  ["certificates", {
    do: "certificates",
    nodes: [],
    steps: CERTIFICATE_STEPS.map((id) => step(id, wait({ ask: "quorum" }))),
  }],
]);

export const contextOf = (target: Target, backup: boolean) => ({
  desired: target.desired,
  backup,
  joinTimeoutMs: target.policy.joinTimeoutMs,
});

/** If the config has only one node, the sample of `replace` would replace that node with the same node. */
export const replacesItself = (change: Change): boolean =>
  change.case === "replace" && change.oldNode?.name === change.node.name;

/** Every variant of a case, named by `about`. `task` also has the service's tasks, its backup, the requests and the hooks. */
export const variantsOf = (service: Service, target: Target, kind: Case): readonly Sample[] =>
  samplesOf(target, kind)
    .flatMap((one) => [...ofTasks(one, service), ...ofBackup(one, service), ...ofRequests(one)])
    .filter(({ change }) => !replacesItself(change))
    .map(({ about, ...sample }) => ({
      ...sample,
      about: about === BACKUP || REQUEST_CASES.has(about) ? about : `${kind} ${about}`.trim(),
    })).concat(kind === "task" ? ofHooks(service, target) : []);

/** The hooks that no case contains. A member that is removed may have no node in the config. */
function ofHooks({ hooks = [] }: Service, target: Target): readonly Sample[] {
  const { seen, change } = sampleCase(target, "task");
  if (change.case !== "task") return [];
  const { name } = change.node;
  const calls: readonly (readonly [string, HostWork<"hook">])[] = [
    ["beforeChange", {
      do: "hook",
      hook: "beforeChange",
      name,
      change: { case: "add", title: `add ${name}` },
    }],
    ["beforeStop", { do: "hook", hook: "beforeStop", name }],
    ["beforeStop of a member without a node", { do: "hook", hook: "beforeStop", name: "a1" }],
    ["afterStart", { do: "hook", hook: "afterStart", name }],
    ["afterChange", { do: "hook", hook: "afterChange", name, change: { case: "add", title: `add ${name}` } }],
    [
      "afterChange of a member without a node",
      { do: "hook", hook: "afterChange", name: "a1", change: { case: "remove", title: "remove a1" } },
    ],
  ];
  return calls.filter(([, { hook }]) => hooks.includes(hook))
    .map(([about, requested]) => ({ about, seen, change: { ...change, requested } }));
}

const ofBackup = ({ seen, change }: Sample, { backupData }: Service): readonly Sample[] =>
  change.case === "task" && backupData
    ? [{ about: BACKUP, seen, change: { ...change, task: BACKUP, disturbs: false } }]
    : [];

function ofRequests({ seen, change }: Sample): readonly Sample[] {
  if (change.case !== "task") return [];
  return [...REQUEST_CASES].map(([about, work]) => {
    const requested = work.do === "certificates" ? { ...work, nodes: [change.node] } : work;
    return { about, seen, change: { ...change, requested } };
  });
}
