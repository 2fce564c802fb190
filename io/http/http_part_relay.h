#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "io/http/http_server.h"
#include "io/side_loop.h"

namespace anchor::io {

// Sends answers whose parts must be made on the main loop through an HTTP server on another thread.
// That thread asks for a part when the client has taken the previous one, so nothing piles up for a
// slow client. Call all public functions on the main loop.
class HttpPartRelay {
 public:
  // `http` runs on `side`. Both must outlive this object, which must outlive the answers.
  HttpPartRelay(SideLoop& side, HttpServer& http) : side_(side), http_(http) {}

  // As in HttpServer. Requires: the body is in parts.
  void respond(HttpTicket ticket, HttpResponse&& response);
  void resume(HttpTicket ticket);
  // Makes about this many bytes of the parts that were asked for.
  void make_parts(std::size_t bytes);
  bool has_parts_due() const { return !due_.empty(); }

 private:
  struct Source {
    HttpParts parts;
    bool paused = false;  // a part was asked for, but there was none yet
  };
  // Takes the place of a source in the HTTP server.
  class Body;

  // Run on the side loop.
  void begin(HttpTicket ticket, HttpResponse&& head);
  void deliver(HttpTicket ticket, std::optional<std::string>&& part);

  SideLoop& side_;
  // Used only on the main loop.
  std::map<HttpTicket, Source> sources_;
  std::deque<HttpTicket> due_;
  // Used only on the side loop.
  HttpServer& http_;
  std::map<HttpTicket, Body*> bodies_;
};

}  // namespace anchor::io
