#include "io/tls/certificates.h"

#include <openssl/pem.h>

#include <algorithm>
#include <cctype>
#include <ctime>
#include <set>
#include <utility>

#include "core/base/text.h"
#include "io/net/authority_directory.h"
#include "io/net/socket_address.h"
#include "io/storage/file.h"
#include "io/tls/openssl_support.h"

namespace anchor::io::openssl {
namespace {

constexpr std::string_view kServerUri = "anchor://server/";

// --- Reading ------------------------------------------------------------------------------------

std::string utf8_of(const ASN1_STRING* string) {
  unsigned char* bytes = nullptr;
  const int size = ASN1_STRING_to_UTF8(&bytes, string);
  std::string text(bytes, bytes + std::max(size, 0));
  OPENSSL_free(bytes);
  return text;
}

std::string common_name_of(const X509& certificate) {
  const X509_NAME* subject = X509_get_subject_name(&certificate);
  const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (at < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, at) >= 0) return {};
  return utf8_of(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
}

Owned<GENERAL_NAMES> alternative_names_of(const X509& certificate) {
  return Owned<GENERAL_NAMES>(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
}

bool has_host_among(const Owned<GENERAL_NAMES>& names) {
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const int type = sk_GENERAL_NAME_value(names.get(), i)->type;
    if (type == GEN_DNS || type == GEN_IPADD) return true;
  }
  return false;
}

std::optional<std::string> server_id_among(const Owned<GENERAL_NAMES>& names) {
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_URI) continue;
    const std::string uri = utf8_of(name->d.uniformResourceIdentifier);
    if (uri.starts_with(kServerUri)) return uri.substr(kServerUri.size());
  }
  return std::nullopt;
}

// --- Issuing ------------------------------------------------------------------------------------

using Kind = CertificateRequest::Kind;

struct Signer {
  Owned<X509> certificate;
  Owned<EVP_PKEY> key;
};

Result<Signer> signer_of(const CertifiedKey& authority) {
  auto certificates = TRY(parse_certificates(authority.certificate));
  auto key = TRY(parse_key(authority.key));
  const std::string& path = authority.certificate.path;
  for (Owned<X509>& each : certificates) {
    if (EVP_PKEY_eq(X509_get0_pubkey(each.get()), key.get()) != 1) continue;
    if (X509_check_ca(each.get()) == 0) return failure(path + " is not the certificate of a CA");
    if (X509_cmp_current_time(X509_get0_notAfter(each.get())) <= 0) {
      return failure(path + " has expired: create a new CA");
    }
    return Signer{std::move(each), std::move(key)};
  }
  return failure(authority.key.path + " is not the key of " + path);
}

bool is_plain_name(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_';
  });
}

// Returns a server's alternative names in the syntax of x509v3_config(5).
Result<std::string> alternative_names(const CertificateRequest& request) {
  const bool has_id = request.kind == Kind::kServer;
  if (!has_id && request.kind != Kind::kSelfSigned) return "";
  if (has_id && !is_plain_name(request.name))
    return failure(in_quotes(request.name) + " is not a server's id");
  std::string names = has_id ? "URI:" + std::string(kServerUri) + request.name : "";
  for (const std::string& host : request.hosts) {
    const bool numeric = !host.contains('%') && numeric_address({host, 1});
    if (!numeric && !is_plain_name(host.substr(host.starts_with("*.") ? 2 : 0))) {
      return failure(in_quotes(host) + " is neither a DNS name nor an IP address");
    }
    if (!names.empty()) names += ',';
    names += (numeric ? "IP:" : "DNS:") + without_final_dot(host);
  }
  return names;
}

bool add_extensions(X509* certificate, X509* issuer, Kind kind, const std::string& names) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  const auto add = [&](int id, const char* value) {
    const Owned<X509_EXTENSION> extension(X509V3_EXT_nconf_nid(nullptr, &context, id, value));
    return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
  };
  if (!add(NID_subject_key_identifier, "hash")) return false;
  if (kind == Kind::kAuthority) {
    return add(NID_basic_constraints, "critical,CA:TRUE") &&
           add(NID_key_usage, "critical,keyCertSign,cRLSign");
  }
  // A server is the client of the other servers.
  return add(NID_basic_constraints, "critical,CA:FALSE") &&
         add(NID_key_usage, "critical,digitalSignature") &&
         add(NID_authority_key_identifier, "keyid,issuer") &&
         add(NID_ext_key_usage, kind == Kind::kClient ? "clientAuth" : "serverAuth,clientAuth") &&
         (names.empty() || add(NID_subject_alt_name, names.c_str()));
}

