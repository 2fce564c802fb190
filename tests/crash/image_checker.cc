#include "tests/crash/image_checker.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace anchor::crash {

ImageChecker::ImageChecker(const Recording& recording, const std::vector<SentMessage>& messages,
                           Options options)
    : recording_(recording), messages_(messages), options_(std::move(options)) {}

std::expected<void, Violation> ImageChecker::check(const std::vector<PowerLoss>& power_losses,
                                                   const std::string& removed_site) {
  World world(removed_site);
  for (const PowerLoss& power_loss : power_losses) {
    advance(world, power_loss.moment);
    if (auto held = check_one(world, power_loss); !held) return held;
    ++checked_.power_losses;
  }
  checked_.votes = std::max(checked_.votes, world.promises.vote_count());
  checked_.acknowledgements =
      std::max(checked_.acknowledgements, world.promises.acknowledgement_count());
  checked_.writes = std::max(checked_.writes, world.write_count);
  return {};
}

Result<void> ImageChecker::write_images(const PowerLoss& power_loss,
                                        const std::string& removed_site,
                                        const std::string& directory) const {
  World world(removed_site);
  advance(world, power_loss.moment);
  Image all;
  for (std::size_t server = 0; server < recording_.server_count(); ++server)
    all.files.merge(image_of(world, server, power_loss).files);
  return write_image(all, directory);
}

void ImageChecker::advance(World& world, std::size_t moment) const {
  for (; world.event_count < moment; ++world.event_count) {
    const Event& event = recording_.events().at(world.event_count);
    world.disks[event.server].apply(event);
  }
  while (world.message_count < messages_.size() && messages_[world.message_count].event < moment)
    world.promises.add(messages_[world.message_count++]);
  const auto& writes = recording_.writes();
  while (world.write_count < writes.size() && writes[world.write_count].event < moment)
    ++world.write_count;
}

// The image does not depend on which others were built before, so one can be repeated alone.
Image ImageChecker::image_of(const World& world, std::size_t server,
                             const PowerLoss& power_loss) const {
  const auto loss = static_cast<std::uint64_t>(power_loss.loss);
  Random random(mix64(mix64(mix64(options_.seed) ^ power_loss.moment) ^ loss) ^ server);
  return world.disks[server].image(power_loss.loss, random);
}

// Returns what each server finds in its image. The recoveries run at the same time.
std::vector<const Result<RecoveredImage>*> ImageChecker::recover(const World& world,
                                                                 const PowerLoss& power_loss) {
  std::vector<const Result<RecoveredImage>*> results;
  std::vector<std::pair<Result<RecoveredImage>*, ImageRecovery>> running;
  for (std::size_t server = 0; server < recording_.server_count(); ++server) {
    const Image image = image_of(world, server, power_loss);
    const auto [known, is_new] = recovered_.try_emplace({server, image.fingerprint});
    results.push_back(&known->second);
    if (!is_new) continue;
    const std::string root = options_.scratch + "/" + std::to_string(server);
    const Result<void> written = write_image(image, root);
    ANCHOR_ASSERT(written.has_value(), written.error().message);
    running.emplace_back(&known->second,
                         ImageRecovery(root + "/" + kServers[server], recording_.writes()));
    ++checked_.images_by_phase[recording_.phase_at(power_loss.moment)];
  }
  for (const auto& [result, recovery] : running) *result = recovery.finish();
  return results;
}

std::expected<void, Violation> ImageChecker::check_one(const World& world,
                                                       const PowerLoss& power_loss) {
  const auto violation = [&](std::vector<std::size_t> servers, std::string what) {
    return std::unexpected(Violation{power_loss, std::move(servers), std::move(what)});
  };
  const auto results = recover(world, power_loss);
  std::array<const RecoveredImage*, kServers.size()> images{};
  for (std::size_t server = 0; server < recording_.server_count(); ++server) {
    const Result<RecoveredImage>& image = *results[server];
    if (!image) return violation({server}, "the image does not open: " + image.error().message);
    images[server] = &*image;
  }
  for (std::size_t write = 0; write < world.write_count; ++write) {
    std::vector<std::size_t> lacking;
    for (std::size_t server = 0; server < recording_.server_count(); ++server) {
      if (images[server]->writes[write] != '1') lacking.push_back(server);
    }
    if (2 * lacking.size() < recording_.server_count()) continue;
    return violation(lacking, "the write of key " + recording_.writes()[write].key +
                                  " was answered with 200, but a majority of the images lacks it");
  }
  for (std::size_t server = 0; server < recording_.server_count(); ++server) {
    if (const Result<void> kept = world.promises.check(server, *images[server]); !kept)
      return violation({server}, kept.error().message);
  }
  return {};
}

}  // namespace anchor::crash
