/**
 * Tests what a failed member needs in order to start: its user, its files, its ports and its address. The member's errors
 * select the test, and the facts of its host decide it, so no healthy peer is needed.
 *
 * @module
 */
import type { AdviceText } from "../../../model/advice/advice_text.ts";
import { type AdviceStep, advise } from "../../../model/advice/advise.ts";
import type { StartObstacle } from "../../../model/problems/diagnosis.ts";
import { type Fact, MISSING } from "../fact.ts";
import { type Gathered, sectionsOf } from "../gather.ts";
import { barredFiles, DENIED, missingFile } from "../named_files.ts";
import { isNamedByError } from "../relevance.ts";

interface Failure {
  readonly host: Gathered;
  readonly facts: readonly Fact[];
  readonly errors: readonly string[];
  /** The error with which the process has exited. Undefined while it runs. */
  readonly fatal: string | undefined;
}

type Test = (failure: Failure) => StartObstacle | undefined;

const MOST_SETTINGS = 2;

const proven = (evidence: string, fix: AdviceText): StartObstacle => ({ evidence, fix });

/** What an operator can edit. The files among the data belong to the service. */
const settingsOf = ({ facts, host }: Failure): readonly Fact[] =>
  facts.filter(({ topic, source }) =>
    (topic === "setting" || topic === "unit") && source !== undefined &&
    !source.startsWith(`${host.dataDir}/`)
  );

/** A setting's name without the section of its file. */
const keyOf = ({ name }: Fact): string => name.replace(/^.*\//, "");

/** Such as "tickTime or initLimit in /etc/zoo.cfg". It has no values, because they may be secret. */
const placesOf = (settings: readonly Fact[]): string =>
  [...Map.groupBy(settings.slice(0, MOST_SETTINGS), ({ source }) => source)]
    .map(([source, same]) => `${same.map(keyOf).join(" or ")} in ${source}`).join(", or ");

const correctionOf = (settings: readonly Fact[]): AdviceStep | false =>
  settings.length > 0 && { correct: placesOf(settings) };

const missingUser: Test = (failure) => {
  if (failure.host.pid !== undefined) return undefined;
  const user = failure.facts.find(({ topic, value }) => topic === "account" && value === MISSING)?.name;
  // systemd accepts a numeric user without an account.
  if (user === undefined || /^\d+$/.test(user)) return undefined;
  const settings = settingsOf(failure).filter(({ name }) => name === "User");
  return proven(
    `the user ${user} does not exist`,
    advise({ restore: `the user ${user}` }, "or", correctionOf(settings)),
  );
};

const takenPort: Test = ({ facts, errors }) => {
  const port = facts.find(({ topic, name }) => topic === "holder" && name.startsWith("port "));
  if (port === undefined || !errors.some((error) => /already in use/i.test(error))) return undefined;
  const withoutArguments = port.shown?.replace(/(`\S+) .*`/, "$1`");
  return proven(
    `${port.name} is ${withoutArguments}`,
    advise({ unless: "that process is a member", free: `port ${port.name.slice("port ".length)}` }),
  );
};

const foreignAddress: Test = (failure) => {
  const interfaces = sectionsOf(failure.host.asks, "network").get("addr")?.join("\n");
  if (!interfaces) return undefined;
  const address = failure.errors.filter((error) => /cannot assign requested address/i.test(error))
    .flatMap(addressesIn).find((one) => !interfaces.includes(` ${one}/`));
  if (address === undefined) return undefined;
  const settings = settingsOf(failure).filter(({ value }) => addressesIn(value).includes(address));
  if (settings.length === 0) return undefined;
  return proven(
    `no interface has the address ${address}`,
    advise({ correct: "the address", in: placesOf(settings) }),
  );
};

const addressesIn = (text: string): readonly string[] => text.match(/\b\d+(\.\d+){3}\b/g) ?? [];

/** A mode does not show an ACL, so the service itself must have been denied the file. */
const closedFile: Test = ({ host, errors }) => {
  const files = barredFiles(host, errors.filter((error) => DENIED.test(error)));
  if (files.length === 0) return undefined;
  return proven(
    files.map(({ text }) => text).join(", and "),
    advise({ give: ["the service", `access to ${files.map(({ path }) => path).join(" and ")}`] }),
  );
};

/** systemd's errors about these directives do not name the path. */
const UNNAMED_PATHS: Readonly<Record<string, RegExp>> = {
  EnvironmentFile: /load environment files/,
  WorkingDirectory: /working directory|step CHDIR/,
};

const absentFile: Test = (failure) => {
  const { host, errors, fatal = "" } = failure;
  const settings = settingsOf(failure);
  const required = settings.filter(({ name }) => errors.some((error) => UNNAMED_PATHS[name]?.test(error)))
    .flatMap(({ value }) => value.split("; ")).filter((path) => !path.startsWith("-"));
  const path = missingFile(host, [...required, fatal]);
  if (path === undefined) return undefined;
  const naming = settings.filter(({ value }) => value.split(/[ ,;]/).includes(path));
  // A file of the data that is restored alone would not match the others.
  if (naming.length === 0 && !/key/.test(path.slice(path.lastIndexOf("/")))) return undefined;
  return proven(`${path} does not exist`, advise({ restore: path }, "or", correctionOf(naming)));
};

/** A member that cannot listen may keep running, and try again. The journal may lack the error about the user. */
const ALWAYS: readonly Test[] = [missingUser, takenPort, foreignAddress];
const AFTER_EXIT: readonly Test[] = [...ALWAYS, closedFile, absentFile];

/** The first requirement that the host does not meet, if any. */
export function startObstacleOf(failure: Failure): StartObstacle | undefined {
  const tests = failure.fatal === undefined ? ALWAYS : AFTER_EXIT;
  return tests.values().map((test) => test(failure)).find(Boolean);
}

/** What may keep a member from starting, although no test has failed. It is a guess, so it has no fix. */
export function startSuspectOf(failure: Failure): string | undefined {
  const { host, errors, fatal } = failure;
  if (fatal === undefined) return undefined;
  // To the service, the files in a closed data directory may just seem missing.
  const [barred] = barredFiles(host, [...errors, host.dataDir, host.logDir ?? ""]);
  if (barred !== undefined) return barred.text;
  // Most errors name a path without objecting to it.
  const named = settingsOf(failure).filter((fact) =>
    fact.topic === "setting" && !fact.value.startsWith("/") && isNamedByError(keyOf(fact), fact.value, fatal)
  );
  return named.length === 0 || named.length > MOST_SETTINGS
    ? undefined
    : `the error refers to ${placesOf(named)}`;
}
