#include "io/import/protobuf.h"

#include <protozero/pbf_reader.hpp>

namespace anchor::io {

Result<void> visit_protobuf(std::string_view message,
                            const std::function<Result<void>(const ProtobufValue&)>& visit) {
  protozero::pbf_reader reader(message.data(), message.size());
  try {
    while (reader.next()) {
      ProtobufValue value{.field = reader.tag()};
      if (reader.has_wire_type(protozero::pbf_wire_type::varint)) {
        value.number = reader.get_uint64();
      } else if (reader.has_wire_type(protozero::pbf_wire_type::length_delimited)) {
        const protozero::data_view view = reader.get_view();
        value.bytes = {view.data(), view.size()};
      } else {
        reader.skip();
        continue;
      }
      TRY(visit(value));
    }
  } catch (const protozero::exception& error) {
    return failure(std::string("a record is damaged: ") + error.what());
  }
  return {};
}

Result<ProtobufFields> read_protobuf(std::string_view message,
                                     const std::function<Result<void>(std::string_view)>& repeated,
                                     std::size_t repeated_field) {
  ProtobufFields fields;
  const auto read = visit_protobuf(message, [&](const ProtobufValue& value) -> Result<void> {
    if (value.field >= fields.numbers.size()) return {};
    if (!value.bytes) {
      fields.numbers[value.field] = value.number;
      return {};
    }
    fields.bytes[value.field] = *value.bytes;
    return value.field == repeated_field && repeated ? repeated(*value.bytes) : Result<void>();
  });
  if (!read) return std::unexpected(read.error());
  return fields;
}

}  // namespace anchor::io
