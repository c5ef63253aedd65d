/**
 * S19: the only usable disk may be that of a member which has been down since before the last backup. A higher revision does not
 * prove that: a rebuilt cluster often has its former id, and counts its revisions from the start. So only an operator can prefer the
 * snapshot, and Quorate neither refuses the disk nor ranks it lower.
 *
 * @module
 */

export {
  mayBeBehind,
  type NewestSnapshot,
  withSnapshotCaveats,
} from "../../playbook/survey/newer_snapshot.ts";
