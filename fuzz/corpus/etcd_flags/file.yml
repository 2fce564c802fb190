name: &n a
log-outputs: [stderr, *n]
listen-client-urls: "https://a:2379"
auto-compaction-mode: revision
auto-compaction-retention: 5
client-transport-security:
  cert-file: c
  key-file: k
  client-cert-auth: no
peer-transport-security: {allowed-cn: ~}
