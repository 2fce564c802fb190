#pragma once

#include <memory>
#include <vector>

#include "cli/command/arguments.h"
#include "cli/command/context.h"
#include "cli/command/output.h"
#include "cli/process/failure.h"

namespace anchor::cli {

struct VerbHelp {
  const char* name;      // one or two words: "get", "member list"
  const char* summary;   // one line for the list of verbs
  const char* examples;  // command lines, one per line, each with its explanation
};

// Defines a verb in one place: its help, its options, which are members of the class, and its
// action. To add a verb, write its class and add it to its family's list. To add a family, add it
// to the list in cli/verbs/verbs.cc.
class Verb {
 public:
  Verb() = default;
  virtual ~Verb() = default;
  Verb(const Verb&) = delete;
  Verb& operator=(const Verb&) = delete;

  virtual VerbHelp help() const = 0;
  virtual void declare(Arguments&) {}
  // Checks that the options can be combined. An error is reported as a usage error.
  virtual Result<void> check(const GlobalOptions&) const { return {}; }
  virtual bool asks_servers() const { return true; }
  // Returns whether to check the certificates, and to ask for a password, before run().
  virtual bool needs_credentials() const { return asks_servers(); }
  virtual ExitCode run(const Context& context) const = 0;
};

using Verbs = std::vector<std::unique_ptr<Verb>>;

template <typename... Kinds>
Verbs make_verbs() {
  Verbs verbs;
  (verbs.push_back(std::make_unique<Kinds>()), ...);
  return verbs;
}

}  // namespace anchor::cli
