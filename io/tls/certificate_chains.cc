#include "io/tls/certificate_chains.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/text.h"

namespace anchor::io::openssl {
namespace {

// --- Issuers ------------------------------------------------------------------------------------

// Maximum presented certificates among which a signer is sought, since each costs verifications.
constexpr int kSearchedCertificates = 4;

bool is_valid_now(const X509* certificate) {
  return X509_cmp_timeframe(nullptr, X509_get0_notBefore(certificate),
                            X509_get0_notAfter(certificate)) == 0;
}

// Returns the trusted CA that has signed the certificate, preferring one that is valid now; null if
// there is none.
Owned<X509> trusted_signer(X509_STORE_CTX* check, X509* certificate) {
  ERR_set_mark();
  STACK_OF(X509)* named = X509_STORE_CTX_get1_certs(check, X509_get_issuer_name(certificate));
  Owned<X509> signer;
  while (sk_X509_num(named) > 0) {
    Owned<X509> next(sk_X509_pop(named));
    if (signer && is_valid_now(signer.get())) continue;
    if (has_signed(next.get(), certificate)) signer = std::move(next);
  }
  sk_X509_free(named);
  ERR_pop_to_mark();
  return signer;
}

// Returns the certificates whose signatures lead from this one to a trusted CA, which is the last;
// none if there is no such path. The others are presented in this order, at `first` or later. A key
// is used only after its own certificate has been verified.
std::vector<Owned<X509>> signers_of(X509_STORE_CTX* check, X509* certificate, int first = 0) {
  std::vector<Owned<X509>> signers;
  if (Owned<X509> trusted = trusted_signer(check, certificate)) {
    signers.push_back(std::move(trusted));
    return signers;
  }
  const STACK_OF(X509)* presented = X509_STORE_CTX_get0_untrusted(check);
  for (int i = first; i < std::min(sk_X509_num(presented), kSearchedCertificates); ++i) {
    X509* next = sk_X509_value(presented, i);
    if (next == certificate ||
        X509_NAME_cmp(X509_get_subject_name(next), X509_get_issuer_name(certificate)) != 0)
      continue;
    signers = signers_of(check, next, i + 1);
    if (signers.empty() || !has_signed(next, certificate)) continue;
    X509_up_ref(next);
    signers.emplace(signers.begin(), next);
    return signers;
  }
  return {};
}

// OpenSSL prefers a trusted issuer to one that the other side presents, even an expired one.
int find_trusted_issuer(X509** issuer, X509_STORE_CTX* check, X509* certificate) {
  const int found = X509_STORE_CTX_get1_issuer(issuer, check, certificate);
  if (found != 1 || is_valid_now(*issuer)) return found;
  const STACK_OF(X509)* presented = X509_STORE_CTX_get0_untrusted(check);
  for (int i = 0; i < sk_X509_num(presented); ++i) {
    X509* other = sk_X509_value(presented, i);
    if (X509_check_issued(other, certificate) != X509_V_OK || !is_valid_now(other)) continue;
    X509_free(std::exchange(*issuer, nullptr));
    return 0;
  }
  return found;
}

// Without a key identifier, OpenSSL takes the first CA with the right name.
int find_signing_issuer(X509** issuer, X509_STORE_CTX* check, X509* certificate) {
  std::vector<Owned<X509>> signers;
  if (X509_get0_authority_key_id(certificate) == nullptr &&
      sk_X509_num(X509_STORE_CTX_get0_chain(check)) <= kSearchedCertificates)
    signers = signers_of(check, certificate);
  if (signers.size() > 1) return 0;  // OpenSSL goes on with the presented certificates
  if (signers.empty() || !is_valid_now(signers.front().get()))
    return find_trusted_issuer(issuer, check, certificate);
  *issuer = signers.front().release();
  return 1;
}

// OpenSSL takes a certificate with its CA's name and no key identifier for self-signed, and ends
// the chain there.
bool seems_self_signed(int error) {
  return error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT ||
         error == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN;
}

// OpenSSL's later checks run on the chain, so they include the CAs that are appended now.
bool append_signers(X509_STORE_CTX* check) {
  STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(check);
  const auto signers = signers_of(check, sk_X509_value(chain, sk_X509_num(chain) - 1));
  return !signers.empty() && std::ranges::all_of(signers, [chain](const Owned<X509>& signer) {
    return X509_add_cert(chain, signer.get(), X509_ADD_FLAG_UP_REF) == 1;
  });
}

// --- Usages and messages ------------------------------------------------------------------------

// A certificate without extended key usages has them all.
bool has_extended_usage(X509* certificate, bool of_caller) {
  const std::uint32_t needed = of_caller ? XKU_SSL_CLIENT : XKU_SSL_SERVER;
  return (X509_get_extended_key_usage(certificate) & (needed | XKU_ANYEKU)) != 0;
}

// Returns whether etcd would let the certificate serve this purpose. OpenSSL also takes one for a
// CA because of its nsCertType, and etcd refuses critical extensions that it does not know.
bool suits_etcd(X509_STORE_CTX* check, bool of_caller) {
  constexpr int kCaByNsCertType = 5;
  X509* certificate = X509_STORE_CTX_get_current_cert(check);
  if (X509_STORE_CTX_get_error_depth(check) > 0 && X509_check_ca(certificate) == kCaByNsCertType)
    return false;
  const int type = X509_get_ext_by_NID(certificate, NID_netscape_cert_type, -1);
  if (type >= 0 && X509_EXTENSION_get_critical(X509_get_ext(certificate, type)) != 0) return false;
  return has_extended_usage(certificate, of_caller);
}

std::string subject_text(const X509& certificate) {
  return "the certificate " + in_quotes(summary_of(certificate).common_name) + " ";
}

// Returns why a certificate is refused. `error` is one of X509_V_ERR_*.
std::string problem_text(int error, const std::string& host) {
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return "has expired";
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "is not valid yet; check the clocks";
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return "is for another host than " + host;
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return "is not signed by a trusted CA";
    case X509_V_ERR_INVALID_PURPOSE:
      return "has the wrong key usage: a client needs clientAuth, and a server both serverAuth and "
             "clientAuth";
    case X509_V_ERR_CA_KEY_TOO_SMALL:
    case X509_V_ERR_EE_KEY_TOO_SMALL:
      return "has a key that is too weak: RSA needs at least 2048 bits";
    case X509_V_ERR_CA_MD_TOO_WEAK:
      return "is signed with a hash that is too weak: use SHA-256";
    case X509_V_ERR_CERT_REVOKED:
      return "is revoked, or its CA is";
    case X509_V_ERR_APPLICATION_VERIFICATION:
      return "has none of the allowed names";
    case X509_V_ERR_CERT_REJECTED:
      return "is not a server certificate: it lacks the URI anchor://server/ID";
    default:
      return std::string("is invalid: ") + X509_verify_cert_error_string(error);
  }
}

// Returns the cause of an error whose usual text would mislead; otherwise an empty text.
std::string rare_problem_text(X509_STORE_CTX* check, X509* certificate, bool of_caller) {
  const int error = X509_STORE_CTX_get_error(check);
  if (seems_self_signed(error) || error == X509_V_ERR_CERT_SIGNATURE_FAILURE) {
    const auto signers = signers_of(check, certificate);
    if (signers.empty()) return "";
    if (!is_valid_now(signers.front().get()))
      return "is signed by a CA that has expired or is not valid yet";
    return "needs an authority key identifier, because its CA's name is also its own or that of "
           "another CA";
  }
  if (error != X509_V_ERR_INVALID_PURPOSE || !has_extended_usage(certificate, of_caller)) return "";
  const std::uint32_t needed = of_caller ? XKU_SSL_CLIENT : XKU_SSL_SERVER;
  if ((X509_get_extended_key_usage(certificate) & needed) == 0)
    return "has anyExtendedKeyUsage, which does not stand for serverAuth or clientAuth";
  const std::uint32_t usable =
      KU_DIGITAL_SIGNATURE | KU_KEY_AGREEMENT | (of_caller ? 0 : KU_KEY_ENCIPHERMENT);
  if (X509_STORE_CTX_get_error_depth(check) == 0 && (X509_get_key_usage(certificate) & usable) == 0)
    return "lacks digitalSignature in its key usage";
  if ((X509_get_extension_flags(certificate) & EXFLAG_NSCERT) == 0) return "";
  return "has an nsCertType that forbids this use: issue it without that extension";
}

}  // namespace

