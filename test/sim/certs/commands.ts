/**
 * The functions of `src/playbook/certificates.sh` on a simulated host, and what its check prints.
 *
 * @module
 */
import type { Outside } from "../../../src/engine/outside.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { CERTIFICATES, filesOf } from "../../../src/playbook/certificates.ts";
import { pairs } from "../../../src/sim/commands.ts";
import { failed, ok } from "../../../src/sim/shell.ts";
import type { Host } from "../../../src/sim/host.ts";
import type { RunHistory } from "../../../src/sim/checks/invariants.ts";
import type { Run } from "../../../src/sim/manager.ts";
import { type Commands, noAnswer } from "../../../src/sim/model.ts";
import { exited, unreachable } from "../../../src/sim/session.ts";
import { issuedIn } from "./authorities.ts";
import { type Clients, replaces } from "./invariants.ts";
import type { TrustWorld } from "./world.ts";

const RESTART = "certificates-restart";
const REPLACED = "certificates-replaced";
const FAILED = "certificates-failed";
const FULL = failed("cannot write: No space left on device");

const isRestarted = (world: TrustWorld, host: Host): boolean =>
  host.process && world.pki(host.name).starts > Number(host.marks.get(REPLACED)?.get("starts") ?? Infinity);

export function certificateCommands(
  world: TrustWorld,
  host: Host,
  by: RunHistory,
  clients: Clients,
): Commands {
  const pki = world.pki(host.name);
  const { leaf } = world;
  const paths = filesOf(world.certificates);
  const { boots } = host;
  const closed = new Set<string>();
  const stamp = (starts: number) => host.marks.set(REPLACED, pairs([`starts=${starts}`]));
  const unmark = () => [RESTART, REPLACED].forEach((mark) => host.marks.delete(mark));
  const tidy = () => {
    if (!host.marks.has(RESTART)) pki.previous.clear();
    return ok;
  };
  const loaded = () => {
    unmark();
    return tidy();
  };
  const undo = () => {
    world.tell(host.name, "puts the previous files back");
    world.count("files are put back");
    world.changeFiles(host, ({ files, previous }) => {
      for (const [path, file] of previous) file === undefined ? files.delete(path) : files.set(path, file);
      previous.clear();
    });
    if (host.marks.has(RESTART)) stamp(pki.starts);
    host.marks.set(FAILED, pairs([`failed=${Math.floor(world.wallMs / 1000)}`]));
    return ok;
  };
  return {
    certs_with: () => ok,
    certs_request: () => {
      if (pki.files.get(leaf.key)?.key === undefined && pki.newKey === undefined) {
        if (pki.room-- <= 0) return FULL;
        pki.newKey = world.random.int(1, 1e9);
      }
      return { code: 0, out: host.name };
    },
    certs_begin: () => {
      if (isRestarted(world, host)) loaded();
      pki.staged.clear();
      return tidy();
    },
    certs_stage: ([, path = "", , text = ""]) => {
      if (pki.room-- <= 0) {
        world.count("a disk is full while files are written");
        pki.staged.clear();
        return FULL;
      }
      const key = pki.files.get(leaf.key)?.key ?? pki.newKey;
      pki.staged.set(path, {
        certificates: issuedIn(text),
        key: path === leaf.key ? key : undefined,
        certifies: key,
      });
      return ok;
    },
    certs_commit: async ([, until, cas = ""]) => {
      for (const path of pki.staged.keys()) {
        if (!pki.previous.has(path)) pki.previous.set(path, pki.files.get(path));
      }
      if (until !== undefined) {
        stamp(Infinity);
        host.marks.set(RESTART, pairs([`restart=${until}`, `loaded=${cas}`]));
      }
      for (const path of paths) {
        const file = pki.staged.get(path);
        if (file === undefined) continue;
        await world.time.sleep(world.random.int(2, 40));
        if (!host.up || host.boots !== boots) return failed("the host has lost its power");
        world.tell(
          host.name,
          `${path} now has ${file.certificates.map(({ ca }) => ca).join(", ") || "a key"}`,
        );
        replaces(world, host, by, clients, ({ files }) => files.set(path, file));
        pki.staged.delete(path);
        if (path === leaf.key) pki.newKey = undefined;
      }
      host.marks.delete(FAILED);
      if (!host.process) unmark();
      else if (until !== undefined) stamp(pki.starts);
      return ok;
    },
    certs_tidy: tidy,
    certs_loaded: loaded,
    certs_undo: undo,
    certs_take_back: () => ({ ...undo(), ...failed("the previous files were put back") }),
    certs_still_starting: () => host.process ? ok : failed("it has not started"),
    certs_note_port: ([, port = ""]) => {
      if (!host.peer?.ready) closed.add(port);
      return ok;
    },
    certs_prove: ([, port = ""]) => {
      const [used, disk] = [world.inUse(host.name), world.onDisk(host.name)];
      const works = host.peer !== undefined && used.own === disk.own &&
        world.handshake(host.name, host.name, used, disk);
      return works || closed.has(port) ? ok : failed(`a new connection to ${port} fails`);
    },
  };
}

function withFiles(world: TrustWorld, host: Host, facts: NodeFacts): NodeFacts {
  const pki = world.pki(host.name);
  const output = [
    `pid=${host.process ? 1 : ""}`,
    ...[RESTART, FAILED, "certificates-rotation"].flatMap((mark) =>
      [...host.marks.get(mark) ?? []].map(([key, value]) => `${key}=${value}`)
    ),
    ...[...pki.files].flatMap(([path, { key, certificates }]) => [
      path,
      ...key === undefined ? [] : ["key"],
      ...certificates.map(({ pem }) => pem),
    ]),
    ...isRestarted(world, host) ? ["restarted=yes"] : [],
  ].join("\n");
  // etcd is checked over TLS, with the files on the disk. ZooKeeper has a plain client port here.
  const isDeaf = world.certificates.reloads && facts.view !== undefined &&
    !world.handshake(host.name, host.name, world.inUse(host.name), world.onDisk(host.name));
  return {
    ...facts,
    tasks: { [CERTIFICATES]: output },
    clockOffsetMs: -pki.clockBehindMs,
    ...isDeaf &&
      { view: { ...noAnswer, local: "unknown", pristine: "unknown", trouble: "the handshake fails" } },
  };
}

/** The simulated outside for a run, extended so that its node checks list the PEM files. */
export function outsideOf(world: TrustWorld, run: Run): Outside {
  const outside = run.outside();
  run.manager.clockMs = world.wallMs - world.time.now;
  return {
    ...outside,
    // Lengthen the sleeps, because the checks of a waiting manager are most of a seed's cost.
    clock: { ...outside.clock, sleep: (ms) => outside.clock.sleep(ms < 100 ? ms : Math.max(ms, 3_000)) },
    checks: {
      ...outside.checks,
      async check(service, node) {
        const facts = await outside.checks.check(service, node);
        return facts.reached ? withFiles(world, world.host(node.name), facts) : facts;
      },
    },
    fleet: {
      ...outside.fleet,
      // The only command outside a lock asks whether a restart is pending.
      run: (node) =>
        run.move(Promise.resolve(
          world.linked(run.manager.name, node)
            ? exited(world.host(node).marks.has(RESTART) ? 0 : 1)
            : unreachable(node, "timed out"),
        )),
    },
  };
}
