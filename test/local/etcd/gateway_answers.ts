/** Sample responses of the HTTP gateway, and sample disk contents, of a healthy etcd member. */
import { recorded } from "./host.ts";

export const healthy = await recorded("3.5.30-healthy");

/** The gateway gives every 64-bit number as a string. */
const asStrings = (text: string): string => text.trim().replace(/":(\d+)/g, '":"$1"');
export const status = asStrings(healthy.status?.out ?? "").slice(1, -1).replace(/^.*"Status":(.*)\}$/, "$1");
export const read = asStrings(healthy.get?.out ?? "");
export const members = asStrings(healthy.members?.out ?? "");
export const answer = (json: string, head = `Content-Length: ${json.length}\r\n`): string =>
  `HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n${head}\r\n${json}`;
/** The answers before the read: the status, the alarms, and the status again. */
export const first = answer(status) + answer("{}") + answer(status);
export const all = first + answer(read) + answer(members);

/** A recorded write-ahead log, of member c43a67ce07cdef7a in cluster c8592717c8217af. */
export const log = Uint8Array.fromHex(
  "040000000000008408041000000000001b00000000000085080110051a1508fa" +
    "deb7bee0f9999dc40110afaf88e497cee4c20c0000000000",
);
