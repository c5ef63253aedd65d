/**
 * The first start of a joining member.
 *
 * etcd serves only after it has applied its own request to publish its name and URLs (`publish` in 3.4 and 3.5, `publishV3` in 3.6
 * and 3.7). It sends that request as soon as it knows the leader. The leader cuts the snapshot for the new member at its own applied
 * index, so the snapshot may already contain the request. The member then never applies it, and sends it again only after
 * `ReqTimeout`: 5 s plus two election timeouts. After a restart, the request follows the snapshot.
 *
 * A member is restarted only while its unit has never been up, and only if a voter confirms right before that it is a learner.
 * Where the supervisor does not hear when etcd is ready (`Type=simple`, static pods), the start is over at once, and nothing
 * is restarted.
 *
 * @module
 */
import { type ChangeOf, type HostNode, type JoinCase, run, sh, startExisting, starts } from "quorate";
import { type Context, layout } from "./context.ts";
import { endpoints } from "./etcdctl.ts";
import { clientText } from "./tasks/client.ts";

export function startLearner(node: HostNode, context: Context, change: ChangeOf<JoinCase>) {
  const { unit, dataDir, manifest } = context.options;
  const plain = startExisting(node, layout(context));
  // An operator may have added the node as a voter. A wiped voter is removed first.
  const votes = change.case !== "repairWiped" &&
    context.seen.members.some((m) => m.node === node.name && m.role === "voter");
  const [voter] = endpoints(context);
  if (votes || manifest !== undefined || voter === undefined) return plain;
  const client = clientText(context.options, voter);
  return {
    ...plain,
    effect: starts(node, "existing", { listens: true }),
    action: run(sh`etcd_start_learner ${unit} ${dataDir} ${client}`),
  };
}
