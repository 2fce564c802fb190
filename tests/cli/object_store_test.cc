#include "cli/object_store/object_store.h"

#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <atomic>
#include <cerrno>
#include <thread>

#include "cli/object_store/aws_config.h"
#include "cli/object_store/credential_cache.h"
#include "cli/object_store/directory_store.h"
#include "cli/object_store/role_credentials.h"
#include "cli/object_store/s3_errors.h"
#include "tests/io/temporary_directory.h"

namespace anchor::cli::backup::object_store_test {
namespace {

// Runs `action` in a thread in which each of these system calls fails with its errno.
void with_failing_calls(const std::map<unsigned, unsigned>& errors,
                        const std::function<void()>& action) {
  std::vector<sock_filter> filter{{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)}};
  for (const auto& [call, error] : errors) {
    filter.push_back({BPF_JMP | BPF_JEQ | BPF_K, 0, 1, call});
    filter.push_back({BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | error});
  }
  filter.push_back({BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW});
  std::thread([&] {
    const sock_fprog program{static_cast<unsigned short>(filter.size()), filter.data()};
    ASSERT_EQ(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
    ASSERT_EQ(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program), 0);
    action();
  }).join();
}

class DirectoryTarget : public testing::Test {
 protected:
  Result<std::string> read(const std::string& name) {
    std::string all;
    const Result<void> done = store_->read(name, [&](std::string_view bytes) -> Result<void> {
      all += bytes;
      return {};
    });
    if (!done) return std::unexpected(done.error());
    return all;
  }

  io::TemporaryDirectory directory_;
  std::unique_ptr<ObjectStore> store_ = directory_store(directory_.path());
};

TEST_F(DirectoryTarget, ErrorsHaveTheKindOfTheirCause) {
  ASSERT_TRUE(store_->write("a", "1"));
  EXPECT_EQ(read("b").error().kind, Error::Kind::kMissing);
  EXPECT_EQ(read("a/b").error().kind, Error::Kind::kUnreachable);
  EXPECT_EQ(store_->list("a/", {}).error().kind, Error::Kind::kUnreachable);
  const auto refuse = [](std::string_view) { return failure("no", Error::Kind::kDamaged); };
  EXPECT_EQ(store_->read("a", refuse).error(), refuse("").error());
  for (const auto& [error, kind] :
       std::map<unsigned, Error::Kind>{{ENOSPC, Error::Kind::kOther},
                                       {EROFS, Error::Kind::kDenied},
                                       {ESTALE, Error::Kind::kUnreachable}}) {
    Result<void> written;
    with_failing_calls({{SYS_fdatasync, error}}, [&] { written = store_->write("b", "2"); });
    ASSERT_FALSE(written);
    EXPECT_EQ(written.error().kind, kind);
  }
}

#ifdef SYS_link
TEST_F(DirectoryTarget, NeedsNeitherHardLinksNorRenamesThatKeepTheTarget) {
  with_failing_calls({{SYS_renameat2, EINVAL}, {SYS_link, EPERM}, {SYS_fsync, ENOSYS}}, [&] {
    EXPECT_TRUE(store_->write("folder/a", "first"));
    EXPECT_TRUE(store_->write("folder/a", "second"));
  });
  EXPECT_EQ(read("folder/a"), "first");
}
#endif

TEST(S3Answers, DenialIsToldApartFromAFullTargetAndWrongCredentials) {
  const auto outcome = [](long status, const std::string& code, const std::string& message = "") {
    const std::string body =
        "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>";
    return judge_s3_answer("PUT", status, body, "").outcome;
  };
  EXPECT_EQ(outcome(403, "AccessDenied"), S3Outcome::kForbidden);
  EXPECT_EQ(outcome(403, "AccessDenied", "storage cap exceeded"), S3Outcome::kFailed);
  EXPECT_EQ(outcome(403, "QuotaExceeded"), S3Outcome::kFailed);
  EXPECT_EQ(outcome(507, "XMinioStorageFull"), S3Outcome::kFailed);
  EXPECT_EQ(outcome(403, "InvalidAccessKeyId"), S3Outcome::kStaleCredentials);
  EXPECT_EQ(outcome(503, "SlowDown"), S3Outcome::kMayPass);
  EXPECT_EQ(outcome(404, "NoSuchKey"), S3Outcome::kAbsent);
  EXPECT_EQ(outcome(404, "NoSuchBucket"), S3Outcome::kFailed);
}

TEST(AwsFile, NestsKeysAndDropsComments) {
  AwsSections sections;
  parse_aws_file(
      "[profile \"a\"]\n# x = 1\ns3 =\n  region = b ; c\nRegion: d\n"
      "aws_secret_access_key = e #f\n[services g]\ns3 =\nendpoint_url = h\nsts =\n",
      sections);
  EXPECT_EQ(
      sections["profile a"],
      (AwsSection{
          {"s3", ""}, {"s3.region", "b"}, {"region", "d"}, {"aws_secret_access_key", "e #f"}}));
  EXPECT_EQ(sections["services g"],
            (AwsSection{{"s3", ""}, {"s3.endpoint_url", "h"}, {"sts", ""}}));
}

TEST(RoleCredentials, ExpiryMayHaveAFractionAndAZone) {
  for (const std::string time : {"1970-01-01T00:00:01.5Z", "1970-01-01T01:00:01.500000+01:00"}) {
    const auto found = parse_json_credentials(
        R"({"AccessKeyId":"a","SecretAccessKey":"b","Expiration":")" + time + "\"}");
    EXPECT_EQ(found.value().expiry, WallTime(1500ms)) << time;
  }
  EXPECT_FALSE(parse_json_credentials(R"({"AccessKeyId":"a\nb","SecretAccessKey":"c"})"));
}

// container_url() only parses; no request is sent.
TEST(RoleCredentials, PlainHttpIsOnlyForLocalAgents) {
  for (const char* url : {"http://127.0.0.2:80/a", "http://[::1]/", "https://host.invalid/"})
    EXPECT_TRUE(container_url("", url)) << url;
  for (const char* url : {"http://127.0.0.1.invalid/", "http://127.0.0.1@host.invalid/", "/a"})
    EXPECT_FALSE(container_url("", url)) << url;
  EXPECT_FALSE(container_url("@host.invalid/", ""));
}

TEST(CredentialCache, KeepsValidCredentialsWhileTheirRenewalFails) {
  const S3Credentials first{"a", "b"};
  int fetches = 0;
  const auto fetch = [&]() -> Result<S3Credentials> {
    if (++fetches == 1) return first;
    return failure("down", Error::Kind::kUnreachable);
  };
  CredentialCache cache({fetch, 0ms});
  while (fetches < 3) {
    ASSERT_EQ(cache.get(), first);
    std::this_thread::sleep_for(10ms);
  }
  cache.discard(first);
  EXPECT_EQ(cache.get().error().kind, Error::Kind::kUnreachable);
}

TEST(CredentialCache, ParallelRequestsShareOneFetch) {
  std::atomic<int> fetches = 0;
  CredentialCache cache({[&] {
    std::this_thread::sleep_for(20ms);
    return S3Credentials{std::to_string(++fetches), "b"};
  }});
  std::vector<std::jthread> threads(32);
  for (auto& thread : threads)
    thread = std::jthread([&] { EXPECT_EQ(cache.get().value().key_id, "1"); });
}

}  // namespace
}  // namespace anchor::cli::backup::object_store_test
