// relay HOSTS: the Wire for tests in other languages. Prints a line for each host, with its address
// and the path of its network namespace. Then answers each line of its input with one line, and
// ends with that input. Hosts are numbered from 0.
//
//   link FROM TO [NAME VALUE]...  replaces the properties of one direction, and prints "ok"
//   delivered TO                  prints the bytes that have reached the host
//
// The names are cut, loss_ppm, mtu, delay_us, megabits and queue_us.
#include <unistd.h>

#include <iostream>
#include <random>
#include <sstream>
#include <string>

#include "core/base/assert.h"
#include "tests/relay/wire.h"

namespace anchor::relay {
namespace {

std::uint32_t read_number(std::istream& words) {
  std::uint32_t number = 0;
  ANCHOR_ASSERT(words >> number);
  return number;
}

void set_link(Wire& wire, std::istream& words) {
  const std::size_t from = read_number(words);
  const std::size_t to = read_number(words);
  Link link;
  Speed speed;
  for (std::string name; words >> name;) {
    const std::uint32_t value = read_number(words);
    if (name == "cut") {
      link.cut = value != 0;
    } else if (name == "loss_ppm") {
      link.loss_ppm = value;
    } else if (name == "mtu") {
      link.mtu = value;
    } else if (name == "delay_us") {
      speed.delay = std::chrono::microseconds(value);
    } else if (name == "megabits") {
      speed.megabits_per_second = value;
    } else {
      ANCHOR_ASSERT(name == "queue_us", name);
      speed.queue = std::chrono::microseconds(value);
    }
  }
  wire.set_link(from, to, link);
  wire.set_speed(from, to, speed);
}

void serve(Wire& wire) {
  for (std::size_t i = 0; i < wire.size(); ++i) {
    const Host& host = wire.host(i);
    std::cout << host.address() << " /proc/" << ::getpid() << "/fd/" << host.network_namespace()
              << std::endl;
  }
  for (std::string line; std::getline(std::cin, line);) {
    std::istringstream words(line);
    std::string command;
    words >> command;
    if (command == "link") {
      set_link(wire, words);
      std::cout << "ok" << std::endl;
    } else {
      ANCHOR_ASSERT(command == "delivered", line);
      std::cout << wire.bytes_delivered_to(read_number(words)) << std::endl;
    }
  }
}

}  // namespace
}  // namespace anchor::relay

int main(int argc, char** argv) {
  if (argc != 2) {
    std::cerr << "usage: relay HOSTS\n";
    return 2;
  }
  // The caller could not enter the hosts if they belonged to a user namespace of this process.
  if (::geteuid() != 0 || !anchor::relay::may_make_hosts()) {
    std::cerr << "relay: cannot create hosts. Run as root or under 'unshare --map-root-user', and "
                 "make /dev/net/tun writable for this user\n";
    return 1;
  }
  anchor::relay::Wire wire(std::stoul(argv[1]), std::random_device()());
  anchor::relay::serve(wire);
}
