#include "cli/object_store/object_store.h"

#include <utility>

#include "cli/object_store/directory_store.h"
#include "cli/object_store/s3_store.h"
#include "core/base/text.h"
#include "io/http/percent_encoding.h"
#include "io/storage/file.h"

namespace anchor::cli::backup {

Result<void> ObjectStore::write(const std::string& name, std::string_view bytes) {
  return upload_whole(create(name), bytes);
}

Result<void> upload_whole(const Result<std::unique_ptr<ObjectStore::Upload>>& upload,
                          std::string_view bytes) {
  if (!upload) return std::unexpected(upload.error());
  const Result<void> appended = (*upload)->append(bytes);
  return appended ? (*upload)->finish() : appended;
}

Result<std::unique_ptr<ObjectStore>> open_object_store(const std::string& url,
                                                       const Environment& environment,
                                                       Duration patience) {
  const std::string text(unquoted(url));
  const std::size_t colon = text.find("://");
  const std::string scheme = colon == std::string::npos ? "" : lower_case(text.substr(0, colon));
  if (scheme == "s3") {
    auto settings = TRY(parse_s3_url(text.substr(colon + 3), environment));
    return s3_store(std::move(settings), patience);
  }
  std::string path = text;
  if (scheme == "file") {
    path = io::percent_decoded(text.substr(colon + 3)).value_or("");
    if (!path.starts_with('/')) return failure("write a directory as a path, or as file:///PATH");
  } else if (text.substr(0, text.find('/')).ends_with(':') || has_s3_scheme(lower_case(text))) {
    return failure(
        "expected a directory or s3://BUCKET/PREFIX; for another server than AWS, add "
        "?endpoint=https://HOST:PORT");
  }
  if (path.empty()) return failure("the name of the backup's directory is empty");
  TRY(io::check_no_tilde(path));
  return directory_store(path);
}

}  // namespace anchor::cli::backup
