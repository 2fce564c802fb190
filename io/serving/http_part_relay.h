#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "io/http/http_sections.h"
#include "io/loop/side_loop.h"
#include "io/serving/http_server.h"

namespace anchor::io {

// Sends answers whose parts must be made on the main loop through an HTTP server on another thread.
// A stream runs a limited number of bytes ahead of its client, so that a watch keeps up with the
// history while that thread is busy. Call all public functions on the main loop.
class HttpPartRelay {
 public:
  // `http` runs on `side`. Both must outlive this object, which must outlive the answers.
  HttpPartRelay(SideLoop& side, HttpServer& http) : side_(side), http_(http) {}

  // As in HttpServer. Requires: the body is in parts.
  void respond(HttpTicket ticket, HttpResponse&& response, std::uint64_t client = 0);
  // Only the sections are taken on the main loop. The HTTP server's thread makes their parts.
  void respond(HttpTicket ticket, HttpResponse&& head, HttpSections&& body,
               std::uint64_t client = 0);
  void resume(HttpTicket ticket);
  // Makes about this many bytes of the parts for which there is room.
  void make_parts(std::size_t bytes);
  bool has_parts_due() const { return !due_.empty(); }

 private:
  struct Source {
    HttpSections sections;
    // An answer of known size is not asked for a part after its last one, so it cannot run ahead.
    bool runs_ahead = false;
    std::uint64_t client = 0;
    std::size_t part_cost = kPartCost;  // of the last section
    enum class State : std::uint8_t { kAwaitsClient, kDue, kPaused, kEnded } state{};
    std::size_t unsent_bytes = 0;
  };
  // Takes the place of a source in the HTTP server.
  class Body;

  // Run on the main loop.
  void wake(HttpTicket ticket, Source::State from);
  void sent(HttpTicket ticket, std::size_t bytes);
  void forget(HttpTicket ticket);
  // Run on the side loop.
  void begin(HttpTicket ticket, HttpResponse&& head);
  void deliver(HttpTicket ticket, std::optional<HttpSection>&& section);

  SideLoop& side_;
  // Used only on the main loop.
  std::map<HttpTicket, Source> sources_;
  FairQueue<HttpTicket> due_;
  std::size_t unsent_bytes_ = 0;  // of all sources
  // Used only on the side loop.
  HttpServer& http_;
  std::map<HttpTicket, Body*> bodies_;
};

}  // namespace anchor::io
