/**
 * A complete custom plugin for metad, the small metadata service in this folder. It does no I/O: it supplies shell text that
 * runs on a node, parses the answers, and has a playbook.
 *
 * @module
 */
import { definePlugin, type Late, nextLeader, quote } from "quorate";
import { type Metad, spec, urlOf } from "./options.ts";
import { metadPlaybook } from "./playbook.ts";
import { readMetad, readPeers } from "./read.ts";

/**
 * Prints the ids of the data in a directory, without running metad. A first start writes the file `identity` last, so a
 * directory without that file has no member's data.
 */
const SHELL = `metad_disk_id() {
	[ -e "$1" ] || return 1
	[ -d "$1" ] && ls -A -- "$1" >/dev/null || return 2
	[ ! -e "$1/identity" ] || { cat -- "$1/identity" || return 2; return 0; }
	for entry in "$1"/* "$1"/.[!.]*; do
		[ -e "$entry" ] || continue
		case \${entry#"$1"/} in
		lost+found | .quorate-* | state.json | *.new) ;;
		*) echo "$1 holds what is not metad's: \${entry##*/}" >&2; return 2 ;;
		esac
	done
	return 1
}
`;

/** A follower learns of a commit with the next heartbeat, so it counts as in sync up to this many entries behind. */
const IN_SYNC_ENTRIES = 5n;

export default definePlugin({
  name: "metad",
  options: spec,
  playbook: metadPlaybook,
  describe: ({ options, nodes }) => {
    const metad: Metad = { options, nodes };
    const { unit, dataDir, envFile } = options;
    return {
      facts: metad,
      unit,
      dataDir,
      // On an empty disk, metad would get its former id from the leader, and vote although it has lost acknowledged writes.
      dataFiles: { data: "identity" },
      process: "metad",
      programs: ["metad"],
      shell: SHELL,

      check: (node) => {
        const ctl = `metad ctl ${quote(urlOf(node, metad))}`;
        return `ask env 0 grep -s '^METAD_' -- ${quote(envFile)}
ask disk 0 metad_disk_id "$dir"
[ -z "$pid" ] || { ask status 3 ${ctl} status; ask members 3 ${ctl} members; }`;
      },
      read: readMetad,

      askPeers: (members) =>
        members.filter((m) => m.clientUrls.length > 0).map((m) =>
          `ask ${quote(`peer.${m.id}`)} 4 metad ctl ${quote(m.clientUrls.join(","))} members &`
        ).concat("wait").join("\n"),
      readPeers,

      claims: (member, node) => member.peerUrls.includes(urlOf(node, metad)),

      caughtUp: (learner, leader) => {
        if (learner.index === undefined || leader.index === undefined) return "unknown";
        const near = leader.index - learner.index <= IN_SYNC_ENTRIES;
        return learner.local === "yes" && learner.term === leader.term && near ? "yes" : "no";
      },

      derived: (key, seen, desired) =>
        key === "heir" && seen.state === "held" ? nextLeader(seen, desired)?.id : undefined,

      lateShell: (late: Late, seen) => {
        const list = `metad ctl ${seen.members.flatMap((m) => m.clientUrls).join(",") || "URL"} members`;
        const host = late.late === "memberId" && "node" in late.of ? late.of.node : undefined;
        const node = nodes.find((n) => n.name === host);
        if (node !== undefined) {
          return `${list} | tr '{' '\\n' | sed -n 's|"id": "\\([0-9a-f]*\\)".*"${
            urlOf(node, metad)
          }".*|\\1|p'`;
        }
        return late.late === "derived" && late.key === "clusterId"
          ? `${list} | sed -n 's/.*"cluster": "\\([0-9a-f]*\\)".*/\\1/p'`
          : undefined;
      },
    };
  },
});
