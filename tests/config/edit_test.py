"""edit, with shell scripts as editors."""

import json
import re
from pathlib import Path

from config_case import ConfigCase
from harness import PROGRAMS


class Edit(ConfigCase):
    def editor(self, script):
        """Returns the variables for an editor that runs the script, in which $1 is the file."""
        self.path("editor").write_text(f'PATH="{PROGRAMS}:$PATH"\n{script}\n')
        self.path("drafts").mkdir(exist_ok=True)
        return {"VISUAL": f"sh {self.path('editor')}", "TMPDIR": str(self.path("drafts"))}

    def edit(self, key, script, *options, code=0):
        return self.ctl("edit", key, *options, environment=self.editor(script), code=code)

    def drafts(self):
        return [path.read_text() for path in self.path("drafts").glob("*/*")]

    def test_writes_the_edited_text_without_an_added_line_end(self):
        self.put("app/port", "80")
        self.put("app/a b.yaml", "a: 1\n")
        self.assertEqual(self.edit("app/port", 'echo 81 >"$1"').out, "4\n")
        private = '[ "$(stat -c %a "$1" "${1%/*}" | xargs)" = "600 700" ]'
        self.edit("app/a b.yaml", private + ' && [ "${1##*/}" = a_b.yaml ] && echo "b: 2" >>"$1"')
        self.edit("app/..", 'echo new >"$1"')
        self.edit("app/lines", 'printf "1\\n2\\n" >"$1"')
        self.assertEqual(
            self.values(),
            {"port": b"81", "a b.yaml": b"a: 1\nb: 2\n", "..": b"new", "lines": b"1\n2\n"},
        )
        self.assertIn("unchanged", self.edit("app/port", 'echo >>"$1"').error)
        self.assertEqual((self.revision(), self.drafts()), (7, []))

    def test_conflict_loses_no_text(self):
        self.put("app/a", "old")
        said = self.edit("app/a", 'echo mine >"$1"; anchorctl put app/a theirs', code=4).error
        self.assertEqual(self.values(), {"a": b"theirs"})
        self.assertEqual(Path(re.search(r"your text is in (\S+)", said)[1]).read_text(), "mine")
        self.paste(said, "to write it: ")
        self.assertEqual(self.values(), {"a": b"mine"})
        self.edit("app/new", 'echo second >"$1"; anchorctl put app/new theirs', code=4)
        self.edit("app/a", 'echo third >"$1"; anchorctl del app/a', code=4)
        self.edit("app/new", 'echo fourth >"$1"; false', code=1)
        self.assertEqual(sorted(self.drafts()), ["fourth", "mine", "second", "third"])
        self.assertEqual(self.values(), {"new": b"theirs"})

    def test_asks_before_it_breaks_json_or_empties_a_value(self):
        self.put("app/a", '{"a": 1}')
        self.assertIn("line 2", self.edit("app/a", 'printf \'{\\n"a": }\' >"$1"', code=1).error)
        self.edit("app/a", ': >"$1"', code=1)
        mends = """if grep -q , "$1"; then echo '{"a": 2}'; else echo '{"a": 2,}'; fi >"$1.new"
                   mv "$1.new" "$1" """
        edit = self.terminal("edit", "app/a", environment=self.editor(mends))
        self.assertIn("was valid JSON", edit.answer("n"))
        self.assertIn("edit it again?", edit.answer("y"))
        self.assertEqual((edit.finish()[0], self.values()), (0, {"a": b'{"a": 2}'}))
        self.edit("app/a", 'echo "{" >"$1"', "--yes")
        self.edit("app/a", 'echo "{{" >"$1"')

    def test_byte_order_mark_and_crlf_change_no_check(self):
        mark = r"\357\273\277"
        self.put("app/a", b'\xef\xbb\xbf{\r\n"a": 1}\r\n')
        broken = self.edit("app/a", rf"""printf '{mark}{{\r\n"a": }}\r\n' >"$1" """, code=1)
        self.assertIn("line 2", broken.error)
        self.assertIn("empty", self.edit("app/a", f"""printf '{mark}' >"$1" """, code=1).error)
        self.edit("app/a", rf"""printf '{mark}[\r\n2]\r\n' >"$1" """)
        self.assertEqual(self.values(), {"a": b"\xef\xbb\xbf[\r\n2]\r\n"})

    def test_keeps_lease_and_refuses_binary_values(self):
        lease = int(self.ctl("lease", "grant", "10m").out)
        self.put("app/leased", "1", "--lease", lease)
        self.put("app/own", "1", "--ttl", "10m")
        self.put("app/binary", b"\xff")
        for key in ("app/leased", "app/own"):
            self.edit(key, 'echo 2 >"$1"')
            item = json.loads(self.ctl("get", key, "-o", "json").out)
            self.assertEqual(
                (item["value"], item["lease"] == lease, item["lease"] > 0),
                ("2", key == "app/leased", True),
            )
        self.assertIn("not text", self.edit("app/binary", "true", code=1).error)
        missing = self.editor("") | {"VISUAL": "no-such-editor"}
        self.assertIn("VISUAL", self.ctl("edit", "app/own", environment=missing, code=10).error)
        self.assertEqual(self.drafts(), [])
