"""A mirror feeds the Traefik at the path TRAEFIK. ./dev check traefik runs this."""

import http.client
import os
import shutil

from config_case import ConfigCase, write_files
from harness import Process, eventually, free_port

# Traefik answers by itself, with a header that shows the version of the route.
ROUTE = """
http:
  routers:
    {name}: {{rule: "Path(`/{name}`)", service: ping@internal, middlewares: [{name}]}}
  middlewares:
    {name}: {{headers: {{customResponseHeaders: {{Version: "{version}"}}}}}}
"""


class Traefik(ConfigCase):
    def publish(self, versions):
        shutil.rmtree(self.source)
        for path, version in versions.items():
            text = ROUTE.format(name=os.path.basename(path), version=version)
            write_files(self.source, {path + ".yml": text})
        self.sync("--yes")

    def served(self, name):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=20)
        try:
            connection.request("GET", "/" + name)
            return connection.getresponse().getheader("Version")
        finally:
            connection.close()

    def await_versions(self, **versions):
        # A mirror deletes earlier generations after a minute, which must not be what Traefik hears.
        eventually(lambda: {name: self.served(name) for name in versions} == versions, 30)

    def test_serves_each_change(self):
        out, self.port = self.path("out"), free_port()
        self.publish({"shop": 1})
        self.ctl("mirror", "app", out, "--once")
        options = [
            f"--entrypoints.web.address=127.0.0.1:{self.port}",
            f"--providers.file.directory={out}/live",
            "--ping.entrypoint=web",
            "--ping.manualrouting",
            "--global.checknewversion=false",
            "--global.sendanonymoususage=false",
        ]
        # Traefik looks for its configuration file in these folders, which must exist.
        homes = dict.fromkeys(("HOME", "XDG_CONFIG_HOME"), str(self.directory))
        Process(self, [os.environ["TRAEFIK"], *options], homes)
        self.await_versions(shop="1")

        mirror = self.background("mirror", "app", out)
        for version in "234":
            self.publish({"shop": version})
            self.await_versions(shop=version)
        self.publish({"shop": 4, "blog": 1, "teams/wiki": 1})
        self.await_versions(shop="4", blog="1", wiki="1")
        self.publish({"blog": 1, "teams/wiki": 2})
        self.await_versions(shop=None, blog="1", wiki="2")

        mirror.kill()
        self.publish({"shop": 5})
        self.ctl("mirror", "app", out, "--once")
        self.await_versions(shop="5", blog=None, wiki=None)
