/**
 * Plants traps that a service's user could leave for root: programs that record which user runs them, and
 * links to a folder of root.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Managed, THREE } from "./managed.ts";

/** The record is under /dev, because a temporary unit can write only there and to its own folder. */
const RECORD = "/dev/shm/markers";
export const VICTIM = "/var/lib/victim";
export const SECRET = `${VICTIM}/secret`;
const SECRET_TEXT = "only_root_may_read_this=1";

/** A line of shell text that records its user. */
export const mark = (name: string): string => `echo "$(id -u) ${name}" >>${RECORD}`;

/** Shell text that creates a program, which records its user and then runs `real`. */
export const marker = (path: string, real = "/bin/true"): string =>
  `printf '%s\\n' '#!/bin/bash' '${
    mark(path.slice(path.lastIndexOf("/") + 1))
  }' 'exec -a "$0" ${real} "$@"' >${path} && chmod 755 ${path}`;

/** Shell text that creates links with these names. */
export const links = (to: string, ...paths: readonly string[]): string =>
  paths.map((path) => `ln -sfnT ${to} ${path}`).join(" && ");

export class Planted {
  #before: readonly string[] = [];

  private constructor(readonly site: Managed, readonly user: string) {}

  /** `user`: a name, or a number without an account. */
  static async on(site: Managed, user: string): Promise<Planted> {
    const planted = new Planted(site, user);
    await site.lab.each(
      THREE,
      `install -m 666 /dev/null ${RECORD} && mkdir ${VICTIM} && (umask 077 && echo ${SECRET_TEXT} >${SECRET})`,
    );
    planted.#before = await planted.#victim();
    return planted;
  }

  #victim(): Promise<readonly string[]> {
    return this.site.lab.each(THREE, `find ${VICTIM} -printf '%p %U %m %s %T@\\n'`);
  }

  /** Runs shell text as the user. */
  async plant(script: string, hosts: readonly string[] = THREE): Promise<void> {
    const command = `cd / && setpriv --reuid ${this.user} --regid ${this.user} --clear-groups sh -e`;
    await Promise.all(hosts.map((host) => this.site.lab.must(host, command, { stdin: script })));
  }

  /** Forgets what has run so far. */
  async clear(): Promise<void> {
    await this.site.lab.each(THREE, `: >${RECORD}`);
  }

  /**
   * Asserts that the markers in `ran` have run since the last call, and that none has run as root except
   * those in `ofUnit`. Root's folder must be unchanged, and its secret must be in no file that the user can
   * read.
   */
  async mustBeHarmless(ran: readonly string[], ofUnit: readonly string[] = []): Promise<void> {
    const { lab } = this.site;
    const lines = new Set((await lab.each(THREE, `cat ${RECORD} && : >${RECORD}`)).join("\n").split("\n"));
    const asRoot = [...lines].filter((line) => line.startsWith("0 ")).map((line) => line.slice(2));
    assert.deepEqual(asRoot.filter((name) => !ofUnit.includes(name)), [], "these ran as root");
    const others = [...lines].filter((line) => !line.startsWith("0 ")).map((line) => line.split(" ")[1]);
    assert.deepEqual(ran.filter((name) => !others.includes(name)), [], "these never ran as another user");
    assert.deepEqual(await this.#victim(), this.#before, "root's files have changed");
    const copies = await lab.each(
      THREE,
      `find /etc /run/quorate* /var/lib/quorate ${
        this.site.data.replace(/\/[^/]*$/, "")
      } -type f -size -64k -user ${this.user} -exec grep -l ${SECRET_TEXT} {} + 2>/dev/null; true`,
    );
    assert.deepEqual(copies, ["", "", ""], "the user has root's secret");
  }
}
