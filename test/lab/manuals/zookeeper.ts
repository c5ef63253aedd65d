/**
 * ZooKeeper from Debian's package, set up as in the Administrator's Guide, or in the guide to dynamic reconfiguration. The
 * servers allow only the default four-letter words.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { labUp, SMALL_JVM, zkServe, type ZooKeeperVersion } from "../../hosts/mod.ts";
import { Ensemble } from "../zookeeper_kit.ts";
import { DOMAIN, Manual, numberOf, textOf } from "./manual.ts";

const DATA = "/var/lib/zookeeper";
const CONF = "/etc/zookeeper/conf";
const DYNAMIC_FILE = `${CONF}/zoo.cfg.dynamic`;
/** Only a super user can change the members of a dynamic ensemble. Quorate needs its password in this file. */
const AUTH = "/etc/zookeeper/super";

export class ZooKeeperManual extends Manual<Ensemble> {
  readonly #isDynamic = this.site.membership === "dynamic";
  readonly #superUser = `super:${crypto.randomUUID()}`;
  protected override readonly initArguments = this.#isDynamic ? ["--option", `auth=${AUTH}`] : [];

  static async up(
    name: string,
    hosts: number,
    membership: Ensemble["membership"],
    zookeeper: ZooKeeperVersion,
  ): Promise<ZooKeeperManual> {
    const lab = await labUp({ name, hosts, zookeeper, domain: DOMAIN });
    const layout = { data: DATA, zooCfg: `${CONF}/zoo.cfg`, address: (host: string) => lab.dnsName(host) };
    return new ZooKeeperManual(new Ensemble(lab, membership, {}, layout));
  }

  /** A fresh host has the package's zoo.cfg and no unit, but lacks the package's files under /var. */
  async install(host: string): Promise<void> {
    const { lab } = this;
    await lab.must(
      host,
      `ln -s ${CONF}/myid ${DATA}/myid && install -d -o zookeeper -g zookeeper /var/log/zookeeper`,
    );
    if (this.#isDynamic) await lab.must(host, `umask 077; echo 'digest ${this.#superUser}' >${AUTH}`);
  }

  protected async build(members: readonly string[]): Promise<void> {
    const { lab } = this;
    await Promise.all(members.map(async (host) => {
      await this.install(host);
      await lab.must(
        host,
        `sed -i 's,^dataDir=.*,dataDir=${DATA},' ${CONF}/zoo.cfg && echo ${numberOf(host)} >${DATA}/myid`,
      );
      await (this.#isDynamic ? this.#listDynamically(host, members) : this.#listStatically(host, members));
      await lab.must(
        host,
        "cat >/etc/systemd/system/zookeeper.service; systemctl enable -q --now zookeeper",
        {
          stdin: this.#unit(),
        },
      );
    }));
    await zkServe(lab, ...members);
  }

  #server(host: string): string {
    return `server.${numberOf(host)}=${this.lab.dnsName(host)}:2888:3888`;
  }

  async #listStatically(host: string, members: readonly string[]): Promise<void> {
    const servers = members.map((member) => this.#server(member));
    await this.lab.must(host, `cat >>${CONF}/zoo.cfg`, { stdin: textOf(["", ...servers]) });
  }

  /** The client port moves into the list. The server rewrites both files. */
  async #listDynamically(host: string, members: readonly string[]): Promise<void> {
    const settings = [
      "",
      "reconfigEnabled=true",
      "standaloneEnabled=false",
      `dynamicConfigFile=${DYNAMIC_FILE}`,
    ];
    await this.lab.must(host, `sed -i /^clientPort=/d ${CONF}/zoo.cfg && cat >>${CONF}/zoo.cfg`, {
      stdin: textOf(settings),
    });
    await this.lab.must(host, `cat >${DYNAMIC_FILE} && chown zookeeper ${CONF}/ ${CONF}/zoo.cfg*`, {
      stdin: textOf(members.map((member) => `${this.#server(member)}:participant;2181`)),
    });
  }

  #unit(): string {
    const digest = createHash("sha1").update(this.#superUser).digest("base64");
    const superUser = `-Dzookeeper.DigestAuthenticationProvider.superDigest=super:${digest}`;
    const flags = ["-Xmx128m", SMALL_JVM, ...this.#isDynamic ? [superUser] : []];
    return textOf([
      "[Unit]",
      "Description=Apache ZooKeeper",
      "After=network.target",
      "[Service]",
      "User=zookeeper",
      `Environment="SERVER_JVMFLAGS=${flags.join(" ")}"`,
      "ExecStart=/usr/share/zookeeper/bin/zkServer.sh start-foreground",
      "Restart=on-failure",
      "[Install]",
      "WantedBy=multi-user.target",
    ]);
  }
}
