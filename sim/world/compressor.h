#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "core/replica/replica_io.h"

// The simulated servers' compressor and trainer. They write frames of zstd (RFC 8878) without the
// library, so that no run depends on its version.
namespace anchor::sim {

// Returns a kv::CompressedValue; nullopt unless that is smaller than `plain`. If the value contains
// the dictionary's piece, the frame refers to it, and gives other bytes with another dictionary.
std::optional<Bytes> compress_value(const kv::Dictionary& dictionary, std::string_view key,
                                    ByteView plain);

// Returns a dictionary with one piece: the end of the longest sample. Its distance from the
// dictionary's end depends on the dictionary's number. Returns nullopt if all samples are shorter.
std::optional<kv::AddDictionary> train_dictionary(const kv::StoreState& store);

// Compresses the values of a client's request with the store's current dictionary, if it has one.
void compress_request(const kv::StoreState& store, ClientRequest& request);

CompressionJobDone carry_out_job(const CompressionJob& job);

}  // namespace anchor::sim
