/**
 * Each folder in `adopt/` has an `input.yaml`, with the hosts' answers and the member list, and a
 * `config.txt`, with the config that `init --from` would write and the problems that it reports.
 * `UPDATE_GOLDEN=1 deno task test:unit` rewrites each config.txt; review the diff before you commit it.
 */
import assert from "node:assert/strict";
import { parse } from "yaml";
import type { ProbedHost } from "../../src/features/adopt/probe.ts";
import { candidateConfigs } from "../../src/features/adopt/candidate_configs.ts";
import { configFormat, loadPlugins, plugins } from "../../src/manager/registry.ts";
import { discoveryOf } from "../../src/playbook/checks/remarks.ts";
import { parseConfig } from "../../src/config/read.ts";
import type { RecordedMember } from "../../src/model/facts/node.ts";
import type { Discovery, Wishes } from "../../src/playbook/contract/adopt.ts";
import type { Asked, Asks } from "../../src/playbook/contract/plugin.ts";

await loadPlugins();

interface Input {
  /** @default "etcd" */
  readonly plugin?: string;
  readonly from?: readonly string[];
  readonly options?: Wishes;
  readonly hosts: Readonly<Record<string, HostInput>>;
}
/**
 * One host's input. `asks` has the probe's answers by name, and answers about a process refer to pid 77. A
 * number stands for an exit code without output. All variables of the process are in the environment file,
 * unless `names` lists others.
 */
interface HostInput {
  readonly host?: string;
  readonly member?: Partial<RecordedMember>;
  readonly asks?: Readonly<Record<string, string | number>>;
  readonly trouble?: string;
}

type Said = Readonly<Record<string, string | number>>;
const OF_PROCESS = [
  ...["started", "binary", "open", "config", "unit", "names", "next"],
  ...["cwd", "file", "lists", "myid", "session", "used", "logs", "jaas"],
];
const usualZooKeeper: Said = {
  token: " b9 1f c2 61 35 54 a1 ab b3 db 1c a9 02 8f a5 69\n",
  processes: "77 host zookeeper.service\n",
  binary: "/usr/bin/java\n",
  cwd: "/\n",
  unit: "User=zookeeper\nLoadState=loaded\n",
  used: 1,
};
const usualEtcd: Said = {
  manifest: 1,
  etcdctl: "/usr/bin/etcdctl\n",
  processes: "77 host etcd.service\n",
  binary: "/usr/bin/etcd\n",
  config: "",
  open: "/var/lib/etcd/default/member/snap/db\n",
  unit: "LoadState=loaded\nUser=etcd\nEnvironmentFiles=/etc/default/etcd (ignore_errors=yes)\n",
};

const usualMonitor: Said = {
  ceph: "/usr/bin/ceph\n",
  cephadm: 1,
  started: "/usr/bin/ceph-mon\n-f\n--cluster\nceph\n",
};

const asked = (said: string | number): Asked =>
  typeof said === "number" ? { code: said, out: "", err: "" } : { code: 0, out: said, err: "" };

function asksOf(plugin: Input["plugin"], name: string, said: HostInput["asks"]): Asks {
  const started = String(said?.started ?? "");
  const keys = [...started.split("--\n")[0]?.matchAll(/^(ETCD_\w+)=/gm) ?? []].map(([, key]) => key);
  const names = ["-", ...keys].map((key) => `${key} /etc/default/etcd\n`).join("");
  const monitor = { ...usualMonitor, processes: `77 host ceph-mon@${name}.service\n` };
  const usual = plugin === "zookeeper"
    ? usualZooKeeper
    : plugin === "ceph-mon"
    ? monitor
    : { ...usualEtcd, names };
  const all = { hostname: `${name}\n`, uid: "0\n", ...usual, ...said };
  return Object.fromEntries(
    Object.entries(all).map(([ask, answer]) => [OF_PROCESS.includes(ask) ? `${ask}.77` : ask, asked(answer)]),
  );
}

function hostOf(
  plugin: Input["plugin"],
  name: string,
  { host, member, asks, trouble }: HostInput,
): ProbedHost {
  return {
    name,
    place: { host: host ?? name, user: undefined, port: undefined },
    asks: trouble === undefined ? asksOf(plugin, name, asks) : undefined,
    trouble: trouble === undefined
      ? undefined
      : { code: "unreachable", detail: trouble, unblock: "bring it back" },
    ...(member === undefined ? {} : {
      member: {
        id: "a1",
        name,
        role: "voter",
        peerUrls: [],
        clientUrls: [],
        ...member,
      },
    }),
  };
}

const folder = new URL("./adopt/", import.meta.url);
for (const { name } of [...Deno.readDirSync(folder)].sort((a, b) => a.name < b.name ? -1 : 1)) {
  Deno.test(`the adoption of ${name} matches its golden file`, () => {
    // The file is part of the tests, so its shape is not validated.
    const input: Input = parse(Deno.readTextFileSync(new URL(`${name}/input.yaml`, folder)), { merge: true });
    const plugin = plugins.find((p) => p.name === (input.plugin ?? "etcd"));
    const adopt: Discovery | undefined = plugin?.adopt && discoveryOf(plugin.adopt);
    assert.ok(plugin && adopt);
    const hosts = Object.entries(input.hosts).map(([host, one]) => hostOf(input.plugin, host, one));
    const from = (input.from ?? hosts.slice(0, 1).map((h) => h.name)).map((text) => ({
      text,
      host: text,
      user: undefined,
      port: undefined,
    }));
    const login = { user: undefined, become: undefined } as const;
    const { texts, remarks } = candidateConfigs(
      { name: plugin.name, adopt },
      from,
      login,
      hosts,
      input.options ?? {},
    );
    for (const text of texts) {
      const { problems } = parseConfig(text, "quorate.yaml", { ...configFormat, plugins: [plugin] });
      assert.deepEqual(problems.filter((p) => p.severity === "error"), [], text);
    }
    const problems = remarks.map(({ kind, evidence, unblock, actionable, effect }) =>
      `${kind}${actionable === false ? " (optional)" : ""}: ${evidence}\nnow:  ${unblock}${
        effect ? ` (${effect.does})` : ""
      }\n`
    );
    const said = [texts.join("\n---- or\n"), problems.join("")].filter((part) => part !== "").join(
      "\n---- problems\n",
    );
    const golden = new URL(`${name}/config.txt`, folder);
    if (Deno.env.get("UPDATE_GOLDEN") === "1") Deno.writeTextFileSync(golden, said);
    assert.equal(said, Deno.readTextFileSync(golden));
  });
}
