/**
 * A playbook to start from. It adds one step to those of etcd: when a node has become a member, the management node logs it.
 *
 * To use this file, write `playbook: ./playbook.ts` under the service in the config.
 */
import { local, sh, withHooks } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";

export default withHooks(etcdPlaybook, {
  // After an interrupted run the step may be repeated, and a second line in the log does no harm.
  afterJoin: ({ node }) => [local("log", sh`logger -t quorate ${`${node.name} has joined`}`)],
});
