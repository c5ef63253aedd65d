// Sends HAProxy's clients only to etcd members that serve, and that Quorate is not about to stop.
import { local, sh, withHooks } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";

// HAProxy answers with an empty line or with an error.
const ask = (request: string) =>
  sh`reply=$(echo ${request} | socat - /run/haproxy/admin.sock) && echo "$reply" && [ -z "$reply" ]`;

const setState = (server: string, state: string) => ask(`set server etcd/${server} state ${state}`);

// The pause lets open requests finish. A gRPC client keeps its connection until HAProxy closes it.
const drain = (server: string) =>
  sh`${setState(server, "drain")} && sleep 2 && ${ask(`shutdown sessions server etcd/${server}`)}`;

// If HAProxy is down, Quorate reports that and continues.
const optional = { optional: true, timeoutMs: 10_000 };

export default withHooks(etcdPlaybook, {
  beforeStop: ({ name }) => [local("lb-drain", drain(name), optional)],
  afterStart: ({ name }) => [local("lb-ready", setState(name, "ready"), optional)],
  // A learner can pass HAProxy's health check, but rejects the clients' requests.
  beforeJoin: ({ node }) => [local("lb-maint", setState(node.name, "maint"), optional)],
  afterJoin: ({ node }) => [local("lb-ready", setState(node.name, "ready"), optional)],
});
