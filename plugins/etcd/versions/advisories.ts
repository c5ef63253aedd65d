/**
 * The known bugs of etcd's versions. docs/advisories.md is generated from this list.
 *
 * @module
 */
import { KnownFaults } from "quorate";

const issue = (number: number): string => `https://github.com/etcd-io/etcd/issues/${number}`;
const changelog = (minor: string): string =>
  `https://github.com/etcd-io/etcd/blob/main/CHANGELOG/CHANGELOG-${minor}.md`;

export const etcdFaults = new KnownFaults("etcd", [
  {
    code: "appliedWritesLost",
    affected: [["3.5.0", "3.5.3"]],
    what: "may lose writes on one member when it crashes, and members that join may copy the incomplete data",
    source: "https://github.com/etcd-io/etcd/blob/main/Documentation/postmortems/v3.5-data-inconsistency.md",
    how: "refused",
  },
  {
    code: "noLearners",
    affected: [["3.0.0", "3.4.0"]],
    what: "lets a new member vote before it holds any data",
    source: "https://etcd.io/docs/v3.4/learning/design-learner/",
    how: "refused",
  },
  {
    code: "removedLearnerPanic",
    affected: [["3.6.0", "3.6.4"]],
    what: "fails to restart after the removal of a member that joined as a learner",
    source: issue(20340),
    how: "refused",
  },
  {
    code: "defragmentedSnapshot",
    affected: [["3.4.0", "3.4.38"], ["3.5.0", "3.5.23"], ["3.6.0", "3.6.5"]],
    what: "may corrupt the data of a member that gets a snapshot during a defragmentation",
    source: changelog("3.5"),
    how: "reported",
  },
  {
    code: "partOfTransaction",
    affected: [["3.5.0", "3.5.17"]],
    what: "may apply only a part of a write transaction",
    source: changelog("3.5"),
    how: "reported",
  },
  {
    code: "loneVoterLosesWrite",
    affected: [["3.4.0", "3.4.21"], ["3.5.0", "3.5.5"]],
    what: "may lose an acknowledged write in a cluster with a single voter",
    source: changelog("3.5"),
    how: "reported",
  },
  {
    code: "differentUsers",
    affected: [["3.4.0", "3.4.22"], ["3.5.0", "3.5.6"]],
    what: "may leave members with different data after a snapshot, if authentication is on",
    source: changelog("3.5"),
    how: "reported",
  },
  {
    code: "revisionsDiffer",
    affected: [["3.5.0", "3.5.6"]],
    what: "may leave members with different revisions after a crash during a defragmentation",
    source: changelog("3.5"),
    how: "reported",
  },
  {
    code: "promotionsForgotten",
    affected: [["3.5.1", "3.5.24"]],
    what:
      "does not record learner promotions in its v3 store: after an upgrade to 3.6, a voter may be a learner again",
    source: issue(20793),
    how: "reported",
  },
  {
    code: "removedMembersReturn",
    affected: [["3.5.0", "3.5.26"]],
    what: "keeps removed members in its v3 store: those members reappear after an upgrade to 3.6",
    source: "https://etcd.io/blog/2025/zombie_members_upgrade/",
    how: "reported",
  },
  {
    code: "staleReads",
    affected: [["3.4.0", "3.4.42"], ["3.5.0", "3.5.28"], ["3.6.0", "3.6.9"]],
    what:
      "may answer reads with stale data after a pause or a change of leader (CVE-2026-33413, CVE-2026-33343)",
    source: changelog("3.5"),
    how: "reported",
  },
  {
    code: "oldEntries",
    affected: [["3.7.0", "3.7.4"]],
    what: "may fail to start if the cluster was upgraded from 3.5 within its last 10,000 writes",
    source: changelog("3.7"),
    how: "reported",
  },
  {
    code: "foreignMessages",
    affected: [["3.4.0", "3.4.32"], ["3.5.0", "3.5.14"]],
    what:
      "may exit with «tocommit is out of range» when a wiped member rejoins at its old address; starting the member again helps",
    source: issue(17081),
    how: "listed",
  },
  {
    code: "promotesUnstarted",
    affected: [["3.4.0", "3.4.24"], ["3.5.0", "3.5.7"]],
    what: "may promote a learner that never started; Quorate checks the learner first",
    source: changelog("3.5"),
    how: "listed",
  },
  {
    code: "defragmentationNotSynced",
    affected: [["3.4.0", "3.5.0"], ["3.5.0", "3.5.37"], ["3.6.0", "3.6.18"], ["3.7.0", "3.7.5"]],
    what:
      "may lose writes if its host crashes after a defragmentation; Quorate syncs the directory after its own",
    source: "https://github.com/etcd-io/etcd/blob/v3.7.5/server/storage/backend/backend.go",
    how: "listed",
  },
  {
    code: "addNeedsAll",
    affected: [["3.5.0", "3.5.30"], ["3.6.0", "3.6.11"]],
    what: "refuses to add a member while any voter is down (CVE-2026-44283)",
    source: changelog("3.5"),
    how: "listed",
  },
  {
    code: "updateMakesVoter",
    affected: [["3.4.0", "3.5.0"], ["3.5.0", "3.5.31"], ["3.6.0", "3.6.12"]],
    what:
      "forgets that a member is a learner when its peer URLs are updated; Quorate waits until there is no learner",
    source: issue(21694),
    how: "listed",
  },
  {
    code: "revokedCertificates",
    affected: [["3.5.0", "3.5.32"], ["3.6.0", "3.6.13"]],
    what: "accepts revoked certificates if `listen-client-http-urls` is set",
    source: changelog("3.5"),
    how: "listed",
  },
  {
    code: "watchShowsMore",
    affected: [["3.5.0", "3.5.33"], ["3.6.0", "3.6.14"], ["3.7.0", "3.7.1"]],
    what:
      "lets users watch keys without read permission; also, unfinished TLS handshakes can exhaust etcd's resources",
    source: changelog("3.5"),
    how: "listed",
  },
  {
    code: "storageVersionEmpty",
    affected: [["3.6.0", "3.6.5"]],
    what: "may never become ready for a downgrade",
    source: issue(20496),
    how: "listed",
  },
  {
    code: "downgradeBySnapshot",
    affected: [["3.7.0", "3.7.2"]],
    what: "may allow a downgrade to a version that cannot read the write-ahead log",
    source: issue(22201),
    how: "listed",
  },
], { "3.4": "2026-06-01" });
