/** Installs a service by hand on the hosts of a lab, and reports the state of its members. */
import { type Lab, until } from "../../hosts/mod.ts";
import type { Settings } from "./draw.ts";
import type { Installation } from "./services.ts";

/**
 * How long listening members get to elect a leader. If the election takes longer, the test accepts both
 * answers.
 */
const ELECTION_MS = 6_000;

/** Three hosts on which the first start of the service can be repeated. */
export class Site {
  constructor(readonly lab: Lab, readonly service: Installation) {}

  /**
   * Runs a script on each host. The script can use `$name`, `$id`, `$address`, `$unit`, `$file` and `$home`.
   */
  onEach(script: (index: number) => string): Promise<readonly string[]> {
    const { unit, file, home } = this.service;
    return Promise.all(this.lab.hosts.map(({ name, address }, index) => {
      const variables = `name=${name}; id=${
        index + 1
      } address=${address} unit=${unit} file=${file} home=${home}`;
      return this.lab.must(name, `${variables}\n${script(index)}`, { timeoutMs: 180_000 });
    }));
  }

  #write(settings: Settings = {}): string {
    const { file, header = "" } = this.service;
    const lines = Object.entries(settings).map(([key, value]) => `${key}=${value}`);
    return `mkdir -p $(dirname ${file}); cat >${file} <<'END'\n${[header, ...lines].join("\n")}\nEND`;
  }

  async install(settings: readonly Settings[]): Promise<void> {
    await this.onEach((index) =>
      `set -e; ${this.#write(settings[index])}
      ${this.service.install(this.lab.hosts)}
      cp -a ${this.service.home} /root/unstarted; systemctl enable $unit`
    );
  }

  async firstStart(settings: readonly Settings[]): Promise<void> {
    const { home } = this.service;
    await this.onEach((index) =>
      `systemctl kill -s KILL $unit; systemctl stop $unit; systemctl reset-failed
      rm -rf ${home} /var/log/ceph/*; cp -a /root/unstarted ${home}
      journalctl --rotate --vacuum-time=1us
      ${this.#write(settings[index])}`
    );
    await this.start();
  }

  /** Returns once each member serves, has exited, or has listened for the time of an election. */
  async start(): Promise<void> {
    await this.onEach(() => "systemctl start --no-block $unit; sleep 1");
    let listeningSince = Infinity;
    await until("the members settle", async () => {
      const states = await this.states();
      if (!states.includes("starts")) listeningSince = Math.min(listeningSince, Date.now());
      const isDecided = states.every((state) => state === "serves" || state === "exited");
      return isDecided || Date.now() - listeningSince > ELECTION_MS;
    }, 120_000);
  }

  states(): Promise<readonly string[]> {
    return this.onEach(() =>
      `pid=$(systemctl show -p MainPID --value $unit)
      if [ $pid = 0 ]; then printf exited
      elif { ${this.service.serves}; } >/dev/null 2>&1; then printf serves
      elif [ $(systemctl show -p NRestarts --value $unit) != 0 ]; then printf exited
      elif sleep 1; ss -Hltnp | grep -q "pid=$pid,"; then printf listens
      else printf starts; fi`
    );
  }

  /** What each member has logged, without the lines of systemd. */
  logs(): Promise<readonly string[]> {
    return this.onEach(() =>
      "{ cat /var/log/ceph/ceph-mon*; journalctl -qu $unit | grep -v ' systemd\\['; } | grep -vP '\\sat \\S+\\(' | tail -n 200"
    );
  }
}
