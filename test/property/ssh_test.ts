import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import fc from "../fast_check.ts";
import { AnswerReader } from "../../src/ssh/session/reply_frames.ts";
import { parseHop } from "../../src/ssh/config/endpoint.ts";
import { keyTypeOf, knownHosts, matchesPattern, parseKnownHosts } from "../../src/ssh/builtin/known_hosts.ts";
import {
  mayDiffer,
  needsSsh,
  parseSshConfig,
  parseSshG,
  sshOptions,
} from "../../src/ssh/config/ssh_config.ts";
import { shellWord } from "../../src/ssh/trouble.ts";
import { forAll } from "./for_all.ts";

const KEY = "AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB";

/** Generates text that almost has a format: the format's keywords in any order, mixed with random strings. */
const nearly = (...words: readonly string[]) =>
  fc.array(fc.oneof(fc.constantFrom(...words), fc.string(), fc.string({ unit: "binary" })), { maxLength: 40 })
    .map((parts) => parts.join(""));
const KNOWN_HOSTS = [..."=, *!#\t\0", "|1|", "@revoked ", "@cert-authority ", "ssh-ed25519"];

Deno.test("known_hosts of any text never throws, and no text makes a host known without its very key", () => {
  const other = Buffer.from(KEY, "base64");
  other.fill(9, other.length - 32);
  const text = nearly(...KNOWN_HOSTS, "\n", "?", "[", "]:22", "host", KEY);
  forAll(500, [text, fc.string(), fc.nat(65_535)], (text, host, port) => {
    const known = knownHosts(parseKnownHosts(text, "file"));
    known.plainTypes({ host, port });
    known.verdict({ host, port }, Buffer.from(host));
    assert.notEqual(known.verdict({ host, port }, other).kind, "known");
  });
});

Deno.test("reading the type of an arbitrary SSH key never throws", () => {
  forAll(100, [fc.uint8Array()], (bytes) => {
    const type = keyTypeOf(bytes);
    assert.ok(type === undefined || type.length > 0);
  });
});

Deno.test("ssh_config of any text never throws", () => {
  const text = nearly("Host ", "Match ", "Include ", "User ", "IdentityFile ", "all", ..."=\"'\\\n*!#");
  forAll(500, [text, fc.string()], (text, host) => {
    const config = parseSshConfig(text, () => [parseSshConfig(text, () => [])]);
    mayDiffer([config], host, sshOptions([config], host));
    needsSsh([config]);
    parseSshG(text);
  });
});

Deno.test("arbitrary text as a jump host is either parsed or rejected", () => {
  forAll(100, [nearly("@", ":", "[", "]", "22", "ssh://", "/")], (text) => {
    const hop = parseHop(text);
    assert.ok(hop === undefined || hop.host.length > 0);
  });
});

Deno.test("SSH host patterns match like the equivalent regular expression", () => {
  const glob = fc.string({ unit: fc.constantFrom("a", "b", "*", "?"), maxLength: 8 });
  const text = fc.string({ unit: fc.constantFrom("a", "b"), maxLength: 8 });
  forAll(2_000, [text, glob], (text, pattern) => {
    const expected = new RegExp(`^${pattern.replaceAll("*", ".*").replaceAll("?", ".")}$`).test(text);
    assert.equal(matchesPattern(text, pattern), expected);
  });
});

const TAG = "0123456789abcdef0123456789abcdef";

/** Feeds stdout and stderr to an `AnswerReader` in pieces of this size. */
function readInPieces(stdout: Buffer, stderr: Buffer, size: number, limit: number) {
  const reader = new AnswerReader(TAG, limit);
  for (let at = 0; at < stdout.length; at += size) reader.stdout(stdout.subarray(at, at + size));
  for (let at = 0; at < stderr.length; at += size) reader.stderr(stderr.subarray(at, at + size));
  return reader.answer;
}

Deno.test("a script's answer is extracted exactly, however it is chunked and whatever surrounds it", async () => {
  const bytes = fc.uint8Array({ maxLength: 300 });
  const sizes = fc.integer({ min: 1, max: 97 });
  const [begin, end] = [Buffer.from(`${TAG} begin\n`), Buffer.from(`${TAG} end 7 123456\n`)];
  await fc.assert(
    fc.asyncProperty(bytes, bytes, bytes, bytes, sizes, async (noise, out, err, after, size) => {
      const framed = (content: Uint8Array) => Buffer.concat([noise, begin, content, end, after]);
      const answer = await readInPieces(framed(out), framed(err), size, 10_000);
      assert.deepEqual(Buffer.from(answer.stdout), Buffer.from(out));
      assert.deepEqual(Buffer.from(answer.stderr), Buffer.from(err));
      assert.deepEqual([answer.code, answer.uptime, answer.late, answer.tooLong], [7, 123_456, false, false]);
    }),
  );
});

Deno.test("a script's answer is complete or reported as too long, and keeps its exit code", async () => {
  const limit = 500;
  const sizes = fc.integer({ min: 1, max: 700 });
  await fc.assert(
    fc.asyncProperty(fc.nat(3_000), fc.nat(3_000), sizes, fc.nat(255), async (out, err, size, code) => {
      const framed = (length: number) =>
        Buffer.from(`${TAG} begin\n${"\u00ff".repeat(length / 2)}${TAG} end ${code} 1\n`);
      const answer = await readInPieces(framed(out), framed(err), size, limit);
      assert.equal(answer.code, code);
      const kept = answer.stdout.length === 2 * Math.floor(out / 2) &&
        answer.stderr.length === 2 * Math.floor(err / 2);
      assert.ok(
        kept || answer.tooLong,
        `${answer.stdout.length} of ${out}, ${answer.stderr.length} of ${err}`,
      );
      // The reader keeps at most the limit plus one piece.
      assert.ok(answer.stdout.length <= limit + size + 128 && answer.stderr.length <= limit + size + 128);
    }),
    { numRuns: 300 },
  );
});

Deno.test("arbitrary lines in known_hosts neither lift a revocation nor reassign a key", () => {
  const key = Buffer.from(KEY, "base64");
  const other = Buffer.from(key);
  other.fill(7, other.length - 32);
  const name = { host: "db1", port: 22 };
  const line = nearly(...KNOWN_HOSTS, "db1").map((text) => text.replaceAll(/[\n\r]/g, ""));
  const noise = fc.array(line, { maxLength: 6 });
  forAll(500, [noise, noise], (before, after) => {
    const file = (line: string) => parseKnownHosts([...before, line, ...after].join("\n"), "file");
    const known = knownHosts(file(`db1 ssh-ed25519 ${KEY}`));
    assert.notEqual(known.verdict(name, other).kind, "known");
    assert.ok(["known", "revoked"].includes(known.verdict(name, key).kind));
    const revoked = knownHosts([
      ...file(`@revoked * ssh-ed25519 ${KEY}`),
      ...file(`db1 ssh-ed25519 ${KEY}`),
    ]);
    assert.equal(revoked.verdict(name, key).kind, "revoked");
  });
});

Deno.test("a word is quoted so that sh reads it back", async () => {
  const words = fc.sample(
    fc.string({ unit: fc.constantFrom(..."ab '\"\\$`!*~#;&|<>(){}[]\n\t-é".split("")) }),
    300,
  );
  const { stdout } = await new Deno.Command("sh", {
    args: ["-c", words.map((word) => `printf '%s\\0' ${shellWord(word)}`).join("\n")],
  }).output();
  assert.deepEqual(new TextDecoder().decode(stdout).split("\0").slice(0, -1), words);
});
