#!/bin/sh
# `npm install` installs this as `quorate`. It runs the sources, because npm leaves a broken link where a package
# from git has a build script: https://github.com/npm/cli/issues/6984.
package=$(dirname "$(dirname "$(readlink -f "$0")")")
set -- run -q -A -c "$package/deno.json" "$package/src/main.ts" "$@"
# With -g, npm installs Deno inside this package. Without it, Deno is in the node_modules that contains this package.
for deno in "$package/node_modules/.bin/deno" "${package%/node_modules/*}/node_modules/.bin/deno"; do
  if [ -x "$deno" ]; then exec "$deno" "$@"; fi
done
# When npm installs from a local folder, it only links the folder and installs no dependencies. Get Deno through npx
# then.
exec npx -y --prefer-offline deno@2.9.5 "$@"
