#include <utility>

#include "cli/http/prefix_view.h"
#include "cli/library/client_pool.h"
#include "cli/library/conversions.h"

namespace anchor::client {

struct View::State : cli::PrefixView {
  using PrefixView::PrefixView;
};

View::View(std::shared_ptr<const State> state) : state_(std::move(state)) {}

std::shared_ptr<const ViewState> View::state() const {
  return state_->state();
}

Result<std::shared_ptr<const ViewState>> View::next(const ViewState& known,
                                                    const std::stop_token& stop) const {
  auto state = state_->next(known.generation, stop);
  if (!state) return error_of(state.error());
  return *std::move(state);
}

std::optional<Error> View::problem() const {
  const auto problem = state_->problem();
  if (!problem) return std::nullopt;
  return error_of(*problem).error();
}

Result<View> Client::view(std::string_view prefix) const {
  TRY(check_key(prefix, /*is_prefix=*/true));
  auto state = std::make_shared<View::State>(
      pool_->options(), cli::PrefixView::Options{.prefix = std::string(prefix)});
  auto started = state->load();
  if (started) started = state->start();
  if (!started) return error_of(started.error());
  return View(std::move(state));
}

}  // namespace anchor::client
