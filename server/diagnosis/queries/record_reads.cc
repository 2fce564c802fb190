#include "server/diagnosis/queries/record_reads.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "io/storage/file.h"

namespace anchor::server {
namespace {

// A page ends between two milliseconds, so that a time suffices to continue.
Result<RecordedEvents> first_recorded_events(const RecordSource& source, record::Period period) {
  RecordedEvents page{.recorded = true};
  std::map<std::uint64_t, std::string> by_time;
  std::size_t bytes = 0;
  const auto dropped = source.visit_events(period, [&](const record::Event& event) {
    if (event.time_ms < period.from_ms || event.time_ms >= period.until_ms) return;
    std::string& same_time = by_time[event.time_ms];
    if (same_time.size() > RecordedEvents::kPageBytes || !io::Json::accept(event.json)) {
      ++page.dropped;
      return;
    }
    same_time.append(event.json).push_back(',');
    bytes += event.json.size() + 1;
    while (bytes > RecordedEvents::kPageBytes && by_time.size() > 1) {
      const auto last = by_time.extract(std::prev(by_time.end()));
      bytes -= last.mapped().size();
      page.next_ms = period.until_ms = last.key();
    }
  });
  if (!dropped) return std::unexpected(dropped.error());
  page.dropped += *dropped;
  for (const auto& [time_ms, events] : by_time) page.list += events;
  if (!page.list.empty()) page.list.pop_back();
  return page;
}

}  // namespace

// Reads one piece at a time. It keeps no file open, so a slow client holds no space on the disk.
class RecordReads::Download : public std::enable_shared_from_this<Download> {
 public:
  Download(RecordReads& owner, const Sender& sender, std::vector<RecordSource::Extent> extents,
           std::function<void()> wake)
      : owner_(owner), sender_(sender), extents_(std::move(extents)), wake_(std::move(wake)) {
    std::erase_if(extents_, [](const RecordSource::Extent& each) { return each.bytes == 0; });
    owner_.requests_.add(sender_, 1);
  }
  ~Download() { owner_.requests_.remove(sender_, 1); }
  Download(const Download&) = delete;
  Download& operator=(const Download&) = delete;

  // As io::HttpParts.
  std::optional<std::string> next() {
    if (owner_.ended_) return std::nullopt;
    if (reading_) return "";
    if (!piece_.empty()) return std::exchange(piece_, {});
    if (place_ == extents_.size()) return std::nullopt;
    reading_ = true;
    owner_.lane_.run([this] { read_piece(); },
                     [self = shared_from_this()] {
                       self->reading_ = false;
                       self->wake_();
                     },
                     sender_);
    return "";
  }

 private:
  bool fill_piece(const RecordSource::Extent& extent) {
    if (!extent.content.empty())
      return extent.content.copy(piece_.data(), piece_.size(), offset_) == piece_.size();
    const auto file = io::File::open(extent.path, O_RDONLY);
    const auto target = std::as_writable_bytes(std::span(piece_));
    return file && file->read_at(offset_, target).value_or(0) == target.size();
  }

  void read_piece() {
    const std::uint64_t bytes = extents_[place_].bytes;
    piece_.resize(std::min<std::uint64_t>(4 * io::kPartBytes, bytes - offset_));
    if (!fill_piece(extents_[place_])) {
      piece_.clear();
      place_ = extents_.size();
      return;
    }
    offset_ += piece_.size();
    if (offset_ < bytes) return;
    offset_ = 0;
    ++place_;
  }

  RecordReads& owner_;
  const Sender sender_;
  std::vector<RecordSource::Extent> extents_;
  const std::function<void()> wake_;
  bool reading_ = false;  // the members below belong to the lane's thread
  std::size_t place_ = 0;
  std::uint64_t offset_ = 0;
  std::string piece_;
};

void RecordReads::download(record::Period period, const Sender& sender, std::function<void()> wake,
                           Answered<RecordDownload> answered) {
  if (!source_.is_kept()) return answered(RecordDownload());
  if (!requests_.has_room(sender, kRequests)) return answered(std::unexpected(record_busy()));
  requests_.add(sender, 1);
  auto found = std::make_shared<Result<std::vector<RecordSource::Extent>>>();
  const auto begin = [this, found, sender, wake = std::move(wake), answered = std::move(answered)] {
    requests_.remove(sender, 1);
    if (!*found) return answered(std::unexpected(record_unreadable(found->error().message)));
    std::uint64_t bytes = 0;
    for (const RecordSource::Extent& extent : **found) bytes += extent.bytes;
    auto files = std::make_shared<Download>(*this, sender, std::move(**found), wake);
    answered(RecordDownload{bytes, [files] { return files->next(); }});
  };
  lane_.run([this, found, period] { *found = source_.extents(period); }, begin, sender);
}

void RecordReads::list_events(record::Period period, const Sender& sender,
                              Answered<RecordedEvents> answered) {
  if (!source_.is_kept()) return answered(RecordedEvents());
  if (!requests_.has_room(sender, kRequests)) return answered(std::unexpected(record_busy()));
  requests_.add(sender, 1);
  auto page = std::make_shared<Result<RecordedEvents>>();
  const auto answer = [this, page, sender, answered = std::move(answered)] {
    requests_.remove(sender, 1);
    if (!*page) return answered(std::unexpected(record_unreadable(page->error().message)));
    answered(std::move(**page));
  };
  lane_.run([this, page, period] { *page = first_recorded_events(source_, period); }, answer,
            sender);
}

io::RecordPart RecordReads::part_for(const io::RecordQuestion& question) {
  using State = io::RecordPart::State;
  if (!source_.is_kept()) return {State::kNoRecord};
  const auto offer = std::ranges::find_if(offers_, [&](const Offer& each) {
    return each.period.from_ms == question.from_ms && each.period.until_ms == question.until_ms;
  });
  if (offer == offers_.end()) prepare_offer({question.from_ms, question.until_ms});
  if (offer == offers_.end() || !offer->ready) return {State::kPreparing};
  offer->unused = {};
  if (!offer->packed || question.offset > offer->packed->size()) return {State::kUnreadable};
  offer->delivered = offer->packed->size() - question.offset <= io::RecordPart::kBytes;
  return {offer->delivered ? State::kLast : State::kMore,
          offer->packed->substr(question.offset, io::RecordPart::kBytes)};
}

// Does nothing if there is no room: the peer asks again.
void RecordReads::prepare_offer(record::Period period) {
  if (offers_.size() == kOffers) offers_.remove_if(std::mem_fn(&Offer::delivered));
  if (offers_.size() == kOffers) return;
  Offer& offer = offers_.emplace_back(Offer{period});
  lane_.run([this, &offer] { offer.packed = source_.packed(offer.period); },
            [&offer] { offer.ready = true; });
}

void RecordReads::tick(Duration elapsed) {
  for (Offer& offer : offers_) {
    if (offer.ready) offer.unused += elapsed;
  }
  offers_.remove_if([](const Offer& offer) { return offer.unused >= 5s; });
}

}  // namespace anchor::server
