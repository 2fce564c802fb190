// The program `crash`: records real servers, and checks what a power loss could leave of their
// disks. docs/internals/crash-images.md describes the method.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <optional>
#include <random>

#include "tests/crash/crash_report.h"
#include "tests/crash/crash_scenario.h"
#include "tests/crash/recording_coverage.h"
#include "tests/crash/sync_removal.h"
#include "tests/io/temporary_directory.h"
#include "tests/paths.h"

namespace anchor::crash {
namespace {

namespace fs = std::filesystem;
using Clock = std::chrono::steady_clock;

struct Options {
  double minutes = 1;
  std::optional<std::size_t> power_losses;  // replaces `minutes`
  std::uint64_t seed = std::random_device()();
  bool without_syncs = false;
  std::string without_sync;
  std::string must_catch;
  std::string keep = program_path("crash-failure");
  std::string replay;
  std::optional<std::size_t> moment;
};

// A recording, and the messages in it.
struct Recorded {
  Recording recording;
  std::vector<SentMessage> messages;

  static Result<Recorded> load(const std::string& directory) {
    Result<Recording> recording = Recording::load(directory);
    if (!recording) return std::unexpected(recording.error());
    if (auto same = check_reproduces_files(*recording, directory); !same)
      return std::unexpected(same.error());
    auto messages = decode_peer_traffic(recording->events());
    if (!messages) return std::unexpected(messages.error());
    return Recorded{*std::move(recording), *std::move(messages)};
  }
};

class Run {
 public:
  explicit Run(Options options) : options_(std::move(options)) {}

  // Returns whether all checks have passed.
  bool run() {
    const bool repeats =
        !options_.power_losses && options_.replay.empty() && !options_.without_syncs;
    // A single server sends no promises, by which most removals of syncs are caught.
    if (options_.replay.empty() && options_.without_sync.empty() && !options_.without_syncs) {
      // The first format has no write-ahead file, and the other has one and access control.
      for (const int format : {1, 4}) {
        if (!check(record(format))) return false;
      }
    }
    do {
      if (!check(options_.replay.empty() ? record({}) : Recorded::load(source_))) return false;
    } while (repeats && has_time());
    print_counts(std::cout, checked_, elapsed_);
    return true;
  }

 private:
  Result<Recorded> record(std::optional<int> sample_format) const {
    fs::remove_all(source_);
    if (auto played = record_scenario(source_, sample_format); !played)
      return std::unexpected(played.error());
    Result<Recorded> recorded = Recorded::load(source_);
    if (!recorded) return recorded;
    const Result<void> covered = check_coverage(recorded->recording, recorded->messages, scratch_);
    if (!covered) return std::unexpected(covered.error());
    return recorded;
  }

  bool check(const Result<Recorded>& recorded) {
    if (!recorded) {
      std::cout << "FAILED: " << recorded.error().message << "\n";
      keep_recording();
      return false;
    }
    const Recording& recording = recorded->recording;
    for (const std::string& site : {options_.without_sync, options_.must_catch}) {
      if (site.empty() || recording.sites().contains(site)) continue;
      std::cout << "FAILED: the recording has no sync '" << site << "'\n";
      return false;
    }
    ImageChecker checker(recording, recorded->messages, {options_.seed, scratch_});
    const PowerLosses all(recording, options_.seed);
    if (const auto held = check_rounds(checker, all); !held) {
      print_violation(std::cout, recording, held.error());
      keep_violation(checker, held.error().power_loss);
      return false;
    }
    std::cout << "a recording of " << recording.events().size() << " operations holds after "
              << checker.checked().power_losses << " of its " << all.total() << " power losses"
              << std::endl;
    add_counts(checked_, checker.checked());
    elapsed_ = std::chrono::duration_cast<Duration>(Clock::now() - start_);
    if (recording.server_count() == 1) return true;
    auto sites = recording.sites();
    if (!options_.without_syncs)
      std::erase_if(sites, [&](const auto& site) { return site.first != options_.must_catch; });
    return try_without_syncs(std::cout, sites, checker, all);
  }

  std::expected<void, Violation> check_rounds(ImageChecker& checker, PowerLosses left) const {
    if (options_.moment) {
      std::vector<PowerLoss> round;
      for (std::size_t loss = 0; loss < kLossNames.size(); ++loss)
        round.push_back({*options_.moment, static_cast<Loss>(loss)});
      return checker.check(round, options_.without_sync);
    }
    for (std::size_t budget = options_.power_losses.value_or(SIZE_MAX);;) {
      const std::vector<PowerLoss> round = left.next_round(budget);
      if (auto held = checker.check(round, options_.without_sync); !held) return held;
      budget -= round.size();
      if (round.empty() || (!options_.power_losses && !has_time())) return {};
    }
  }

  bool has_time() const { return (Clock::now() - start_) / 60.0s < options_.minutes; }

  // Returns the directory in which the recording outlives this program.
  std::string keep_recording() const {
    if (!options_.replay.empty()) return options_.replay;
    std::string kept = options_.keep + "/recording";
    fs::remove_all(kept);
    fs::create_directories(kept);
    fs::copy(source_, kept, fs::copy_options::recursive);
    std::cout << "the recording and the servers' logs are in " << kept << "\n";
    return kept;
  }

  void keep_violation(const ImageChecker& checker, const PowerLoss& power_loss) const {
    const std::string recording = keep_recording();
    const std::string images = options_.keep + "/images";
    const Result<void> written = checker.write_images(power_loss, options_.without_sync, images);
    std::cout << (written ? "the images are in " + images : written.error().message) << "\n"
              << "to repeat: " << program_path("crash") << " --replay " << recording << " --seed "
              << options_.seed << " --moment " << power_loss.moment;
    if (!options_.without_sync.empty())
      std::cout << " --without-sync '" << options_.without_sync << "'";
    std::cout << "\n";
  }

  const Options options_;
  const Clock::time_point start_ = Clock::now();
  const io::TemporaryDirectory temporary_;
  const std::string source_ =
      options_.replay.empty() ? temporary_.path_of("recording") : options_.replay;
  const std::string scratch_ = temporary_.path_of("image");
  // Both leave out the removals of syncs.
  Checked checked_;
  Duration elapsed_{};
};

int main(int argc, char** argv) {
  CLI::App app{"checks what a power loss could leave on the disks of real servers"};
  Options options;
  app.add_option("minutes", options.minutes, "duration")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_option("--power-losses", options.power_losses, "check this many in one recording instead")
      ->check(CLI::PositiveNumber);
  app.add_option("--seed", options.seed, "selects the images of a recording");
  auto* each = app.add_flag("--without-syncs", options.without_syncs,
                            "then remove each sync in turn, and list which removals are caught");
  auto* one = app.add_option("--must-catch", options.must_catch, "the same for only this sync");
  app.add_option("--without-sync", options.without_sync, "remove this sync, and show the failure")
      ->excludes(each, one);
  app.add_option("--keep", options.keep, "directory for the recording and the images of a failure")
      ->capture_default_str();
  auto* replay = app.add_option("--replay", options.replay, "check this kept recording")
                     ->check(CLI::ExistingDirectory);
  app.add_option("--moment", options.moment, "check only this moment")->needs(replay);
  CLI11_PARSE(app, argc, argv);
  std::cout << "crash: seed " << options.seed << std::endl;
  return Run(options).run() ? 0 : 1;
}

}  // namespace
}  // namespace anchor::crash

int main(int argc, char** argv) {
  return anchor::crash::main(argc, argv);
}
