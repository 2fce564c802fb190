// Each test runs a check on a small source file and compares the findings.

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "tests/tidy/laws.h"
#include "tests/tidy/shape.h"

namespace anchor::tidy::tidy_test {
namespace {

std::vector<std::string> said(const Findings& findings) {
  std::vector<std::string> all;
  for (const Finding& finding : findings) {
    all.push_back(finding.path + ":" + std::to_string(finding.line) + ": " + finding.message);
  }
  return all;
}

using Lines = std::vector<std::string>;

Lines purity(std::string path, std::string text, std::string_view exceptions = "") {
  Findings findings;
  Exceptions allowed("exceptions", exceptions, findings);
  findings = check_purity({Source(std::move(path), std::move(text))}, allowed);
  allowed.report_unused(findings);
  return said(findings);
}

Lines includes(std::string path, std::string text) {
  Findings findings;
  Exceptions none("exceptions", "", findings);
  return said(check_includes({Source(std::move(path), std::move(text))}, none));
}

Lines shape(std::string path, std::string text) {
  return said(check_shape({Source(std::move(path), std::move(text))}));
}

// --- Purity -------------------------------------------------------------------------------------

TEST(Purity, RefusesBannedHeadersInCore) {
  for (const std::string header : {"<thread>", "<unordered_map>", "<sys/stat.h>", "<kj/async.h>",
                                   "<capnp/rpc-twoparty.h>", "<uv.h>", "<chrono>"}) {
    EXPECT_EQ(purity("core/kv/a.cc", "\n#include " + header + "\n"),
              Lines{"core/kv/a.cc:2: " + header +
                    " is banned: core, proto and sim must be deterministic"});
  }
}

TEST(Purity, RefusesBannedNamesInCoreProtoAndSim) {
  for (const std::string name : {"double", "float", "std::mutex", "std::hash", "uintptr_t",
                                 "getenv", "thread_local", "std::shuffle"}) {
    const std::string banned = " is banned: core, proto and sim must be deterministic";
    EXPECT_EQ(purity("core/a.cc", "x = " + name + "(y);\n"),
              Lines{"core/a.cc:1: " + name + banned});
    EXPECT_EQ(purity("sim/a.cc", "x = " + name + "(y);\n"), Lines{"sim/a.cc:1: " + name + banned});
  }
  EXPECT_EQ(purity("proto/a.capnp", "field @0 :Float64;\n").size(), 1U);
}

TEST(Purity, RefusesCallsOfClocksAndOfLibcRandom) {
  for (const std::string call : {"time(nullptr)", "std::time(nullptr)", "::rand()",
                                 "std::chrono::system_clock::now()", "Clock::now()"}) {
    EXPECT_FALSE(purity("core/a.cc", "const auto x = " + call + ";\n").empty()) << call;
  }
}

TEST(Purity, AllowsMembersAndVariablesNamedLikeBannedCalls) {
  EXPECT_EQ(purity("core/a.cc", "x = entry.time() + clock->time() + time + now + my::rand();\n"),
            Lines{});
}

TEST(Purity, RefusesContainersOrderedByPointer) {
  EXPECT_EQ(purity("core/a.cc", "std::map<const Node*, int> a;\n").size(), 1U);
  EXPECT_EQ(purity("core/a.cc", "std::set<Node *> a;\n").size(), 1U);
  EXPECT_EQ(purity("core/a.cc", "std::map<int, Node*> a; std::map<A<B*>, int> b;\n"), Lines{});
}

TEST(Purity, IgnoresCommentsAndLiterals) {
  EXPECT_EQ(purity("core/a.cc",
                   "// a float\n/* double\n getenv */ const char* x = \"float \\\" double\";\n"
                   "const char c = '\"'; int n = 1'000; auto r = R\"(float \" double)\";\n"),
            Lines{});
  EXPECT_EQ(purity("core/a.cc", "char c = '\\''; float f; // '\n"),
            Lines{"core/a.cc:1: float is banned: core, proto and sim must be deterministic"});
}

TEST(Purity, IgnoresOtherFolders) {
  EXPECT_EQ(purity("io/a.cc", "#include <thread>\ndouble x = rand();\n"), Lines{});
}

TEST(Purity, AllowsExceptionsAndReportsUnusedOnes) {
  EXPECT_EQ(purity("sim/a.cc", "double x;\n", "sim/a.cc double a rate for people\n"), Lines{});
  EXPECT_EQ(purity("sim/a.cc", "int x;\n", "# rates\nsim/a.cc double a rate for people\n"),
            Lines{"exceptions:2: sim/a.cc needs no exception for double: remove this line"});
}

TEST(Purity, StarAllowsEverything) {
  EXPECT_EQ(purity("sim/a.cc", "#include <thread>\ndouble x;\n", "sim/a.cc * the program\n"),
            Lines{});
}

TEST(Purity, RefusesExceptionWithoutReason) {
  Findings findings;
  Exceptions allowed("exceptions", "sim/a.cc double\n", findings);
  EXPECT_EQ(said(findings),
            Lines{"exceptions:1: an exception needs a path, a name or header, and a reason"});
}

// --- Includes -----------------------------------------------------------------------------------

TEST(Includes, RefusesDependenciesInWrongDirection) {
  const auto includes_of = [](const std::string& path, const std::string& header) {
    return includes(path, "#include \"" + header + "\"\n");
  };
  EXPECT_EQ(includes_of("core/raft/a.cc", "core/kv/keys/tree.h"),
            Lines{"core/raft/a.cc:1: core/raft may not depend on core/kv"});
  EXPECT_EQ(includes_of("core/base/a.h", "core/raft/types/log.h").size(), 1U);
  EXPECT_EQ(includes_of("core/replica/replica.h", "core/codec/record_codec.h").size(), 1U);
  EXPECT_EQ(includes_of("core/codec/a.cc", "proto/peer.capnp.h").size(), 1U);
  EXPECT_EQ(includes_of("sim/a.cc", "io/http/http_codec.h").size(), 1U);
  EXPECT_EQ(includes_of("io/a.cc", "server/process/server_log.h").size(), 1U);
  EXPECT_EQ(includes_of("server/a.cc", "cli/http/client.h").size(), 1U);
}

TEST(Includes, RefusesDependenciesAgainstLayers) {
  const auto includes_of = [](const std::string& path, const std::string& header) {
    return includes(path, "#include \"" + header + "\"\n");
  };
  EXPECT_EQ(includes_of("server/api/a.cc", "server/etcd/service/b.h"),
            Lines{"server/api/a.cc:1: server/api may not depend on server/etcd/service"});
  EXPECT_EQ(includes_of("server/etcd/service/a.cc", "server/api/b.h").size(), 1U);
  EXPECT_EQ(includes_of("server/node/a.cc", "server/requests/b.h").size(), 1U);
  EXPECT_EQ(includes_of("server/node/a.cc", "io/http/b.h").size(), 1U);
  EXPECT_EQ(includes_of("server/clients/a.cc", "server/server.h").size(), 1U);
  EXPECT_EQ(includes_of("core/raft/upkeep/a.cc", "core/raft/b.h").size(), 1U);
  EXPECT_EQ(includes_of("core/kv/keys/a.cc", "core/kv/store/b.h").size(), 1U);
  EXPECT_EQ(includes_of("cli/http/a.cc", "cli/verbs/b.h").size(), 1U);
  EXPECT_EQ(includes_of("io/http/a.cc", "io/grpc/b.h").size(), 1U);
  EXPECT_EQ(includes_of("server/routes/a.cc", "server/etcd/service/b.h"), Lines{});
  EXPECT_EQ(includes_of("server/node/a.cc", "io/storage/b.h"), Lines{});
}

TEST(Layers, RefusesLooseFilesAndUnknownFolders) {
  const Tree tree{Source("server/main.cc", ""), Source("server/a.cc", ""), Source("io/net/b.h", ""),
                  Source("io/other/c.h", "")};
  const std::string why = ":0: is in no folder of kLayers in tests/tidy/includes.cc";
  EXPECT_EQ(said(check_layers(tree)), (Lines{"server/a.cc" + why, "io/other/c.h" + why}));
  for (const std::string path : {"cli/a.h", "cli/top/b/a.h", "core/kv/a.h", "server/etcd/a.h"})
    EXPECT_EQ(said(check_layers({Source(path, "")})), Lines{path + why});
}

TEST(Includes, AllowsDependenciesOfArchitecture) {
  EXPECT_EQ(includes("core/codec/a.cc",
                     "#include \"core/raft/types/log.h\"\n#include \"proto/record.capnp.h\"\n"),
            Lines{});
  EXPECT_EQ(
      includes("server/a.cc",
               "#include \"io/serving/http_server.h\"\n#include \"core/replica/replica.h\"\n"),
      Lines{});
  EXPECT_EQ(
      includes("tests/sim/a.cc", "#include \"server/process/server_log.h\"\n#include <lmdb.h>\n"),
      Lines{});
}

TEST(Includes, RefusesLibrariesInOtherParts) {
  EXPECT_EQ(includes("server/a.cc", "#include <lmdb.h>\n"),
            Lines{"server/a.cc:1: server may not include <lmdb.h>"});
  EXPECT_EQ(includes("core/raft/a.cc", "#include <capnp/message.h>\n").size(), 1U);
  EXPECT_EQ(includes("cli/a.cc", "#  include <capnp/rpc-twoparty.h>\n").size(), 1U);
  EXPECT_EQ(includes("server/a.cc", "#include <gtest/gtest.h>\n").size(), 1U);
}

TEST(Includes, RefusesPathsThatDoNotStartAtRoot) {
  EXPECT_EQ(includes("io/a.cc", "#include \"http_codec.h\"\n").size(), 1U);
}

TEST(Includes, RefusesTwoHeadersWithTheSameName) {
  Findings findings;
  Exceptions none("exceptions", "", findings);
  const Tree tree{Source("core/log.h", "#pragma once\n"), Source("io/log.h", "#pragma once\n")};
  EXPECT_EQ(said(check_includes(tree, none)), Lines{"io/log.h:0: has the name of core/log.h"});
}

TEST(Includes, RequiresOwnHeaderFirst) {
  const auto with_header = [](const std::string& text) {
    Findings findings;
    Exceptions none("exceptions", "", findings);
    return said(
        check_includes({Source("io/a.h", "#pragma once\n"), Source("io/a.cc", text)}, none));
  };
  EXPECT_EQ(with_header("#include \"io/a.h\"\n#include <vector>\n").size(), 0U);
  EXPECT_EQ(with_header("#include <vector>\n#include \"io/a.h\"\n").size(), 1U);
  EXPECT_EQ(with_header("int x;\n").size(), 1U);
}

TEST(Includes, IgnoresComments) {
  EXPECT_EQ(includes("core/base/a.h", "// #include \"io/http/http_codec.h\"\n"), Lines{});
}

// --- Shape --------------------------------------------------------------------------------------

TEST(Shape, RefusesTabsTrailingSpacesAndLongLines) {
  EXPECT_EQ(shape("io/a.cc", "\tint x;\n"),
            Lines{"io/a.cc:1: contains a tab or a carriage return"});
  EXPECT_EQ(shape("io/a.cc", "int x;\r\n"),
            Lines{"io/a.cc:1: contains a tab or a carriage return"});
  EXPECT_EQ(shape("dev", "true \n"), Lines{"dev:1: trailing spaces"});
  EXPECT_EQ(shape("io/a.cc", std::string(101, 'x') + "\n"),
            Lines{"io/a.cc:1: longer than 100 columns"});
}

TEST(Shape, CountsCharactersNotBytes) {
  std::string line;
  for (int i = 0; i < 100; ++i) line += "\xc3\xa9";
  EXPECT_EQ(shape("io/a.cc", line + "\n"), Lines{});
}

TEST(Shape, RequiresOneNewlineAtEnd) {
  EXPECT_EQ(shape("io/a.cc", "int x;"), Lines{"io/a.cc:1: no newline at the end of the file"});
  EXPECT_EQ(shape("io/a.cc", "int x;\n\n"), Lines{"io/a.cc:2: empty line at the end of the file"});
}

TEST(Shape, RequiresPragmaOnceInHeaders) {
  EXPECT_EQ(shape("io/a.h", "// #pragma once\nint x;\n"),
            Lines{"io/a.h:0: the header lacks #pragma once"});
  EXPECT_EQ(shape("io/a.h", "#pragma once\n"), Lines{});
}

TEST(Shape, RefusesMarkersOfUnfinishedWorkInCodeAndComments) {
  const std::string word = std::string("TO") + "DO";
  EXPECT_EQ(shape("io/a.cc", "int x;  // " + word + "(me): y\n"),
            Lines{"io/a.cc:1: " + word + ": finish this work"});
  EXPECT_EQ(shape("io/a.cc", "int AUTO" + word + "S;\n"), Lines{});
}

}  // namespace
}  // namespace anchor::tidy::tidy_test
