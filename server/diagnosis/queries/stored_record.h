#pragma once

#include <string>
#include <utility>

#include "server/diagnosis/queries/record_source.h"

namespace anchor::server {

// The record in the server's data directory.
class StoredRecord final : public RecordSource {
 public:
  StoredRecord(std::string data_directory, bool is_kept)
      : directory_(std::move(data_directory)), is_kept_(is_kept) {}

  bool is_kept() const override { return is_kept_; }
  Result<std::vector<Extent>> extents(record::Period period) const override;
  Result<std::uint64_t> visit_events(
      const record::Period& period,
      const std::function<void(const record::Event&)>& visit) const override;
  Result<std::string> packed(record::Period period) const override;
  io::Json history(const std::map<std::string, std::string>& packed,
                   record::Period period) const override;

 private:
  const std::string directory_;
  const bool is_kept_;
};

}  // namespace anchor::server
