#include "server/node/key_folder.h"

#include <string>
#include <variant>

namespace anchor::server {
namespace {

struct MainKey {
  const std::string* key = nullptr;
  bool is_of_range = false;

  void operator()(const std::string& one) {
    if (key == nullptr) key = &one;
  }
  void operator()(const kv::KeyRange& range) {
    if (is_of_range || range.is_one_key()) return (*this)(range.start);
    *this = {&range.start, true};
  }
  void operator()(const kv::Transaction& transaction) {
    for (const kv::Compare& compare : transaction.compare)
      compare.range ? (*this)(*compare.range) : (*this)(compare.key);
    for (const kv::Operation& operation : transaction.success) std::visit(*this, operation);
    for (const kv::Operation& operation : transaction.failure) std::visit(*this, operation);
  }
  void operator()(const ReadTransaction& transaction) { (*this)(*transaction); }
  void operator()(const Read& read) { std::visit(*this, read.of); }
  void operator()(const kv::Command& command) { std::visit(*this, command.body); }
  void operator()(const auto& other) {
    if constexpr (requires { other.key; }) (*this)(other.key);
    if constexpr (requires { other.range; }) (*this)(other.range);
  }
};

}  // namespace

KeyFolder::KeyFolder(std::string_view key) {
  key = key.substr(0, bytes_.size());
  for (int level = 0; level < 2; ++level) {
    const std::size_t end = key.find('/', size_ + 1);
    if (end == std::string_view::npos) break;
    size_ = static_cast<std::uint8_t>(end + 1);
  }
  key.copy(bytes_.data(), size_);
}

std::optional<KeyFolder> KeyFolder::of(const RequestBody& body) {
  MainKey main;
  std::visit(main, body);
  if (main.key == nullptr) return std::nullopt;
  return std::make_optional<KeyFolder>(*main.key);
}

}  // namespace anchor::server
