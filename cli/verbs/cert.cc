#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <random>
#include <string>

#include "cli/http/answer.h"
#include "cli/process/signal_queue.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "io/net/host_port.h"
#include "io/net/server_name.h"
#include "io/storage/file.h"
#include "io/text/human_text.h"
#include "io/tls/certificates.h"
#include "io/tls/tls_engine.h"

namespace anchor::cli {
namespace {

using CertificateKind = io::CertificateRequest::Kind;

std::string unique_suffix() {
  std::random_device random;
  return hex16((std::uint64_t{random()} << 32) | random());
}

// Writes a file under a temporary name. Unlike AtomicFile, it does not keep the mode of an existing
// file, which may be too open for a key.
Result<io::StagedFile> stage_pem(const std::string& path, const std::string& text, mode_t mode) {
  io::StagedFile staged = TRY(io::StagedFile::create(path, io::StagedFile::part_path(path)));
  const int descriptor = staged.file().descriptor();
  // A server that runs as another user must be able to read its renewed key.
  struct stat old{};
  const bool keeps_owner = ::geteuid() == 0 && ::lstat(path.c_str(), &old) == 0;
  if ((keeps_owner && ::fchown(descriptor, old.st_uid, old.st_gid) != 0) ||
      ::fchmod(descriptor, mode) != 0)
    return std::unexpected(io::system_error("cannot write " + path, errno));
  TRY(staged.append(as_bytes(text)));
  TRY(staged.file().sync());
  return staged;
}

// Returns why servers that trust this CA would refuse the certificate.
Result<void> check_issued(const io::CertificateRequest& request, io::CertifiedKey issued,
                          const io::PemFile& authority) {
  using io::TlsContext;
  issued.certificate.path = "the new certificate";
  const auto context = TRY(TlsContext::create(issued, authority, TlsContext::Expects::kNothing));
  for (const std::string& host : request.hosts) {
    if (context.own_certificate_covers(host.starts_with('*') ? "a" + host.substr(1) : host))
      continue;
    return failure(in_quotes(host) +
                   " would match no host: '*.' must be followed by at least two labels of letters, "
                   "digits and '-'");
  }
  return context.verify_own_certificate(request.kind == CertificateKind::kServer
                                            ? TlsContext::Use::kAsServer
                                            : TlsContext::Use::kAsClient);
}

// Creates a key and its certificate.
struct CertVerb : Verb {
  explicit CertVerb(CertificateKind kind) : subject{.kind = kind}, days(is_ca() ? 3653 : 365) {}

