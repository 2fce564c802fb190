#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "core/kv/store/store.h"
#include "server/etcd/messages/etcd_encoding.h"
#include "server/etcd/messages/etcd_ranges.h"

// Compares the parts of RangeStream with the answer of Range.
namespace anchor::etcd::range_parts_test {
namespace {

constexpr std::size_t kPartSize = 1000;

pb::ResponseHeader header_of(const kv::RangeView& view) {
  pb::ResponseHeader header;
  header.set_revision(static_cast<std::int64_t>(view.revision().value()));
  return header;
}

pb::RangeResponse range(const kv::RangeView& view, const pb::RangeRequest& request) {
  constexpr std::size_t kGrpcPrefixBytes = 5;
  SortedCount sorted = 0;
  Encoder encoder(Form::kGrpc, false);
  EXPECT_TRUE(add_range(encoder, request, view, sorted));
  std::string bytes;
  for (Encoded encoded = encoder.finish().value(); !encoded.empty();)
    encoded.take(bytes, bytes.size() + kPartSize);
  pb::RangeResponse response;
  EXPECT_TRUE(response.ParseFromString(bytes.substr(kGrpcPrefixBytes)));
  *response.mutable_header() = header_of(view);
  return response;
}

std::vector<pb::RangeResponse> stream(const kv::RangeView& view, const pb::RangeRequest& request) {
  std::vector<pb::RangeResponse> all;
  for (RangeParts parts(view, request, header_of(view)); !parts.finished();)
    parts.fill(all.emplace_back(), kPartSize);
  return all;
}

void expect_same_as_range(const kv::RangeView& view, const pb::RangeRequest& request) {
  const std::vector<pb::RangeResponse> parts = stream(view, request);
  pb::RangeResponse merged;
  for (const pb::RangeResponse& part : parts) {
    ASSERT_EQ(part.has_header(), &part == &parts.back()) << request.ShortDebugString();
    ASSERT_TRUE(part.has_header() || (!part.more() && part.count() == 0));
    merged.MergeFrom(part);
  }
  ASSERT_TRUE(merged.SerializeAsString() == range(view, request).SerializeAsString())
      << request.ShortDebugString();
  ASSERT_TRUE(merged.kvs().empty() || !parts.back().kvs().empty())
      << "the last key comes without the header: " << request.ShortDebugString();
}

// A few values fill a part. Their sizes are close to a fraction of it, or random.
kv::Store random_store(Random& random) {
  const std::uint64_t usual = kPartSize / (1 + random.below(5));
  kv::Store store;
  for (std::uint64_t puts = random.below(60); puts > 0; --puts) {
    const std::string value(
        random.one_in(4) ? random.below(2 * kPartSize) : usual - random.below(80), 'v');
    store.apply(
        kv::Put{std::to_string(100 + random.below(50)), Bytes::copy_of(value), kv::Always{}});
  }
  return store;
}

pb::RangeRequest random_request(Random& random, const kv::Store& store) {
  const auto bound = [&] {
    return random.one_in(5) ? static_cast<std::int64_t>(random.below(store.revision().value() + 2))
                            : 0;
  };
  pb::RangeRequest request;
  request.set_sort_order(random.one_in(3) ? pb::RangeRequest::DESCEND : pb::RangeRequest::NONE);
  request.set_keys_only(random.one_in(4));
  request.set_count_only(random.one_in(20));
  request.set_min_mod_revision(bound());
  request.set_max_mod_revision(bound());
  request.set_min_create_revision(bound());
  request.set_max_create_revision(bound());
  return request;
}

TEST(EtcdRangeParts, EqualRangeAndEndWithLastKeyForLimitsAroundTheirEnds) {
  for (std::uint64_t seed = 1; seed <= 200 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Random random(seed);
    const kv::Store store = random_store(random);
    const kv::RangeView view = store.view({});
    pb::RangeRequest request = random_request(random, store);
    expect_same_as_range(view, request);
    std::int64_t end = 0;
    for (const pb::RangeResponse& part : stream(view, request)) {
      end += part.kvs_size();
      for (const std::int64_t limit : {end - 1, end, end + 1}) {
        request.set_limit(limit);
        expect_same_as_range(view, request);
      }
    }
  }
}

}  // namespace
}  // namespace anchor::etcd::range_parts_test
