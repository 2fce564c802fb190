#include "server/options/written_text.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "server/api/json_body.h"

namespace anchor::server::written_text_test {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view kText = "a = '\u00e4\u20ac\U0001f600'\n";

// Encodes text as Windows does for "Unicode".
std::string as_utf16(std::u16string_view text, bool big_endian) {
  std::string bytes;
  for (const char16_t unit : text) {
    const auto high = static_cast<char>(unit >> 8);
    const auto low = static_cast<char>(unit & 0xff);
    bytes += {big_endian ? high : low, big_endian ? low : high};
  }
  return bytes;
}

TEST(WrittenText, IsReadFromUtf8AndUtf16WithOrWithoutByteOrderMark) {
  constexpr std::u16string_view kUtf16 = u"a = '\u00e4\u20ac\U0001f600'\n";
  EXPECT_EQ(read_written_text(kText), kText);
  EXPECT_EQ(read_written_text("\ufeff" + std::string(kText)), kText);
  for (const bool big_endian : {false, true}) {
    EXPECT_EQ(read_written_text(as_utf16(kUtf16, big_endian)), kText);
    EXPECT_EQ(read_written_text(as_utf16(u"\ufeff" + std::u16string(kUtf16), big_endian)), kText);
  }
  EXPECT_EQ(read_written_text(""), "");
}

std::string refusal(std::string_view bytes) {
  const auto text = read_written_text(bytes);
  return text ? "read" : text.error().message;
}

TEST(WrittenText, ErrorNamesPositionOfInvalidEncoding) {
  EXPECT_EQ(refusal("\u00e4\nid = 'M\xfcller'\n"),
            "line 2, column 8: the byte 0xFC is not UTF-8; save the text as UTF-8");
  EXPECT_EQ(refusal("\u00e4 \xb8\xf1"),
            "line 1, column 3: the byte 0xB8 is not UTF-8; save the text as UTF-8");
  EXPECT_EQ(refusal("a\0b"sv), "the text is UTF-16, but its last character is incomplete");
  EXPECT_EQ(refusal(as_utf16(u"a\xd83d.", false)),
            "line 1, column 2: half of a UTF-16 character is missing");
  EXPECT_EQ(refusal(as_utf16(u"a\xde00.", true)),
            "line 1, column 2: half of a UTF-16 character is missing");
}

std::string fault(std::string_view json) {
  const auto parsed = parse_json_body(json);
  if (parsed) return "parsed";
  const std::string_view message = parsed.error().message;
  const std::string_view beginning = "the body is not valid JSON: ";
  return std::string(message.starts_with(beginning) ? message.substr(beginning.size()) : message);
}

TEST(JsonText, ErrorNamesPositionAndMistake) {
  EXPECT_EQ(fault("{\"then\": [\n  {\"put\": 1},\n]}"), "line 3, column 1: extra comma before ']'");
  EXPECT_EQ(fault("{\"a\": 1,}"), "line 1, column 9: extra comma before '}'");
  EXPECT_EQ(fault("{\n  “a”: 1}"), "line 2, column 3: the quotation mark “ must be a plain \"");
  EXPECT_EQ(fault("{'a': 1}"), "line 1, column 2: strings and names need double quotes, not '");
  EXPECT_EQ(fault("{} // note"), "line 1, column 4: comments are not allowed in JSON");
  EXPECT_EQ(fault("{\"a\":\u00a01}"),
            "line 1, column 6: an invisible character that is not a plain space");
  EXPECT_EQ(fault(R"({"a": "C:\path"})"),
            R"(line 1, column 11: '\p' is not an escape sequence; a backslash is \\)");
  EXPECT_EQ(
      fault("{\"a\": \"b\n\"}"),
      R"(line 1, column 9: a string is not closed at the end of its line; a line break in it )"
      R"(is \n)");
  EXPECT_EQ(fault("{\"a\": \"\t\"}"),
            R"(line 1, column 8: a control character in a string must be escaped, as in \t)");
  EXPECT_EQ(fault("{\"a\": 1e999}"), "line 1, column 7: the number 1e999 is too large");
  EXPECT_EQ(fault("{\"a\": \"\xe4\"}"),
            "line 1, column 8: the byte 0xE4 is not UTF-8; save the text as UTF-8");
}

TEST(JsonText, ErrorShowsUnexpectedToken) {
  EXPECT_EQ(fault("{\"a\": 1\n \"bc\": 2}"),
            "line 2, column 2: unexpected '\"bc\"'; a comma or a colon may be missing before it");
  EXPECT_EQ(fault("{put: 1}"),
            "line 1, column 2: unexpected 'put'; only numbers, true, false and null are written "
            "without double quotes");
  EXPECT_EQ(fault("{\"a\": [1, 2}"), "line 1, column 12: unexpected '}'");
  EXPECT_EQ(fault("{\"a\": 012}"), "line 1, column 7: unexpected '012'");
  EXPECT_EQ(fault("{}{}"), "line 1, column 3: unexpected '{'");
  for (const char* cut : {"{", "{\"a\": \"x", "\n{\"a\":"}) {
    EXPECT_TRUE(fault(cut).ends_with(": the text ends before the JSON value is complete")) << cut;
  }
  EXPECT_EQ(fault(R"({"a": 1, "a": 2})"), "the field 'a' is given twice");
}

// Copying or printing such a value would overflow the stack.
TEST(JsonText, TooManyLevelsAreRefused) {
  const auto nested = [](std::size_t levels) {
    return std::string(levels, '[') + std::string(levels, ']');
  };
  EXPECT_EQ(fault(nested(32)), "parsed");
  for (const std::size_t levels : {34, 1'000'000}) {
    EXPECT_EQ(fault(nested(levels)), "the body has more than 32 levels of arrays and objects");
    EXPECT_EQ(fault("{\"a\": 1, \"b\": [" + nested(levels) + ", {}]}"),
              "the body has more than 32 levels of arrays and objects");
  }
}

TEST(JsonText, AcceptsEncodingsOfEditors) {
  EXPECT_EQ(parse_json_body("\ufeff{\"a\": 1}\r\n"), (nlohmann::json{{"a", 1}}));
  EXPECT_EQ(parse_json_body(as_utf16(u"\ufeff{\"a\": \"\u00e4\"}", false)),
            (nlohmann::json{{"a", "\u00e4"}}));
}

// Some languages write each number with a fraction, such as 3.0.
TEST(JsonText, WholeNumberMayHaveFraction) {
  io::JsonParser parser;
  JsonFields fields(*parser.parse(R"({"whole": 3.0, "half": 3.5, "large": 1e300})"));
  EXPECT_EQ(fields.number("whole"), 3U);
  EXPECT_FALSE(fields.optional_number("half"));
  EXPECT_FALSE(fields.optional_number("large"));
}

}  // namespace
}  // namespace anchor::server::written_text_test
