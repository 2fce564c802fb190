#include "cli/top/terminal.h"

#define NCURSES_NOMACROS 1
#include <curses.h>
#include <fcntl.h>
#include <langinfo.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <clocale>
#include <csignal>
#include <cstdio>
#include <cwchar>
#include <string_view>
#include <utility>

namespace anchor::cli::top {
namespace {

// Colours of the ncurses pairs, indexed by tone.
constexpr std::array<short, 5> kColors{-1, COLOR_GREEN, COLOR_YELLOW, COLOR_RED, COLOR_CYAN};

attr_t attributes_of(Style style) {
  attr_t attributes = A_NORMAL;
  if (style.bold) attributes |= A_BOLD;
  if (style.dim) attributes |= A_DIM;
  if (style.reverse) attributes |= A_REVERSE;
  return attributes;
}

std::string capability(const char* name) {
  const char* const text = ::tigetstr(name);
  const bool there = text != nullptr && reinterpret_cast<std::intptr_t>(text) != -1;
  return there ? text : "";
}

Key::Name name_of(wint_t code) {
  switch (code) {
    case KEY_ENTER:
      return Key::Name::kEnter;
    case KEY_BACKSPACE:
    case KEY_DC:
      return Key::Name::kBackspace;
    case KEY_BTAB:
      return Key::Name::kBackTab;
    case KEY_UP:
      return Key::Name::kUp;
    case KEY_DOWN:
      return Key::Name::kDown;
    case KEY_PPAGE:
      return Key::Name::kPageUp;
    case KEY_NPAGE:
      return Key::Name::kPageDown;
    case KEY_HOME:
      return Key::Name::kHome;
    case KEY_END:
      return Key::Name::kEnd;
    default:
      return Key::Name::kOther;
  }
}

Key character_key(wint_t code) {
  switch (code) {
    case '\r':
    case '\n':
      return {Key::Name::kEnter};
    case '\t':
      return {Key::Name::kTab};
    case 0x1b:
      return {Key::Name::kEscape};
    case 0x08:
    case 0x7f:
      return {Key::Name::kBackspace};
    default:
      break;
  }
  std::array<char, 16> bytes{};
  std::mbstate_t state{};
  const std::size_t size = std::wcrtomb(bytes.data(), static_cast<wchar_t>(code), &state);
  if (size == static_cast<std::size_t>(-1) || code == 0) return {Key::Name::kOther};
  return {Key::Name::kCharacter, std::string(bytes.data(), size)};
}

}  // namespace

TerminalGuard::TerminalGuard(const termios& settings, std::string reset)
    : settings_(settings), reset_(std::move(reset)) {
  std::array<int, 2> pipe{};
  if (::pipe2(pipe.data(), O_CLOEXEC) != 0) return;
  pid_ = ::fork();
  if (pid_ == 0) {
    ::close(pipe[1]);
    restore_after_crash(pipe[0]);
  }
  ::close(pipe[0]);
  pipe_ = pipe[1];
}

TerminalGuard::~TerminalGuard() {
  if (pipe_ < 0) return;
  const char well = 1;
  const ssize_t written = ::write(pipe_, &well, 1);
  ::close(pipe_);
  if (pid_ > 0 && written == 1) ::waitpid(pid_, nullptr, 0);
}

// Waits for the end of the program. If the pipe is closed without a message, the program has died,
// and the terminal is restored.
void TerminalGuard::restore_after_crash(int pipe) const {
  // In a session of its own, the process gets no signals from the terminal, and may change the
  // terminal's settings from the background.
  ::setsid();
  char word = 0;
  if (::read(pipe, &word, 1) == 0) {
    ::tcsetattr(STDOUT_FILENO, TCSANOW, &settings_);
    static_cast<void>(!::write(STDOUT_FILENO, reset_.data(), reset_.size()));
  }
  ::_exit(0);
}

bool locale_is_utf8() {
  std::setlocale(LC_CTYPE, "");
  return std::string_view(::nl_langinfo(CODESET)) == "UTF-8";
}

std::unique_ptr<Terminal> Terminal::open(bool color) {
  termios before{};
  if (::tcgetattr(STDOUT_FILENO, &before) != 0) return nullptr;
  const Caps caps{.unicode = locale_is_utf8(), .color = color};
  if (::newterm(nullptr, stdout, stdin) == nullptr) return nullptr;
  if (capability("cup").empty()) {
    ::endwin();
    return nullptr;
  }
  return std::unique_ptr<Terminal>(new Terminal(caps, before));
}

Terminal::Terminal(Caps caps, const termios& before)
    : caps_(caps),
      guard_(before,
             capability("sgr0") + capability("rmkx") + capability("cnorm") + capability("rmcup")) {
  ::cbreak();
  ::noecho();
  ::nonl();
  ::curs_set(0);
  ::keypad(stdscr, true);
  ::nodelay(stdscr, true);
  // Time in ms to wait for the rest of an escape sequence. Users do not press another key that soon
  // after Escape.
  ::set_escdelay(25);
  caps_.color = caps_.color && ::has_colors();
  if (!caps_.color) return;
  ::start_color();
  ::use_default_colors();
  for (std::size_t tone = 1; tone < kColors.size(); ++tone) {
    ::init_pair(static_cast<short>(tone), kColors[tone], -1);
  }
}

Terminal::~Terminal() {
  ::endwin();
}

Size Terminal::size() const {
  return {getmaxy(stdscr), getmaxx(stdscr)};
}

void Terminal::draw(const Frame& frame) {
  ::werase(stdscr);
  for (int row = 0; row < frame.size().rows; ++row) {
    for (int column = 0; column < frame.size().columns;) {
      const Style style = frame.at(row, column).style;
      const int start = column;
      std::string text;
      while (column < frame.size().columns && frame.at(row, column).style == style) {
        text += frame.at(row, column++).text;
      }
      ::wattr_set(stdscr, attributes_of(style),
                  caps_.color ? static_cast<short>(style.tone) : short{0}, nullptr);
      ::mvwaddnstr(stdscr, row, start, text.data(), static_cast<int>(text.size()));
    }
  }
  ::wrefresh(stdscr);
}

std::optional<Key> Terminal::read_key() {
  wint_t code = 0;
  const int kind = ::wget_wch(stdscr, &code);
  if (kind == ERR) return std::nullopt;
  return kind == KEY_CODE_YES ? Key{name_of(code)} : character_key(code);
}

bool Terminal::closed() const {
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  return ::poll(&input, 1, 0) < 0 || (input.revents & (POLLHUP | POLLERR | POLLNVAL)) != 0;
}

void Terminal::resize() {
  winsize window{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) != 0 || window.ws_row == 0) return;
  ::resizeterm(window.ws_row, window.ws_col);
}

void Terminal::stop() {
  ::endwin();
  ::raise(SIGSTOP);
}

void Terminal::resume() {
  ::reset_prog_mode();
  resize();
  ::clearok(stdscr, true);
}

}  // namespace anchor::cli::top
