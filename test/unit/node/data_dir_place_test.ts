/** Tests when an empty data directory proves that the data is gone, and when it does not. */
import assert from "node:assert/strict";
import type { DataPlace } from "../../../src/model/facts/node.ts";
import { type FoundPlace, whyNotGone } from "../../../src/node/mount_proof.ts";

interface Disk {
  readonly fsId: string;
  readonly fsUuid?: string;
}
/** ext4 derives the file system id from the UUID. XFS uses the device number, here 8:17. */
const kinds: Readonly<Record<string, { readonly own: Disk; readonly other: Disk }>> = {
  ext4: {
    own: { fsId: "a54265dcdeff6c87", fsUuid: "u-1" },
    other: { fsId: "8bb2607e25314505", fsUuid: "u-2" },
  },
  XFS: { own: { fsId: "81100000000", fsUuid: "u-1" }, other: { fsId: "82100000000", fsUuid: "u-2" } },
};
const at = { dataPath: "/data/etcd", mount: "/ /data" } as const;

/**
 * Finds `disk` at the recorded path, as an old file system on a node that has rebooted since. All disks are
 * attached.
 */
const found = (disk: Disk, more: Partial<FoundPlace> = {}): FoundPlace => ({
  ...at,
  ...disk,
  attached: ["u-0", "u-1", "u-2"],
  isNewer: false,
  sameBoot: false,
  holdsMark: false,
  ...more,
});
const isGone = (was: DataPlace, now: FoundPlace): boolean => whyNotGone(was, now) === undefined;

for (const [kind, { own, other }] of Object.entries(kinds)) {
  const was = { ...at, ...own };
  const successor = found(other, { isNewer: true, attached: ["u-0", "u-2"] });

  Deno.test(`${kind}: data is gone from an empty directory on its own disk`, () => {
    assert.ok(isGone(was, found(own)));
  });

  Deno.test(`${kind}: a disk that is not mounted is never wiped, whatever lies below its mount point`, () => {
    const below = { mount: "/ /", attached: ["u-0", "u-1"] };
    const disks = [{ fsId: "1122334455667788", fsUuid: "u-0" }, own, { fsId: own.fsId, fsUuid: "u-0" }];
    for (const disk of disks) {
      for (const flags of [{}, { isNewer: true, sameBoot: true, holdsMark: true }]) {
        const why = whyNotGone(was, found(disk, { ...below, ...flags })) ?? "";
        assert.match(why, /at \/data .* no longer mounted/);
      }
    }
    // A bind mount, or a subvolume, of the same file system.
    assert.ok(!isGone({ ...was, mount: "/disks/etcd /data" }, found(own, { holdsMark: true })));
  });

  Deno.test(`${kind}: a new file system at the same mount point replaces a disk that is gone`, () => {
    assert.ok(isGone(was, successor));
  });

  Deno.test(`${kind}: a new disk proves nothing while the former one is on the node`, () => {
    const why = whyNotGone(was, { ...successor, attached: ["u-0", "u-1", "u-2"] });
    assert.match(why ?? "", /is attached, but not mounted: its UUID is u-1/);
  });

  Deno.test(`${kind}: another disk proves no wipe if it predates the latch, or if the list of disks is incomplete`, () => {
    assert.match(whyNotGone(was, { ...successor, isNewer: false }) ?? "", /a disk may not be mounted/);
    assert.ok(!isGone(was, { ...successor, attached: [] }));
    const { fsUuid: _, ...nameless } = successor;
    assert.ok(!isGone(was, nameless));
  });

  Deno.test(`${kind}: a new root file system does not prove a wipe`, () => {
    assert.ok(!isGone({ ...was, mount: "/ /" }, { ...successor, mount: "/ /" }));
  });

  Deno.test(`${kind}: a latch of 0.1.0 matches only by file system id, and accepts no replacement disk`, () => {
    const former = { dataPath: at.dataPath, fsId: own.fsId };
    assert.ok(isGone(former, found(own, { sameBoot: true })));
    assert.ok(!isGone(former, successor));
  });
}

Deno.test("XFS: after the devices were renumbered the UUID tells which disk is which", () => {
  const was = { ...at, fsId: "81100000000", fsUuid: "u-1" };
  assert.ok(isGone(was, found({ fsId: "82100000000", fsUuid: "u-1" })));
  assert.ok(!isGone(was, found({ fsId: "81100000000", fsUuid: "u-2" }, { sameBoot: true })));
});

Deno.test("a device number identifies a disk only until the next boot", () => {
  const disk = { fsId: "81100000000" };
  for (const was of [{ ...at, ...disk }, { dataPath: at.dataPath, ...disk }]) {
    assert.ok(isGone(was, found(disk, { sameBoot: true })));
    assert.ok(!isGone(was, found(disk)));
  }
});

Deno.test("a latch on the same mount identifies a file system whose device is not visible", () => {
  const was = { ...at, fsId: "81100000000", mount: "/ /" };
  assert.ok(isGone(was, found({ fsId: "82100000000" }, { mount: "/ /", holdsMark: true })));
  const former = { dataPath: at.dataPath, fsId: was.fsId };
  assert.ok(!isGone(former, found({ fsId: "82100000000" }, { holdsMark: true })));
});

Deno.test("another directory or an unidentified mount does not prove a wipe", () => {
  const was = { ...at, fsId: "a54265dcdeff6c87" };
  assert.equal(whyNotGone({ ...was, dataPath: "/old" }, found(was)), "the data was in /old");
  const { mount: _, ...untold } = found(was);
  assert.equal(whyNotGone(was, untold), "Quorate cannot determine which disk is mounted at that path");
  assert.match(whyNotGone({ ...was, mount: "/ /my\\040disk" }, found(was)) ?? "", /at \/my disk /);
});
