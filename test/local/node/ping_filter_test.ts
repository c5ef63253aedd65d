/** The real packet test, with stand-ins for the probes that would use the network. */
import assert from "node:assert/strict";
import { testWritePaths } from "../../../src/engine/probes/write_paths.ts";
import { here } from "../../../src/manager/local_exec.ts";
import type { Fleet } from "../../../src/model/io/fleet.ts";
import type { Path } from "../../../src/model/network/network.ts";
import { fakeService } from "../../unit/fake_service.ts";

const paths: readonly Path[] = [
  { from: "n1", to: "n2", address: "n2", port: 2380, use: "peer" },
  { from: "n2", to: "n1", address: "n1", port: 2380, use: "peer" },
];
const networks = [
  { name: "only ping loses large packets", udp: "false", tcp: "echo ok", lossy: 0, unproven: 0 },
  { name: "ping and TCP lose them", udp: "false", tcp: "echo lost", lossy: 2, unproven: 0 },
  { name: "ping loses them, and TCP has no result", udp: "false", tcp: "false", lossy: 0, unproven: 1 },
  { name: "UDP loses them", udp: "echo lost", tcp: "echo ok", lossy: 2, unproven: 0 },
];

for (const { name, udp, tcp, lossy, unproven } of networks) {
  Deno.test(`testWritePaths() finds ${lossy} lossy paths if ${name}`, async () => {
    const probes = {
      quorate_route: "quorate_ip=127.0.0.1 quorate_mtu=1500; echo mtu 1500",
      quorate_tcp_packet_bytes: ":",
      quorate_udp_probe: udp,
      quorate_ping_probe: "echo lost",
      quorate_tcp_probe: tcp,
    };
    const withStandIns = (script: string): string =>
      Object.entries(probes).reduce(
        (text, [probe, body]) => text.replaceAll(`${probe}() {`, `$& ${body}; return`),
        script,
      );
    const unused = (): Promise<never> => Promise.reject(new Error("not used"));
    const run: Fleet["run"] = (_node, script) => here(withStandIns(script), { timeoutMs: 120_000 });
    const fleet = { run, lock: unused, fetch: unused, close: unused };
    const found = await testWritePaths(fleet, fakeService, { paths, toProve: paths.slice(0, 1) });
    assert.deepEqual([found.lossy.length, found.unproven.length], [lossy, unproven]);
  });
}
