/**
 * Installs the executable on a minimal Debian host, as docs/install.md describes. From there it bootstraps
 * three nodes with a custom playbook, and must connect to nothing except their sshd.
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { parse, stringify } from "yaml";
import { builtExecutable } from "../hosts/executable.ts";
import { type Lab, labUp, until } from "../hosts/mod.ts";
import { placeOf } from "../hosts/place.ts";
import { must } from "../hosts/process.ts";
import { provide } from "../hosts/setup.ts";
import { shellOf } from "../docs.ts";
import { here, root, scratch } from "./kit.ts";

/**
 * A script that hides all of the machine's programs from the host, except those of Debian's required packages
 * and those that the lab needs to boot a host. The result matches debootstrap's `minbase`, which would take
 * 55 seconds to build.
 */
const STRIP = `
  dpkg-query -W -f '\${Package} \${Priority} \${Essential}\\n' |
    awk '$2 == "required" || $3 == "yes" { print $1 }' >/tmp/required
  dpkg -L $(cat /tmp/required) systemd dbus openssh-server | sed -n 's:.*/s\\{0,1\\}bin/::p' | sort -u >/tmp/keep
  cd /usr
  ls -d bin/* sbin/* | awk -F/ 'NR == FNR { keep[$1]; next } !($2 in keep)' /tmp/keep - | xargs rm
  rm -rf /usr/lib/node_modules /usr/share/nodejs /usr/share/node_modules /usr/share/fish
  hash -r
  for gone in deno node npm npx python3 curl wget ssh scp; do ! command -v $gone || exit 1; done
  [ -z "$(find / -xdev \\( -name 'deno*' -o -name 'node_modules' -o -name 'denort*' \\) ! -path '/proc/*' | tee /dev/stderr)" ]`;

/**
 * nftables rules that count the host's outgoing connections by destination. Each connection is counted at its
 * first packet.
 */
const COUNT = `table inet seen {
  counter nodes {}
  counter others {}
  counter local {}
  chain out {
    type filter hook output priority 0;
    oifname "lo" counter name local accept
    ct state established,related accept
    ip daddr @NODES@ tcp dport 22 counter name nodes accept
    meta l4proto { tcp, udp, icmp } counter name others accept
  }
}`;

/** A playbook with a step on the management node, which runs at the end of the bootstrap. */
const PLAYBOOK = `import { extend, management, nothing, run, sh, step } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";

const tell = step("tell", run(sh\`hostname >/root/told\`), { on: management, effect: nothing, idempotent: true });
export default extend(etcdPlaybook, { bootstrap: { after: { "wait-all": () => [tell] } } });
`;

/** Writes the member list on the joining node. */
const PHASE =
  `(f) => [q.step("list", q.run(q.sh\`ETCDCTL_API=3 etcdctl --endpoints=\${f.desired[0].address}:2379 member list >/root/members\`), {
  on: q.node(f.node), effect: q.nothing, idempotent: true,
})]`;

const { version } = JSON.parse(Deno.readTextFileSync(`${root}deno.json`));
const LAB = "exe-bare";
const MGMT = "mg";
const NODES = ["n1", "n2", "n3"];

