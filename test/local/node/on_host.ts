import { Host } from "../../unit/node/host.ts";

/** Registers tests that each get an empty host of their own. */
export const onHost = {
  test(name: string, test: (host: Host) => Promise<void>): void {
    Deno.test(name, async () => {
      await using host = new Host();
      await test(host);
    });
  },
};
