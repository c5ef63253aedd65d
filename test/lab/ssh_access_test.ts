/**
 * Tests common kinds of SSH access, each from a bootstrap to the repair of a reinstalled host: through a
 * bastion, with SSH certificates instead of known keys, and as a sudo user on hardened hosts.
 */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import type { Lab } from "../hosts/mod.ts";
import { Site } from "./kit.ts";
import { long } from "./scope.ts";
import { needing } from "../needs.ts";

interface Way {
  readonly name: string;
  /** If set, the management side reaches the hosts only through a bastion, by this ssh_config keyword. */
  readonly bastion?: "ProxyJump" | "ProxyCommand";
  /** Logins use a user CA, so no host has a key in authorized_keys. */
  readonly userCa?: boolean;
  /** Host keys are signed by a CA, so known_hosts has one line for all hosts. */
  readonly hostCa?: boolean;
  /** Logs in as `ops` with sudo. Its PATH has no /usr/local/bin, and its umask is 027. */
  readonly ops?: boolean;
}

const GATE = "gate";

const ways: readonly Way[] = [
  {
    name: "a bastion, both CAs and ops with sudo",
    bastion: "ProxyCommand",
    userCa: true,
    hostCa: true,
    ops: true,
  },
  { name: "a bastion by ProxyJump", bastion: "ProxyJump" },
  { name: "a bastion by ProxyCommand", bastion: "ProxyCommand" },
  { name: "user certificates", userCa: true },
  { name: "a host CA", hostCa: true },
  { name: "ops with sudo", ops: true },
];

/** The operator on the management side, with their keys, known hosts and ssh_config. */
class Person {
  readonly home: string;
  readonly #lab: Lab;
  readonly #way: Way;

  constructor(lab: Lab, way: Way, at: number) {
    this.home = `${lab.dir}/home-${at}`;
    this.#lab = lab;
    this.#way = way;
  }

