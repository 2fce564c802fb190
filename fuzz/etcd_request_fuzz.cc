// Decodes etcd's requests from protobuf and from JSON, and runs transactions on a store with keys.
// A translated transaction must be valid for the store and keep its meaning in the log. Its
// response must be a valid message, and the same in both forms.

#include "core/base/assert.h"
#include "core/kv/store/store.h"
#include "server/access/credentials.h"
#include "server/etcd/handlers/etcd_probes.h"
#include "server/etcd/messages/etcd_transactions.h"
#include "server/etcd/service/etcd_methods.h"

namespace anchor::etcd {
namespace {

kv::Store store_with_keys() {
  kv::Store store;
  store.apply(kv::ChangeSettings{{{"feature_level", kv::kFeatureLevel}}});
  store.apply(kv::GrantLease{10s});
  for (const char* key : {"a", "b", "a", "c", "ab"}) {
    store.apply(kv::Put{key, Bytes::copy_of(key), kv::Always{}, false, kv::LeaseId(key[0] == 'c')});
  }
  return store;
}

pb::TxnResponse response_in(Form form, const FinishedTransaction& finished) {
  SortedCount sorted = 0;
  std::string bytes;
  finished.encode(form, sorted).value().take(bytes, SIZE_MAX);
  ANCHOR_ASSERT(sorted == 0);
  pb::TxnResponse response;
  ANCHOR_ASSERT(!decode(form == Form::kGrpc ? bytes.substr(5) : bytes, form, response));
  return response;
}

void run(const pb::TxnRequest& request) {
  const auto translated = translate(request);
  if (!translated) return;
  const kv::Transaction& transaction = *translated;
  kv::Store store = store_with_keys();
  const Bytes entry = kv::encode_command(transaction);
  ANCHOR_ASSERT(kv::decode_command(entry).value() == kv::Command(transaction));
  const kv::CommandResult result =
      kv::only_reads(transaction) ? store.evaluate(transaction, {}) : store.apply(entry);
  ANCHOR_ASSERT(!std::holds_alternative<kv::InvalidCommand>(result));
  ANCHOR_ASSERT(store.digest() == store.recomputed_digest());
  const auto* done = std::get_if<kv::TransactionDone>(&result);
  // The JSON of a larger response could exceed the limits for a request.
  if (done == nullptr || done->results.size() > 256) return;
  const FinishedTransaction finished{request, false, *done};
  ANCHOR_ASSERT(response_in(Form::kGrpc, finished).SerializeAsString() ==
                response_in(Form::kJson, finished).SerializeAsString());
}

void parse(std::string_view input, Form form) {
  if (pb::TxnRequest request; !decode(input, form, request)) run(request);
  // The size chooses among the other methods.
  const auto method = static_cast<Method>(input.size() % std::to_underlying(Method::kVersion));
  audited_details({method, form, false, {}, decode_request(method, form, Bytes::copy_of(input))});
  const io::HttpRequest probe{.target = input};
  if (is_probe(probe)) render_probe(parse_probe(probe), {}, nullptr);
  pb::WatchRequest watch;
  for (const Bytes& object : split_json_objects(Bytes::copy_of(input))) {
    if (const auto fault = decode(object.text(), form, watch)) render_status(*fault, Form::kJson);
  }
  const io::HttpRequest login{.body = Bytes::copy_of(input), .grpc = form == Form::kGrpc};
  const auto header = authorization_of(Method::kAuthenticate, login);
  if (!header) return;
  const auto given = server::parse_authorization(header->value());
  ANCHOR_ASSERT(!given || std::holds_alternative<server::UserPassword>(*given),
                "a login needs a password");
}

}  // namespace
}  // namespace anchor::etcd

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using anchor::etcd::Form;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  anchor::etcd::parse(input, input.starts_with('{') ? Form::kJson : Form::kGrpc);
  return 0;
}
