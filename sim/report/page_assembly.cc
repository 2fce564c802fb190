#include "sim/report/page_assembly.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "core/base/assert.h"
#include "sim/report/embedded_files.h"
#include "sim/report/lessons.h"

namespace anchor::sim {
namespace {

std::string_view page_file(std::string_view name) {
  const auto file = std::ranges::find(page_files(), name, &EmbeddedFile::name);
  ANCHOR_ASSERT(file != page_files().end());
  return file->content;
}

void fill(std::string& page, std::string_view mark, std::string_view content) {
  page.replace(page.find(mark), mark.size(), content);
}

std::string styled_template(std::string_view name) {
  std::string style;
  for (const EmbeddedFile& file : page_files()) {
    if (file.name.ends_with(".css")) style += file.content;
  }
  std::string page(page_file(name));
  fill(page, "/*STYLE*/", style);
  return page;
}

// Joins modules into one script, since a page that is a file cannot import others. Requires: each
// import is one line, and no two modules declare the same name.
class ModuleBundle {
 public:
  // Adds the module after those that it imports, unless it is there.
  void add(std::string_view name) {
    if (!added_.insert(name).second) return;
    std::string body;
    for (const auto part : std::views::split(page_file(name), '\n')) {
      std::string_view line(part);
      if (line.starts_with("import ")) {
        line.remove_prefix(line.find("./") + 2);
        add(line.substr(0, line.find_first_of("'\"")));
        continue;
      }
      if (line.starts_with("export ")) line.remove_prefix(std::string_view("export ").size());
      body.append(line).append("\n");
    }
    script_ += body;
  }

  const std::string& script() const { return script_; }

 private:
  std::set<std::string_view> added_;
  std::string script_;
};

// In a script element, only a '<' could end the data or begin a comment.
std::string as_script(std::string_view json) {
  std::string script;
  for (const char c : json)
    script += c == '<' ? std::string_view("\\u003c") : std::string_view(&c, 1);
  return script;
}

// Backticks mark code.
std::string as_html(std::string_view text) {
  std::string html;
  bool in_code = false;
  for (const char c : text) {
    if (c == '`') {
      in_code = !in_code;
      html += in_code ? "<code>" : "</code>";
    } else {
      html += c == '<' ? "&lt;" : c == '&' ? "&amp;" : std::string_view(&c, 1);
    }
  }
  return html;
}

}  // namespace

std::string assemble_report(std::string_view data) {
  ModuleBundle bundle;
  bundle.add("main.js");
  std::string page = styled_template("report.html");
  fill(page, "/*SCRIPT*/", bundle.script());
  fill(page, "/*DATA*/", as_script(data));
  return page;
}

std::string assemble_lessons_index() {
  std::string items;
  for (const Lesson& lesson : lessons()) {
    items += "<li><a href=\"" + lesson.name + ".html\">" + as_html(lesson.title) + "</a><p>" +
             as_html(lesson.opening.front()) + "</p></li>\n";
  }
  std::string page = styled_template("lessons.html");
  fill(page, "<!--LESSONS-->", items);
  return page;
}

}  // namespace anchor::sim
