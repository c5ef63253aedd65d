// Takes each member out of HAProxy before Quorate stops it, and puts it back when it is healthy again.
import { management, nothing, run, sh, step, withHooks } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";

// HAProxy answers with an empty line or with an error. The pause lets open requests finish.
function setState(server: string, state: "drain" | "ready") {
  const request = sh`echo set server etcd/${server} state ${state} | socat - /run/haproxy/admin.sock`;
  const pause = state === "drain" ? 2 : 0;
  const command = sh`reply=$(${request}) && echo "$reply" && [ -z "$reply" ] && sleep ${pause}`;
  return step(`lb-${state}`, run(command), {
    on: management,
    effect: nothing,
    idempotent: true,
    optional: true, // If HAProxy is down, Quorate reports that and continues.
    timeoutMs: 10_000,
  });
}

export default withHooks(etcdPlaybook, {
  beforeStop: ({ name }) => [setState(name, "drain")],
  afterStart: ({ name }) => [setState(name, "ready")],
  afterJoin: ({ node }) => [setState(node.name, "ready")],
});
