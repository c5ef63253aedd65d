/**
 * States for each condition and event whether it may need an operator beside a healthy majority, and for which harm.
 *
 * @module
 */
import type { Harm } from "../harms.ts";
import { nameOf, simplest, valuesOf } from "./scenario.ts";
import type { Scenario } from "./types.ts";

const NOBODY: readonly Harm[] = [];
/** A preflight reports what it finds as a limit. After failed repairs, the next try is later than the scenario's end. */
const HOST_FAULT: readonly Harm[] = ["hostFault", "failedChange", "serviceLimit", "unknownState", "ownData"];
const NETWORK_FAULT: readonly Harm[] = ["network", "hostFault", "failedChange", "unknownState"];

export const HARMS_OF_VALUES: Readonly<Record<string, readonly Harm[]>> = {
  "kill": NOBODY,
  "stop": NOBODY,
  "reboot": NOBODY,
  "power-cut": NOBODY,
  "wipe": NOBODY,
  "crash-loop": NOBODY,
  "frozen-process": NOBODY,
  "write-burst": NOBODY,
  "stale-disk-image": NOBODY,
  "reinstall-host": NOBODY,
  "recreate-host": NOBODY,
  "clone-host": NOBODY,
  "renumber-host": NOBODY,
  "roll-back-host": NOBODY,
  "return-after-replacement": NOBODY,
  "copied-config": NOBODY,
  "stale-config": NOBODY,
  "copied-state": NOBODY,
  "booted-image": NOBODY,
  "add-member": NOBODY,
  "replace-member": NOBODY,
  "change-setting": NOBODY,
  "upgrade": NOBODY,
  "restart": NOBODY,
  "rebuild": NOBODY,
  "move-leader": NOBODY,
  "defrag": NOBODY,
  "backup": NOBODY,
  "reboot-request": NOBODY,
  "restore": NOBODY,
  "killed-in-repair": NOBODY,
  "killed-in-replace": NOBODY,
  "killed-in-restart": NOBODY,

  "power-off": ["hostFault"],
  "freeze": ["hostFault"],
  "lose-host": ["hostFault"],
  "dead-spare": ["hostFault"],

  "disk-nearly-full": HOST_FAULT,
  "disk-full": HOST_FAULT,
  "data-disk-filling": HOST_FAULT,
  "log-disk-full": HOST_FAULT,
  "disk-read-only": HOST_FAULT,
  "slow-disk": HOST_FAULT,
  "data-owned-by-root": HOST_FAULT,
  "unit-edited": HOST_FAULT,
  "tmp-unusable": HOST_FAULT,
  "certificate-expiring": HOST_FAULT,
  "certificate-expired": HOST_FAULT,
  "all-certificates-expired": HOST_FAULT,
  "certificate-of-other-host": HOST_FAULT,
  "clock-behind": HOST_FAULT,
  "clock-ahead": HOST_FAULT,
  "binary-empty": HOST_FAULT,

  "cut-off": NETWORK_FAULT,
  "isolate": NETWORK_FAULT,
  "cut-management": NETWORK_FAULT,
  "cut-pair": NETWORK_FAULT,
  "flapping-link": NETWORK_FAULT,
  "slow-link": NETWORK_FAULT,
  "one-way-network": NETWORK_FAULT,
  "inbound-blocked": NETWORK_FAULT,

  "own-name-on-loopback": [...NETWORK_FAULT, "serviceLimit"],
  "binary-newer": ["serviceLimit"],
  "databases-behind-log": ["ownData", "failedChange"],
  "quota-exceeded": ["clients"],
  "disabled-at-boot": ["hold"],
  "maintain": ["hold"],
  // Two voters cannot be restarted without a pause.
  "remove-member": ["quorum"],
  "fatal-setting": ["serviceLimit", "failedChange"],
  "wrong-data-dir": ["wrongDisk", "unknownState", "serviceLimit"],
  "wrong-address": ["hostFault", "identity"],
  "absent-replacement": ["hostFault"],
  "reverted-config": ["identity"],
  "invalid-config": ["wrongConfig"],
};

const NEW_SYSTEM = ["reinstall-host", "recreate-host"];

/** The harms for which this scenario may call an operator. */
export function expectedHarms(scenario: Scenario): readonly Harm[] {
  const names = valuesOf(scenario).map(([choice]) => nameOf(choice));
  const harms = names.flatMap((name) => HARMS_OF_VALUES[name] ?? NOBODY);
  const hasNewSystem = names.some((name) => NEW_SYSTEM.includes(name));
  // No latch has recorded whose data was where.
  if (scenario.adopt) harms.push("wrongDisk", "unknownState", "ownData");
  // A static list changes only with restarts, which stop the service while a member is down.
  const isStatic = Object.values(scenario.setUp).includes("static");
  if (isStatic) harms.push("quorum");
  if (!isStatic && hasPlainSetUp(scenario)) return harms;

  harms.push("serviceLimit");
  // A new system lacks the mounts and programs of the set-up, and the config has no `provision`.
  if (hasNewSystem) harms.push("wrongDisk", "hostFault");
  return harms;
}

function hasPlainSetUp({ service, setUp }: Scenario): boolean {
  const plain = simplest(service).setUp;
  return Object.entries(setUp).every(([key, value]) =>
    key === "version" || value === "dynamic" || value === plain[key]
  );
}
