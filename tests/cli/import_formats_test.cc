// The files that import reads and export writes. These tests need no server.

#include <gtest/gtest.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "cli/files/unpacked_input.h"
#include "cli/formats/import_sources.h"
#include "cli/formats/key_files.h"
#include "cli/formats/text_formats.h"
#include "core/base/random.h"
#include "io/tls/secrets.h"
#include "tests/cli/packing.h"
#include "tests/io/temporary_directory.h"
#include "tests/paths.h"

namespace anchor::cli::import_formats_test {
namespace {

namespace fs = std::filesystem;
using Keys = std::map<std::string, std::string>;

std::string sample(const std::string& name) {
  return source_path("tests/samples/" + name);
}
std::string bytes_of(const std::string& name) {
  return std::string(io::read_file(sample(name))->value().text());
}

class ImportFormats : public testing::Test {
 protected:
  // Returns the keys, or the error's message under the key "error".
  Keys read(const std::vector<std::string>& paths, const GoCluster& go = {}) {
    set_ = io::KeySet(renaming_);
    std::istringstream input;
    const auto done = read_sources({paths, "", go}, input, set_);
    if (!done) return {{"error", done.error().message}};
    Keys keys;
    for (auto at = set_.keys().begin(); at.valid(); at.next())
      keys.emplace(at.item()->key(), at.item()->copy_of_value());
    return keys;
  }
  Keys read_bytes(const std::string& bytes) {
    std::ofstream(temporary_.path_of("file"), std::ios::binary) << bytes;
    return read({temporary_.path_of("file")});
  }
  static void expect_error(Keys result, const std::string& cause) {
    EXPECT_TRUE(result["error"].contains(cause))
        << "expected '" << cause << "' in '" << result["error"] << "'";
  }

  io::TemporaryDirectory temporary_;
  io::KeySet::Renaming renaming_;
  io::KeySet set_{renaming_};
};

std::string utf16(std::u16string_view text, bool big_endian) {
  std::string bytes;
  for (const char16_t unit : text) {
    bytes += static_cast<char>(big_endian ? unit >> 8 : unit);
    bytes += static_cast<char>(big_endian ? unit : unit >> 8);
  }
  return bytes;
}

TEST_F(ImportFormats, CompressedFilesGiveSameKeys) {
  for (const char* name : {"etcd.db", "consul.json", "hashicorp.db"}) {
    const Keys plain = read({sample(name)});
    ASSERT_FALSE(plain.contains("error"));
    for (const char* command : {"gzip", "zstd"})
      EXPECT_EQ(read_bytes(packed_by(command, bytes_of(name))), plain) << name;
  }
  const std::string packed = packed_by("gzip", "key,value\na,1\n");
  expect_error(read_bytes(packed.substr(0, packed.size() - 4)), "truncated");
}

TEST(UnpackedInput, RefusesSmallFileThatUnpacksWithoutEnd) {
  const std::string part = packed_by("head -c 64M /dev/zero | zstd", "");
  std::stringstream source;
  for (int i = 0; i < 1000; ++i) source << part;
  UnpackedInput input(source);
  std::uint64_t bytes = 0;
  while (const std::size_t size = input.take().size()) bytes += size;
  EXPECT_LT(bytes, 2 * UnpackedInput::kFreeBytes);
  EXPECT_TRUE(input.error().value().message.contains("unpacks to more than 1 GiB"));
}

TEST_F(ImportFormats, CsvGuardsFormulasAndGivesThemBack) {
  const auto row_of = [](const std::string& cell, bool exact) {
    std::string text;
    EXPECT_TRUE(TextKeyWriter({"csv", exact}, text).add({cell, cell}));
    return text.substr(text.find('\n') + 1);
  };
  for (const std::string cell :
       {"=1+1", "@SUM(A1)", "+cmd|x!A0", "-2+f(3)", "\t=1", "'=1", "''=1"}) {
    EXPECT_EQ(row_of(cell, false), "'" + cell + ",'" + cell + "\n");
    EXPECT_EQ(row_of(cell, true), cell + "," + cell + "\n");
    EXPECT_EQ(read_bytes("key,value\n" + row_of(cell, false)), (Keys{{cell, cell}}));
    EXPECT_TRUE(testing::PrintToString(set_.notes()).contains("removed the apostrophe"));
  }
  for (const std::string cell :
       {"-1", "-Xmx2g", "+49 30 1234", "@home", "'quoted'", "a=f(b)", "'"}) {
    EXPECT_EQ(row_of(cell, false), cell + "," + cell + "\n");
    EXPECT_EQ(read_bytes("key,value\n" + row_of(cell, false)), (Keys{{cell, cell}}));
  }
  io::KeySet exact({});
  std::istringstream text("key,value\na,'=1\n");
  ASSERT_TRUE(read_text_keys(text, {"csv", true}, exact));
  EXPECT_EQ(exact.keys().begin().item()->copy_of_value(), "'=1");
}

TEST_F(ImportFormats, RecordsOfEtcdAreDecodedAndThoseOfAnchorAreNot) {
  EXPECT_EQ(
      read_bytes(R"({"key":"YQ==","create_revision":2,"mod_revision":2,"version":1,"value":"MQ=="})"
                 "\n"
                 R"({"key":"Yg==","mod_revision":"3","lease":"7"})"),
      (Keys{{"a", "1"}, {"b", ""}}));
  EXPECT_EQ(
      read_bytes(R"({"key":"YQ==","mod_revision":2,"value":"MQ==","lease":7587869753155676677})"),
      (Keys{{"a", "1"}}));
  EXPECT_EQ(read_bytes(R"({"key":"host","value":"test","mod_revision":2,"lease":0})"),
            (Keys{{"host", "test"}}));
  expect_error(
      read_bytes(R"({"key":"host","value":"test","mod_revision":2} {"key":"a.b","value":""})"),
      "--format jsonl");
  expect_error(read_bytes(R"({"header":{},"kvs":[]})"), "jq -c");
}

TEST_F(ImportFormats, TextGivesSameKeysHoweverItWasSaved) {
  for (const std::string& text : std::vector<std::string>{
           "key,value\na,é\nb,\"1,\n\"\"\"\n", "\xef\xbb\xbfKey,Value\r\na,é\r\n\r\nb,\"1,\n\"\"\"",
           "a;é\nb;\"1,\n\"\"\"\n", "sep=;\nkey;value;;\na;é;;\n;;;\nb;\"1,\n\"\"\";;\n",
           "value|note|key\ré|x|a\r\"1,\n\"\"\"||b\r",
           utf16(u"\ufeffkey\tvalue\r\na\té\r\nb\t\"1,\n\"\"\"\r\n", false),
           utf16(u"a,é\nb,\"1,\n\"\"\"\n", true),
           std::string("\ufeff{\"key\":\"a\",\"value\":\"é\"}\r\n\r\n{\n") +
               R"("value":"1,\n\"","key":"b"})",
           R"([{"Key":"a","Flags":0,"Value":"w6k="},{"key":"b","flags":0,"value":"MSwKIg=="}])"}) {
    EXPECT_EQ(read_bytes(text), (Keys{{"a", "é"}, {"b", "1,\n\""}})) << text;
  }
}

