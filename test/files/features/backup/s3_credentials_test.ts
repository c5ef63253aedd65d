/** The files from which the credentials for S3 are read. */
import assert from "node:assert/strict";
import { credentialsOf } from "../../../../src/features/backup/s3_credentials.ts";

async function read(text: string): Promise<string> {
  const credentialsFile = await Deno.makeTempFile();
  try {
    await Deno.writeTextFile(credentialsFile, text);
    return Object.values(await credentialsOf({ url: "s3://bucket", credentialsFile })).join();
  } finally {
    await Deno.remove(credentialsFile);
  }
}
const keys = (name: string): string => `aws_access_key_id = ${name}\naws_secret_access_key = ${name}/+=\n`;

Deno.test("credentials are read from variables, the default profile, or the only profile", async () => {
  for (
    const text of [
      `\ufeffexport AWS_ACCESS_KEY_ID="a" # note\r\nAWS_SECRET_ACCESS_KEY='a/+='\r\nAWS_SESSION_TOKEN=\r\n`,
      `[prod]\n${keys("b")}aws_session_token = b\n [default] ; note\n${keys("a")}[other]\n${keys("c")}`,
      `# note\n[backup]\n${keys("a")}[other]\nregion = eu-west-1\n`,
    ]
  ) assert.equal(await read(text), "a,a/+=", text);
});

Deno.test("keys that were appended replace the earlier ones", async () => {
  assert.equal(await read(keys("old") + keys("new")), "new,new/+=");
  assert.equal(await read(`[default]\n${keys("old")}[default]\n${keys("new")}`), "new,new/+=");
});

Deno.test("an ambiguous file is refused with its line, and without a secret", async () => {
  await assert.rejects(
    read(`[prod]\n${keys("a")}[backup]\n${keys("b")}`),
    /\[prod\] in line 2, \[backup\] in line 5/,
  );
  for (const value of ["top secret", '"top']) {
    await assert.rejects(
      read(`AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=${value}`),
      ({ message }: Error) => message.includes("line 2") && !message.includes("top"),
    );
  }
});
