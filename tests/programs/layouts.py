"""Writes OCI layouts, and scenarios that run them."""
import functools
import hashlib
import io
import json
import pathlib
import re
import shutil
import tarfile

from scenario import Case, execute

APPLETS = ("sh cat chmod chown cp dd echo find grep id ln ls md5sum mkdir mv readlink rm rmdir sleep sort stat sync "
           "touch truncate flock").split()
TYPE = "application/vnd.oci.image."


def entry(name, data=b"", **fields):
    """Returns one member of a layer. A name that ends with a slash is a directory. `fields` are those of TarInfo."""
    data = data.encode() if isinstance(data, str) else data
    info = tarfile.TarInfo(name)
    info.size, info.mtime = len(data), 1500000000
    if name.endswith("/"):
        info.type, info.mode = tarfile.DIRTYPE, 0o755
    for key, value in fields.items():
        setattr(info, key, value)
    return info.tobuf(tarfile.PAX_FORMAT, "utf-8", "surrogateescape") + data + bytes(-len(data) % 512)


def symlink(name, target):
    return entry(name, type=tarfile.SYMTYPE, linkname=target)


def hard_link(name, target):
    return entry(name, type=tarfile.LNKTYPE, linkname=target)


def layer(*entries):
    return b"".join(entries) + bytes(1024)


def host_files(*paths):
    """Returns the members for files and folders of the host, and for the libraries of the programs among them."""
    named = [pathlib.Path(path) for path in paths]
    libraries = execute("ldd", *(path for path in named if path.is_file() and path.read_bytes()[:4] == b"\x7fELF")).stdout
    files = {file for path in named for file in (path.rglob("*") if path.is_dir() else [path]) if file.is_file()}
    places = {str(file)[1:]: file for file in files}
    for name in re.findall(r"(/\S+) \(0x", libraries):
        # An image has no ld.so.cache, so it finds only the libraries in the usual folders.
        is_found = name.startswith(("/lib", "/usr/lib"))
        places[name[1:] if is_found else f"usr/lib/{pathlib.Path(name).name}"] = pathlib.Path(name)
    return [entry(place, file.read_bytes(), mode=file.stat().st_mode & 0o777, mtime=int(file.stat().st_mtime))
            for place, file in sorted(places.items(), key=lambda item: pathlib.Path(item[0]))]


@functools.cache
def base():
    return layer(entry("bin/"), entry("bin/busybox", pathlib.Path(shutil.which("busybox")).read_bytes(), mode=0o755),
                 *(symlink(f"bin/{name}", "busybox") for name in APPLETS), entry("tmp/", mode=0o1777), entry("etc/"),
                 entry("etc/passwd", "root:x:0:0::/root:/bin/sh\napp:x:999:998::/home/app:/bin/sh\n"),
                 entry("etc/group", "root:x:0:\napp:x:998:\nstaff:x:50:other,app\naudio:x:29:\n"))


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


class Layout:
    def __init__(self, folder):
        shutil.rmtree(folder, ignore_errors=True)
        (folder / "blobs/sha256").mkdir(parents=True)
        (folder / "oci-layout").write_text('{"imageLayoutVersion": "1.0.0"}')
        self.folder, self.manifests = folder, []

    def path(self, data):
        return self.folder / "blobs" / digest(data).replace(":", "/")

    def blob(self, kind, data):
        data = data if isinstance(data, bytes) else json.dumps(data).encode()
        self.path(data).write_bytes(data)
        return {"mediaType": TYPE + kind, "digest": digest(data), "size": len(data)}

    def manifest(self, *layers, architecture="amd64", digests=None, **config):
        config = {"os": "linux", "architecture": architecture, "config": config,
                  "rootfs": {"type": "layers", "diff_ids": digests or list(map(digest, layers))}}
        return self.blob("manifest.v1+json", {"schemaVersion": 2, "config": self.blob("config.v1+json", config),
                                              "layers": [self.blob("layer.v1.tar", data) for data in layers]})

    def tag(self, name, descriptor, key="org.opencontainers.image.ref.name"):
        self.manifests.append(descriptor | {"annotations": {key: name}})
        (self.folder / "index.json").write_text(json.dumps({"schemaVersion": 2, "manifests": self.manifests}))
        return self

    def archive(self, mode="w"):
        data = io.BytesIO()
        with tarfile.open(fileobj=data, mode=mode) as tar:
            tar.add(self.folder, ".")
        return data.getvalue()


class ImageCase(Case):
    def setUp(self):
        super().setUp()
        self.needs("busybox")

    def tool(self, name, *words, env={}, **how):
        return super().tool(name, *words, env={"OCTO_CACHE": str(self.folder / "cache")} | env, **how)

    def image(self, *entries, name="image", **config):
        """Writes a layout with BusyBox and one more layer."""
        layout = Layout(self.folder / name)
        return layout.tag("latest", layout.manifest(base(), layer(*entries), **config))

    def roles(self, programs={}, more="", steps=(), **roles):
        """Writes the scenario. A role's `script` runs at each start, and ends the run if a command fails."""
        def keys(values, indent):
            return "".join(f"{indent}{key}: {json.dumps(value)}\n" for key, value in values.items() if value is not None)

        text = "name: test\nsummary: a test\nedition: 1\nmix: none\nprograms:\n"
        text += keys({"check": "true", "time": "3s"} | programs, "  ") + "roles:\n"
        for name, role in roles.items():
            role = {"count": 1, "image": "./image", "init": "on"} | role
            if "script" in role:
                role["node"] = f"set -e; {role.pop('script')}\nexec sleep 1000"
            text += f"  {name}:\n" + keys(role, "    ")
        text += "steps:\n" * bool(steps) + "".join(f"  - {step}\n" for step in steps)
        (self.folder / "test.yaml").write_text(text + more)

    def lines(self, computer="app1"):
        return self.output(computer).splitlines()
