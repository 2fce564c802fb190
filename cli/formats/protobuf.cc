#include "cli/formats/protobuf.h"

#include <protozero/pbf_reader.hpp>

namespace anchor::cli {

Result<ProtobufFields> read_protobuf(std::string_view message,
                                     const std::function<Result<void>(std::string_view)>& repeated,
                                     std::size_t repeated_field) {
  ProtobufFields fields;
  protozero::pbf_reader reader(message.data(), message.size());
  try {
    while (reader.next()) {
      const std::size_t field = reader.tag();
      const bool wanted = field < fields.numbers.size();
      if (wanted && reader.has_wire_type(protozero::pbf_wire_type::varint)) {
        fields.numbers[field] = reader.get_uint64();
      } else if (wanted && reader.has_wire_type(protozero::pbf_wire_type::length_delimited)) {
        const protozero::data_view value = reader.get_view();
        fields.bytes[field] = {value.data(), value.size()};
        if (field != repeated_field || !repeated) continue;
        if (const auto taken = repeated(fields.bytes[field]); !taken)
          return std::unexpected(taken.error());
      } else {
        reader.skip();
      }
    }
  } catch (const protozero::exception& error) {
    return failure(std::string("a record is damaged: ") + error.what());
  }
  return fields;
}

}  // namespace anchor::cli
