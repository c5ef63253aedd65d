/**
 * The service and the timer for systemd.
 *
 * @module
 */
import { unitCommand, unitWord } from "../../playbook/formats/unit_text.ts";
import { type DesiredFile, GRACE_S, heading, jitterS, type Schedule, words } from "./schedule.ts";

export const SERVICE = "quorate.service";
export const TIMER = "quorate.timer";
export const WATCH = "quorate-watch.service";
const FOLDER = "/etc/systemd/system";

/** The service that runs `quorate apply`, and its timer. */
export const units = (schedule: Schedule): readonly DesiredFile[] => [
  { path: `${FOLDER}/${SERVICE}`, text: service(schedule, SERVICE, oneshotSettings(schedule)), mode: 0o644 },
  { path: `${FOLDER}/${TIMER}`, text: timer(schedule), mode: 0o644 },
];

/** The service that runs `quorate watch`. It replaces both the `apply` service and its timer. */
export const watchUnit = (schedule: Schedule): DesiredFile => ({
  path: `${FOLDER}/${WATCH}`,
  text: `${service(schedule, WATCH, watchSettings(schedule))}\n[Install]\nWantedBy=multi-user.target\n`,
  mode: 0o644,
});

const oneshotSettings = (schedule: Schedule): string =>
  `Type=oneshot
User=root
ExecStart=${unitCommand(words(schedule))}
SyslogIdentifier=quorate
# 5: something was changed, and the next run goes on. A failed step (1), a refusal (3) and a lost quorum (4) fail the
# unit; what it was says \`systemctl show -p ExecMainStatus ${SERVICE}\`.
SuccessExitStatus=5
# A run that hangs is asked to stop; whoever stops it lets the running step come to its end.
TimeoutStartSec=${Math.ceil(schedule.limitMs / 1000)}
`;

const watchWords = (schedule: Schedule): readonly string[] => [
  ...words(schedule, "watch"),
  ...["--every", `${schedule.everyMs / 1000}s`],
  ...schedule.listen === undefined ? [] : ["--listen", schedule.listen],
];

const watchSettings = (schedule: Schedule): string =>
  `Type=simple
User=root
ExecStart=${unitCommand(watchWords(schedule))}
SyslogIdentifier=quorate
Restart=always
RestartSec=10
# A process that hangs is killed and restarted. It reports through systemd-notify, which is another process.
WatchdogSec=120
WatchdogSignal=SIGKILL
NotifyAccess=all
`;

/**
 * The text of the service unit. Its hardening allows outgoing SSH, reading any file (keys and configs may be anywhere),
 * writing to the state directory and the executable's cache, and the scripts that a playbook runs on the management
 * node. `MemoryDenyWriteExecute` would break the runtime's JIT compiler.
 */
function service(schedule: Schedule, name: string, startSettings: string): string {
  const { cache, unpacks, state, writes } = schedule;
  const [, nameInVarLib] = /^\/var\/lib\/([A-Za-z0-9_][A-Za-z0-9_.-]*)$/.exec(state) ?? [];
  const writablePaths = [
    ...(nameInVarLib === undefined ? [unitWord(state)] : []),
    // A folder that was deleted since must not keep the service from starting.
    ...writes.map((folder) => unitWord(`-${folder}`)),
    ...(cache === undefined ? [] : [unitWord(`-${cache}`)]),
  ];
  const stateLines = nameInVarLib === undefined
    ? ""
    : `StateDirectory=${nameInVarLib}\nStateDirectoryMode=0700\n`;
  const defaultCache = unpacks ? "CacheDirectory=quorate\n" : "";
  const cacheLine = cache === undefined
    ? defaultCache
    : `Environment=${unitWord(`QUORATE_CACHE=${cache}`)}\n`;
  return `${heading(schedule, `Changes of your own: systemctl edit ${name}`)}
[Unit]
Description=Quorate: keep the members of quorum services
Documentation=man:quorate(1)
Wants=network-online.target
After=network-online.target
# However many runs failed, the next one comes.
StartLimitIntervalSec=0

[Service]
${startSettings}TimeoutStopSec=${GRACE_S}
KillMode=mixed
UMask=0077
${stateLines}${cacheLine}ProtectSystem=strict
${writablePaths.map((path) => `ReadWritePaths=${path}\n`).join("")}ProtectHome=read-only
PrivateTmp=yes
PrivateDevices=yes
ProtectHostname=yes
ProtectClock=yes
ProtectKernelTunables=yes
ProtectKernelModules=yes
ProtectKernelLogs=yes
ProtectControlGroups=yes
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
LockPersonality=yes
NoNewPrivileges=yes
SystemCallArchitectures=native
`;
}

/**
 * The text of the timer unit. It uses the monotonic clock, so a jump of the wall clock neither stops the runs nor
 * multiplies them. The interval is from the start of one run to the start of the next, and systemd never starts a
 * second run beside the first. With the default accuracy of one minute, "every minute" could mean two.
 */
const timer = (schedule: Schedule): string =>
  `${heading(schedule, `Changes of your own: systemctl edit ${TIMER}`)}
[Unit]
Description=Quorate: run it every ${schedule.everyMs / 1000} s

[Timer]
OnActiveSec=1
OnUnitActiveSec=${schedule.everyMs / 1000}
RandomizedDelaySec=${jitterS(schedule)}
AccuracySec=1

[Install]
WantedBy=timers.target
`;
