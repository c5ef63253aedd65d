/**
 * A cluster that an operator builds as the service's manual says, and then adopts with `init --from`. Its hosts have DNS
 * names, and a new host has only what the service's package installs.
 *
 * @module
 */
import assert from "node:assert/strict";
import { parse } from "yaml";
import type { Lab } from "../../hosts/mod.ts";
import { type AdoptedConfig, type Managed, mustExit, runTool, writeSshConfig } from "../managed.ts";

export const DOMAIN = "example.test";
/** The time limit for a step of a manual, on a busy machine. */
export const STEP_MS = 240_000;

export abstract class Manual<Site extends Managed = Managed> implements AsyncDisposable {
  readonly lab: Lab;

  constructor(readonly site: Site) {
    this.lab = site.lab;
  }

  /** Turns a fresh host into a new one, on which the operator has only installed the service. */
  abstract install(host: string): Promise<void>;

  /** Builds a cluster on these fresh hosts, and waits until all members serve. */
  protected abstract build(members: readonly string[]): Promise<void>;

  /** The arguments that the operator gives to `init`, besides `--from`. */
  protected readonly initArguments: readonly string[] = [];

  /** The service's entry in the config, with the options that Quorate's manual asks for before these hosts can join. */
  protected withOptionsFor(service: AdoptedConfig["service"], _hosts: readonly string[]): typeof service {
    return service;
  }

  /**
   * Builds the cluster, installs the service on all other hosts, and adopts the cluster. The adoption must restart no member.
   * All hosts must be fresh.
   */
  async adopt(members: readonly string[]): Promise<void> {
    const { site } = this;
    const others = this.lab.hosts.map(({ name }) => name).filter((host) => !members.includes(host));
    await this.build(members);
    await Promise.all(others.map((host) => this.install(host)));

    const before = await this.#processes(members);
    site.adopted = await this.#init(members, others);
    await site.apply(site.config(members, { nodes: members }));
    assert.deepEqual(await this.#processes(members), before, "the adoption restarts no member");
  }

  async #init(members: readonly string[], others: readonly string[]): Promise<AdoptedConfig> {
    const { lab } = this;
    const [first = ""] = members;
    writeSshConfig(lab);
    const command = ["init", "-", "--from", lab.dnsName(first), ...this.initArguments];
    const { nodes, services } = parse(mustExit(await runTool(lab, command, lab.dir), 0, "init").out);
    assert.deepEqual(Object.keys(nodes).toSorted(), members.toSorted(), "the nodes that init has found");

    // The operator writes a new line in the form of the first one.
    const entryOf = (host: string): object =>
      parse(
        JSON.stringify(nodes[first])
          .replaceAll(lab.dnsName(first), lab.dnsName(host))
          .replaceAll(lab.address(first), lab.address(host)),
      );
    const [service = assert.fail("init has found no service")] = Object.values<object>(services);
    return {
      nodes: { ...nodes, ...Object.fromEntries(others.map((host) => [host, entryOf(host)])) },
      service: this.withOptionsFor(service, others),
    };
  }

  #processes(members: readonly string[]): Promise<readonly string[]> {
    return Promise.all(
      members.map((host) => this.lab.must(host, `systemctl show -p MainPID ${this.site.unitOn(host)}`)),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.lab.down();
  }
}

/** The number in a host's name, which the operator uses as the id of its member. */
export const numberOf = (host: string): number => Number(host.slice(1));

export const textOf = (lines: readonly string[]): string => `${lines.join("\n")}\n`;
