/**
 * etcd's playbook: for each case a pure function from facts to steps.
 *
 * @module
 */
import {
  configures,
  discardData,
  eachInLane,
  effect,
  enableFormed,
  fence,
  given,
  holdsItsData,
  type HostNode,
  inLane,
  markedStarted,
  mustBeEmpty,
  node,
  playbook,
  putAway,
  restartStep,
  run,
  sceneOf,
  setAside,
  sh,
  standardCases,
  startNew,
  step,
  stopStep,
  type Surroundings,
  takeIntentAway,
  text,
  waitFormed,
  waitQuorum,
  waitSettled,
  writeIntent,
} from "quorate";
import { readdressOwn } from "./settings/address_change.ts";
import { lostSettings } from "./settings/drift.ts";
import { type EtcdOptions, memberName, peerUrl } from "./options.ts";
import {
  catchUp,
  enter,
  handOver,
  kept,
  latchOn,
  leavesLater,
  promote,
  ready,
  removeMember,
  type Scene,
  seal,
  settingWords,
  settle,
  snapshot,
  stage,
  startTogether,
} from "./shared_steps.ts";
import { initialSettings } from "./settings/first_start.ts";
import { stayTogether } from "./settings/force_new_cluster.ts";
import { unshadow } from "./settings/flag_beside_variable.ts";
import { tellAgain } from "./settings/lost_settings.ts";
import { downgradeSteps } from "./upgrade/downgrade.ts";
import { forFirst } from "./upgrade/version_to_install.ts";
import { cancelled } from "./upgrade/cancel.ts";
import { readableAgain, readableTo } from "./upgrade/v2_store_and_learners.ts";
import { FORMER, tidy } from "./upgrade/leftovers.ts";
import {
  fitting,
  goesBackFrom,
  served,
  startFormer,
  startFormerTogether,
  upgradeSteps,
  works,
} from "./upgrade/steps.ts";
import { otherName } from "./versions/settings.ts";
import { proven } from "./preflight/preflight.ts";
import { beginFromDisk, beginFromSnapshot } from "./recovery/steps.ts";
import { endpoints, etcdctl } from "./etcdctl.ts";
import { withStaticPods } from "./kubeadm/playbook.ts";
import { detailsOf } from "./details.ts";
import { inTransition, provenTls } from "./settings/tls_transition.ts";

/** The options of one service, and the hosts that they are for. */
export interface Bound {
  readonly etcd: EtcdOptions;
  readonly nodes: readonly HostNode[];
  /** `version:` of the service. */
  readonly version?: string | undefined;
}

const scene = (f: Surroundings<Bound>): Scene => sceneOf(f, inTransition(f.options.etcd, f.seen));

