/**
 * The table of faults that break only Quorate's view of a host. The members and the writing client do not notice them.
 *
 * @module
 */
export interface ViewFault {
  /** Scripts for the host. In both, `$tool` is the path of the service's command-line client. */
  readonly inject: string;
  readonly remove: string;
  readonly needsTool?: true;
}

/** The command-line clients by service. Quorate queries the other services without such a client. */
export const tools: Readonly<Record<string, string>> = { "etcd": "etcdctl", "ceph-mon": "ceph" };

const KEYS = "/root/.ssh/authorized_keys";

const login = (prefix: string): ViewFault => ({
  inject: `sed -i.sighted 's/^/${prefix} /' ${KEYS}`,
  remove: `mv ${KEYS}.sighted ${KEYS}`,
});

/** Quorate queries each member from the member's own host. Clients and peers connect from other hosts. */
function localConnections(target: string): ViewFault {
  const rule = `INPUT -i lo -p tcp --syn -j ${target}`;
  return { inject: `iptables -w -I ${rule}`, remove: `iptables -w -D ${rule}` };
}

const tool = (script: string): ViewFault => ({
  needsTool: true,
  inject:
    `printf '#!/bin/sh\\n%s\\n' '${script}' >/root/tool; chmod 755 /root/tool; mount --bind /root/tool "$tool"`,
  remove: 'umount --lazy "$tool"; rm /root/tool',
});

/**
 * The faults by name. The first word of a name is the thing that fails, and a scenario has at most one fault
 * for each such word.
 */
export const viewFaults: Readonly<Record<string, ViewFault>> = {
  "login-refused": login("#"),
  "login-garbled": login('command="echo Welcome"'),
  "port-refused": localConnections("REJECT --reject-with tcp-reset"),
  "port-late": localConnections("DROP"),
  "tool-missing": tool('echo "$0: not found" >&2; exit 127'),
  "tool-late": tool("exec sleep 60"),
  "tool-garbled": tool('echo "{garbled"'),
};
