import shutil

from scratch import SCRIPTS, ScratchCase

INSTALL = """
source .dev/packages.sh
install_missing "$@"
echo goes on
"""


class WithoutApt(ScratchCase):
    def install(self, *packages, code):
        """Calls install_missing with a PATH that has the compiler, but not apt."""
        (self.root / ".dev").symlink_to(SCRIPTS)
        (self.root / "bin").mkdir()
        for program in "bash", "c++", "grep", "ninja", "pkg-config":
            (self.root / "bin" / program).symlink_to(shutil.which(program))
        self.write("modules/libuv.pc", "Name: uv\nDescription:\nVersion: 1\n")
        variables = {"PATH": f"{self.root}/bin", "PKG_CONFIG_LIBDIR": f"{self.root}/modules"}
        return self.call("bash", "-euc", INSTALL, "dev", *packages, code=code, env=variables)

    def test_goes_on_if_nothing_is_missing(self):
        output = self.install("g++", "ccache", "liblmdb-dev", "libuv1-dev", "ninja-build", code=0)
        self.assertEqual(output, "goes on\n")

    def test_names_all_that_is_missing(self):
        output = self.install("capnproto", "libuv1-dev", "libzstd-dev", "ninja-build", code=1)
        self.assertEqual(
            output.splitlines()[1:],
            [
                "  the program capnp (in Debian: capnproto)",
                "  pkg-config's module libzstd (in Debian: libzstd-dev)",
            ],
        )
