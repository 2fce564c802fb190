#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <vector>

#include "tests/crash/power_losses.h"
#include "tests/crash/recovered_image.h"
#include "tests/crash/sent_promises.h"

namespace anchor::crash {

// What has been checked. An image, vote, acknowledgement or write counts once, however many power
// losses it was part of.
struct Checked {
  std::size_t power_losses = 0;
  std::map<std::string, std::size_t> images_by_phase{};
  std::size_t votes = 0;
  std::size_t acknowledgements = 0;
  std::size_t writes = 0;
};

struct Violation {
  PowerLoss power_loss;
  std::vector<std::size_t> servers;  // whose images are wrong
  std::string what;
};

// Builds the servers' images after power losses, opens them, and compares them with the promises.
class ImageChecker {
 public:
  struct Options {
    std::uint64_t seed = 0;
    std::string scratch;  // a directory for images, which is replaced
  };

  // Requires: the recording and its messages outlive the checker.
  ImageChecker(const Recording& recording, const std::vector<SentMessage>& messages,
               Options options);

  // Returns the first violation. The syncs at `removed_site` have no effect. Requires: the power
  // losses are in the order of time.
  std::expected<void, Violation> check(const std::vector<PowerLoss>& power_losses,
                                       const std::string& removed_site = {});
  // Writes the images of all servers into the directory, as they are before any recovery.
  Result<void> write_images(const PowerLoss& power_loss, const std::string& removed_site,
                            const std::string& directory) const;

  const Checked& checked() const { return checked_; }

 private:
  // The cluster at one moment.
  struct World {
    explicit World(const std::string& removed_site) { disks.fill(DiskModel(removed_site)); }

    std::array<DiskModel, kServers.size()> disks;
    Promises promises;
    std::size_t event_count = 0;
    std::size_t message_count = 0;
    std::size_t write_count = 0;
  };

  void advance(World& world, std::size_t moment) const;
  Image image_of(const World& world, std::size_t server, const PowerLoss& power_loss) const;
  std::vector<const Result<RecoveredImage>*> recover(const World& world,
                                                     const PowerLoss& power_loss);
  std::expected<void, Violation> check_one(const World& world, const PowerLoss& power_loss);

  const Recording& recording_;
  const std::vector<SentMessage>& messages_;
  Options options_;
  // By the server and the image's fingerprint. Most power losses leave some disk as another did.
  std::map<std::pair<std::size_t, std::uint64_t>, Result<RecoveredImage>> recovered_;
  Checked checked_;
};

}  // namespace anchor::crash
