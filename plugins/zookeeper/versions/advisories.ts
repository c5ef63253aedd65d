/**
 * The known bugs of ZooKeeper's versions. docs/advisories.md is generated from this list. The releases with
 * each fix come from ZooKeeper's repository.
 *
 * @module
 */
import { KnownFaults } from "quorate";

const issue = (number: number): string => `https://issues.apache.org/jira/browse/ZOOKEEPER-${number}`;
const cve = (id: string): string => `https://zookeeper.apache.org/security#cve-${id}`;

export const zookeeperFaults = new KnownFaults("ZooKeeper", [
  {
    code: "gapInLog",
    affected: [["3.9.3", "3.9.4"]],
    what: "may lose acknowledged writes when a server that had lagged behind becomes the leader",
    source: issue(4925),
    how: "reported",
  },
  {
    code: "lostWhileJoining",
    affected: [["3.8.0", "3.8.5"], ["3.9.0", "3.9.2"]],
    what: "may lose writes on a server that catches up with the leader",
    source: issue(4785),
    how: "reported",
  },
  {
    code: "uncommittedKept",
    affected: [["3.5.0", "3.5.10"], ["3.6.0", "3.6.3"]],
    what: "may leave servers with different data after a server has caught up with the leader",
    source: issue(3911),
    how: "reported",
  },
  {
    code: "strangersJoin",
    affected: [["3.5.0", "3.7.2"], ["3.8.0", "3.8.3"], ["3.9.0", "3.9.1"]],
    what: "lets unauthenticated servers into an ensemble whose servers log in with SASL (CVE-2023-44981)",
    source: cve("2023-44981"),
    how: "reported",
  },
  {
    code: "watchShowsMore",
    affected: [["3.6.0", "3.8.4"], ["3.9.0", "3.9.2"]],
    what: "reveals znode names through watches to clients that lack read permission (CVE-2024-23944)",
    source: cve("2024-23944"),
    how: "listed",
  },
  {
    code: "reverseDns",
    affected: [["3.8.0", "3.8.6"], ["3.9.0", "3.9.5"]],
    what: "accepts a certificate based on a reverse DNS name (CVE-2026-24281)",
    source: cve("2026-24281"),
    how: "listed",
  },
  {
    code: "adminByHeader",
    affected: [["3.9.0", "3.9.3"]],
    what: "lets clients of its admin server spoof their IP address (CVE-2024-51504)",
    source: cve("2024-51504"),
    how: "listed",
  },
  {
    code: "adminRestores",
    affected: [["3.9.0", "3.9.4"]],
    what: "lets users of its admin server restore a snapshot without permission (CVE-2025-58457)",
    source: cve("2025-58457"),
    how: "listed",
  },
], { "3.5": "2022-06-01", "3.6": "2022-12-30", "3.7": "2024-02-02" });
