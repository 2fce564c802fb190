#include "io/diagnosis/record/run_part.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <map>
#include <protozero/pbf_reader.hpp>
#include <protozero/pbf_writer.hpp>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace anchor::record {
namespace {

// These numbers, and the order in each stored_fields(), are stored. Add new ones at the end.
enum PartTag : std::uint8_t {
  kHeadTag = 1,
  kOptionTag,
  kChangeTag,
  kEventTag,
  kVerdictTag,
  kClientTag,
  kColumnTag,
  kSeriesTag,
};

// One figure of all samples. `values` has the differences, as zigzag varints.
struct SampleColumn {
  std::string name{};
  std::string peer{};  // set for a figure of a link
  std::string values{};
};
using TextPair = std::pair<std::string, std::string>;

constexpr std::size_t kMostNameBytes = 300;
constexpr std::size_t kMostLinks = 64;
constexpr std::size_t kMostSeries = 4000;

// Returns references to the fields of a message. Their tags count from 1.
template <typename Item>
auto stored_fields(Item& item) {
  using Plain = std::remove_const_t<Item>;
  if constexpr (std::is_same_v<Plain, Record>) {
    auto& run = item.runs.front();
    return std::tie(item.member, item.cluster_id, item.damaged_bytes, item.dropped_events, run.id,
                    run.started_ms, run.last_ms, run.ending, run.code, run.version,
                    run.machine_boot, run.short_runs_before);
  } else if constexpr (std::is_same_v<Plain, LeaderChange>) {
    return std::tie(item.time_ms, item.term, item.leader, item.campaigns, item.handed_over);
  } else if constexpr (std::is_same_v<Plain, Event>) {
    return std::tie(item.time_ms, item.level, item.kind, item.json);
  } else if constexpr (std::is_same_v<Plain, Verdict>) {
    return std::tie(item.time_ms, item.health, item.text);
  } else if constexpr (std::is_same_v<Plain, SampleColumn>) {
    return std::tie(item.name, item.peer, item.values);
  } else {
    return std::tie(item.first, item.second);
  }
}

// Calls `visit` with the name of each column, and a function that returns a reference to its value.
void for_each_sample_column(const auto& visit) {
  visit("length_ms", [](auto& sample) -> auto& { return sample.length_ms; });
  visit("client_requests", [](auto& sample) -> auto& { return sample.busiest.requests; });
  visit("client_work", [](auto& sample) -> auto& { return sample.busiest.work; });
  visit("client_percent", [](auto& sample) -> auto& { return sample.busiest.percent; });
  for (std::size_t at = 0; at < kFigures.size(); ++at)
    visit(kFigures[at].name, [at](auto& sample) -> auto& { return sample.figures[at]; });
}

// --- Encoding -----------------------------------------------------------------------------------

void add_stored(protozero::pbf_writer& part, PartTag tag, const auto& item) {
  protozero::pbf_writer message(part, tag);
  protozero::pbf_tag_type number = 0;
  const auto add = [&]<typename Field>(const Field& field) {
    if constexpr (std::is_same_v<Field, std::string>) {
      message.add_string(++number, field);
    } else {
      message.add_uint64(++number, static_cast<std::uint64_t>(field));
    }
  };
  std::apply([&](const auto&... fields) { (add(fields), ...); }, stored_fields(item));
}

// Leaves out a column that has only zeros.
void add_column(protozero::pbf_writer& part, PartTag tag, SampleColumn column, const auto& rows,
                const auto& value_of) {
  std::uint64_t last = 0;
  for (const auto& row : rows) {
    const auto value = static_cast<std::uint64_t>(value_of(row));
    const auto difference = static_cast<std::int64_t>(value - std::exchange(last, value));
    protozero::add_varint_to_buffer(&column.values, protozero::encode_zigzag64(difference));
  }
  if (column.values.find_first_not_of('\0') != std::string::npos) add_stored(part, tag, column);
}

void add_sample_columns(protozero::pbf_writer& part, const std::vector<Sample>& samples) {
  add_column(part, kColumnTag, {"end_ms"}, samples, std::mem_fn(&Sample::end_ms));
  for_each_sample_column([&](std::string_view name, const auto& value_of) {
    add_column(part, kColumnTag, {std::string(name)}, samples, value_of);
  });
  std::map<TextPair, std::size_t> clients{{{}, 0}};
  add_column(part, kColumnTag, {"client"}, samples, [&](const Sample& sample) {
    const auto [known, is_new] =
        clients.try_emplace({sample.busiest.kind, sample.busiest.name}, clients.size());
    if (is_new) add_stored(part, kClientTag, known->first);
    return known->second;
  });
  std::map<std::string, std::vector<const Link*>> links;
  for (std::size_t row = 0; row < samples.size(); ++row) {
    for (const Link& link : samples[row].links)
      links.try_emplace(link.peer, samples.size()).first->second[row] = &link;
  }
  for (const auto& [peer, rows] : links) {
    add_column(part, kColumnTag, {"member", peer}, rows,
               [](const Link* link) { return link != nullptr; });
    for_each_link_figure([&](const char* name, auto field) {
      add_column(part, kColumnTag, {name, peer}, rows, [&](const Link* link) {
        return link != nullptr ? static_cast<std::uint64_t>(link->*field) : 0;
      });
    });
  }
}

// A metric is stored as the bytes of its double in reverse, which is a small number for a count.
// One is added, since zero stands for a series that is absent.
void add_metric_columns(protozero::pbf_writer& part, const std::vector<MetricValues>& metrics) {
  add_column(part, kSeriesTag, {"time_ms"}, metrics, std::mem_fn(&MetricValues::time_ms));
  std::map<std::string_view, std::vector<std::uint64_t>> series;
  for (std::size_t row = 0; row < metrics.size(); ++row) {
    for (const auto& [name, value] : metrics[row].values) {
      series.try_emplace(name, metrics.size()).first->second[row] =
          std::byteswap(std::bit_cast<std::uint64_t>(value)) + 1;
    }
  }
  for (const auto& [name, rows] : series)
    add_column(part, kSeriesTag, {std::string(name)}, rows, std::identity());
}

// --- Decoding -----------------------------------------------------------------------------------

// Reports a broken limit as protozero reports malformed bytes.
void require_in_part(bool holds) {
  if (!holds) throw protozero::exception();
}

template <typename Item>
Item read_stored(protozero::pbf_reader message, Item item = {}) {
  while (message.next()) {
    protozero::pbf_tag_type number = 0;
    const auto read = [&]<typename Field>(Field& field) {
      if (++number != message.tag()) return false;
      if constexpr (std::is_same_v<Field, std::string>) {
        require_in_part(message.has_wire_type(protozero::pbf_wire_type::length_delimited));
        field = message.get_string();
      } else {
        require_in_part(message.has_wire_type(protozero::pbf_wire_type::varint));
        field = static_cast<Field>(message.get_uint64());
      }
      return true;
    };
    if (!std::apply([&](auto&... fields) { return (read(fields) || ...); }, stored_fields(item)))
      message.skip();
  }
  return item;
}

template <typename Item>
void read_stored_into(protozero::pbf_reader message, std::vector<Item>& list) {
  require_in_part(list.size() < kMostItemsInPart);
  list.push_back(read_stored<Item>(message));
}

// Calls `take` with each row and its value. The first column decides how many rows there are.
template <typename Row>
void read_column(const SampleColumn& column, std::vector<Row>& rows, std::size_t most,
                 const auto& take) {
  if (rows.empty()) {
    const auto count =
        std::ranges::count_if(column.values, [](unsigned char byte) { return byte < 0x80; });
    require_in_part(std::cmp_less_equal(count, most));
    rows.resize(count);
  }
  const char* at = column.values.data();
  const char* const end = at + column.values.size();
  std::uint64_t value = 0;
  for (Row& row : rows) {
    value +=
        static_cast<std::uint64_t>(protozero::decode_zigzag64(protozero::decode_varint(&at, end)));
    take(row, value);
  }
}

// The column "member" of a peer precedes its other ones.
void read_link_column(const SampleColumn& column, std::vector<Sample>& samples) {
  require_in_part(column.peer.size() <= kMostNameBytes);
  if (column.name == "member") {
    return read_column(column, samples, 0, [&](Sample& sample, std::uint64_t is_member) {
      std::vector<Link>& links = sample.links;
      if (is_member == 0 || links.size() == kMostLinks) return;
      require_in_part(links.empty() || links.back().peer < column.peer);
      links.reserve(4);
      links.push_back({column.peer});
    });
  }
  for_each_link_figure([&]<typename Field>(const char* name, Field Link::* field) {
    if (column.name != name) return;
    read_column(column, samples, 0, [&](Sample& sample, std::uint64_t value) {
      constexpr auto kMost = static_cast<std::int64_t>(kLatestMs);
      constexpr std::int64_t kLeast = std::is_signed_v<Field> ? -kMost : 0;
      if (!sample.links.empty() && sample.links.back().peer == column.peer)
        sample.links.back().*field =
            static_cast<Field>(std::clamp(static_cast<std::int64_t>(value), kLeast, kMost));
    });
  });
}

void read_sample_column(const SampleColumn& column, const std::vector<TextPair>& clients,
                        std::vector<Sample>& samples) {
  if (!column.peer.empty()) return read_link_column(column, samples);
  if (column.name == "end_ms") {
    return read_column(column, samples, kMostItemsInPart,
                       [](Sample& sample, std::uint64_t value) { sample.end_ms = value; });
  }
  if (column.name == "client") {
    return read_column(column, samples, 0, [&](Sample& sample, std::uint64_t number) {
      require_in_part(number <= clients.size());
      if (number == 0) return;
      sample.busiest.kind.assign(clients[number - 1].first, 0, kMostNameBytes);
      sample.busiest.name.assign(clients[number - 1].second, 0, kMostNameBytes);
    });
  }
  for_each_sample_column([&](std::string_view name, const auto& value_of) {
    if (column.name != name) return;
    read_column(column, samples, 0, [&](Sample& sample, std::uint64_t value) {
      value_of(sample) = std::min(value, kLatestMs);
    });
  });
}

void read_metric_column(const SampleColumn& column, std::vector<MetricValues>& metrics) {
  if (column.name.size() > kMostNameBytes) return;
  read_column(column, metrics, kMostMetricsInPart, [&](MetricValues& row, std::uint64_t value) {
    if (column.name == "time_ms") {
      row.time_ms = value;
    } else if (value != 0 && row.values.size() < kMostSeries) {
      row.values.emplace_hint(row.values.end(), column.name,
                              std::bit_cast<double>(std::byteswap(value - 1)));
    }
  });
}

Record read_part(protozero::pbf_reader fields, bool with_metrics) {
  const auto next_message = [&] {
    require_in_part(fields.has_wire_type(protozero::pbf_wire_type::length_delimited));
    return fields.get_message();
  };
  require_in_part(fields.next() && fields.tag() == kHeadTag);
  Record part = read_stored(next_message(), Record{.runs = {Run()}});
  Run& run = part.runs.front();
  std::vector<TextPair> options;
  std::vector<TextPair> clients;
  while (fields.next()) {
    const protozero::pbf_tag_type tag = fields.tag();
    const protozero::pbf_reader message = next_message();
    if (tag == kOptionTag) read_stored_into(message, options);
    if (tag == kChangeTag) read_stored_into(message, run.leader_changes);
    if (tag == kEventTag) read_stored_into(message, run.events);
    if (tag == kVerdictTag) read_stored_into(message, run.verdicts);
    if (tag == kClientTag) read_stored_into(message, clients);
    if (tag == kColumnTag)
      read_sample_column(read_stored<SampleColumn>(message), clients, run.samples);
    if (tag == kSeriesTag && with_metrics)
      read_metric_column(read_stored<SampleColumn>(message), run.metrics);
  }
  if (with_metrics) run.options.insert(options.begin(), options.end());
  if (run.ending > Ending::kMachineRestarted) run.ending = Ending::kUnknown;
  require_in_part(std::max(run.started_ms, run.last_ms) <= kLatestMs);
  for_each_time(run, [](std::uint64_t time_ms) { require_in_part(time_ms <= kLatestMs); });
  for (Sample& sample : run.samples) sample.length_ms = std::min(sample.length_ms, sample.end_ms);
  return part;
}

}  // namespace

std::string encode_part(const Record& part) {
  std::string bytes;
  protozero::pbf_writer fields(bytes);
  const Run& run = part.runs.front();
  add_stored(fields, kHeadTag, part);
  for (const auto& option : run.options) add_stored(fields, kOptionTag, option);
  for (const LeaderChange& change : run.leader_changes) add_stored(fields, kChangeTag, change);
  for (const Event& event : run.events) add_stored(fields, kEventTag, event);
  for (const Verdict& verdict : run.verdicts) add_stored(fields, kVerdictTag, verdict);
  add_sample_columns(fields, run.samples);
  add_metric_columns(fields, run.metrics);
  return bytes;
}

std::optional<Record> decode_part(std::string_view bytes, bool with_metrics) {
  try {
    return read_part({bytes.data(), bytes.size()}, with_metrics);
  } catch (const protozero::exception&) {
    return std::nullopt;
  }
}

}  // namespace anchor::record