void set_issuer_search(X509_STORE* store, bool as_etcd) {
  X509_STORE_set_get_issuer(store, as_etcd ? find_signing_issuer : find_trusted_issuer);
}

bool excuse_as_etcd(X509_STORE_CTX* check, bool of_caller) {
  const int error = X509_STORE_CTX_get_error(check);
  // Whether an issuer may sign certificates is a check with other errors.
  const bool excused = error == X509_V_ERR_INVALID_PURPOSE
                           ? suits_etcd(check, of_caller)
                           : seems_self_signed(error) && append_signers(check);
  if (excused) X509_STORE_CTX_set_error(check, X509_V_OK);
  return excused;
}

std::string certificate_problem(const X509& certificate, int error) {
  return subject_text(certificate) + problem_text(error, "");
}

std::string certificate_problem(X509_STORE_CTX* check, bool of_caller, const std::string& host) {
  X509* certificate = X509_STORE_CTX_get_current_cert(check);
  if (certificate == nullptr) certificate = X509_STORE_CTX_get0_cert(check);
  const std::string rare = rare_problem_text(check, certificate, of_caller);
  return subject_text(*certificate) +
         (rare.empty() ? problem_text(X509_STORE_CTX_get_error(check), host) : rare);
}

}  // namespace anchor::io::openssl
