#pragma once

#include <string>
#include <string_view>

#include "cli/top/screen_frame.h"
#include "cli/top/top_model.h"
#include "io/diagnosis/health/display.h"
#include "io/diagnosis/health/verdict.h"

namespace anchor::cli::top {

// Draw the inside of a panel.
void draw_nodes(const Area& area, const Model& model);
void draw_replication(const Area& area, const Model& model);
void draw_events(const Area& area, const Model& model);
void draw_cluster(const Area& area, const Model& model);
void draw_keys(const Area& area, const Model& model);
void draw_value(const Area& area, const Model& model);

// Returns the panel's title without its number.
std::string title_of(Panel panel, const Model& model);

// Returns the index of the first visible item of a list, chosen so that the selected one is in the
// middle if possible.
int first_seen(int chosen, int count, int rows);

}  // namespace anchor::cli::top
