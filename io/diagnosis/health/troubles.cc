#include "io/diagnosis/health/troubles.h"

namespace anchor::monitor {
namespace {

const char* form_of_be(std::size_t subjects, Tense tense) {
  if (tense == Tense::kPresent) return subjects == 1 ? " is" : " are";
  return subjects == 1 ? " was" : " were";
}

}  // namespace

std::string listed(const Names& names) {
  std::string list;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (i > 0) list += i + 1 == names.size() ? " and " : ", ";
    list += names[i];
  }
  return list;
}

std::string listed_with_be(const Names& names, Tense tense) {
  return listed(names) + form_of_be(names.size(), tense);
}

std::string full_disk_text(const Names& names, Tense tense) {
  return (names.size() == 1 ? "the disk of " : "the disks of ") + listed_with_be(names, tense) +
         " nearly full";
}

std::string full_memory_text(const Names& names, Tense tense) {
  return "the memory of " + listed(names) + form_of_be(1, tense) + " nearly full";
}

std::string starved_text(const Names& names, Tense tense) {
  return listed_with_be(names, tense) + " short of processor time";
}

std::string overload_text(const Names& names, const std::string& client, Tense tense) {
  return listed_with_be(names, tense) + " overloaded; the heaviest client" + form_of_be(1, tense) +
         " " + client;
}

}  // namespace anchor::monitor
