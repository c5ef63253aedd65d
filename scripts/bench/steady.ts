/**
 * Measures a steady run over 48 hosts, 16 services of three members each, against other clients that send the same node
 * checks to the same hosts. The hosts share the cores with the client, so the client's CPU time says more than the elapsed
 * time.
 *
 * @module
 */
import { type Lab, labUp } from "../../test/hosts/mod.ts";
import { provide } from "../../test/hosts/setup.ts";
import { type Cost, cost } from "./client.ts";
import { mustAnswer, writeChecks } from "./checks.ts";
import { apply, configure, deno, shipped, steadyRun } from "./manager.ts";
import type { Row } from "./rows.ts";

const SERVICES = 16;
const PEERS = {
  "pdsh": "a peer of the benchmark: parallel OpenSSH clients",
  "ansible-core": "a peer of the benchmark: ansible-playbook",
};

/** Restores sshd's default key exchange. Test hosts use a cheaper one, but the login is most of what `ssh` costs. */
const DEFAULT_KEYS = "sed -i /^KexAlgorithms/d /etc/ssh/sshd_config && systemctl reload ssh";

/** `against` is the source tree of another version of Quorate. The two versions check the same hosts alternately. */
export async function steady(rounds = 5, against?: string): Promise<readonly Row[]> {
  await provide(PEERS);
  await using lab = await labUp({ name: "bench-steady", hosts: 3 * SERVICES });
  await Promise.all(lab.hosts.map(({ name }) => lab.must(name, DEFAULT_KEYS)));
  const services = Object.fromEntries(
    Array.from({ length: SERVICES }, (_, i) => [`s${i}`, [1, 2, 3].map((n) => `n${3 * i + n}`)]),
  );
  // All connections log in at once, and the hosts share the cores with the client, so a login can take long.
  const patient = { connectTimeout: "1m" };
  const config = await configure(lab, services, patient);
  console.log(
    `${lab.hosts.length} hosts are up; ${SERVICES} etcd services are bootstrapped, one after the other`,
  );
  for (const service of Object.keys(services)) {
    console.log(`${service}: ${Math.round((await apply(lab, config, "state", service)).ms)} ms`);
  }

  const hosts = await writeChecks(lab, config);
  const viaSsh = await configure(lab, services, { client: "openssh", ...patient });
  const program = await shipped();
  const older = against === undefined ? undefined : await shipped(against);
  const ours = {
    "quorate": () => steadyRun(lab, config, "state", program),
    // Each config has its own state directory, because the first run after a change of the config does more work.
    "quorate over ssh": () => steadyRun(lab, viaSsh, "state-ssh", program),
    ...against === undefined ? {} : { [against]: () => steadyRun(lab, config, "state-other", older) },
  };
  const clients = Object.entries({ ...ours, ...await peersOf(lab, hosts) });
  const costs = new Map<string, Cost[]>();
  for (let round = 0; round <= rounds; round++) {
    for (const [name, run] of clients) {
      const ran = await run();
      if (!(name in ours)) mustAnswer(ran.stdout, hosts);
      // The first round only fills caches.
      if (round > 0) costs.set(name, [...costs.get(name) ?? [], ran]);
    }
  }
  const of = (name: string, what: "ms" | "cpuMs" | "peakMb") => (costs.get(name) ?? []).map((c) => c[what]);
  const beside = (name: string, what: "ms" | "cpuMs", times?: number, own = "quorate"): Row => ({
    what: `steady, ${hosts.length} hosts: ${what === "ms" ? "wall" : "CPU"}${
      own === "quorate" ? "" : " over ssh"
    }`,
    unit: "ms",
    ours: of(own, what),
    peer: { name, values: of(name, what) },
    ...(times === undefined ? {} : { budget: { times } }),
  });
  return [
    beside("ansible script", "cpuMs", 1 / 20),
    beside("ansible raw", "cpuMs"),
    beside("ssh", "cpuMs", 1 / 8),
    beside("ssh", "cpuMs", 1.3, "quorate over ssh"),
    ...against === undefined ? [] : [beside(against, "cpuMs", 1), beside(against, "ms", 1.05)],
    beside("pdsh", "cpuMs"),
    beside("bare ssh2 program", "cpuMs"),
    beside("bare ssh2 program", "ms", 1.15),
    beside("ansible script", "ms"),
    beside("ansible raw", "ms"),
    beside("ssh", "ms"),
    beside("pdsh", "ms"),
    { what: `steady, ${hosts.length} hosts: peak memory`, unit: "MB", ours: of("quorate", "peakMb") },
  ];
}

/**
 * The compared clients. Each opens new connections, and prints the answer of each host's check. All but the minimal one
 * verify host keys.
 */
async function peersOf(lab: Lab, hosts: readonly string[]) {
  const { dir } = lab;
  const write = (name: string, text: string) => Deno.writeTextFile(`${dir}/${name}`, text);
  await write(
    "ssh_config",
    `Host *
  User root
  IdentityFile ${dir}/id_ed25519
  UserKnownHostsFile ${dir}/known_hosts
  BatchMode yes
`,
  );
  await write("hosts.ini", hosts.join("\n"));
  // `script` is how Ansible usually runs a script on a host. `raw` is its cheapest way, because it copies no file.
  const play = (task: string) => `- hosts: all\n  gather_facts: false\n  tasks:\n    - ${task}\n`;
  await write(
    "script.yml",
    play(`script: { cmd: "${dir}/checks/{{ inventory_hostname }}", executable: sh }`),
  );
  await write("raw.yml", play(`raw: "{{ lookup('file', '${dir}/checks/' + inventory_hostname) }}"`));
  const ssh = `ssh -F ${dir}/ssh_config`;
  // Long answers that come at the same time would be mixed on one pipe.
  const parallel =
    `for host; do ${ssh} $host sh <${dir}/checks/$host >${dir}/said-$host & done; wait; cat ${dir}/said-*`;
  // pdsh does not forward standard input. So its module `exec` runs a command for each host.
  const pdsh = ["pdsh", "-N", "-R", "exec", "-f", "50", "-w", hosts.join(",")];
  const env = {
    HOME: dir,
    ANSIBLE_STDOUT_CALLBACK: "minimal",
    ANSIBLE_SSH_ARGS: `-F ${dir}/ssh_config -o ControlMaster=auto -o ControlPersist=60s`,
    ANSIBLE_SSH_CONTROL_PATH: `${dir}/cp-%%h`,
    LC_ALL: "C.UTF-8",
  };
  const ansible = (play: string) =>
    cost(lab, ["ansible-playbook", "-v", "-f", "50", "-i", `${dir}/hosts.ini`, `${dir}/${play}.yml`], {
      env,
    });
  return {
    "bare ssh2 program": () => cost(lab, deno("bare.ts", dir, ...hosts)),
    "ssh": () => cost(lab, ["sh", "-c", parallel, "sh", ...hosts]),
    "pdsh": () => cost(lab, [...pdsh, "sh", "-c", `exec ${ssh} %h sh <${dir}/checks/%h`]),
    "ansible script": () => ansible("script"),
    "ansible raw": () => ansible("raw"),
  };
}
