#include "io/tls/revocation_lists.h"

#include <openssl/pem.h>

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <string_view>
#include <utility>

#include "io/tls/openssl_support.h"

namespace anchor::io {
namespace {

bool is_white_space(char c) {
  return std::isspace(static_cast<unsigned char>(c)) != 0;
}

class RevocationReader {
 public:
  explicit RevocationReader(const PemFile& file) : file_(file) {}

  Result<Revocations> run() && {
    for (std::string_view rest = file_.text; !rest.empty();) {
      const std::size_t size = read_part(rest);
      line_ += std::ranges::count(rest.substr(0, size), '\n');
      rest.remove_prefix(size);
    }
    end_skipped_part();
    const bool is_whole = (has_list_ && read_.skipped.empty()) || read_pem(file_);
    ERR_clear_error();
    if (is_whole) return std::move(read_);
    return failure(file_.path +
                   " is not a complete revocation list in DER or PEM: check it with 'openssl crl'");
  }

 private:
  // Reads the list with which `text` begins, or else skips a character. Returns the size.
  std::size_t read_part(std::string_view text) {
    constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
    if (text.starts_with(kByteOrderMark)) return kByteOrderMark.size();
    if (is_white_space(text.front())) return 1;
    if (const std::size_t size = text.starts_with('-') ? read_block(text) : read_der(text);
        size > 0) {
      end_skipped_part();
      return size;
    }
    if (first_skipped_ == 0) first_skipped_ = line_;
    last_skipped_ = line_;
    return 1;
  }

  // These two return the size of the list with which `text` begins; zero if there is none.
  std::size_t read_der(std::string_view text) {
    if (text.front() != (V_ASN1_CONSTRUCTED | V_ASN1_SEQUENCE)) return 0;
    const auto* const begin = reinterpret_cast<const unsigned char*>(text.data());
    const unsigned char* end = begin;
    return add(d2i_X509_CRL(nullptr, &end, std::ssize(text)))
               ? static_cast<std::size_t>(end - begin)
               : 0;
  }
  // OpenSSL finds a block in PEM only at the start of a line, so it gets a tidy copy.
  std::size_t read_block(std::string_view text) {
    constexpr std::string_view kBegin = "-----BEGIN X509 CRL-----";
    constexpr std::string_view kEnd = "-----END X509 CRL-----";
    if (!text.starts_with(kBegin)) return 0;
    const std::size_t end = std::min(text.find('-', kBegin.size()), text.size());
    if (!text.substr(end).starts_with(kEnd)) return 0;
    std::string digits(text.substr(kBegin.size(), end - kBegin.size()));
    std::erase_if(digits, is_white_space);
    constexpr std::size_t kLineBytes = 64;
    PemFile tidy{.text = std::string(kBegin) + "\n"};
    for (std::size_t at = 0; at < digits.size(); at += kLineBytes)
      tidy.text.append(digits, at, kLineBytes).append("\n");
    tidy.text.append(kEnd).append("\n");
    return read_pem(tidy) ? end + kEnd.size() : 0;
  }

  // Reads the lists that OpenSSL finds. Returns whether there is one, and none is damaged.
  bool read_pem(const PemFile& file) {
    ERR_clear_error();
    const openssl::Owned<BIO> reader = openssl::reader_of(file);
    bool found = false;
    while (add(PEM_read_bio_X509_CRL(reader.get(), nullptr, openssl::no_passphrase, nullptr)))
      found = true;
    return found && ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  }

  // Takes ownership of the list. Returns false if it is null.
  bool add(X509_CRL* parsed) {
    const openssl::Owned<X509_CRL> list(parsed);
    if (!list) return false;
    const STACK_OF(X509_REVOKED)* entries = X509_CRL_get_REVOKED(list.get());
    for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
      const X509_REVOKED* entry = sk_X509_REVOKED_value(entries, i);
      read_.ids.insert(openssl::revocation_id(*X509_CRL_get_issuer(list.get()),
                                              *X509_REVOKED_get0_serialNumber(entry)));
    }
    has_list_ = true;
    return true;
  }

  void end_skipped_part() {
    const std::ptrdiff_t first = std::exchange(first_skipped_, 0);
    if (first == 0) return;
    const std::string last = std::to_string(last_skipped_);
    read_.skipped.push_back(
        first == last_skipped_ ? "line " + last : "lines " + std::to_string(first) + " to " + last);
  }

  const PemFile& file_;
  Revocations read_;
  bool has_list_ = false;
  std::ptrdiff_t line_ = 1;
  // The lines of the part that is being skipped; zero if there is none.
  std::ptrdiff_t first_skipped_ = 0;
  std::ptrdiff_t last_skipped_ = 0;
};

}  // namespace

Result<Revocations> revocations_in(const PemFile& file) {
  if (file.text.empty()) return Revocations();
  return RevocationReader(file).run();
}

}  // namespace anchor::io
