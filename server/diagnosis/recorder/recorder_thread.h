#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "io/diagnosis/record/record_writer.h"

namespace anchor::server {

// Runs a RecordWriter on its own thread, so that the loop never waits for the disk.
class RecordThread {
 public:
  // The thread writes only while `has_directory` returns true, and does not call it after this
  // object's end.
  RecordThread(record::RecordWriter writer, std::function<bool()> has_directory);
  // Waits as flush() does.
  ~RecordThread();
  RecordThread(const RecordThread&) = delete;
  RecordThread& operator=(const RecordThread&) = delete;

  // Queues the argument of RecordWriter::add(). Drops it if the disk is minutes behind.
  void add(record::Record news);
  // Waits up to a second, and returns whether all is written.
  bool flush();
  // Returns why the last write has failed; empty if it has not.
  std::string problem() const;

 private:
  struct Shared {
    std::mutex directory_mutex;
    std::function<bool()> has_directory;

    std::mutex mutex;  // for all below
    std::condition_variable changed;
    std::deque<record::Record> waiting;  // the first one stays while it is written
    std::size_t waiting_events = 0;
    std::string problem;
    bool ended = false;
  };

  static void run(Shared& shared, record::RecordWriter& writer);

  // The thread outlives this object if a write hangs.
  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
  std::thread thread_;
};

}  // namespace anchor::server
