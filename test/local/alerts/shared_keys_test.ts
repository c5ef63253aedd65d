import assert from "node:assert/strict";
import { emptyFolder, unreachable } from "../../files/cli/run.ts";
import { monitor } from "./monitor.ts";

const mistakes = [
  { mistake: "a syntax error", edit: (text: string) => text.replace("}", "") },
  { mistake: "a wrong receiver", edit: (text: string) => text.replace('"http', '"htp') },
  { mistake: "a cut", edit: (text: string) => text.slice(0, 8) },
];

for (const { mistake, edit } of mistakes) {
  emptyFolder.test(`each last known receiver gets one alert about ${mistake} in the shared file`, async ({ run, write, dir }) => {
    await using server = monitor();
    await Deno.mkdir(`${dir}/conf.d`);
    const shared = `alerts: { webhook: "${server.url}/all", heartbeat: "${server.url}/beat-all" }\n# end\n`;
    await write("conf.d/_shared.yaml", shared);
    for (const [at, name] of ["a", "b", "c"].entries()) {
      const own = name === "c" ? `alerts: { receivers: { team: { webhook: "${server.url}/team" } } }\n` : "";
      const config = unreachable.replace("metadata", name).replaceAll("127.0.0.", `127.0.${at}.`);
      await write(`conf.d/${name}.yaml`, config + own);
    }
    const apply = () => run("apply", "-c", "conf.d");
    const received = () => server.alerts.map(({ kind, path }) => `${kind} ${path}`).sort();
    await apply();
    await write("conf.d/_shared.yaml", edit(shared));
    await apply();
    const { code, err } = await apply();
    assert.deepEqual([code, received(), server.heartbeats.length], [
      78,
      ["refusal /all", "refusal /team"],
      1,
    ]);
    assert.match(server.alerts[0]?.text ?? "", /_shared\.yaml.* That error stops 3 configs/);
    const printed = err.match(/_shared\.yaml\S* error.*/g);
    assert.deepEqual(printed, [...new Set(printed)]);

    await write("conf.d/_shared.yaml", shared);
    await apply();
    await apply();
    assert.deepEqual(received(), ["recovery /all", "recovery /team", "refusal /all", "refusal /team"]);
  });
}