const underSystemd = playbook<Bound>()({
  bootstrap: (f) => {
    const s = scene(f);
    const o = s.options;
    // The list that was written into the intent stays the same however often the bootstrap is resumed.
    const all = f.desired;
    const cluster = all.map((n) => `${memberName(n.name, o)}=${peerUrl(n, o)}`).join(",");
    const fresh = f.nodes.filter((n) => f.seen.nodes[n.name]?.started === "none");
    return [
      ...eachInLane(fresh, (n) => [...fitting(n, s, forFirst(f.options, n, f.seen)), ...stage(n, s)]),
      ...eachInLane(fresh, (n) => [writeIntent(n, all, f.token, kept(s))]),
      ...eachInLane(fresh, (n) => [
        step(
          `configure-new:${n.name}`,
          run(
            // A unit that a package enabled would start as `new` with the next boot, before it is marked as started.
            sh`quorate_disable ${o.unit} && etcd_set_keys ${o.unit} ${o.envFile} ${
              initialSettings(
                n,
                o,
                "new",
                cluster,
                forFirst(f.options, n, f.seen) ?? f.seen.nodes[n.name]?.installed,
              )
            } ${text`ETCD_INITIAL_CLUSTER_TOKEN=${f.token}`}`,
          ),
          {
            title: `configure ${n.name}`,
            on: node(n),
            effect: configures(n, "new"),
            unless: markedStarted(n),
          },
        ),
      ]),
      ...fresh.map((n) => startNew(n, kept(s), sh`etcd_start_new ${s.service} ${o.unit} ${o.dataDir}`)),
      ...f.nodes.filter((n) => !fresh.includes(n)).map((n) => startTogether(n, s)),
      waitFormed(f.nodes),
      ...eachInLane(
        f.nodes,
        (
          n,
        ) => [
          enableFormed(
            n,
            kept(s),
            sh`${seal(n, s)} && quorate_enable ${o.unit}`,
            ", but never on an empty disk",
          ),
        ],
      ),
      ...eachInLane(f.nodes, (n) => [latchOn(n, s)]),
      ...f.nodes.map((n) => takeIntentAway(n, kept(s))),
    ];
  },

  restart: (f) => [
    ...f.nodes.flatMap((n) => stayTogether(n, f.seen, f.options.etcd)),
    ...f.nodes.flatMap((n) => readdressOwn(n, f.seen, f.options.etcd)),
    ...f.nodes.map((n) => startFormerTogether(n, scene(f))),
    waitQuorum(),
  ],

  add: (f) => {
    const s = scene(f);
    return [
      ...cancelled(s),
      ...readableTo(f.node, s),
      ...fitting(f.node, s),
      ...proven(f.node, s),
      ...inLane("backup", snapshot(s)),
      ...inLane(f.node.name, ready(f.node, s)),
      ...enter(f.node, s),
      ...catchUp(f.node, s),
      ...promote(f.node, s),
      ...settle(s, [f.node]),
    ];
  },

  remove: (f) => {
    const s = scene(f);
    return [
      ...snapshot(s, f.member),
      ...handOver(f.member, s),
      removeMember(f.member, s),
      ...inLane("old", putAway(f.node, f.member, f.seen, kept(s))),
      ...settle(s, [], f.member),
    ];
  },

  replace: (f) => {
    const s = scene(f), stays = !f.dead && leavesLater(s);
    const leave = stays ? [] : [...handOver(f.member, s), removeMember(f.member, s)];
    const old = stays ? [] : inLane("old", putAway(f.oldNode, f.member, f.seen, kept(s)));
    const come = [...enter(f.node, s), ...catchUp(f.node, s)];
    return [
      ...cancelled(s),
      ...readableTo(f.node, s),
      ...fitting(f.node, s),
      ...proven(f.node, s),
      ...inLane("backup", snapshot(s, f.member)),
      ...inLane(f.node.name, ready(f.node, s)),
      // A dead member only costs margin, so it goes first; a healthy one is worth its vote until the new one has joined.
      ...(f.dead ? [...leave, ...old, ...inLane(f.node.name, come), ...promote(f.node, s)] : [
        ...come,
        ...promote(f.node, s),
        waitSettled("wait-joined", [f.node], f.seen),
        ...leave,
        ...old,
      ]),
      ...settle(s, [f.node], stays ? undefined : f.member),
    ];
  },

  retire: (f) => {
    const s = scene(f);
    if (f.impostor) return [fence(f.node, kept(s))];
    return [fence(f.node, kept(s)), setAside(f.node, f.staleId ?? "none", kept(s))];
  },

  repairCrashed: (f) => {
    const s = scene(f);
    const facts = f.seen.nodes[f.node.name];
    return [
      // Written by a former version beside a flag: then the member is dead because of it.
      ...unshadow(f.node, facts?.settings, s.options),
      ...stayTogether(f.node, f.seen, s.options),
      ...tellAgain(f.node, lostSettings(s.options, facts, f.node, f.member), s.options),
      ...readdressOwn(f.node, f.seen, s.options),
      startFormer(f.node, s),
      served(f.node, s),
      ...given(detailsOf(facts).age && facts?.installed, (version) => [works(f.node, version, s)]),
    ];
  },

  repairWiped: (f) => {
    const s = scene(f);
    // It was started on the disk that was wiped.
    const blank = f.seen.nodes[f.node.name]?.data.state === "blank";
    return [
      ...cancelled(s),
      ...readableTo(f.node, s),
      ...fitting(f.node, s),
      ...proven(f.node, s, { again: true }),
      ...inLane("backup", snapshot(s, f.member)),
      ...inLane(f.node.name, [fence(f.node, kept(s))]),
      // The last check before the member is removed.
      mustBeEmpty(f.node, blank),
      removeMember(f.member, s),
      ...given(blank && f.node, (n) => [setAside(n, f.member.id, kept(s))]),
      ...ready(f.node, s),
      ...enter(f.node, s),
      ...catchUp(f.node, s),
      ...promote(f.node, s),
      ...settle(s, [f.node], f.member),
    ];
  },

  rebuild: (f) => {
    const s = scene(f);
    return [...handOver(f.member, s), ...discardData(f.node, f.member, f.seen, kept(s))];
  },

  repairConfig: (f) => {
    const s = scene(f);
    const o = s.options;
    const latches = given(holdsItsData(f.seen, f.member) && f.node, (n) => [latchOn(n, s)]);
    const { [FORMER]: left, ...settings } = f.settings;
    // An upgrade that ended early may have renamed a variable, and 3.6 does not start with both names.
    const names = Object.keys(settings).flatMap((key) => {
      const other = otherName(key);
      return other === undefined ? [] : [text`${other}=${key}`];
    });
    const one = names.length === 0 ? sh`` : sh`etcd_rename ${o.envFile} ${names} && `;
    const write = (title: string) =>
      step(
        `configure:${f.node.name}`,
        run(sh`${one}etcd_set_keys ${o.unit} ${o.envFile} ${settingWords(settings)}`),
        {
          title,
          on: node(f.node),
          effect: configures(f.node, "unchanged"),
          idempotent: true,
        },
      );
    const keys = Object.keys(settings).join(", ");
    if (f.latchOnly) {
      return [
        ...tidy(f.node, s, left),
        ...given(
          keys !== "",
          () => [write(`set ${keys} on ${f.node.name} before its next start`)],
        ),
        ...latches,
      ];
    }
    const ctl = etcdctl(o, endpoints(s));
    return [
      ...provenTls(f, o, f.seen),
      ...readableAgain(f.node, f.member.version, s),
      ...given(f.peerUrl !== undefined && snapshot(s), (steps) => steps),
      ...handOver(f.member, s),
      ...given(f.peerUrl, (url) => [
        step(`update:${f.node.name}`, run(sh`${ctl} member update ${f.member.id} --peer-urls=${url}`), {
          title: `record ${url} as the peer URL of ${f.node.name}`,
          on: node(f.node),
          effect: { does: "updatesPeerUrl", member: f.member.id, peerUrl: url },
          idempotent: true,
        }),
      ]),
      write(`set ${keys || "nothing"} on ${f.node.name}`),
      step(`restart:${f.node.name}`, run(sh`quorate_restart ${o.unit}`), {
        title: `restart etcd on ${f.node.name}`,
        on: node(f.node),
        effect: effect("restarts", f.node),
        timeoutMs: 90_000,
        idempotent: true,
        ...goesBackFrom(f.node, s, f.member.version),
      }),
      waitSettled("wait-all", [f.node], f.seen),
      ...latches,
    ];
  },

  upgrade: (f) => upgradeSteps(f, scene(f)),

  downgrade: (f) => downgradeSteps(f, scene(f)),

  ...standardCases<Bound>((f) => kept(scene(f))),

  task: (f) => handOver(f.member, scene(f)),

  restartMember: (f) => [restartStep(f.node, kept(scene(f)))],
  stopMember: (f) => [stopStep(f.node, kept(scene(f)))],

  recover: (f) => beginFromDisk(f, scene(f)),

  restore: (f) => beginFromSnapshot(f, scene(f)),
});

export const etcdPlaybook = withStaticPods(underSystemd);
