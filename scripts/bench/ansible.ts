/**
 * One cold `quorate apply` against an Ansible playbook of etcd's documented commands, in turns. Each repairs a follower
 * that is stopped or wiped. The time runs from the start of the command until the member serves a linearizable read.
 *
 * Ansible has its fastest usual settings: pipelining, shared SSH connections, and no facts.
 *
 * @module
 */
import { stringify } from "yaml";
import { clock } from "../../src/manager/compose.ts";
import { provide } from "../../test/hosts/setup.ts";
import { DATA, Site } from "../../test/lab/kit.ts";
import { THREE } from "../../test/lab/managed.ts";
import { cost } from "./client.ts";
import { shipped } from "./manager.ts";
import type { BenchOptions } from "./repair/bench.ts";
import type { Row } from "./rows.ts";
import { readSpans, timelineOfRun, traced } from "./timeline.ts";
import { Witness } from "./witness.ts";

const FAULTS = { stopped: "systemctl stop etcd", wiped: `systemctl stop etcd; rm -rf ${DATA}` } as const;
/** etcd refuses changes of members until all have been connected for 5 s. Neither tool should wait for that. */
const SETTLE_MS = 6_000;
const ANSIBLE = "Ansible";

const onPeer = { delegate_to: "{{ peer }}" };
const PLAYBOOK = [{
  hosts: "{{ broken }}",
  gather_facts: false,
  environment: { ETCDCTL_API: "3" },
  tasks: [
    { command: "etcdctl endpoint health", ...onPeer },
    { stat: { path: `${DATA}/member` }, register: "data" },
    {
      when: "not data.stat.exists",
      block: [
        {
          shell:
            `etcdctl member remove $(etcdctl member list | awk -F', ' '$3 == "{{ broken }}" { print $1 }')`,
          ...onPeer,
        },
        {
          command:
            "etcdctl member add {{ broken }} --peer-urls=http://{{ hostvars[broken].ansible_host }}:2380",
          register: "added",
          until: "added.rc == 0",
          retries: 30,
          delay: 1,
          ...onPeer,
        },
        { lineinfile: { path: "/etc/default/etcd", line: "ETCD_INITIAL_CLUSTER_STATE=existing" } },
      ],
    },
    { systemd: { name: "etcd", state: "started" } },
  ],
}];

/** Has the members' settings, as an operator would write them. Ansible gets a cluster of its own, without Quorate's marks. */
const settingsOf = (site: Site, host: string): string =>
  Object.entries({
    NAME: host,
    DATA_DIR: DATA,
    LISTEN_PEER_URLS: "http://0.0.0.0:2380",
    LISTEN_CLIENT_URLS: "http://0.0.0.0:2379",
    INITIAL_ADVERTISE_PEER_URLS: `http://${site.address(host)}:2380`,
    ADVERTISE_CLIENT_URLS: `http://${site.address(host)}:2379`,
    INITIAL_CLUSTER: BY_ANSIBLE.map((one) => `${one}=http://${site.address(one)}:2380`).join(),
  }).map(([key, value]) => `ETCD_${key}=${value}\n`).join("");
const BY_ANSIBLE = ["n4", "n5", "n6"];

export async function ansible(
  rounds = 3,
  { against, hasTimelines }: BenchOptions = {},
): Promise<readonly Row[]> {
  await provide({ "ansible-core": "the playbook that Quorate is compared with" });
  await using site = await Site.up("bench-ansible", { hosts: 6 });
  const { lab } = site;
  const witness = new Witness(lab);
  const config = await site.formed(THREE, { nodes: THREE, policy: { stabilize: "1s", removalWindow: "1s" } });
  await Promise.all(
    BY_ANSIBLE.map((host) =>
      lab.must(host, "cat >/etc/default/etcd; systemctl start etcd", { stdin: settingsOf(site, host) })
    ),
  );
  const inventory = BY_ANSIBLE.map((host) => `${host} ansible_host=${site.address(host)}\n`).join("");
  await Deno.writeTextFile(`${lab.dir}/hosts`, inventory);
  await Deno.writeTextFile(`${lab.dir}/repair.yml`, stringify(PLAYBOOK));

  const spans = `${lab.dir}/spans.json`;
  const byQuorate = (program: readonly string[], state = site.state) => ({
    members: THREE,
    argv: () => [...program, "apply", "-c", config, "--state", state, "-o", "json"],
  });
  const tools = {
    ours: byQuorate(hasTimelines ? traced(spans) : await shipped()),
    [ANSIBLE]: {
      members: BY_ANSIBLE,
      argv: (broken: string, peer: string) => playbookCommand(lab.dir, broken, peer),
    },
    ...against !== undefined && { [against]: byQuorate(await shipped(against), `${site.state}-other`) },
  };
  // Cron has run each version before the fault, so its state directory and the runtime's code cache exist.
  for (const [name, { argv }] of Object.entries(tools)) if (name !== ANSIBLE) await cost(lab, argv("", ""));
  const times = new Map<string, number[]>();
  for (let round = 0; round < rounds; round++) {
    for (const [kind, fault] of Object.entries(FAULTS)) {
      for (const [name, { members, argv }] of Object.entries(tools)) {
        const leader = await site.leader(members);
        const broken = members.findLast((host) => host !== leader) ?? leader;
        const value = crypto.randomUUID();
        await site.put(leader, "last", value);
        await lab.must(broken, fault);
        await clock.sleep(SETTLE_MS);
        const [ran, servedAt] = await Promise.all([
          cost(lab, argv(broken, leader)),
          witness.serves("etcd", site.address(broken)),
        ]);
        if (await site.get(broken, "last") !== value) {
          throw new Error(`${name} has lost a write`);
        }
        if (hasTimelines && name === "ours") console.log(timelineOfRun(ran, await readSpans(spans)));
        times.getOrInsert(`${kind} ${name}`, []).push(servedAt - ran.startedAt);
      }
    }
  }
  return Object.keys(FAULTS).flatMap((kind) =>
    Object.keys(tools).slice(1).map((name): Row => ({
      what: `one apply for a ${kind} etcd member`,
      unit: "ms",
      ours: times.get(`${kind} ours`) ?? [],
      peer: { name, values: times.get(`${kind} ${name}`) ?? [] },
      budget: { times: name === ANSIBLE ? 0.5 : 1.05 },
    }))
  );
}

/** `dir` is the lab's folder. */
const playbookCommand = (dir: string, broken: string, peer: string): readonly string[] => [
  "env",
  `HOME=${dir}`,
  "LC_ALL=C.UTF-8",
  "ANSIBLE_PIPELINING=1",
  `ANSIBLE_SSH_ARGS=-F /dev/null -o ControlMaster=auto -o ControlPersist=5s -o UserKnownHostsFile=${dir}/known_hosts`,
  ...["ansible-playbook", "-i", `${dir}/hosts`, "-u", "root", "--private-key", `${dir}/id_ed25519`],
  ...["-e", `broken=${broken} peer=${peer} ansible_python_interpreter=/usr/bin/python3`, `${dir}/repair.yml`],
];
