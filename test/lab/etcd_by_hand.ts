/**
 * Builds etcd clusters by hand with given settings, and adopts them with `init --from`.
 *
 * @module
 */
import { parse } from "yaml";
import { THREE } from "./etcd_field_kit.ts";
import { DATA, type Site } from "./kit.ts";
import { mustExit, runTool } from "./managed.ts";

export const ENV_FILE = "/etc/default/etcd";

/** Settings by the names of their variables. */
export type Variables = Readonly<Record<string, string>>;

/** The usual settings of a host in a cluster of `members`. */
export function usualSettings(site: Site, host: string, members: readonly string[] = THREE): Variables {
  const peer = (name: string): string => `http://${site.address(name)}:2380`;
  return {
    ETCD_NAME: host,
    ETCD_DATA_DIR: DATA,
    ETCD_LISTEN_PEER_URLS: peer(host),
    ETCD_INITIAL_ADVERTISE_PEER_URLS: peer(host),
    ETCD_LISTEN_CLIENT_URLS: "http://0.0.0.0:2379",
    ETCD_ADVERTISE_CLIENT_URLS: site.url(host),
    ETCD_INITIAL_CLUSTER: members.map((name) => `${name}=${peer(name)}`).join(","),
    ETCD_BCRYPT_COST: "4",
  };
}

export async function writeVariables(site: Site, host: string, settings: Variables): Promise<void> {
  const stdin = Object.entries(settings).map(([key, value]) => `${key}=${value}\n`).join("");
  await site.lab.must(host, `cat >${ENV_FILE}`, { stdin });
}

/** Gives a host a unit that passes these settings as flags, and reads `ENV_FILE`. */
export async function writeFlags(site: Site, host: string, settings: Variables): Promise<void> {
  const flags = Object.entries(settings).map(([key, value]) =>
    `--${key.slice("ETCD_".length).toLowerCase().replaceAll("_", "-")}=${value}`
  );
  const stdin = `[Service]\nType=notify\nUser=etcd\nEnvironmentFile=-${ENV_FILE}\n` +
    `ExecStart=/usr/bin/etcd ${flags.join(" ")}\n[Install]\nWantedBy=multi-user.target\n`;
  await site.lab.must(host, "cat >/etc/systemd/system/etcd.service && systemctl daemon-reload", { stdin });
}

/** Starts the members, and writes the key `witness`. */
export async function startMembers(site: Site, members: readonly string[] = THREE): Promise<void> {
  await Promise.all(members.map((host) => site.lab.must(host, "systemctl enable -q --now etcd")));
  await site.serving("n1");
  await site.put("n1", "witness", "kept");
}

/** Runs `init --from`. Each later config of the site is an edit of what it has written. */
export async function adopt(site: Site, ...flags: readonly string[]): Promise<void> {
  const { dir } = site.lab;
  const home = await Deno.makeTempDir({ dir });
  await Deno.mkdir(`${home}/.ssh`);
  for (const file of ["id_ed25519", "known_hosts"]) {
    await Deno.copyFile(`${dir}/${file}`, `${home}/.ssh/${file}`);
  }
  const path = `${home}/quorate.yaml`;
  const init = ["init", path, "--from", site.address("n1"), "--state", `${home}/state`, ...flags];
  mustExit(await runTool(site.lab, init, home), 0, "init");
  const { services } = parse(await Deno.readTextFile(path));
  site.adopted = { nodes: {}, service: Object.values<object>(services)[0] ?? {} };
}

export const wipe = (site: Site, host: string): Promise<string> =>
  site.lab.must(host, `systemctl stop etcd && rm -r ${DATA}/member`);

/** The flags and variables of the running member, one on each line. */
export const givenTo = (site: Site, host: string): Promise<string> =>
  site.lab.must(host, `pid=$(pgrep -x etcd) && cat /proc/$pid/environ /proc/$pid/cmdline | tr '\\0' '\\n'`);