  void declare(Arguments& arguments) override {
    arguments.text("--dir", "DIR", "the directory of the CA and of the new files (default .)",
                   directory);
    arguments
        .number("--days",
                is_ca() ? "days until the certificate expires (default 3653: ten years)"
                        : "days until the certificate expires (default 365)",
                {1, 36'525}, days)
        .sets(asks_days);
    arguments.flag("--force", "replace existing files", force);
  }
  Result<void> check(const GlobalOptions&) const override {
    if (directory.empty()) return failure("--dir is empty");
    TRY(io::check_no_tilde(directory));
    if (lower_case(subject.name) == "ca") return failure("the name 'ca' is reserved for the CA");
    return {};
  }
  bool asks_servers() const override { return false; }
  VerbResult run(const Context& context) const override;

  io::CertificateRequest subject;

  bool is_ca() const { return subject.kind == CertificateKind::kAuthority; }
  std::string path_of(const std::string& file) const {
    return directory == "." ? file : (std::filesystem::path(directory) / file).string();
  }
  std::string new_file(const char* extension) const {
    return path_of((is_ca() ? "ca" : subject.name) + extension);
  }
  std::expected<io::CertifiedKey, Failure> issue() const;
  Result<void> save(const io::CertifiedKey& issued) const;

  std::string directory = ".";
  std::uint64_t days;
  bool asks_days = false;
  bool force = false;
};

std::expected<io::CertifiedKey, Failure> CertVerb::issue() const {
  io::CertificateRequest request = subject;
  request.lifetime = std::chrono::days(days);
  io::CertifiedKey authority;
  if (is_ca()) {
    // While a CA is replaced, the old and the new one are in one file, and are found by name.
    request.name = "anchor CA " + unique_suffix();
  } else {
    const auto certificate = io::read_pem_file(path_of("ca.crt"));
    const auto key = io::read_pem_file(path_of("ca.key"));
    if (!certificate || !key) {
      return std::unexpected(Failure{
          ExitCode::kLocalFile, (certificate ? key : certificate).error().message,
          "'anchorctl cert ca' creates a CA; --dir names the directory of an existing one"});
    }
    authority = {*certificate, *key};
  }
  auto issued = io::issue_certificate(request, authority);
  if (!issued) return std::unexpected(Failure{ExitCode::kFailed, issued.error().message});
  const auto accepted =
      is_ca() ? Result<void>() : check_issued(request, *issued, authority.certificate);
  if (!accepted) {
    return std::unexpected(Failure{
        ExitCode::kFailed, "servers would refuse this certificate: " + accepted.error().message,
        "nothing was written"});
  }
  return *std::move(issued);
}

Result<void> CertVerb::save(const io::CertifiedKey& issued) const {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) return failure("cannot create " + directory + ": " + error.message());
  const SignalQueue deferred;  // Ctrl-C must not leave a new key beside an old certificate
  io::StagedFile key = TRY(stage_pem(new_file(".key"), issued.key.text, io::kOwnerOnly));
  io::StagedFile certificate = TRY(stage_pem(new_file(".crt"), issued.certificate.text, 0644));
  TRY(force ? key.replace() : key.place_if_absent());
  TRY(force ? certificate.replace() : certificate.place_if_absent());
  return io::sync_directory(directory);
}

VerbResult CertVerb::run(const Context& context) const {
  for (const std::string& path : {new_file(".crt"), new_file(".key")}) {
    if (struct stat status{}; force || ::lstat(path.c_str(), &status) != 0) continue;
    return std::unexpected(
        Failure{ExitCode::kLocalFile, path + " already exists; nothing was written",
                is_ca() ? "use --dir for another CA; --force destroys the key of this one"
                        : "--force replaces the certificate and its key"});
  }
  const auto wanted = std::chrono::system_clock::now() + std::chrono::days(days - 1);
  const auto issued = TRY(issue());
  const auto expires = io::certificates_in(issued.certificate)->front().expires;
  if (expires < wanted && asks_days) {
    return std::unexpected(Failure{ExitCode::kFailed,
                                   "the CA expires at " + monitor::time_text(expires) +
                                       ", before the end of --days; nothing was written",
                                   "give fewer --days, or create a new CA"});
  }
  if (const auto saved = save(issued); !saved) return std::unexpected(unwritable(saved.error()));
  if (expires < wanted) print_note("the certificate expires early, together with its CA", context);
  const Json fields{{"certificate", new_file(".crt")},
                    {"key", new_file(".key")},
                    {"expires", monitor::time_text(expires)}};
  if (context.options.format == OutputFormat::kJson) {
    print_json(fields, context);
  } else {
    print_fields(fields, context);
  }
  return ExitCode::kOk;
}

struct CertCaVerb final : CertVerb {
  CertCaVerb() : CertVerb(CertificateKind::kAuthority) {}
  static constexpr VerbHelp kHelp{
      "cert ca", "create a certificate authority (CA)",
      "anchorctl cert ca                          writes ca.crt and ca.key"};
};

struct CertServerVerb final : CertVerb {
  CertServerVerb() : CertVerb(CertificateKind::kServer) {}
  static constexpr VerbHelp kHelp{
      "cert server", "create a server's certificate, signed by the CA",
      "anchorctl cert server node1 --host db1,10.0.0.1    writes node1.crt and node1.key"};
  void declare(Arguments& arguments) override {
    arguments.text("id", "ID", "the id of the server", subject.name).required();
    arguments
        .list("--host", "HOST,...", "all names and addresses under which the server is reached",
              [this](const std::string& host) { return add_host(host); })
        .required();
    CertVerb::declare(arguments);
  }
  Result<void> check(const GlobalOptions& options) const override {
    TRY(io::check_server_id(subject.name));
    if (subject.hosts.empty()) return failure("--host is empty");
    return CertVerb::check(options);
  }

  Result<void> add_host(const std::string& text) {
    const std::string any = text.starts_with("*.") ? "*." : "";
    const auto address = TRY(io::parse_written_host(text.substr(any.size())));
    if (io::is_wildcard(address.host)) {
      return failure(in_quotes(text) + " is an address to listen on; name those that clients use");
    }
    subject.hosts.push_back(any + address.host);
    return {};
  }
};

struct CertClientVerb final : CertVerb {
  CertClientVerb() : CertVerb(CertificateKind::kClient) {}
  static constexpr VerbHelp kHelp{
      "cert client", "create a user's certificate, signed by the CA",
      "anchorctl cert client deploy               writes deploy.crt and deploy.key"};
  void declare(Arguments& arguments) override {
    arguments.user_name("USER", "the user's name", subject.name);
    CertVerb::declare(arguments);
  }
};

}  // namespace

Verbs cert_verbs() {
  return make_verbs<CertCaVerb, CertServerVerb, CertClientVerb>();
}

}  // namespace anchor::cli
