#include "core/base/text.h"

#include <gtest/gtest.h>

#include <rapidcheck.h>
#include <rapidcheck/gtest.h>
#include <limits>

namespace anchor::text_test {
namespace {

using std::string_view_literals::operator""sv;

TEST(ValidUtf8, AcceptsWellFormedText) {
  for (const auto good : {""sv, "a"sv, "\0"sv, "\x7f"sv, "\xc2\x80"sv, "\xdf\xbf"sv,
                          "\xe0\xa0\x80"sv, "\xed\x9f\xbf"sv, "\xee\x80\x80"sv, "\xef\xbf\xbf"sv,
                          "\xf0\x90\x80\x80"sv, "\xf4\x8f\xbf\xbf"sv, "gr\xc3\xbc\xc3\x9f"sv}) {
    EXPECT_TRUE(valid_utf8(good)) << base64(as_bytes(good));
    EXPECT_TRUE(valid_utf8("12345678" + std::string(good) + "abcdefg"));
  }
}

TEST(ValidUtf8, RefusesOverlongFormsSurrogatesAndTruncatedText) {
  for (const auto bad :
       {"\x80"sv, "\xbf"sv, "\xc0\x80"sv, "\xc0\xaf"sv, "\xc1\xbf"sv, "\xc2"sv, "\xc2\x41"sv,
        "\xe0\x9f\xbf"sv, "\xe1\x80"sv, "\xed\xa0\x80"sv, "\xf0\x8f\xbf\xbf"sv, "\xf1\x80\x80"sv,
        "\xf4\x90\x80\x80"sv, "\xf5\x80\x80\x80"sv, "\xff"sv}) {
    EXPECT_FALSE(valid_utf8(bad)) << base64(as_bytes(bad));
    EXPECT_FALSE(valid_utf8("12345678" + std::string(bad)));
    EXPECT_FALSE(valid_utf8(std::string(bad) + "12345678"));
  }
}

TEST(Base64, MatchesRfc4648) {
  // The vectors of section 10. The last text adds the digit '/'.
  EXPECT_EQ(base64(as_bytes("")), "");
  EXPECT_EQ(base64(as_bytes("f")), "Zg==");
  EXPECT_EQ(base64(as_bytes("fo")), "Zm8=");
  EXPECT_EQ(base64(as_bytes("foo")), "Zm9v");
  EXPECT_EQ(base64(as_bytes("foob")), "Zm9vYg==");
  EXPECT_EQ(base64(as_bytes("fooba")), "Zm9vYmE=");
  EXPECT_EQ(base64(as_bytes("foobar")), "Zm9vYmFy");
  EXPECT_EQ(base64(as_bytes("\xff\xfe\xfd")), "//79");
}

RC_GTEST_PROP(Base64, RoundTrips, (const std::string& bytes)) {
  RC_ASSERT(base64_decoded(base64(as_bytes(bytes))) == bytes);
}

TEST(Base64, IgnoresLineBreaks) {
  EXPECT_EQ(base64_decoded("Zm9v\r\nYg\n==\n"), "foob");
}

TEST(Base64, RefusesInvalidAndNonCanonicalText) {
  for (const char* text : {"Zm8", "Zm*=", "====", "Z===", "Zg==Zg==", "Zg=a", "Zg== "}) {
    EXPECT_EQ(base64_decoded(text), std::nullopt) << text;
  }
  // The unused bits before the padding must be zero.
  EXPECT_EQ(base64_decoded("Zh=="), std::nullopt);
  EXPECT_EQ(base64_decoded("Zm9="), std::nullopt);
}

TEST(Unquoted, RemovesWhiteSpaceAndOnePairOfQuotes) {
  for (const char* text : {"a b", " a b\r\n", "\"a b\"", " 'a b' ", "\" a b \""}) {
    EXPECT_EQ(unquoted(text), "a b") << text;
  }
  for (const char* text : {"", " ", "\"\"", "' '"}) EXPECT_EQ(unquoted(text), "") << text;
}

TEST(Unquoted, KeepsQuotesThatDoNotEncloseText) {
  for (const char* text : {"\"", "\"a", "a\"", "\"a'", "\"a\",\"b\"", "it's"}) {
    EXPECT_EQ(unquoted(text), text);
  }
}

TEST(LowerCase, ChangesAsciiLettersOnly) {
  EXPECT_EQ(lower_case("AbZ-1[\xc3\x84"), "abz-1[\xc3\x84");
}

TEST(Hex16, WritesSixteenDigits) {
  EXPECT_EQ(hex16(0), "0000000000000000");
  EXPECT_EQ(hex16(0x0123456789abcdef), "0123456789abcdef");
}

TEST(ParseNumber, AcceptsOnlyDigits) {
  EXPECT_EQ(parse_number("0"), 0U);
  EXPECT_EQ(parse_number("010"), 10U);
  EXPECT_EQ(parse_number("18446744073709551615"), std::numeric_limits<std::uint64_t>::max());
  for (const char* text : {"", "-1", "+1", " 1", "1 ", "0x1", "1.0", "18446744073709551616"}) {
    EXPECT_EQ(parse_number(text), std::nullopt) << text;
  }
}

TEST(ParseNumber, ErrorNamesBounds) {
  EXPECT_EQ(parse_number("1", 1, 9), 1U);
  EXPECT_EQ(parse_number("9", 1, 9), 9U);
  for (const char* text : {"0", "10", "", "x"}) {
    const auto parsed = parse_number(text, 1, 9);
    ASSERT_FALSE(parsed) << text;
    EXPECT_EQ(parsed.error().message, "'" + std::string(text) + "' is not a number from 1 to 9");
  }
}

TEST(ParseDuration, AcceptsNumbersWithUnits) {
  EXPECT_EQ(parse_duration("0s"), 0s);
  EXPECT_EQ(parse_duration("7us"), 7us);
  EXPECT_EQ(parse_duration("300ms"), 300ms);
  EXPECT_EQ(parse_duration("5s"), 5s);
  EXPECT_EQ(parse_duration("2m"), Duration(120s));
  EXPECT_EQ(parse_duration("1h"), Duration(std::chrono::hours(1)));
  EXPECT_EQ(parse_duration("1d"), Duration(std::chrono::hours(24)));
}

TEST(ParseDuration, AcceptsFractionsAndSeveralUnits) {
  EXPECT_EQ(parse_duration("1.5s"), 1500ms);
  EXPECT_EQ(parse_duration("0.25h"), Duration(15 * 60s));
  EXPECT_EQ(parse_duration("0.1234567s"), 123456us);
  EXPECT_EQ(parse_duration("1h30m"), Duration(90 * 60s));
  EXPECT_EQ(parse_duration("2d1h1m1s1ms1us"), Duration(49 * 3600s + 61s + 1ms + 1us));
}

TEST(ParseDuration, ErrorNamesRefusedText) {
  for (const char* text :
       {"", "5", "s", "-5s", "+5s", "5 s", "5sec", "5S", "99999999999999s", "1.s", ".5s", "1..5s",
        "1.5.5s", "1e3s", "1h30", "30m1h", "1s1s", "1h 30m"}) {
    const auto parsed = parse_duration(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_EQ(parsed.error().message,
              "'" + std::string(text) + "' is not a duration such as 300ms, 1.5s, 1h30m or 1d");
  }
}

TEST(ParseDuration, ErrorNamesBounds) {
  const auto parse = [](std::string_view text) { return parse_duration(text, 1ms, Duration(90s)); };
  EXPECT_EQ(parse("1ms"), 1ms);
  EXPECT_EQ(parse("1m30s"), 90s);
  EXPECT_EQ(parse("91s").error().message, "'91s' is not from 1ms to 1m30s");
  EXPECT_EQ(parse("0s").error().message, "'0s' is not from 1ms to 1m30s");
  EXPECT_EQ(parse("5").error().message,
            "'5' is not a duration such as 300ms, 1.5s, 1h30m or 1d, from 1ms to 1m30s");
}

TEST(ParseDuration, RefusesDurationsWhoseSumCouldOverflow) {
  const auto longest = parse_duration("1000000000h");
  ASSERT_TRUE(longest);
  EXPECT_LE(*longest, Duration::max() / 2);
  for (const char* text : {"1000000001h", "1000000000h1us", "41666667d", "1000000000.5h"}) {
    EXPECT_FALSE(parse_duration(text)) << text;
  }
}

TEST(ParseSize, AcceptsWholeNumberWithUnit) {
  EXPECT_EQ(parse_size("4096"), 4096U);
  EXPECT_EQ(parse_size("1B"), 1U);
  EXPECT_EQ(parse_size("2KiB"), 2048U);
  EXPECT_EQ(parse_size("1TiB"), std::uint64_t{1} << 40);
  for (const char* text : {"", "MiB", "-1", "1.5GiB", "1G", "1  GiB", "1 ", "16777216TiB"}) {
    EXPECT_EQ(parse_size(text).error().message,
              "'" + std::string(text) + "' is not a size such as 64MiB, 512KiB or 4096");
  }
}

TEST(ParseSize, AcceptsUnitsAsPeopleWriteThem) {
  for (const char* text : {"2 GiB", "2gib", "2Gi"}) EXPECT_EQ(parse_size(text), 2U << 30) << text;
  for (const char* text : {"2GB", "2 GB", "2gb", "2000MB", "2000000kB"}) {
    EXPECT_EQ(parse_size(text), 2'000'000'000U) << text;
  }
}

TEST(ParseSize, ErrorNamesBounds) {
  EXPECT_EQ(parse_size("1MiB", 4096, 1 << 20), std::uint64_t{1} << 20);
  EXPECT_EQ(parse_size("1", 4096, 1 << 20).error().message, "'1' is not from 4KiB to 1MiB");
  EXPECT_EQ(parse_size("x", 0, 1025).error().message,
            "'x' is not a size such as 64MiB, 512KiB or 4096, from 0 to 1025");
}

TEST(ShellWord, QuotesOnlyWhatAShellWouldChange) {
  EXPECT_EQ(shell_word("/var/lib/a-1_b.c:80"), "/var/lib/a-1_b.c:80");
  EXPECT_EQ(shell_word("$HOME/a b"), "'$HOME/a b'");
  EXPECT_EQ(shell_word("it's"), R"('it'\''s')");
  EXPECT_EQ(shell_word(""), "''");
}

TEST(Wrapped, BreaksAtTheLastSpaceThatFits) {
  EXPECT_EQ(wrapped("one two", 2, 7), "one two\n");
  EXPECT_EQ(wrapped("one two three four", 2, 7), "one two\n  three\n  four\n");
}

TEST(Wrapped, GivesALongWordItsOwnLine) {
  EXPECT_EQ(wrapped("  unbreakable one two", 0, 7), "  unbreakable\none two\n");
  EXPECT_EQ(wrapped("one unbreakable", 2, 7), "one\n  unbreakable\n");
}

}  // namespace
}  // namespace anchor::text_test
