#include "server/access/root_token.h"

#include <filesystem>

#include "core/base/text.h"
#include "io/storage/file.h"
#include "io/tls/secrets.h"
#include "server/access/credentials.h"
#include "server/options/written_text.h"

namespace anchor::server {
namespace {

// Returns the hash of the token in the file.
Result<std::string> read_root_token(const std::string& path) {
  constexpr std::size_t kShortest = 32;
  std::string bytes = TRY(io::read_small_file(path, 4 * kMaxSecretBytes));
  const auto text = read_written_text(bytes);
  const std::string_view token = text ? trimmed(*text) : "";
  if (token.size() >= kShortest && well_formed_token(token)) return io::sha256(token);
  return failure(
      "a token must have 32 to 1024 letters, digits and -._~+/= on one line; create one with "
      "'openssl rand -hex 32'");
}

Result<kv::AccessChanged> root_token_outcome(const Outcome& outcome) {
  const auto* applied = std::get_if<WriteApplied>(&outcome);
  if (applied == nullptr) return failure("no leader has confirmed the change");
  if (const auto* changed = std::get_if<kv::AccessChanged>(&applied->result)) return *changed;
  const auto* refused = std::get_if<kv::ChangeRefused>(&applied->result);
  return failure(refused != nullptr ? refused->message : "this cluster has no users");
}

}  // namespace

bool install_root_token(const std::string& directory, Node& node, Log& log) {
  const std::string path = directory + "/root-token";
  if (std::error_code ignored; !std::filesystem::exists(path, ignored)) return false;
  const Fields fields = Fields().add("event", log_event::kRootToken);
  const auto failed = [=, &log](const Error& error) {
    log.error("cannot install the token in " + path + ": " + error.message +
                  ". The file stays; send SIGHUP to try again",
              fields);
  };
  const kv::Access before = node.access();
  const auto answered = [=, &log](const Outcome& outcome) {
    const Result<kv::AccessChanged> changed = root_token_outcome(outcome);
    if (!changed) return failed(changed.error());
    std::error_code error;
    std::filesystem::remove(path, error);
    if (error) log.error("cannot delete " + path + ": " + error.message(), fields);
    const kv::User* user = before.find_user(changed->name);
    if (user != nullptr && user->tokens.size() == kv::kMaxTokensPerUser) {
      log.warn("revoked token " + std::to_string(user->tokens.front().number) + " of " +
                   user->name + " to make room for the new one",
               fields);
    }
    log.warn("added the token in " + path + " to the user " + changed->name + ", with the id " +
                 std::to_string(changed->token_number) +
                 "; revoke lost tokens with 'anchorctl user token " + changed->name +
                 " --revoke ID'",
             Fields(fields).add("user", changed->name));
  };
  if (const Result<std::string> hash = read_root_token(path)) {
    node.submit(kv::Command(kv::ChangeAccess{kv::RecoverRoot{*hash}}), Caller::server(), answered);
  } else {
    failed(hash.error());
  }
  return true;
}

}  // namespace anchor::server
