/**
 * Configs that list only their members, and events in the life of a machine.
 *
 * @module
 */
import assert from "node:assert/strict";
import { editConfig, type Managed, type More } from "../managed.ts";

/**
 * Writes a config whose members are `lines`. `n1=n6` stands for the node n1 at the address of the host n6.
 */
export function configOf(site: Managed, lines: string, more: More = {}): string {
  const nodes = lines.split(" ").map((line) => {
    const [name = "", host = name] = line.split("=");
    return [name, site.nodeEntry(host)] as const;
  });
  const path = site.config(nodes.map(([name]) => name), more);
  return editConfig(path, (_, config) => config.nodes = Object.fromEntries(nodes));
}

/** Gives the host a new machine id. It keeps its address and its SSH key. */
export async function changeMachineId({ lab }: Managed, host: string): Promise<void> {
  await lab.must(host, `echo ${crypto.randomUUID().replaceAll("-", "")} >/etc/machine-id`);
}

export async function isRetired(site: Managed, host: string): Promise<boolean> {
  const marks = `/var/lib/quorate/${site.service}`;
  const unit = `$(sed -n s/^unit=//p ${marks}/fenced)`;
  const script = `test -e ${marks}/fenced && test ! -e ${marks}/latch && ! systemctl is-active ${unit}`;
  return (await site.lab.on(host, script)).code === 0;
}

/** Asserts that `apply` refuses with this evidence, and changes no member. It may write latches. */
export async function mustRefuse(site: Managed, config: string, evidence: RegExp): Promise<void> {
  const { out, code } = await site.quorate(config, "apply", "-o", "json");
  assert.notEqual(code, 0, out);
  assert.match(out.split("\n").find((line) => line.includes('"event":"refused"')) ?? out, evidence);
  assert.doesNotMatch(out, /"id":"(remove|fence|stage|register-learner)/);
}
