/** A manager that records the clients of a series of imagined checks. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import type { ClientRecord, Connections, ConnectResult } from "../../../src/model/network/clients.ts";
import type { SurveyedUnit } from "../../../src/node/client_units.ts";
import { trackClients } from "../../../src/observe/clients/track.ts";
import { strandedBy } from "../../../src/rules/clients/s31_last_address.ts";
import { memoryOf } from "../../../src/state/memory_format.ts";
import { cluster, down, host, input, sick, target } from "../core_samples.ts";

export const ALL = "n1 n2 n3 n4 n5 n6";
export const REMOTE = "192.0.2.1";

export interface Scene {
  readonly members?: string;
  readonly desired?: string;
  /** The nodes of the config. */
  readonly nodes?: string;
  readonly dead?: string;
  /** The host of the dead member is unreachable. */
  readonly isOff?: true;
  readonly isLost?: true;
  /** The id of the members' current processes. Change it to simulate a restart of all members. */
  readonly run?: string;
  readonly from?: readonly string[];
  /** A client unit on n1: its state, and the nodes in its endpoint list. It is connected while it runs. */
  readonly app?: readonly [SurveyedUnit["state"], string];
  /** The process of the client unit: its id, and the endpoint list that it was started with. */
  readonly process?: readonly [id: string, nodes?: string];
  /** The only member that the clients are connected to. */
  readonly on?: string;
  /** The client configuration on n2. */
  readonly file?: { readonly lists: string; readonly result?: ConnectResult; readonly mayBeLocal?: boolean };
  /** The connection is not that of the unit's main process. */
  readonly byChild?: true;
  /** The time since the previous check. */
  readonly afterMs?: number;
  readonly afterRecovery?: true;
}

const addressesOf = (nodes: string): readonly string[] => nodes.split(" ").map((node) => host(node).address);

export class Manager {
  record: ClientRecord | undefined;
  wallMs = 0;
  constructor(readonly config = { publishes: false, hasLease: false }) {}

  /** One check, by default two minutes after the last. */
  check(
    {
      members = "n1 n2 n3",
      desired = members,
      nodes = ALL,
      dead = "",
      byChild,
      afterMs = 120_000,
      isOff,
      isLost,
      run = "first",
      from = [],
      app,
      process,
      on,
      file,
      afterRecovery,
    }: Scene,
  ) {
    const wanted = target(desired, nodes);
    const connectionsOn = (node: string): Connections => ({
      // The peers connect from addresses that the config does not have.
      own: [`10.1.0.${node[1]}`],
      incoming: ["127.0.0.1", "10.1.0.2", "10.0.0.6", ...(on ?? node) === node ? from : []],
      ...node === "n2" && file && { configChecksum: file.lists },
      isTruncated: false,
      logins: [REMOTE],
      outgoing: node === "n1" && app?.[0] === "running"
        ? [{
          to: host(on ?? members.slice(0, 2)).address,
          program: "app.service",
          pid: byChild ? 8 : 7,
          isUnit: true,
        }]
        : [],
    });
    const seen = cluster(wanted, members, {
      ...isLost && { state: "lost" },
      members: { [dead]: sick },
      nodes: Object.fromEntries(
        nodes.split(" ").map((node) => [
          node,
          {
            connections: connectionsOn(node),
            activity: { run, workBytes: 0 },
            ...node === dead && { ...down, reached: !isOff },
          },
        ]),
      ),
    });
    const listOf = (
      nodes: string,
    ) => ({ origin: "read", hosts: addressesOf(nodes), files: ["/etc/app"] } as const);
    const reading = process &&
      { id: `7/${process[0]}`, hosts: process[1] === undefined ? undefined : addressesOf(process[1]) };
    const units = {
      n1: app
        ? [{ unit: "app.service", state: app[0], list: listOf(app[1]), process: reading, isDependent: false }]
        : [],
    };
    const config = file &&
      { result: undefined, ...file, file: "/etc/app", setting: "servers", list: listOf(file.lists) };
    const survey = { units, resolved: {}, configs: { n2: config }, tested: ["n2"] };
    const check = { target: wanted, seen, wallMs: this.wallMs += afterMs, survey, afterRecovery };
    const clients = trackClients(this.record, { ...check, ...this.config });
    const memory = memoryOf(JSON.stringify({ attempts: {}, clients })) ??
      assert.fail("the memory is damaged");
    this.record = memory.clients;
    const state = input(wanted, seen, { memory, wallMs: this.wallMs });
    const { verdict, standing, warnings } = assess(state);
    return {
      state,
      verdict,
      standing,
      outcome: verdict.kind === "refused" ? verdict.refusals.map(({ rule }) => rule).join() : verdict.kind,
      names: clients?.clients.map(({ name }) => name) ?? [],
      alerts: standing.map(({ reason }) => reason?.kind),
      warnings: warnings.filter(({ code }) => code === "client").map(({ evidence }) => evidence).join("\n"),
      stranding: verdict.kind === "change" ? strandedBy(state, verdict.change) : undefined,
    };
  }
}
