"""Puts images into containerd. Those of Kubernetes are made here, of its programs."""

import hashlib
import io
import json
import re
import shutil
import tarfile
import tempfile

from host import run


def ctr(*words):
    return run("ctr", "--namespace=k8s.io", *words)


def load(archive):
    ctr("images", "import", "--snapshotter=native", archive)


def tag(name, new_name):
    ctr("images", "tag", name, new_name)


def load_program(name, program, *arguments):
    """Makes an image of a program of this machine, and of the libraries that it needs."""
    path = shutil.which(program)
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w", dereference=True) as tar:
        tar.add(path, f"bin/{program}")
        # ldd names the loader only for a program that has libraries, such as sh.
        for library in set(re.findall(r"(/\S+) \(0x", run("ldd", path, "/bin/sh"))):
            tar.add(library, library.lstrip("/"))
    digest = hashlib.sha256(layer.getbuffer()).hexdigest()
    config = {
        "os": "linux",
        "architecture": run("dpkg", "--print-architecture").strip(),
        "config": {"Env": ["PATH=/bin"], "Entrypoint": [program, *arguments]},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
    }
    manifest = [{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]
    files = {
        "layer.tar": layer.getvalue(),
        "config.json": json.dumps(config).encode(),
        "manifest.json": json.dumps(manifest).encode(),
    }
    with tempfile.NamedTemporaryFile(dir="/run") as archive:
        with tarfile.open(archive.name, "w") as tar:
            for file, content in files.items():
                entry = tarfile.TarInfo(file)
                entry.size = len(content)
                tar.addfile(entry, io.BytesIO(content))
        load(archive.name)
