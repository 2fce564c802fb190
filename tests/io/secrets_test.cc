#include "io/tls/secrets.h"

#include <gtest/gtest.h>

#include "core/base/text.h"

namespace anchor::io::secrets_test {
namespace {

TEST(Secrets, TokensAreRandom) {
  EXPECT_EQ(new_token().size(), 71U);
  EXPECT_NE(new_token(), new_token());
}

// Data directories contain such hashes, so they must never change.
TEST(Secrets, StoredHashesStayValid) {
  EXPECT_EQ(hexadecimal(as_bytes(sha256("abc"))),
            "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
  const std::string stored =
      *base64_decoded("ATAxMjM0NTY3ODlhYmNkZWY26L/3wQqxOXcPJpIg/PdK8BF7RipS19RWRfxx+Oq9Ng==");
  EXPECT_EQ(verify_password("secret", stored), true);
  EXPECT_EQ(verify_password("Secret", stored), false);
}

TEST(Secrets, PasswordHashesAreSalted) {
  const std::string stored = hash_password("secret").value();
  EXPECT_NE(stored, hash_password("secret").value());
  EXPECT_EQ(verify_password("secret", stored), true);
  EXPECT_EQ(verify_password("", ""), false);
}

TEST(Secrets, ComparisonFindsDifferenceAtEveryPlace) {
  for (std::size_t size = 0; size < 50; ++size) {
    const std::string secret(size, 'a');
    EXPECT_TRUE(equal_in_constant_time(secret, secret));
    EXPECT_FALSE(equal_in_constant_time(secret, secret + 'a'));
    for (std::size_t at = 0; at < size; ++at) {
      EXPECT_FALSE(equal_in_constant_time(secret, std::string(secret).replace(at, 1, "b")));
    }
  }
}

}  // namespace
}  // namespace anchor::io::secrets_test
