/** Diagnoses from invented answers of hosts. */
import type { ServiceRun } from "../../../../src/engine/outside.ts";
import { differencesOf } from "../../../../src/features/diagnosis/differences.ts";
import { withoutSecret } from "../../../../src/features/diagnosis/fact.ts";
import type { Gathered } from "../../../../src/features/diagnosis/gather.ts";
import { hostStateOf } from "../../../../src/features/diagnosis/host_state.ts";
import { Secrets } from "../../../../src/features/diagnosis/secrets.ts";
import { unreached } from "../../../../src/node/parse.ts";

export const NOW_MS = 1_800_000_000_000;
export type Answers = Readonly<Record<string, string>>;

export function host(number: number, answers: Answers): Gathered {
  const node = { name: `n${number}`, host: `10.0.0.${number}`, address: `10.0.0.${number}`, labels: {} };
  return {
    node,
    facts: unreached(node, { kind: "lost", detail: "" }),
    asks: Object.fromEntries(Object.entries(answers).map(([name, out]) => [name, { code: 0, out, err: "" }])),
    unit: "kv.service",
    dataDir: "/srv/kv",
    pid: undefined,
    nowMs: NOW_MS,
  };
}

/**
 * Returns the differences between n3 and its peers. `before` has the answers of n3 from when it was healthy.
 */
export function differences(
  own: Answers,
  peer?: (number: number) => Answers,
  before?: Answers,
): readonly string[] {
  const secrets = new Secrets(["n1", "n2", "n3"]);
  const stateOf = (number: number, answers: Answers) => hostStateOf(host(number, answers), secrets);
  const healthy = before && stateOf(3, before);
  return differencesOf({
    own: stateOf(3, own),
    peers: peer === undefined ? [] : [1, 2].map((n) => stateOf(n, peer(n))),
    healthy: healthy &&
      { ...healthy, facts: healthy.facts.map(withoutSecret), atMs: NOW_MS, startedMs: NOW_MS },
    errors: "",
    nowMs: NOW_MS,
  }).toSorted((a, b) => b.score - a.score).map(({ text }) => text);
}

export const settings = (...lines: readonly string[]): Answers => ({
  settings: ["@@ /etc/kv.conf", ...lines].join("\n"),
});

export const journal = (...lines: readonly string[]): Answers => ({
  logs: ["@@ journal", ...lines.map((line, at) => `${NOW_MS / 1000 + at}.0 host ${line}`)].join("\n"),
});

const ADDRESSES = ["10.0.0.1", "10.0.0.2", "10.0.0.3"];

/**
 * Returns the findings for the host at `address`, when there is no healthy peer or earlier record to compare
 * with.
 */
export function findingsAlone(address: string, answers: Readonly<Record<string, string>>): readonly string[] {
  const node = { name: "own", host: address, address, labels: {} };
  const own = hostStateOf({
    node,
    facts: unreached(node, { kind: "lost", detail: "" }),
    asks: Object.fromEntries(Object.entries(answers).map(([name, out]) => [name, { code: 0, out, err: "" }])),
    unit: "kv.service",
    dataDir: "/srv/kv",
    pid: undefined,
    others: ADDRESSES.filter((other) => other !== address),
    nowMs: NOW_MS,
  }, new Secrets([]));
  return differencesOf({ own, peers: [], errors: "", nowMs: NOW_MS }).map(({ text }) => text);
}

export const nodes = [1, 2, 3].map((number) => ({
  name: `n${number}`,
  host: `10.0.0.${number}`,
  address: `10.0.0.${number}`,
  labels: {},
}));

/** What a host prints for these answers. */
export function documentOf(answers: Readonly<Record<string, string>>): Uint8Array {
  const files = Object.entries(answers).flatMap(([name, out]) =>
    [[`${name}.code`, "0\n"], [`${name}.out`, out]] as const
  );
  const service = {
    name: "db",
    files: [...files.map(([name, text]) => [name, text.length]), 0],
    bytes: btoa(files.map(([, text]) => text).join("")),
  };
  return new TextEncoder().encode(`\n${JSON.stringify({ quorate: 1, missing: [], services: [service] })}`);
}

export const runOf = (answer: (node: string) => Promise<unknown>) =>
  ({
    service: { name: "db", plugin: "kv", unit: "kv.service", process: "kv", dataDir: "/srv/kv", shell: "" },
    target: { nodes, desired: nodes },
    outside: { fleet: { run: answer } },
  }) as unknown as ServiceRun;
