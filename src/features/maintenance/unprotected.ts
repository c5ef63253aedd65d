/**
 * Storage on a host that stops with a reboot, and whose replicas Quorate does not check. The next host could stop before they have
 * caught up, so an operator has to reboot each such host.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { quote } from "../../playbook/dsl/render.ts";

const KINDS = {
  osds: { name: "Ceph OSDs", protects: "the monitors", check: "`ceph osd ok-to-stop`" },
  brokers: {
    name: "Kafka brokers in a unit of their own",
    protects: "the quorum",
    check: "that `kafka-topics.sh --describe --under-replicated-partitions` lists nothing",
  },
} as const;

export type Unprotected = (typeof KINDS)[keyof typeof KINDS];

/**
 * The command of host.sh that looks for such storage. It skips a Kafka broker in one of `units`, because its plugin
 * checks its partitions before each stop.
 */
export const askUnprotected = (units: readonly string[]): string =>
  `host_unprotected ${units.map(quote).join(" ")}`;

/** Parses the output of `askUnprotected`. */
export const unprotectedIn = (line: string | undefined): Unprotected | undefined =>
  Object.entries(KINDS).find(([kind]) => kind === line?.trim())?.[1];

export const rebootAdvice = ({ check }: Unprotected): AdviceText =>
  advise(
    { reboot: "these hosts one at a time, by naming one host in each `quorate reboot`" },
    { check: `${check} before each reboot` },
  );
