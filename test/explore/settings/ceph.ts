/**
 * How people give Ceph's monitors their settings: in ceph.conf, as arguments, in the config database, or in the monitor map.
 *
 * @module
 */
import { cephMonSettings } from "../../../plugins/ceph-mon/settings/table.ts";
import { ceph as runCeph, nameOn } from "../../hosts/ceph/witness.ts";
import type { Cluster } from "../types.ts";
import { candidates } from "./candidates/ceph.ts";
import * as files from "./host_files.ts";
import type { Subject, Way } from "./types.ts";

const CONF = "/etc/ceph/ceph.conf";
/** The number of the default election strategy in the monitor map. */
const CLASSIC = 1;

/** Runs commands of `ceph` in turn, and returns the output of the last. Each may wait for an election. */
async function commands({ lab }: Cluster, host: string, lines: readonly string[]): Promise<string> {
  let output = "";
  for (const line of lines) {
    const { code, stdout, stderr } = await runCeph(lab, host, line, 55);
    if (code !== 0) throw new Error(`ceph ${line} on ${host}: exit ${code}: ${stderr}`);
    output = stdout;
  }
  return output;
}

/** The commands that set a field of the monitor map. The value of a monitor's field is `MONITOR:VALUE,…`. */
function mapCommands(field: string, value: string): readonly string[] {
  const forEach = (command: string) =>
    value.split(",").map((one) => `mon ${command} ${one.replace(":", " ")}`);
  switch (field) {
    case "monmap.election_strategy":
      return forEach("set election_strategy");
    case "monmap.disallowed_leaders":
      return forEach("add disallowed_leader");
    case "monmap.weight":
      return forEach("set-weight");
    case "monmap.crush_location":
      return forEach("set_location");
    case "monmap.stretch_mode":
      return [
        ...["a", "b"].map((site) => `osd crush add-bucket ${site} datacenter root=default`),
        "osd crush rule create-replicated sites default datacenter",
      ];
    case "monmap.tiebreaker_mon":
      return [`mon enable_stretch_mode ${value} sites datacenter`];
    default:
      throw new RangeError(`No command sets ${field}`);
  }
}

const WAYS: Readonly<Record<string, Way>> = {
  file: { ...files.editing(CONF, (values) => files.withLines(values, " = ")), isAfterStart: true },
  variable: files.editing(
    "/etc/default/ceph",
    (values) =>
      files.withWords("CEPH_ARGS", Object.entries(values).map(([name, value]) => `--${name}=${value}`)),
  ),
  database: {
    isStored: true,
    give: (cluster, host, values) =>
      commands(
        cluster,
        host,
        Object.entries(values).map(([name, value]) => `config set mon ${name} ${value}`),
      ),
  },
  monmap: {
    isStored: true,
    isOnlyByName: true,
    give: (cluster, host, values) =>
      commands(cluster, host, Object.entries(values).flatMap(([field, value]) => mapCommands(field, value))),
  },
};

export const ceph: Subject = {
  dimensions: { security: ["cephx", "cephx", "cephx", "none"] },
  candidates,
  table: cephMonSettings,
  ways: () => WAYS,
  byRowName: (values) =>
    files.withKeys(values, (name) => name.replace(/^monmap\.(?=weight|crush_location)/, "monmap.mons.")),
  comparable: (value) => value.replace(/(\.\d*?)0+$/, "$1").replace(/\.$/, ""),

  async running({ lab }, host) {
    const { diff } = JSON.parse(
      await lab.must(host, `ceph -c /dev/null daemon mon.${nameOn(host)} config diff`),
    );
    return Object.fromEntries(Object.keys(diff).map((name) => [name, `${diff[name].final}`]));
  },

  strip: ({ security }) => security === "cephx" ? `rm ${CONF}` : undefined,

  /** The lowest rank wins an election, so the other monitors are disallowed meanwhile. */
  async elect({ cluster, notes }, host, whileLeading) {
    const map = JSON.parse(await commands(cluster, host, ["mon dump -f json"]));
    const own = await cluster.lab.must(host, `echo ${nameOn(host)}`);
    // Ceph 16 prints this key with a colon and a space at its end.
    const disallowed: readonly string[] = (map.disallowed_leaders ?? map["disallowed_leaders: "]).split(",");
    if (disallowed.includes(own)) return void notes.add(`${host} may not lead`);
    const rivals: readonly string[] = map.mons.map(({ name }: { name: string }) => name)
      .filter((name: string) => name !== own && !disallowed.includes(name));
    const isClassic = map.election_strategy === CLASSIC;
    const strategy = (name: string) => isClassic ? [`mon set election_strategy ${name}`] : [];
    const forRivals = (verb: string) => rivals.map((name) => `mon ${verb} disallowed_leader ${name}`);
    await commands(cluster, host, [...strategy("disallow"), ...forRivals("add")]);
    await whileLeading();
    await commands(cluster, host, [...forRivals("rm"), ...strategy("classic")]);
  },
};
