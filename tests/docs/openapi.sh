#!/usr/bin/env bash
# Checks that docs/reference/openapi.yaml is a valid OpenAPI document, according to a validator from
# npm. Then generates a client from it, and checks that the client accepts the transactions of
# docs/reference/http-api.md and tests/docs/http_api_cases.md, and works with a server.
#
#   tests/docs/openapi.sh [BUILD_DIRECTORY]
#
# The tools come from the npm registry: ./dev check openapi calls this, ./dev test does not.
set -euo pipefail
cd "$(dirname "$0")/../.."

readonly validator=@redocly/cli@2.98.0 generator=openapi-typescript@7.13.0
readonly client_packages=(openapi-fetch@0.17.0 typescript@7.1.2 @types/node@26.6.13)

export REDOCLY_TELEMETRY=off REDOCLY_SUPPRESS_UPDATE_NOTICE=true
# Skips the rule against trailing slashes, because `/kv/` is the path of requests for many keys.
npx --yes "$validator" lint --skip-rule no-path-trailing-slash docs/reference/openapi.yaml

directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
trap 'exit 1' INT TERM HUP
echo '{"type": "module"}' > "$directory/package.json"
npm install --prefix "$directory" --silent --no-fund --no-audit "${client_packages[@]}"
# The generator needs TypeScript 5, so it is installed apart from the client.
npx --yes "$generator" docs/reference/openapi.yaml -o "$directory/api.ts"
cp tests/docs/openapi_client.ts "$directory/client.ts"

# Writes the transactions of the successful examples as constants, so that the compiler
# checks their types. Further lines of a command begin with "> ".
node - docs/reference/http-api.md tests/docs/http_api_cases.md > "$directory/manual.ts" <<'END'
const read = (file) => require("fs").readFileSync(file, "utf8");
const text = process.argv.slice(2).map(read).join("\n").replace(/\n> /g, "\n");
const bodies = [];
for (const [, command, answer] of text.matchAll(/^\$ (curl [^$]*?\/txn[^$]*?)\n(\{.*)$/gm)) {
  const body = command.match(/-d '(\{[^']*\})'/);
  if (body && !answer.startsWith('{"error"')) bodies.push(body[1]);
}
console.log('import type { components } from "./api.ts";');
console.log('export const transactions: components["schemas"]["Transaction"][] = [');
console.log(bodies.join(",\n") + "];");
END

(cd "$directory" && node_modules/.bin/tsc --strict --exactOptionalPropertyTypes --skipLibCheck \
  --module nodenext --types node --allowImportingTsExtensions --noEmit client.ts)
export CLIENT=$directory/client.ts
tests/docs/http_api.sh "${1:-build}" tests/docs/openapi_client.md
