/**
 * Steps around the fence of a leader that cannot wait for an interrupted change of the list, such as a diverged one (S27).
 *
 * The other servers then elect a leader with different lists. Those with the longer list may all vote for the server that the
 * shorter list lacks. Nobody votes for a server outside its own list (`FastLeaderElection.validVoter`), so that election never
 * ends. A server that finds no leader is therefore restarted with the recorded list. It serves nothing, so the restart costs
 * no vote, and the two lists share a quorum (`server_list.ts`).
 *
 * @module
 */
import { type HostNode, type Member, node, run, sh, starts, step, voters } from "quorate";
import { isStatic } from "../options.ts";
import { type Context, through } from "../context.ts";
import { writeList } from "./rolling_restart.ts";
import { needsRecordedList, vacated } from "./server_list.ts";

/** An election that can succeed takes well under a second. */
const ELECTION_SECONDS = 3;

/**
 * The other serving voters that lack the recorded list, if `fenced` is the leader. A vacated id gets no
 * votes, so it blocks no election.
 */
function lateElectors(fenced: Member, { seen, nodes, options }: Context): readonly HostNode[] {
  if (!isStatic(options) || !fenced.leader || vacated(seen, nodes, options) !== undefined) return [];
  const late = voters(seen).filter((member) =>
    member.id !== fenced.id && member.health === "healthy" && needsRecordedList(seen, member)
  );
  return nodes.filter((n) => late.some((m) => m.node === n.name));
}

/** Before the leader `fenced` is fenced, writes the recorded list on the servers that lack it. */
export const prepareElection = (fenced: Member, context: Context) =>
  lateElectors(fenced, context).map((n) => writeList(`elect-list:${n.name}`, n, context));

/** After the leader `fenced` is fenced, restarts the servers that find no leader with their outdated list. */
export const forceElection = (fenced: Member, context: Context) =>
  lateElectors(fenced, context).map((host) =>
    step(
      `elect:${host.name}`,
      run(through(context, sh`zk_anew ${context.service} ${context.options.unit} ${ELECTION_SECONDS}`)),
      {
        title: `restart ZooKeeper on ${host.name} with the recorded list of servers, if it finds no leader`,
        on: node(host),
        effect: starts(host, "itself", { stopsFirst: true }),
        timeoutMs: 120_000,
        idempotent: true,
      },
    )
  );
