/**
 * Tests whether a member's data at a new address may be a copy (docs/design/copies.md). While every member is at its recorded
 * address, this contacts no node.
 *
 * @module
 */
import { hostAndPort } from "../../model/network/endpoint.ts";
import type { HostNode, PossibleCopy } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { readHostAddresses } from "../../node/host_addresses.ts";
import { asPossibleCopy, isOnOwnHost, type MovedData, movedData } from "../../observe/moved_data.ts";
import type { ServiceRun } from "../outside.ts";
import { testRecordedAddress } from "./recorded_address.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { canonicalIp } from "../../playbook/formats/ip_address.ts";
import type { Asks } from "../../playbook/contract/plugin.ts";

/** Testing an address that does not answer takes two timeouts, so the result is reused for this long. */
const RESULT_MS = 30_000;
const ADDRESSES_TIMEOUT_MS = 5_000;

/** `ownHost`: the recorded address belongs to the node itself. */
type Result = PossibleCopy["original"] | "ownHost";

export class CopyFinder {
  readonly #results = new Map<string, { readonly at: number; readonly result: Result }>();

  constructor(readonly run: ServiceRun) {}

  /** Whether `find` has anything to do: some data has moved, or an earlier finding may no longer apply. */
  hasWork(seen: Observation): boolean {
    const { service, target } = this.run;
    return this.#results.size > 0 || movedData(service, target.nodes, seen).length > 0;
  }

  /** The possible copies in this observation, by node. */
  async find(seen: Observation): Promise<Readonly<Record<string, PossibleCopy>>> {
    const { service, target: { nodes } } = this.run;
    const found = await Promise.all(
      movedData(service, nodes, seen).map(async (moved) => {
        const result = await this.#recentResult(seen, moved);
        const copy = result === "ownHost" ? undefined : asPossibleCopy(service, nodes, seen, moved, result);
        return copy === undefined ? [] : [[moved.node.name, copy] as const];
      }),
    );
    return Object.fromEntries(found.flat());
  }

  async #recentResult(seen: Observation, moved: MovedData): Promise<Result> {
    const { clock } = this.run.outside;
    const key = `${moved.node.name} ${moved.identity.memberId} ${seen.state === "held"}`;
    const last = this.#results.get(key);
    if (last !== undefined && clock.now() - last.at < RESULT_MS) return last.result;
    const result = await this.#test(seen, moved);
    this.#results.set(key, { at: clock.now(), result });
    return result;
  }

  async #test(seen: Observation, moved: MovedData): Promise<Result> {
    if (isOnOwnHost(moved) || await this.#leadsToOwnHost(seen, moved)) return "ownHost";
    // Skip the test, so that it does not prolong the outage. Without a quorum, Quorate does not start the data on
    // another machine, whatever the result.
    if (seen.state !== "held" && moved.machine === "other") return "untested";
    if (this.#isTakenByOtherNode(seen, moved)) return "silent";
    return await testRecordedAddress(this.run, seen, moved.node, this.#endpointsOf(moved));
  }

  /** Whether the node has one of the member's recorded addresses, or an address to which a recorded name resolves. */
  async #leadsToOwnHost(seen: Observation, moved: MovedData): Promise<boolean> {
    const { service, target, outside } = this.run;
    const ask = (node: HostNode, question: string): Promise<Asks | undefined> | undefined =>
      outside.ask?.(service, node, question, ADDRESSES_TIMEOUT_MS);
    const own = await ask(moved.node, "ask host-addresses 0 look_host_addresses");
    if (own === undefined) return false;
    if (isOnOwnHost(moved, readHostAddresses(own).addresses?.all)) return true;

    const names = moved.recordedHosts.filter((host) => canonicalIp(host) === undefined).map(quote);
    if (names.length === 0) return false;
    // Another node resolves the names, because a host often resolves its own name to loopback, and so does its clone.
    const resolver = target.nodes.find(({ name }) => name !== moved.node.name && seen.nodes[name]?.reached);
    const resolved = await ask(resolver ?? moved.node, `ask own-name 1 getent ahosts ${names.join(" ")}`);
    return (readHostAddresses({ ...own, ...resolved }).addresses?.named.length ?? 0) > 0;
  }

  /**
   * Whether another node of the config now has the recorded address, and its check shows that it does not run this
   * member.
   */
  #isTakenByOtherNode(seen: Observation, { recordedHosts, identity }: MovedData): boolean {
    return this.run.target.nodes.some(({ name, address }) => {
      const facts = seen.nodes[name];
      if (!recordedHosts.includes(address) || !facts?.reached) return false;
      const owner = facts.view?.identity ?? facts.data.identity;
      return typeof owner === "object" ? owner.memberId !== identity.memberId : owner === "none";
    });
  }

  #endpointsOf({ node, peerUrls, recordedHosts }: MovedData): readonly string[] {
    if (peerUrls.length > 0) return peerUrls;
    const ports = this.run.service.ports?.(node).filter(({ use }) => use === "peer") ?? [];
    return recordedHosts.flatMap((host) => ports.map(({ port }) => hostAndPort(host, port)));
  }
}