bool set_fields(X509* certificate, const X509* issuer, const CertificateRequest& request) {
  // The certificate must also be valid on machines whose clocks are behind.
  constexpr long kBackdatedSeconds = 3600;
  const std::string name = request.name.substr(0, ub_common_name);
  const Owned<BIGNUM> serial(BN_new());
  const bool set =
      X509_set_version(certificate, X509_VERSION_3) == 1 &&
      BN_rand(serial.get(), 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
      BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate)) != nullptr &&
      X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), NID_commonName, MBSTRING_UTF8,
                                 reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1,
                                 0) == 1 &&
      X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) == 1 &&
      X509_gmtime_adj(X509_getm_notBefore(certificate), -kBackdatedSeconds) != nullptr &&
      X509_gmtime_adj(X509_getm_notAfter(certificate), request.lifetime.count()) != nullptr;
  const ASN1_TIME* limit = X509_get0_notAfter(issuer);
  return set && (ASN1_TIME_compare(X509_get0_notAfter(certificate), limit) <= 0 ||
                 X509_set1_notAfter(certificate, limit) == 1);
}

Result<CertifiedKey> as_pem(const X509* certificate, X509* issuer, const EVP_PKEY* key) {
  const Owned<BIO> bio(BIO_new(BIO_s_mem()));
  const auto take = [&] {
    std::string text(BIO_ctrl_pending(bio.get()), '\0');
    BIO_read(bio.get(), text.data(), static_cast<int>(text.size()));
    return PemFile{.text = std::move(text)};
  };
  if (PEM_write_bio_X509(bio.get(), certificate) != 1) return failure(take_error());
  // Those who trust only the root need the intermediate CA.
  if (issuer != certificate && X509_self_signed(issuer, 0) == 0 &&
      PEM_write_bio_X509(bio.get(), issuer) != 1)
    return failure(take_error());
  PemFile first = take();
  if (PEM_write_bio_PrivateKey(bio.get(), key, nullptr, nullptr, 0, nullptr, nullptr) != 1) {
    return failure(take_error());
  }
  return CertifiedKey{std::move(first), take()};
}

}  // namespace

Result<std::vector<Owned<X509>>> parse_certificates(const PemFile& file) {
  ERR_clear_error();
  const Owned<BIO> reader = reader_of(file);
  std::vector<Owned<X509>> certificates;
  while (X509* next = PEM_read_bio_X509(reader.get(), nullptr, no_passphrase, nullptr)) {
    certificates.emplace_back(next);
  }
  const bool at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  const std::string reason = take_error();
  if (!at_end) return failure(file.path + " has a damaged or incomplete certificate: " + reason);
  if (!certificates.empty()) return certificates;
  if (file.text.contains("PRIVATE KEY"))
    return failure(file.path + " has no certificate, but a private key");
  if (file.text.contains("-----\rM"))
    return failure(file.path + " must have lines that end in LF or CR LF");
  return failure(file.path +
                 " has no certificate in PEM, which is ASCII text that begins with "
                 "the line -----BEGIN CERTIFICATE-----");
}

Result<Owned<EVP_PKEY>> parse_key(const PemFile& file) {
  Owned<EVP_PKEY> key(
      PEM_read_bio_PrivateKey(reader_of(file).get(), nullptr, no_passphrase, nullptr));
  ERR_clear_error();
  if (key) return key;
  return failure(file.path + (file.text.contains("ENCRYPTED")
                                  ? " is encrypted: remove the passphrase with 'openssl pkey'"
                                  : " has no complete private key in PEM"));
}

std::string serial_text(const ASN1_INTEGER& serial) {
  return hexadecimal(std::as_bytes(std::span(serial.data, serial.length)));
}

