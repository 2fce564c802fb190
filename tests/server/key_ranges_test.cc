#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/kv/store/store.h"
#include "tests/server/routes_fixture.h"

// Lists and deletes of key ranges.
namespace anchor::server::key_ranges_test {
namespace {

using nlohmann::json;

kv::KeyRange range_of(std::string_view parameters) {
  const ReplicaRequest request = parse_kv(HttpMethod::kGet, "/kv/?" + std::string(parameters));
  return std::get<kv::KeyRange>(std::get<Read>(request.body).of);
}

kv::Store store_of(const std::vector<std::string>& keys, const std::string& value = "v") {
  kv::Store store;
  for (const std::string& key : keys) {
    store.apply(kv::Put{key, Bytes::copy_of(value), kv::Always{}});
  }
  return store;
}

// `granted` ascends, and has the keys that the user may read in a list of folders.
std::string listed(const kv::Store& store, std::string_view parameters,
                   const std::vector<kv::KeyRange>& granted = {{}}) {
  ReplicaRequest request = parse_kv(HttpMethod::kGet, "/kv/?" + std::string(parameters));
  const auto& read = std::get<Read>(request.body);
  const kv::Revision at = read.at_revision.value_or(store.revision());
  const auto& range = std::get<kv::KeyRange>(read.of);
  RangeRead found{*store.view(range, at), store.revision(), raft::Index(9)};
  for (const kv::KeyRange& keys : granted) {
    if (read.accepts_parts && keys.overlaps(range)) found.readable.push_back(keys.within(range));
  }
  HttpResponse response = render(found, request.answer, std::nullopt);
  std::string body;
  while (const auto part = std::get<io::HttpParts>(response.body)()) {
    EXPECT_LE(part->size(), 3U << 20);
    body += *part;
  }
  return body;
}

std::vector<std::string> keys_in(const json& list) {
  std::vector<std::string> keys;
  for (const auto& item : list.at("kvs")) keys.push_back(item.at("key"));
  return keys;
}

using Keys = std::vector<std::string>;

TEST(RangeRoutes, PrefixStartAndEndSelectKeys) {
  EXPECT_EQ(range_of("prefix=a/"), (kv::KeyRange{"a/", "a0"}));
  EXPECT_EQ(range_of("prefix="), kv::KeyRange());
  EXPECT_EQ(range_of("prefix=%ff"), (kv::KeyRange{"\xff", std::nullopt}));
  EXPECT_EQ(range_of("start=b&end=d"), (kv::KeyRange{"b", "d"}));
  EXPECT_EQ(range_of("prefix=a/&start=a/c"), (kv::KeyRange{"a/c", "a0"}));
  EXPECT_EQ(range_of("prefix=a/&end=a/c"), (kv::KeyRange{"a/", "a/c"}));
  EXPECT_EQ(range_of("prefix=b&start=a&end=z"), (kv::KeyRange{"b", "c"}));
}

TEST(RangeRoutes, InvalidRangeParametersAreRefused) {
  struct Case {
    HttpMethod method;
    const char* target;
    const char* answer;
  };
  const Case cases[] = {
      {HttpMethod::kGet, "/kv/a?prefix=a",
       "400 bad_parameter: prefix is for many keys, under /kv/; the path names one\n"},
      {HttpMethod::kGet, "/kv/?prefix=a&limit=0",
       "400 bad_parameter: limit must be a number from 1 to 18446744073709551615\n"},
      {HttpMethod::kGet, "/kv/?prefix=a&keys=yes",
       "400 bad_parameter: keys must be true or false\n"},
      {HttpMethod::kGet, "/kv/?prefix=a&cursor=a/b",
       "400 bad_parameter: cursor must be the field cursor of a page\n"},
      {HttpMethod::kGet, "/kv/?prefix=a&cursor=YWE&reverse=true",
       "400 bad_parameter: cursor is of a list in the other order; give all pages the same "
       "reverse\n"},
      {HttpMethod::kDelete, "/kv/?prefix=a&folders=true",
       "400 bad_parameter: folders is for lists: a delete applies to all keys of its range\n"},
      {HttpMethod::kPut, "/kv/a?limit=1",
       "400 bad_parameter: the parameter 'limit=1' is unknown to PUT\n"},
      {HttpMethod::kDelete, "/kv/?start=a",
       "400 bad_key: the key is empty; to delete many keys, say which: ?prefix=, or start and "
       "end\n"},
      {HttpMethod::kDelete, "/kv/?prefix=a&prev=true", "400 bad_parameter: prev is for one key\n"},
  };
  for (const Case& bad : cases) {
    EXPECT_EQ(refusal(bad.method, bad.target, {}, ""), bad.answer) << bad.target;
  }
}

TEST(RangeRoutes, ListHasDocumentedFormat) {
  kv::Store store = store_of({"a", "b"});
  store.apply(kv::Put{"b", Bytes::copy_of("\xff"), kv::Always{}});
  EXPECT_EQ(listed(store, "prefix="),
            R"({"revision":4,"kvs":[)"
            R"({"key":"a","value":"v","create_revision":2,"mod_revision":2,"version":1,"lease":0},)"
            R"({"key":"b","value":"/w==","encoding":"base64",)"
            R"("create_revision":3,"mod_revision":4,"version":2,"lease":0}],)"
            R"("count":2,"more":false})"
            "\n");
}

TEST(RangeRoutes, PagesHaveNoGapsOrRepetitions) {
  const kv::Store store = store_of({"a", "b", "c", "d", "e"});
  const json first = json::parse(listed(store, "prefix=&limit=2"));
  EXPECT_EQ(keys_in(first), (Keys{"a", "b"}));
  EXPECT_EQ(first.at("next"), "c");
  EXPECT_EQ(first.at("count"), 5);
  EXPECT_EQ(keys_in(json::parse(listed(store, "prefix=&limit=2&start=c"))), (Keys{"c", "d"}));
  const json last = json::parse(listed(store, "prefix=&limit=2&start=e"));
  EXPECT_EQ(keys_in(last), (Keys{"e"}));
  EXPECT_EQ(last.at("more"), false);
  EXPECT_FALSE(last.contains("next"));
}

TEST(RangeRoutes, NextReversePageEndsAtReturnedKey) {
  const kv::Store store = store_of({"a", "b", "c", "d", "e"});
  const json first = json::parse(listed(store, "prefix=&limit=2&reverse=true"));
  EXPECT_EQ(keys_in(first), (Keys{"e", "d"}));
  EXPECT_EQ(first.at("next"), "d");
  EXPECT_EQ(keys_in(json::parse(listed(store, "prefix=&limit=2&reverse=true&end=d"))),
            (Keys{"c", "b"}));
}

TEST(RangeRoutes, CursorNeedsNoEscaping) {
  const Keys keys{"a b", "a+b", "a?&%>>>???", "\xc3\xa4", std::string(4096, '\xff')};
  const kv::Store store = store_of(keys);
  std::string cursor;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const json page = json::parse(listed(store, "prefix=&limit=1&cursor=" + cursor));
    EXPECT_EQ(page.at("kvs").at(0).at("create_revision"), i + 2);
    cursor = page.value("cursor", "");
    EXPECT_EQ(cursor.empty(), i + 1 == keys.size());
    EXPECT_TRUE(std::ranges::all_of(
        cursor, [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; }));
  }
}

// The keys (count 0) and folders of one level.
using Level = std::map<std::string, std::uint64_t>;

Level level_in_pages(const kv::Store& store, const std::string& parameters,
                     const std::vector<kv::KeyRange>& granted) {
  Level level;
  for (std::optional<std::string> cursor = ""; cursor;) {
    const json page = json::parse(listed(store, parameters + "&cursor=" + *cursor, granted));
    for (const std::string& key : keys_in(page)) EXPECT_TRUE(level.emplace(key, 0).second);
    for (const json& folder : page.at("folders"))
      EXPECT_TRUE(level.emplace(folder.at("prefix"), folder.at("count")).second);
    cursor = page.at("more") ? std::optional<std::string>(page.at("cursor")) : std::nullopt;
  }
  return level;
}

TEST(RangeRoutes, FoldersAgreeWithKeysThatUserMayRead) {
  std::seed_seq seed{1};
  std::mt19937 random(seed);
  const auto word = [&](std::size_t most) {
    std::string text(1 + random() % most, ' ');
    for (char& c : text) c = std::string_view("./0a")[random() % 4];
    return text;
  };
  for (int round = 0; round < 300; ++round) {
    std::set<std::string> keys;
    for (int i = 0; i < 60; ++i) keys.insert(word(5));
    kv::Store store = store_of({keys.begin(), keys.end()});
    const std::string prefix = word(3).substr(1);
    const std::string parameters =
        "folders=true&prefix=" + prefix + "&revision=" + std::to_string(store.revision().value()) +
        "&limit=" + std::to_string(1 + random() % 5) + (round % 2 == 0 ? "" : "&reverse=true");
    for (int i = 0; i < round % 3 * 10; ++i) {
      store.apply(kv::Delete{word(3), kv::Always{}});
      store.apply(kv::Put{word(4), Bytes(), kv::Always{}});
    }
    const std::set<std::string> ends{"", word(4), word(4), word(4), word(4), word(4), "b"};
    std::vector<kv::KeyRange> granted;
    for (auto end = ends.begin(); std::distance(end, ends.end()) > 1; std::advance(end, 2))
      granted.push_back({*end, *std::next(end)});

    Level expected;
    for (const std::string& key : keys) {
      const auto has_key = [&](const kv::KeyRange& range) { return range.contains(key); };
      if (!key.starts_with(prefix) || std::ranges::none_of(granted, has_key)) continue;
      const std::size_t slash = key.find('/', prefix.size());
      slash == std::string::npos ? expected[key] = 0 : ++expected[key.substr(0, slash + 1)];
    }
    ASSERT_EQ(level_in_pages(store, parameters, granted), expected) << round;
  }
}

TEST(RangeRoutes, PageOfFoldersIsLimitedInBytes) {
  Keys keys;
  for (int i = 0; i < 100; ++i) keys.push_back(std::to_string(i) + std::string(4000, 'x') + "/a");
  const kv::Store store = store_of(keys);
  EXPECT_LT(listed(store, "prefix=&folders=true").size(), 200'000U);
  EXPECT_EQ(level_in_pages(store, "prefix=&folders=true", {{}}).size(), 100U);
}

TEST(RangeRoutes, KeysAndCountAreReturnedWithoutValues) {
  const kv::Store store = store_of({"a", "b"});
  const json keys = json::parse(listed(store, "prefix=&keys=true"));
  EXPECT_FALSE(keys.at("kvs")[0].contains("value"));
  EXPECT_EQ(keys.at("kvs")[0].at("mod_revision"), 2);
  EXPECT_EQ(json::parse(listed(store, "prefix=&count=true")),
            json::parse(R"({"revision":3,"kvs":[],"count":2,"more":false})"));
}

TEST(RangeRoutes, ListShowsKeysOfPastRevision) {
  kv::Store store = store_of({"a", "b"});
  store.apply(kv::Delete{"a", kv::Always{}});
  store.apply(kv::Put{"c", Bytes::copy_of("v"), kv::Always{}});
  const json past = json::parse(listed(store, "prefix=&revision=3"));
  EXPECT_EQ(keys_in(past), (Keys{"a", "b"}));
  EXPECT_EQ(past.at("revision"), 3);
  EXPECT_EQ(past.at("count"), 2);
}

TEST(RangeRoutes, PageSizeIsLimitedInBytes) {
  Keys keys;
  for (int i = 0; i < 20; ++i) keys.push_back("key" + std::to_string(100 + i));
  const kv::Store store = store_of(keys, std::string(512 << 10, 'v'));
  Keys all;
  std::string start = "key";
  for (int pages = 1;; ++pages) {
    const std::string body = listed(store, "prefix=key&start=" + start);
    EXPECT_LE(body.size(), 5U << 20);
    const json page = json::parse(body);
    for (std::string& key : keys_in(page)) all.push_back(std::move(key));
    if (!page.at("more")) {
      EXPECT_GT(pages, 2);
      break;
    }
    start = page.at("next");
  }
  EXPECT_EQ(all, keys);
}

TEST(RangeRoutes, SpecialKeysAreEscapedOrEncoded) {
  const Keys odd = {std::string("\0\x1f\"\\/", 5), "\xc3\xa4", "\xff\xfe"};
  const json list = json::parse(listed(store_of(odd), "prefix="));
  EXPECT_EQ(list.at("kvs")[0].at("key"), odd[0]);
  EXPECT_EQ(list.at("kvs")[1].at("key"), odd[1]);
  EXPECT_EQ(list.at("kvs")[2].at("key"), "//4=");
  EXPECT_EQ(list.at("kvs")[2].at("key_encoding"), "base64");
}

TEST(RangeRoutes, RangeIsDeletedWithOneCommand) {
  const ReplicaRequest request = parse_kv(HttpMethod::kDelete, "/kv/?prefix=a/");
  const auto& command = std::get<kv::Command>(request.body);
  EXPECT_EQ(command, kv::Command(kv::DeleteRange{kv::KeyRange::of_prefix("a/")}));
  const HttpResponse response =
      render(WriteApplied{kv::RangeDeleted{kv::Revision(7), 3}}, request.answer, std::nullopt);
  EXPECT_EQ(body_of(response), "{\"revision\":7,\"deleted\":3}\n");
}

TEST(RangeRoutes, CompactedRevisionErrorNamesOldestRevision) {
  const ReplicaRequest request = parse_kv(HttpMethod::kGet, "/kv/a?revision=3");
  EXPECT_EQ(std::get<Read>(request.body).at_revision, kv::Revision(3));
  const HttpResponse response =
      render(RevisionCompacted{kv::Revision(5), kv::Revision(9), raft::Index(12)}, request.answer,
             std::nullopt);
  EXPECT_EQ(response.status, 410);
  EXPECT_EQ(body_of(response),
            "compacted: the revision is compacted: the oldest that can be read is 5\n");
  EXPECT_TRUE(has_line(response, "Anchor-Compacted-Revision: 5"));
  EXPECT_TRUE(has_line(response, "Anchor-Revision: 9"));
}

}  // namespace
}  // namespace anchor::server::key_ranges_test
