/**
 * Reads from a data directory which member's data it holds, with `od` and without etcd.
 *
 * Every segment of etcd's write-ahead log begins with a record of its checksum and one of the node id and the cluster
 * id (`server/wal`: a frame is a 64-bit length, the record as protobuf, padding to eight bytes; 3.4 to 3.7 alike).
 * `etcd_disk_id DIR [WALDIR]` prints both as etcd does, in hexadecimal without leading zeros, then `pristine` where
 * they are the ids of a package's default, and `unwritten` where its log shows that nobody wrote to it; or `blank` where the log of such ids holds nothing.
 * It returns 1 where there is no data, 2 where it cannot tell, and 3 where the data is too damaged to name its member; the reason
 * is on standard error.
 *
 * `etcd_disk_members DIR` prints the member list in the database, one JSON object a line.
 *
 * @module
 */
import database from "../recovery/database.sh" with { type: "text" };
import text from "./disk_identity.sh" with { type: "text" };
import foreign from "../preflight/foreign_files.sh" with { type: "text" };

export const diskIdShell: string = `${text}\n${foreign}\n${database}`;