TEST_F(ImportFormats, Utf16CharacterMaySpanTwoReads) {
  std::u16string wide = u"\ufeffa,";
  std::string value;
  for (int i = 0; i < 40'000; ++i) {
    wide += u"\U0001F600";
    value += "\U0001F600";
  }
  EXPECT_TRUE(read_bytes(utf16(wide, false))["a"] == value);
}

TEST_F(ImportFormats, ErrorsInTextNameCauseAndLine) {
  expect_error(read_bytes("key,value\na,1\nb,caf\xe9\n"), "line 3: the text is not UTF-8");
  expect_error(read_bytes("key,value\na,\"1\nb,2\n"), "line 2: a quoted field has no closing");
  expect_error(read_bytes("key,value\na,1,5\n"), "line 2: expected 2 CSV columns");
  expect_error(read_bytes("Title,\nkey,value\na,1\n"), "line 2: the header is not the first");
  expect_error(read_bytes("a;1,5\n"), "add a header line");
  expect_error(read_bytes("key,value\n,1\n"), "a key is empty");
  expect_error(read_bytes("\n{\"key\":\"a\",\"value\":1}"),
               "line 2: the field 'value' must be a string");
  expect_error(read_bytes("{\"key\":\"a\"}"), "'value' is missing");
  expect_error(read_bytes("{\"key\":\"a\",\"val"), "syntax error");
  expect_error(read_bytes("{\"key\":" + std::string(100'000, '[')), "nested");
  expect_error(read_bytes(std::string(4097, 'k') + ",1"), "4,096 bytes");
  expect_error(read_bytes("a," + std::string(kv::kLargeValueBytes + 1, 'v')), "limit of 1.5 MiB");
  expect_error(read_bytes("a,\"" + std::string(11 << 20, 'v')), "larger than 10 MiB");
  expect_error(read({"/dev/zero"}), "binary data");
  expect_error(read_bytes("[" + std::string(2 << 20, '\n') + "x"), "larger than 1 MiB");
  expect_error(read_bytes(R"({"key":"a","value":"1","value":"2"})"), "given twice");
  expect_error(read_bytes(R"({"key":"a","value":"true","flags":0})"), "--format consul");
  expect_error(read_bytes(R"([{"key":"a","value":"true"}])"), "--format consul");
}

TEST_F(ImportFormats, KeysAreStrippedAndThenPrefixed) {
  renaming_ = {.strip = "app/db/", .prefix = "new/"};
  EXPECT_EQ(read({sample("consul.json")}), (Keys{{"new/host", "db1"}}));
}

// Returns keys made of parts that have a meaning in paths, CSV or JSON.
Keys awkward_keys(bool binary) {
  std::vector<std::string> parts{"/", "/", ".",  "..", "a",  "%", "%2F", "é",
                                 ",", ";", "\"", "\n", "\r", " ", "\\",  std::string(119, 'x')};
  if (binary) parts.insert(parts.end(), {"\xff", std::string(1, '\0')});
  Random random(1);
  const auto draw = [&](std::uint64_t count) {
    std::string text;
    while (count-- > 0) text += parts[random.below(parts.size())];
    return text;
  };
  std::string deep;
  while (deep.size() < kv::kKeyBytes) deep += "%/";
  Keys keys{
      {"key", "value"}, {"../outside", ""}, {deep, ""}, {std::string(kv::kKeyBytes, '/'), ""}};
  for (int i = 0; i < 3000; ++i) keys[draw(1 + random.below(9))] = draw(random.below(4));
  return keys;
}

TEST_F(ImportFormats, TextFormatsKeepEveryKey) {
  for (const std::string format : {"jsonl", "csv", "consul"}) {
    const Keys keys = awkward_keys(format == "jsonl");
    std::string text;
    TextKeyWriter writer({format}, text);
    for (const auto& [key, value] : keys) ASSERT_TRUE(writer.add({key, value}));
    writer.finish();
    EXPECT_TRUE(read_bytes(text) == keys) << format << read_bytes(text)["error"];
    EXPECT_EQ(writer.add({"\xff", ""}).has_value(), format == "jsonl");
  }
}

TEST_F(ImportFormats, FilesKeepEveryKeyWithinTheirDirectory) {
  const std::string directory = temporary_.path_of("keys");
  fs::create_directory(directory);
  const Keys keys = awkward_keys(true);
  for (const auto& [key, value] : keys) ASSERT_TRUE(write_key_file(directory, key, value)) << key;
  EXPECT_TRUE(read({directory}) == keys) << read({directory})["error"];
  EXPECT_EQ(std::distance(fs::directory_iterator(temporary_.path()), {}), 1);
}

TEST_F(ImportFormats, LinksAndPipesInDirectoryAreRefused) {
  const std::string path = temporary_.path_of("special");
  fs::create_symlink(".", path);
  expect_error(read({temporary_.path()}), "'special' is a symbolic link");
  fs::remove(path);
  ASSERT_EQ(::mkfifo(path.c_str(), 0600), 0);
  expect_error(read({temporary_.path()}), "special file");
}

TEST_F(ImportFormats, GoDirectoriesGiveWhatQuorumMayHaveHeld) {
  const auto with_tail = [](const char* tail) {
    return Keys{{"counter", "40"}, {"empty", ""}, {"escaped", "<\U0001F600"}, {"tail", tail}};
  };
  const std::string one = sample("go/node1");
  const std::string two = sample("go/node2");
  const std::string three = sample("go/node3");
  EXPECT_EQ(read({three, two, one}), with_tail("quorum"));
  EXPECT_EQ(read({three, two}), with_tail("quorum"));
  // A missing server may have held the last entry.
  EXPECT_EQ(read({one, two}), with_tail("alone"));
  EXPECT_EQ(read({one, two, three}, {.voters = 5}), with_tail("alone"));
  EXPECT_EQ(read({one, two}, {.aliases = {{"node3", "node2"}}}), with_tail("quorum"));
  expect_error(read({one, one + "/raft.db"}), "given twice");
}

TEST_F(ImportFormats, DamagedGoSnapshotMattersOnlyIfLogIsCompacted) {
  fs::copy(sample("go"), temporary_.path(), fs::copy_options::recursive);
  std::ofstream(temporary_.path_of("node2/snapshots/snapshot.dat")) << R"({"counter":"41"})";
  expect_error(read({temporary_.path_of("node2")}), "checksum is wrong");
  fs::rename(temporary_.path_of("node2/snapshots"), temporary_.path_of("node1/snapshots"));
  EXPECT_EQ(read({temporary_.path_of("node1")})["counter"], "40");
}

TEST_F(ImportFormats, HashicorpLogIsListedAsKeys) {
  const std::string logs = "logs/0000000000000000000";
  EXPECT_EQ(read({sample("hashicorp.db")}), (Keys{{"conf/CurrentTerm", "300"},
                                                  {logs + "1/term", "1"},
                                                  {logs + "1/type", "configuration"},
                                                  {logs + "1/voters/a", "a:1"},
                                                  {logs + "1/nonvoters/b", "b:1"},
                                                  {logs + "2/term", "300"},
                                                  {logs + "2/type", "command"},
                                                  {logs + "2/data", "\xffraw"}}));
}

TEST_F(ImportFormats, EtcdSnapshotKeepsRevisionsAndLeases) {
  ASSERT_EQ(read({sample("etcd.db")}), (Keys{{"a", "2"}, {"leased", "1"}}));
  const kv::Store store = set_.to_store().value();
  EXPECT_EQ(store.revision(), kv::Revision(6));
  EXPECT_EQ(store.find("a")->fields(), (kv::Item::Fields{kv::Revision(2), kv::Revision(3), 2}));
  EXPECT_EQ(store.leases().find(store.find("leased")->lease()).value().ttl, 600s);
}

TEST_F(ImportFormats, EtcdSnapshotHasUsersWithPasswords) {
  ASSERT_EQ(read({sample("etcd-users.db")}), (Keys{{"a", "1"}}));
  const kv::Access access = set_.access().value();
  EXPECT_TRUE(access.enabled() && access.roles().contains("app"));
  EXPECT_EQ(access.find_user("root")->roles, std::vector<std::string>{"root"});
  EXPECT_EQ(io::verify_password("x", access.find_user("app")->password->hash), true);
  EXPECT_EQ(io::verify_password("y", access.find_user("app")->password->hash), false);
  EXPECT_TRUE(set_.to_store({.feature_level = 6})->access().enabled());

  ASSERT_FALSE(read({sample("etcd.db")}).contains("error"));
  EXPECT_EQ(set_.access()->version(), 0U);
}

TEST_F(ImportFormats, DamagedEtcdSnapshotIsRefused) {
  std::string file = bytes_of("etcd.db");
  expect_error(read_bytes(file.substr(0, file.size() - 1)), "truncated");
  expect_error(read_bytes(file.substr(0, 8192)), "truncated");
  file[file.find("leased")] = 'L';
  expect_error(read_bytes(file), "SHA-256");
}

TEST_F(ImportFormats, DatabaseInUseIsRefused) {
  fs::copy(sample("hashicorp.db"), temporary_.path_of("db"));
  const auto owner = io::File::open(temporary_.path_of("db"), O_RDWR);
  ASSERT_EQ(::flock(owner->descriptor(), LOCK_EX), 0);
  expect_error(read({temporary_.path_of("db")}), "is in use");
}

TEST_F(ImportFormats, HostileDatabaseIsRefused) {
  constexpr std::size_t kPage = 1024;
  const std::string file = bytes_of("go/node1/raft.db");
  std::size_t branch = 0;
  while (file.at(branch + 8) != 1) branch += kPage;
  const std::size_t leaf = file[branch + 24] * kPage;
  const auto with_byte = [&](std::size_t at, std::size_t byte) {
    std::string changed = file;
    changed[at] = static_cast<char>(byte);
    return read_bytes(changed);
  };
  expect_error(with_byte(branch + 24, branch / kPage), "loop");
  expect_error(with_byte(branch + 31, 0xff), "is past the end of the file");
  expect_error(with_byte(leaf + 15, 0xff), "continues past the end");
  expect_error(with_byte(leaf + 11, 0xff), "more elements than fit");
  expect_error(with_byte(leaf + 31, 0xff), "past the end of its page");
  expect_error(with_byte(leaf + 36, 0), "overlap");
}

TEST_F(ImportFormats, LikelyMistakesInPathsAreRefused) {
  expect_error(read({sample("go")}), "is a database");
  expect_error(read({sample("etcd.db"), sample("etcd.db")}), "name only one");
}

}  // namespace
}  // namespace anchor::cli::import_formats_test
