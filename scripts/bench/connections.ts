/**
 * What `status` costs while the host of one etcd member has 50,000 connections on the client port, all from another node.
 *
 * A container may limit a process to 20,000 files. So etcd gets a third of the connections, and two other processes accept the rest
 * on the same port. The check reads the kernel's table, in which they look the same.
 *
 * @module
 */
import assert from "node:assert/strict";
import { placeOf } from "../../test/hosts/place.ts";
import { must, until } from "../../test/hosts/process.ts";
import type { StatusDocument } from "../../src/features/status/json_and_exit_code.ts";
import { Site } from "../../test/lab/kit.ts";
import { THREE } from "../../test/lab/managed.ts";
import { cost } from "./client.ts";
import { shipped } from "./manager.ts";
import type { Row } from "./rows.ts";

const CONNECTIONS = 50_000;
const MEMBER = "n1";
const CLIENT = "n4";
const EXTRA_HOST_NUMBERS = [201, 202];

/** Perl, with the argument ADDRESS. */
const LISTENER = `$server = IO::Socket::INET->new(LocalAddr => "$ARGV[0]:2379", Listen => 4096) or die $!;
  push @held, $client while $client = $server->accept`;
/** Perl, with the arguments ADDRESS COUNT. */
const CONNECTOR = `for (1 .. $ARGV[1]) {
    sleep 1 until $socket = IO::Socket::INET->new("$ARGV[0]:2379");
    print $socket "GET /version HTTP/1.1\\r\\nHost: etcd\\r\\n\\r\\n";
    push @held, $socket;
  }
  sleep`;

export async function connections(rounds = 5): Promise<readonly Row[]> {
  await using site = await Site.up("bench-clients", { hosts: 4, etcd: "3.5" });
  const config = await site.formed(THREE);
  const status = [...await shipped(), "status", "-c", config, "--state", site.state, "-o", "json"];
  /** The first round fills caches. */
  const measure = async (expectedClient?: string): Promise<readonly number[]> => {
    const times: number[] = [];
    for (let round = 0; round <= rounds; round++) {
      const { ms, stdout } = await cost(site.lab, status);
      if (expectedClient !== undefined) mustList(JSON.parse(stdout), expectedClient);
      times.push(ms);
    }
    return times.slice(1);
  };
  const peer = { name: "no connections", values: await measure() };
  await openConnections(site);
  const ours = await measure("client0.service");
  return [{ what: `status with ${CONNECTIONS} connections`, unit: "ms", ours, peer }];
}

/** Checks that `status` has listed the client, because a check that gave up on the connection table would be fast too. */
function mustList({ services: [service] }: StatusDocument, unit: string): void {
  const client = service?.clients?.find((listed) => listed.unit === unit);
  assert.deepEqual(client?.connectedTo, [MEMBER], JSON.stringify(service?.clients));
}

async function openConnections({ lab }: Site): Promise<void> {
  const startUnit = (host: string, unit: string, program: string, args: string): Promise<string> =>
    lab.must(
      host,
      `cat >/root/${unit}.pl
      systemd-run -q -u ${unit} -p LimitNOFILE=20000 perl -MIO::Socket::INET /root/${unit}.pl ${args}`,
      { stdin: program },
    );
  const memberAddress = lab.address(MEMBER);
  const extraAddresses = EXTRA_HOST_NUMBERS.map((number) => memberAddress.replace(/\d+$/, `${number}`));
  for (const [index, address] of extraAddresses.entries()) {
    await must([
      "ip",
      "-n",
      placeOf(lab.name).netns(MEMBER),
      "address",
      "add",
      `${address}/24`,
      "dev",
      "eth0",
    ]);
    await startUnit(MEMBER, `listener${index}`, LISTENER, address);
  }
  const addresses = [memberAddress, ...extraAddresses];
  const count = Math.ceil(CONNECTIONS / addresses.length);
  for (const [index, address] of addresses.entries()) {
    await startUnit(CLIENT, `client${index}`, CONNECTOR, `${address} ${count}`);
  }
  const established = "ss -Htn state established sport 2379 | wc -l";
  const areOpen = async (): Promise<boolean> => Number(await lab.must(MEMBER, established)) >= CONNECTIONS;
  await until("all connections are open", areOpen, 300_000);
}
