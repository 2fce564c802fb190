import json
import shutil

from scratch import SCRIPTS, ProjectCase

# The tests' paths must not look like those of the real manual, which links.sh would check.
MANUAL = "docs"
INDEX = """# Manual

Begin with [the second page](use/second.md).

## Use

| page | subject |
|---|---|
| [First page](use/first.md) | before [the second](use/second.md) |
| [Second page](use/second.md) | |
| [Decisions](internals/decisions/README.md) | |
"""
FIRST = """# First

Steps:
1. One
   - nested
2. Two
   ```sh
   echo '<a href="nowhere">'
   ```

[heading](second.md#dev-check-1), [source](../../tool.conf), [folder](../../tests), ![a](a.png)
"""


class Site(ProjectCase):
    def setUp(self):
        super().setUp()
        for path in "tests/docs/links.sh", "server/console/icon.svg":
            self.write(path, "")
            shutil.copy(SCRIPTS.parent / path, self.root / path)
        self.write("README.md", f"# anchor\n\n[Manual]({MANUAL}/README.md)\n")
        self.write(f"{MANUAL}/README.md", INDEX)
        self.write(f"{MANUAL}/use/first.md", FIRST)
        self.write(f"{MANUAL}/use/second.md", "# Second\n\n## ./dev check\n\n## `./dev` check\n")
        self.write(f"{MANUAL}/use/a.png", "picture")
        self.write("tool.conf", "setting <unusual>\n")
        self.write(f"{MANUAL}/internals/decisions/README.md", "# Decisions\n")
        # The scripts name files of the real repository, and links.sh skips the folders build*.
        (self.root / ".dev").rename(self.root / "build-scripts")
        (self.root / ".dev").symlink_to("build-scripts")

    def built(self, path):
        return self.read(f"build/site/{path}")

    def test_site_has_pages_navigation_and_search(self):
        self.call("./dev", "docs")
        page = self.built(f"{MANUAL}/use/first.html")
        self.assertRegex(page, r"(?s)<ol>\s*<li>One\s*<ul>.*<li>Two\s*<div class=\"highlight\">")
        self.assertRegex(page, r"(?s)Contents.*Use.*First page.*Second page")
        self.assertIn('href="second.html#dev-check-1"', page)
        self.assertIn('id="dev-check-1"', self.built(f"{MANUAL}/use/second.html"))
        self.assertEqual(self.built(f"{MANUAL}/use/a.png"), "picture")

        self.assertIn('href="../../tool.conf.html"', page)
        self.assertIn("&lt;unusual&gt;", self.built("tool.conf.html"))
        self.assertEqual(self.built("tool.conf"), self.read("tool.conf"))
        self.assertIn("This folder", self.built("tests.html"))

        search = json.dumps(json.loads(self.built("search/search_index.json"))["docs"])
        self.assertIn("nested", search)
        self.assertNotIn("unusual", search)

        self.assertNotRegex(page, r'<(link|script|img)[^>]*="(https?:)?//')
        self.assertEqual([f for f in (self.root / "build").rglob("*") if f.is_symlink()], [])

    def test_broken_link_fails_build(self):
        for target in "third.md", "second.md#none", "#none", "b.png", "../../other.conf":
            self.write(f"{MANUAL}/use/first.md", f"{FIRST}\n[broken]({target})\n")
            self.assertIn(f"{target} does not resolve", self.call("./dev", "docs", code=1))
            self.assertFalse((self.root / "build/site").exists())

    def test_page_outside_index_fails_build(self):
        self.write(f"{MANUAL}/use/third.md", "# Third\n")
        self.assertIn("does not list", self.call("./dev", "docs", code=1))