  async settle(): Promise<void> {
    const { dir } = this.#lab;
    const { userCa, hostCa, bastion, ops } = this.#way;
    const ssh = `${this.home}/.ssh`;
    await Deno.mkdir(ssh, { recursive: true, mode: 0o700 });
    const through = { ProxyJump: GATE, ProxyCommand: `ssh -F ${ssh}/config -W [%h]:%p ${GATE}` };
    await Deno.writeTextFile(
      `${ssh}/config`,
      [
        ...bastion === undefined ? [] : [`Host !${GATE} *`, `${bastion} ${through[bastion]}`],
        "Host *",
        `User ${ops ? "ops" : "root"}`,
        `IdentityFile ${ssh}/id_ed25519`,
        `UserKnownHostsFile ${ssh}/known_hosts`,
        "",
      ].join("\n"),
    );
    await this.#run(`
      for ca in user-ca host-ca; do [ -e $ca ] || ssh-keygen -q -t ed25519 -N '' -f $ca; done
      if [ ${userCa ?? false} = true ]; then
        ssh-keygen -q -t ed25519 -N '' -f ${ssh}/id_ed25519
        ssh-keygen -q -s user-ca -I somebody -n root,ops ${ssh}/id_ed25519.pub
      else cp id_ed25519 id_ed25519.pub ${ssh}/; fi
      if [ ${hostCa ?? false} = true ]; then echo "@cert-authority * $(cat host-ca.pub)" >${ssh}/known_hosts
      else cp ${dir}/known_hosts ${ssh}/; fi`);
  }

  /** Sets up SSH on a host, as its installer would. */
  async install(host: string): Promise<void> {
    const { userCa, hostCa, ops } = this.#way;
    const { dir } = this.#lab;
    const { address } = this.#lab.hosts.find(({ name }) => name === host) ?? {};
    if (hostCa) {
      const key = await this.#lab.must(host, NEW_KEY);
      await Deno.writeTextFile(`${dir}/${host}.pub`, key);
      await this.#run(`ssh-keygen -q -s host-ca -I ${host} -h -n ${host},${address} ${host}.pub`);
      await this.#lab.must(host, CERTIFIED, { stdin: await Deno.readTextFile(`${dir}/${host}-cert.pub`) });
    }
    if (userCa) {
      await this.#lab.must(host, TRUSTING, { stdin: await Deno.readTextFile(`${dir}/user-ca.pub`) });
    }
    if (ops && host !== GATE) await this.#lab.must(host, HARDENED);
    if (userCa || hostCa) await this.#lab.must(host, "systemctl restart ssh");
  }

  async #run(script: string): Promise<void> {
    await this.#lab.mustExec(["sh", "-euc", script], { cwd: this.#lab.dir });
  }
}

const KEY = "/etc/ssh/ssh_host_ed25519_key";
const NEW_KEY = `rm ${KEY}; ssh-keygen -q -t ed25519 -N '' -f ${KEY}; cat ${KEY}.pub`;
const CERTIFIED = `cat >${KEY}-cert.pub; echo HostCertificate ${KEY}-cert.pub >>/etc/ssh/sshd_config`;
const TRUSTING =
  `cat >/etc/ssh/user-ca.pub; echo TrustedUserCAKeys /etc/ssh/user-ca.pub >>/etc/ssh/sshd_config
for home in /root /home/ops; do : >$home/.ssh/authorized_keys; done`;
const HARDENED = `[ ! -e /usr/bin/etcdctl ] || mv /usr/bin/etcdctl /usr/local/bin/
[ -e /var/lib/etcd/default ] || rm -rf /var/lib/etcd
echo umask 027 >/home/ops/.bashrc
echo 'Defaults secure_path="/sbin:/bin:/usr/sbin:/usr/bin"' >/etc/sudoers.d/hardened
chmod 440 /etc/sudoers.d/hardened`;

/**
 * Shell text that reinstalls the system but keeps the data disk. Debian's package starts etcd at once, and
 * other packages wait until an operator enables it.
 */
const anew = (starts: boolean) =>
  `systemctl stop etcd; rm -rf /var/lib/quorate /etc/systemd/system/etcd.service.d
sed -i /^ETCD_/d /etc/default/etcd; systemctl daemon-reload; systemctl enable -q ${starts ? "--now" : ""} etcd
sed -i '/^HostCertificate/d; /^TrustedUserCAKeys/d' /etc/ssh/sshd_config`;

Deno.test("each kind of SSH access supports a bootstrap and the repair of a reinstalled host", async (test) => {
  await using site = await Site.up("ways", { hosts: ["n1", "n2", "n3", "n4", GATE] });
  const { lab } = site;
  const nodes = ["n1", "n2", "n3", "n4"];
  for (const [at, way] of ways.entries()) {
    // The first kind of access combines all the others.
    const fn = async () => {
      if (at > 0) await site.reset();
      const person = new Person(lab, way, at);
      await person.settle();
      for (const host of [...nodes, GATE]) await person.install(host);
      if (way.bastion !== undefined) { for (const host of nodes) await lab.cutManagement(host); }
      site.home = person.home;

      /** A config that leaves everything about SSH to ssh_config. */
      const become = async (...members: string[]): Promise<string> => {
        const path = site.config(members, { nodes });
        const { ssh: _ssh, ...config } = parse(await Deno.readTextFile(path));
        const ssh = way.ops ? { ssh: { become: "sudo" } } : {};
        await Deno.writeTextFile(path, stringify({ ...config, ...ssh }));
        await site.reaches(path, ...members);
        return path;
      };
      await become("n1", "n2", "n3");
      const config = await become("n1", "n2", "n4");
      const known = await Deno.readTextFile(`${person.home}/.ssh/known_hosts`);
      await lab.must("n2", anew(at % 2 === 0));
      await person.install("n2");
      await site.apply(config);
      await site.mustBeSteady(config, "n1", "n2", "n4");
      assert.equal(await Deno.readTextFile(`${person.home}/.ssh/known_hosts`), known);
    };
    await test.step({ ...needing("--long", at === 0 || long, way.name), fn });
  }
});
