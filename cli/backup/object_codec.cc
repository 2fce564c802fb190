#include "cli/backup/object_codec.h"

#include <sodium.h>
#include <zstd.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "cli/files/text_input.h"
#include "core/base/text.h"
#include "io/storage/file.h"

namespace anchor::cli::backup {
namespace {

// Each message of the secret stream has this many bytes, except the last, which has fewer.
constexpr std::size_t kPlainBytes = 64 << 10;
constexpr std::size_t kSealedBytes = kPlainBytes + crypto_secretstream_xchacha20poly1305_ABYTES;
constexpr std::size_t kStreamHeaderBytes = crypto_secretstream_xchacha20poly1305_HEADERBYTES;
constexpr unsigned char kLastMessage = crypto_secretstream_xchacha20poly1305_TAG_FINAL;
// Higher levels gain little on keys and values, and could not follow a busy cluster.
constexpr int kCompressionLevel = 1;

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* room_of(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

class CountingUpload final : public ObjectStore::Upload {
 public:
  CountingUpload(std::unique_ptr<Upload> next, std::uint64_t& count)
      : next_(std::move(next)), count_(count) {}

  Result<void> append(std::string_view bytes) override {
    count_ += bytes.size();
    return next_->append(bytes);
  }
  Result<void> finish() override { return next_->finish(); }

 private:
  const std::unique_ptr<Upload> next_;
  std::uint64_t& count_;
};

class EncryptingUpload final : public ObjectStore::Upload {
 public:
  EncryptingUpload(std::unique_ptr<Upload> next, const Key& key, std::string name)
      : next_(std::move(next)), name_(std::move(name)), sealed_(kStreamHeaderBytes, '\0') {
    crypto_secretstream_xchacha20poly1305_init_push(&state_, room_of(sealed_), key.bytes.data());
  }

  Result<void> append(std::string_view bytes) override {
    plain_ += bytes;
    std::string_view rest = plain_;
    for (; rest.size() >= kPlainBytes; rest.remove_prefix(kPlainBytes))
      seal(rest.substr(0, kPlainBytes), 0);
    plain_.erase(0, plain_.size() - rest.size());
    return next_->append(std::exchange(sealed_, {}));
  }

  Result<void> finish() override {
    seal(plain_, kLastMessage);
    const Result<void> appended = next_->append(sealed_);
    return appended ? next_->finish() : appended;
  }

 private:
  void seal(std::string_view plain, unsigned char tag) {
    const std::size_t at = sealed_.size();
    sealed_.resize(at + plain.size() + crypto_secretstream_xchacha20poly1305_ABYTES);
    crypto_secretstream_xchacha20poly1305_push(&state_, room_of(sealed_) + at, nullptr,
                                               bytes_of(plain), plain.size(), bytes_of(name_),
                                               name_.size(), tag);
  }

  const std::unique_ptr<Upload> next_;
  const std::string name_;
  crypto_secretstream_xchacha20poly1305_state state_{};
  std::string plain_;
  std::string sealed_;
};

class Decryption {
 public:
  Decryption(const Key& key, std::string name, TakeBytes next)
      : key_(key), name_(std::move(name)), next_(std::move(next)) {}

  Result<void> take(std::string_view bytes) {
    sealed_ += bytes;
    std::string_view rest = sealed_;
    if (!begun_ && rest.size() >= kStreamHeaderBytes) {
      begun_ = crypto_secretstream_xchacha20poly1305_init_pull(&state_, bytes_of(rest),
                                                               key_.bytes.data()) == 0;
      if (!begun_) return failure("its encryption has a wrong header");
      rest.remove_prefix(kStreamHeaderBytes);
    }
    for (; begun_ && rest.size() >= kSealedBytes; rest.remove_prefix(kSealedBytes)) {
      TRY(open(rest.substr(0, kSealedBytes), 0));
    }
    sealed_.erase(0, sealed_.size() - rest.size());
    return {};
  }

  Result<void> finish() {
    return begun_ ? open(sealed_, kLastMessage) : failure("it is cut short");
  }

 private:
  Result<void> open(std::string_view sealed, unsigned char wanted_tag) {
    unsigned long long size = 0;
    unsigned char tag = 0;
    if (crypto_secretstream_xchacha20poly1305_pull(&state_, room_of(plain_), &size, &tag,
                                                   bytes_of(sealed), sealed.size(), bytes_of(name_),
                                                   name_.size()) != 0 ||
        tag != wanted_tag) {
      return failure("it was changed, cut short or renamed after its encryption");
    }
    return next_(std::string_view(plain_).substr(0, size));
  }

  const Key& key_;
  const std::string name_;
  const TakeBytes next_;
  crypto_secretstream_xchacha20poly1305_state state_{};
  bool begun_ = false;
  std::string sealed_;
  std::string plain_ = std::string(kPlainBytes, '\0');
};

class CompressingUpload final : public ObjectStore::Upload {
 public:
  explicit CompressingUpload(std::unique_ptr<Upload> next) : next_(std::move(next)) {
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_compressionLevel, kCompressionLevel);
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_checksumFlag, 1);
  }

  Result<void> append(std::string_view bytes) override { return compress(bytes, ZSTD_e_continue); }
  Result<void> finish() override {
    const Result<void> ended = compress({}, ZSTD_e_end);
    return ended ? next_->finish() : ended;
  }