// A serial number is unique only for its issuer, since many CAs count from the same number. But a
// long one is random, and so identifies its certificate alone. Anyone can then revoke that
// certificate with a list in another name, which matters if its CA writes no lists.
std::string revocation_id(const X509_NAME& issuer, const ASN1_INTEGER& serial) {
  constexpr int kRandomBytes = 8;
  if (serial.length >= kRandomBytes) return serial_text(serial);
  // The hash is the same for all encodings of a name.
  return std::to_string(X509_NAME_hash_ex(&issuer, nullptr, nullptr, nullptr)) + ":" +
         serial_text(serial);
}

std::string revocation_id(const X509& certificate) {
  return revocation_id(*X509_get_issuer_name(&certificate), *X509_get0_serialNumber(&certificate));
}

Certificate summary_of(const X509& certificate) {
  std::tm expires{};
  ASN1_TIME_to_tm(X509_get0_notAfter(&certificate), &expires);
  const Owned<GENERAL_NAMES> names = alternative_names_of(certificate);
  return {.common_name = common_name_of(certificate),
          .server_id = server_id_among(names),
          .serial = serial_text(*X509_get0_serialNumber(&certificate)),
          .expires = std::chrono::sys_seconds(std::chrono::seconds(::timegm(&expires))),
          .has_usages = X509_get_ext_by_NID(&certificate, NID_ext_key_usage, -1) >= 0,
          .has_hosts = has_host_among(names),
          .revocation_ids = {revocation_id(certificate)}};
}

bool covers_host(X509& certificate, const std::string& host) {
  const auto has_name = [&](const std::string& name) {
    return X509_check_host(&certificate, name.data(), name.size(),
                           X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr) == 1;
  };
  const std::string name = without_final_dot(host);
  return X509_check_ip_asc(&certificate, host.c_str(), 0) == 1 || has_name(name) ||
         has_name(name + ".");
}

}  // namespace anchor::io::openssl

namespace anchor::io {

Result<PemFile> read_pem_file(const std::string& path) {
  if (path.empty()) return PemFile();
  std::string text = TRY(read_small_file(path, 1 << 20));
  if (text.empty()) return failure(path + " is empty");
  // In joined files, OpenSSL would skip a block whose byte-order mark follows another line.
  constexpr std::string_view kMarkedBegin = "\xEF\xBB\xBF-----BEGIN ";
  for (std::size_t at = 0; (at = text.find(kMarkedBegin, at)) != std::string::npos;)
    text.erase(at, kMarkedBegin.find('-'));
  return PemFile{path, text};
}

Result<PemFile> read_authorities(const std::string& path) {
  const auto files = authority_files_in(path);
  if (!files) return read_pem_file(path);
  if (files->empty())
    return failure("the directory " + path + " has no CA: add a file named *.crt or *.pem");
  std::set<std::string> texts;  // copies of a CA would repeat its warnings
  for (const std::string& each : *files) {
    PemFile file = TRY(read_pem_file(each));
    texts.insert(std::move(file.text));
  }
  PemFile joined{.path = path};
  for (const std::string& text : texts) joined.text.append(text).append("\n");
  return joined;
}

Result<std::vector<Certificate>> certificates_in(const PemFile& file) {
  const auto parsed = TRY(openssl::parse_certificates(file));
  std::vector<Certificate> certificates;
  for (const auto& each : parsed) certificates.push_back(openssl::summary_of(*each));
  return certificates;
}

Result<CertifiedKey> issue_certificate(const CertificateRequest& request,
                                       const CertifiedKey& authority) {
  using namespace openssl;
  const std::string names = TRY(alternative_names(request));
  const bool signs_itself = request.kind == Kind::kAuthority || request.kind == Kind::kSelfSigned;
  const Result<Signer> signer = signs_itself ? Signer() : signer_of(authority);
  if (!signer) return std::unexpected(signer.error());

  const Owned<EVP_PKEY> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const Owned<X509> certificate(X509_new());
  X509* issuer = signs_itself ? certificate.get() : signer->certificate.get();
  // Without a digest, OpenSSL chooses the usual one for the kind of key.
  const bool issued =
      key && X509_set_pubkey(certificate.get(), key.get()) == 1 &&
      set_fields(certificate.get(), issuer, request) &&
      add_extensions(certificate.get(), issuer, request.kind, names) &&
      X509_sign(certificate.get(), (signs_itself ? key : signer->key).get(), nullptr) > 0;
  if (!issued) return failure("cannot create the certificate: " + take_error());
  return as_pem(certificate.get(), issuer, key.get());
}

}  // namespace anchor::io
