// A typical program that uses a client generated from docs/reference/openapi.yaml
// (openapi-typescript and openapi-fetch). It must pass the strict type check, and work with a
// server.
import assert from "node:assert/strict";
import createClient from "openapi-fetch";
import type { components, paths } from "./api.ts";
import { transactions } from "./manual.ts";

const client = createClient<paths>({ baseUrl: process.argv[2] });
// Values are sent unchanged, not as JSON.
const asText = { bodySerializer: (body: unknown) => body as string, parseAs: "text" } as const;

const written = await client.PUT("/kv/{key}", {
  params: { path: { key: "greeting" } },
  body: "hello",
  ...asText,
});
assert.equal(written.response.status, 200);
assert.equal(written.response.headers.get("ETag"), '"2"');

const read = await client.GET("/kv/{key}", { params: { path: { key: "greeting" } }, ...asText });
assert.equal(read.data, "hello");

const { data: list } = await client.GET("/kv/", { params: { query: { prefix: "g", keys: true } } });
assert.equal(list?.kvs[0]?.key, "greeting");

// Uses only the required fields.
const put: components["schemas"]["PutOperation"] = { op: "put", key: "stock", value: "7" };
const { data: bought } = await client.POST("/txn", { body: { success: [put] } });
assert.equal(bought?.succeeded, true);

const { data: lease } = await client.POST("/lease", { params: { query: { ttl: "1h" } } });
assert.equal(lease?.id, 1);

// The manual's transactions use lease 1, which was granted above, and keys that may not exist here.
for (const transaction of transactions) {
  const { response } = await client.POST("/txn", { body: transaction });
  assert.equal(response.status, 200, JSON.stringify(transaction));
}

const { data: settings } = await client.PUT("/settings", { body: { history_revisions: 1000 } });
assert.equal(settings?.history_revisions, 1000);

const { error } = await client.POST("/remove", { body: { id: "node1" } });
assert.equal(typeof error === "object" && error.code, "quorum_at_risk");

console.log(`${transactions.length > 3 ? "all" : "too few"} transactions of the manual work`);