Deno.test("the executable installs itself on a bare host, and manages a cluster as docs/install.md says", async (test) => {
  await provide({ nftables: "counts the connections of a management node" });
  const exe = builtExecutable();
  await using lab = await labUp({ name: LAB, hosts: [MGMT, ...NODES, "n4"] });
  const nodes = lab.hosts.filter((h) => h.name !== MGMT);
  await nft(["-f", "-"], COUNT.replace("@NODES@", `{ ${nodes.map((n) => n.address).join(", ")} }`));
  await lab.must(MGMT, STRIP);

  const file = `quorate-${version}-linux-${here().name}`;
  const bytes = await Deno.readFile(exe);
  await copy(lab, `/root/${file}`, bytes, "644");
  const sum = createHash("sha256").update(bytes).digest("hex");
  await copy(
    lab,
    "/root/SHA256SUMS",
    text(`${sum}  ${file}\n${"0".repeat(64)}  quorate-of-another\n`),
    "644",
  );
  await copy(lab, "/root/.ssh/id_ed25519", await Deno.readFile(`${lab.dir}/id_ed25519`), "600");
  await copy(lab, "/root/.ssh/known_hosts", await Deno.readFile(`${lab.dir}/known_hosts`), "600");
  await lab.must(MGMT, "mkdir -p /etc/cron.d /etc/quorate");

  const page = ["docs/install.md", "docs/adopt.md"].flatMap((path) =>
    shellOf(Deno.readTextFileSync(root + path).replaceAll("linux-x86_64", `linux-${here().name}`))
  );
  /** Runs a shell block of these pages, and returns its output. */
  const type = (heading: string, nth = 0): Promise<string> => {
    const snippet = page.filter((one) => one.heading === heading)[nth];
    assert.ok(snippet !== undefined, `the manual has no snippet ${nth} under ${heading}`);
    return lab.must(MGMT, `cd /root; set -eu\n${snippet.text}`, { timeoutMs: 240_000 });
  };

  await test.step("the file is checked and put in place", async () => {
    const said = await type("Check the file, and put it in place");
    assert.match(
      said,
      new RegExp(`^${file}: OK\nquorate \\S+ \\(commit test, Deno 2.9.5, self-extracting\\)$`),
    );
    assert.deepEqual((await lab.must(MGMT, "ls /var/cache/quorate")).split("\n").length, 2);
  });

  await test.step("the config is written, looked at and applied", async () => {
    await type("Create a new cluster", 0);
    await lab.must(MGMT, "mv /root/quorate.yaml /etc/quorate/");
    const config = {
      version: 1,
      ssh: { user: "root" },
      nodes: Object.fromEntries(
        nodes.filter((n) => NODES.includes(n.name)).map((n) => [n.name, { host: n.address }]),
      ),
      services: {
        metadata: {
          plugin: "etcd",
          playbook: "./playbook.ts",
          members: NODES,
          policy: { stabilize: "300ms", deadline: "3m" },
        },
      },
    };
    await copy(lab, "/etc/quorate/quorate.yaml", text(stringify(config)), "644");
    await copy(lab, "/etc/quorate/playbook.ts", text(PLAYBOOK), "644");
    const said = await type("Create a new cluster", 1);
    assert.match(
      said,
      /is valid: 3 nodes, 1 service\n[\s\S]* 1 change pending\n[\s\S]*n3 +\S+ +(?:voter|leader) +healthy/,
    );
    assert.equal(await lab.must(MGMT, "cat /root/told"), MGMT);
    const members = await lab.must("n1", "ETCDCTL_API=3 etcdctl member list");
    assert.deepEqual(
      members.split("\n").map((line) => line.split(", ").slice(1, 3)).sort(),
      NODES.map((name) => ["started", name]),
    );
    assert.deepEqual(await lab.on(MGMT, "quorate apply"), { code: 0, stdout: "", stderr: "" });
  });

  await test.step(
    "an SSH agent and a Match block of ssh_config work as they do for OpenSSH",
    async () => {
      const home = scratch();
      const agent = `${home}/agent`;
      Deno.mkdirSync(`${home}/.ssh`);
      Deno.writeTextFileSync(
        `${home}/.ssh/config`,
        `Host *\n  UserKnownHostsFile ${lab.dir}/known_hosts\n  IdentityFile \${NOT_READ}/key\nMatch exec true\n  User root\n`,
      );
      const { ssh: _, ...config } = parse(await lab.must(MGMT, "cat /etc/quorate/quorate.yaml"));
      delete config.services.metadata.playbook;
      Deno.writeTextFileSync(`${home}/quorate.yaml`, stringify(config));
      await using running = lab.spawn(["ssh-agent", "-D", "-a", agent]);
      await running.says(/SSH_AUTH_SOCK/);
      await must(["ssh-add", "-q", `${lab.dir}/id_ed25519`], { env: { SSH_AUTH_SOCK: agent } });
      const env = { HOME: home, SSH_AUTH_SOCK: agent, QUORATE_CACHE: `${home}/cache`, NOT_READ: "/nowhere" };
      const stdout = await lab.mustExec([
        exe,
        "status",
        "-o",
        "json",
        "-c",
        `${home}/quorate.yaml`,
      ], {
        env,
      });
      assert.equal(stdout.match(/"reachable": true/g)?.length, 3, stdout);
    },
  );

  await test.step("a copy of the built-in playbook, with one more phase, replaces a member", async () => {
    const config = parse(await lab.must(MGMT, "cat /etc/quorate/quorate.yaml"));
    config.nodes.n4 = { host: nodes.find((n) => n.name === "n4")?.address };
    Object.assign(config.services.metadata, { playbook: "./my.ts", members: ["n1", "n2", "n4"] });
    await copy(lab, "/etc/quorate/quorate.yaml", text(stringify(config)), "644");
    const builtIn = await lab.must(MGMT, "quorate playbook etcd");
    const write = (order: string): Promise<void> =>
      copy(
        lab,
        "/etc/quorate/my.ts",
        text(builtIn.replace("join, promote, waitJoined", `${order}, waitJoined`)),
        "644",
      );

    await write("promote, join");
    const unsafe = await lab.on(MGMT, "quorate check /etc/quorate/my.ts");
    assert.equal(unsafe.code, 78);
    assert.match(unsafe.stderr, /error: step promote:n4: n4 would get its vote before .* \(rule S8\)\n/);

    await write(`join, ${PHASE}, promote`);
    await lab.must(MGMT, "quorate apply", { timeoutMs: 240_000 });
    const members = (list: string): readonly string[] =>
      list.split("\n").map((line) => line.split(", ")).map((m) =>
        `${m[2]}${m[5] === "true" ? " learner" : ""}`
      ).sort();
    assert.deepEqual(members(await lab.must("n4", "cat /root/members")), ["n1", "n2", "n3", "n4 learner"]);
    assert.deepEqual(members(await lab.must("n1", "ETCDCTL_API=3 etcdctl member list")), ["n1", "n2", "n4"]);
  });

  await test.step("a systemd timer runs the executable with an empty cache and few writable paths", async () => {
    await lab.must("n2", "systemctl stop etcd");
    assert.match(
      await lab.must(MGMT, "cd /root; quorate schedule install && quorate schedule show", {
        timeoutMs: 240_000,
      }),
      /^\+ExecStart=\/usr\/local\/bin\/quorate apply [\s\S]*\nsystemd, every 60 s\n/m,
    );
    // The timer may have started a run already, which needs its files.
    await lab.must(
      MGMT,
      "systemctl stop quorate.timer quorate.service; rm -rf /var/cache/quorate; systemctl start quorate.timer",
    );
    await lab.must(MGMT, "systemctl start quorate.service || { journalctl -u quorate.service >&2; exit 1; }");
    await lab.awaits("n2", "systemctl is-active etcd");
    const shown =
      "systemctl show -p Result -p ExecMainStatus --value quorate.service; systemctl is-active quorate.timer";
    await until(
      "the run has ended",
      async () => (await lab.on(MGMT, shown)).stdout === "success\n0\nactive\n",
    );
  });

  await test.step("the executable is upgraded, and then removed completely", async () => {
    assert.match(await type("Upgrade"), /^quorate [\s\S]* in sync, nothing to do/);
    const seen = await counted();
    assert.deepEqual([seen["others"], seen["local"]], [0, 0], "connections to others than sshd of the nodes");
    // At least four checks and two applies have each connected to the three nodes.
    assert.ok((seen["nodes"] ?? 0) >= 18, `only ${seen["nodes"]} connections to sshd of the nodes`);
    await type("If Quorate runs as root");
    const left = await lab.must(MGMT, "find / -xdev -name '*quorate*' ! -path '/proc/*' ! -path '/root/*'");
    assert.equal(left, "");
  });

  await test.step("the packet filter counts traffic to other destinations", async () => {
    const [n1 = { address: "" }] = nodes;
    await lab.must(MGMT, `bash -c 'echo >/dev/udp/${n1.address}/53'`);
    await lab.on(MGMT, `timeout 5 bash -c ': </dev/tcp/${n1.address}/2379'`);
    assert.equal((await counted())["others"], 2);
  });
});

const text = (written: string): Uint8Array => new TextEncoder().encode(written);

/** Runs the test machine's `nft` in the network namespace of the bare host. */
const nft = (args: readonly string[], stdin = ""): Promise<string> =>
  must(["ip", "netns", "exec", placeOf(LAB).netns(MGMT), "nft", ...args], { stdin });

/** Returns the packet count of each counter, by name. */
async function counted(): Promise<Readonly<Record<string, number>>> {
  const { nftables } = JSON.parse(await nft(["-j", "list", "counters", "table", "inet", "seen"]));
  return Object.fromEntries(
    nftables.flatMap((
      { counter }: { readonly counter?: { readonly name: string; readonly packets: number } },
    ) => counter === undefined ? [] : [[counter.name, counter.packets]]),
  );
}

async function copy(lab: Lab, path: string, bytes: Uint8Array, mode: string): Promise<void> {
  await lab.must(
    MGMT,
    `mkdir -p "$(dirname ${path})"; cat >${path}; chmod ${mode} ${path}`,
    { stdin: bytes },
  );
}
