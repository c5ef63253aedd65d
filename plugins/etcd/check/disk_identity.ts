/**
 * Reads from a data directory which member's data it holds, with `od` and without etcd.
 *
 * Every segment of etcd's write-ahead log begins with a record of its checksum and one of the node id and the cluster
 * id (`server/wal`: a frame is a 64-bit length, the record as protobuf, padding to eight bytes; 3.4 to 3.7 alike). It is decoded
 * on the node, because the guards there and the rest of the same check need the ids.
 *
 * @module
 */
import database from "../recovery/database.sh" with { type: "text" };
import text from "./disk_identity.sh" with { type: "text" };
import foreign from "../preflight/foreign_files.sh" with { type: "text" };
import log from "../settings/separate_log.sh" with { type: "text" };

export const diskIdShell: string = `${text}\n${foreign}\n${database}\n${log}`;
