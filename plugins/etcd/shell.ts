/**
 * Shell functions of the etcd playbook's own steps. They call those that every node check and step can call
 * (`quorate_…`), and are sent along with them.
 *
 * - `etcd_unit UNIT USER CONTENT` writes a unit where there is only the binary, and its user.
 * - `etcd_stage SERVICE UNIT DIR BINARY` and `etcd_start_new SERVICE UNIT DIR` are `quorate_stage` and `quorate_start_new`
 *   for etcd.
 * - `etcd_takes UNIT FILE KEY=VALUE…` fails where variables in FILE would not reach etcd, or would end it;
 *   `etcd_set_keys UNIT FILE KEY=VALUE…` is `quorate_set_keys FILE KEY=VALUE…` with that check. The settings of a first start
 *   in a cluster that exists reach etcd in any case; `etcd_start_itself UNIT` goes on from that start with the unit alone.
 * - `etcd_rename FILE OLD=NEW…` renames variables in FILE.
 * - `etcd_try UNIT FILE PEERS KEY=VALUE…` sees that etcd would start with these settings and could join PEERS.
 * - `etcd_log_end DIR` says how far a log goes; `etcd_ready_disk UNIT DIR BINARY NODE URL TOKEN` and
 *   `etcd_ready_snapshot UNIT DIR FILE NODE URL TOKEN` make data ready with which a cluster begins again (S19).
 * - `etcd_install UNIT DIR BINARY VERSION ARCHIVE` installs the programs of an archive, `etcd_install_by` those of packages or a
 *   command. Both keep the former programs beside the new ones. `etcd_put_back UNIT BINARY PROGRAM` restarts a member with the
 *   former programs, `etcd_put_back_unless_up` only where it is not up, `etcd_clean SERVICE BINARY` deletes them.
 * - `etcd_check_data NODE DIR MEMBER…` refuses if etcd 3.6 cannot use the data.
 *
 * @module
 */
import { diskIdShell } from "./check/disk_identity.ts";
import once from "./settings/join_wrapper.sh" with { type: "text" };
import told from "./settings/sources.sh" with { type: "text" };
import known from "./preflight/known_obstacles.sh" with { type: "text" };
import trial from "./preflight/preflight.sh" with { type: "text" };
import programs from "./upgrade/install.sh" with { type: "text" };
import again from "./recovery/recovery.sh" with { type: "text" };
import steps from "./steps.sh" with { type: "text" };

export const etcdShell: string =
  `${diskIdShell}\n${told}\n${once}\n${known}\n${trial}\n${steps}\n${again}\n${programs}`;