 private:
  Result<void> compress(std::string_view bytes, ZSTD_EndDirective directive) {
    ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
    std::size_t left = 0;
    do {
      ZSTD_outBuffer out{packed_.data(), packed_.size(), 0};
      left = ZSTD_compressStream2(context_.get(), &out, &in, directive);
      if (ZSTD_isError(left) != 0) return failure(std::string("zstd: ") + ZSTD_getErrorName(left));
      TRY(next_->append({packed_.data(), out.pos}));
    } while (directive == ZSTD_e_end ? left > 0 : in.pos < in.size);
    return {};
  }

  const std::unique_ptr<Upload> next_;
  const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context_{ZSTD_createCCtx(),
                                                                      ZSTD_freeCCtx};
  std::string packed_ = std::string(ZSTD_CStreamOutSize(), '\0');
};

class Decompression {
 public:
  explicit Decompression(const TakeBytes& next) : next_(next) {}

  Result<void> take(std::string_view bytes) {
    ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
    for (bool full = false; in.pos < in.size || (full && !ended_);) {
      if (ended_) return failure("it has bytes after its end");
      ZSTD_outBuffer out{plain_.data(), plain_.size(), 0};
      const std::size_t left = ZSTD_decompressStream(context_.get(), &out, &in);
      if (ZSTD_isError(left) != 0) return failure(std::string("zstd: ") + ZSTD_getErrorName(left));
      TRY(next_({plain_.data(), out.pos}));
      ended_ = left == 0;
      full = out.pos == out.size;
    }
    return {};
  }

  Result<void> finish() const { return ended_ ? Result<void>() : failure("it is cut short"); }

 private:
  const TakeBytes& next_;
  const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context_{ZSTD_createDCtx(),
                                                                      ZSTD_freeDCtx};
  std::string plain_ = std::string(ZSTD_DStreamOutSize(), '\0');
  bool ended_ = false;
};

}  // namespace

Result<Key> read_key_file(const std::string& path) {
  constexpr std::size_t kLeastBytes = 32;
  const auto bytes = TRY(io::read_small_file(path, 4096));
  // An editor may change the encoding and the line ends, and must not change the key with that.
  const std::string text(trimmed(read_small_text(path).value_or("")));
  const bool is_text = text.size() >= kLeastBytes &&
                       std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
  if (!is_text && bytes.size() != kLeastBytes) {
    return failure(path +
                   " is not a key, which is one line of at least 32 random ASCII characters; "
                   "'openssl rand -hex 32' makes one");
  }
  if (sodium_init() < 0) return failure("libsodium cannot start");
  const std::string& secret = is_text ? text : bytes;
  Key key;
  crypto_generichash(key.bytes.data(), key.bytes.size(), bytes_of(secret), secret.size(), nullptr,
                     0);
  std::string id(crypto_kdf_BYTES_MIN, '\0');
  crypto_kdf_derive_from_key(room_of(id), id.size(), 0, "anchorid", key.bytes.data());
  key.id = hexadecimal(as_bytes(id).first(4));
  return key;
}

bool Archive::opens(const std::string& suffix) const {
  return suffix == this->suffix() || std::ranges::count(keys, suffix, &Key::suffix) > 0;
}

Result<std::unique_ptr<ObjectStore::Upload>> Archive::create(const std::string& name,
                                                             std::uint64_t* stored_bytes) const {
  auto upload = TRY(store->create(name));
  std::unique_ptr<ObjectStore::Upload> next = std::move(upload);
  if (stored_bytes != nullptr)
    next = std::make_unique<CountingUpload>(std::move(next), *stored_bytes);
  if (!keys.empty()) next = std::make_unique<EncryptingUpload>(std::move(next), keys.front(), name);
  return std::make_unique<CompressingUpload>(std::move(next));
}

Error Archive::damage(const std::string& name, const std::string& reason) const {
  return {store->location(name) + " is damaged: " + reason, Error::Kind::kDamaged};
}

Result<void> Archive::read(const std::string& name, const TakeBytes& take) const {
  return decode(name, [&](const TakeBytes& next) { return store->read(name, next); }, take);
}

Result<void> Archive::decode(const std::string& name, const ReadStored& stored,
                             const TakeBytes& take) const {
  const auto named = [&](const Result<void>& decoded) -> Result<void> {
    if (decoded) return {};
    return std::unexpected(damage(name, decoded.error().message));
  };
  Decompression unpacking(take);
  std::optional<Decryption> opening;
  if (!keys.empty()) {
    const auto key =
        std::ranges::find_if(keys, [&](const Key& each) { return name.ends_with(each.suffix()); });
    if (key == keys.end())
      return failure(store->location(name) + " has another key; add that with --key-file");
    opening.emplace(*key, name, std::bind_front(&Decompression::take, &unpacking));
  }
  Result<void> done = stored([&](std::string_view bytes) {
    return named(opening ? opening->take(bytes) : unpacking.take(bytes));
  });
  if (done && opening) done = named(opening->finish());
  return done ? named(unpacking.finish()) : done;
}

Result<Archive> open_archive(const std::string& url, const std::vector<std::string>& key_files,
                             const Environment& environment, Duration patience) {
  auto store = TRY(open_object_store(url, environment, patience));
  Archive archive{std::move(store)};
  for (const std::string& path : key_files) {
    const auto key = TRY(read_key_file(path));
    archive.keys.push_back(key);
  }
  return archive;
}

}  // namespace anchor::cli::backup
