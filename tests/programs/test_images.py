#!/usr/bin/env python3
"""The reader of images: beside umoci and skopeo, with bad images, and its cache.

usage: test_images.py BUILD"""
import gzip
import json
import os
import random
import shutil
import tarfile
import unittest

from layouts import ImageCase, Layout, base, digest, entry, hard_link, layer, symlink
from scenario import execute

# Without privileges, umoci cannot unpack owners.
OWNERS = "%u:%g" if os.geteuid() == 0 else ""
DESCRIBE = (f"find t -type d -exec stat -c '%n %f {OWNERS}' {{}} +; find t -type f -exec md5sum {{}} +; "
            f"find t ! -type d -exec stat -c '%N %f {OWNERS} %s %h %Y' {{}} +")
LOWER = layer(
    entry("t/"), entry("t/gone", "1"), entry("t/tree/"), entry("t/tree/a/"), entry("t/tree/a/b", "2"),
    entry("t/opaque/"), entry("t/opaque/old", "3"), entry("t/opaque/sub/"), entry("t/opaque/sub/old", "4"),
    entry("t/one", "linked", uid=7, gid=8, mode=0o4751), hard_link("t/two", "t/one"), hard_link("t/three", "./t/one"),
    entry("t/was-file", "5"), entry("t/was-folder/"), entry("t/was-folder/x", "6"), entry("t/kept/", mode=0o700),
    entry("t/kept/x", "7"), symlink("t/link", "/t/kept"), symlink("t/up", "../../../t"), symlink("t/was-link", "kept"),
    entry("t/pipe", type=tarfile.FIFOTYPE), entry("t/empty"), entry("t/zeros", bytes(600000)),
    entry("t/n\u00e4me\u0301", "8"), symlink("t/to-n\u00e4me", "n\u00e4me\u0301"), entry("t/" + "long" * 60, "9", uid=3000000))
UPPER = layer(
    entry("t/.wh.gone"), entry("t/.wh.tree"), entry("t/.wh.never"), entry("t/opaque/"), entry("t/opaque/sub/"),
    entry("t/opaque/sub/new", "a"), entry("t/opaque/.wh..wh..opq"), entry("t/opaque/new", "b"), entry("t/own", "c"),
    entry("t/.wh.own"), entry("t/three", "alone"), hard_link("t/four", "t/two"), entry("t/was-file/"),
    entry("t/was-folder", "d"), entry("t/kept/", mode=0o2775, gid=50), entry("t/link/through", "e"),
    entry("t/up/stays", "f"), entry("t/was-link/"), entry("t/was-link/.wh..wh..opq"), entry("/t/absolute", "g"))


class Formats(ImageCase):
    def run_here(self, *words):
        self.needs(words[0])
        return execute(*words, status=0, cwd=self.folder).stdout

    def umoci(self, *layers):
        self.run_here("umoci", "init", "--layout", "image")
        self.run_here("umoci", "new", "--image", "image:v1")
        for data in layers:
            (self.folder / "layer").write_bytes(data)
            self.run_here("umoci", "raw", "add-layer", "--image", "image:v1", "layer")

    def assert_unpacks_like_umoci(self, *images):
        self.run_here("umoci", "unpack", *["--rootless"] * (not OWNERS), "--image", "image:v1", "unpacked")
        wanted = self.run_here("busybox", "sh", "-c", "cd unpacked/rootfs; PATH=$PWD/bin; " + DESCRIBE).splitlines()
        self.assertGreater(len(wanted), 30)
        for image in images:
            with self.subTest(image):
                shutil.rmtree(self.folder / "cache", ignore_errors=True)
                self.roles(app={"image": image, "script": DESCRIBE})
                self.assertCountEqual(self.lines(), wanted)

    def test_every_format_gives_the_tree_of_umoci(self):
        self.umoci(base(), LOWER, UPPER)
        (self.folder / "extra").write_text("umoci does not end this layer")
        self.run_here("umoci", "insert", "--image", "image:v1", "extra", "/t/tree/extra")
        self.run_here("umoci", "insert", "--image", "image:v1", "--whiteout", "/t/empty")
        copy = ("skopeo", "--insecure-policy", "copy", "-q")
        self.run_here(*copy, "--dest-compress-format", "zstd", "oci:image:v1", "oci:zstd:v1")
        self.run_here(*copy, "oci:image:v1", "docker-archive:saved.tar:app:1")
        self.run_here(*copy, "oci:image:v1", "oci-archive:oci.tar:v1")
        for name, magic in ("image", b"\x1f\x8b"), ("zstd", b"\x28\xb5"):
            self.assertIn(magic, [blob.read_bytes()[:2] for blob in (self.folder / name).glob("blobs/*/*")])
        self.assert_unpacks_like_umoci("image", "zstd:v1", "saved.tar:app:1", "oci.tar")

    def test_random_layers(self):
        draw, layers = random.Random(1), []

        def members(folder, depth):
            yield entry(folder, mode=draw.choice([0o755, 0o710]), uid=draw.randrange(3))
            if depth and draw.random() < 0.2:
                yield entry(folder + ".wh..wh..opq")
            for name in draw.sample("abcdef", 4):
                kind = draw.randrange(4 if depth == 3 else 8)
                yield from ([entry(folder + ".wh." + name)], [symlink(folder + name, "nowhere")],
                            [entry(folder + name, str(draw.random()))],
                            [entry(folder + name, "x"), hard_link(folder + "link", folder + name)],
                            members(folder + name + "/", depth + 1))[min(kind, 4)]

        for _ in range(6):
            layers.append(layer(*members("t/", 0)))
        self.umoci(base(), *layers)
        self.assert_unpacks_like_umoci("image")

    def test_a_static_program_alone_and_one_with_musl(self):
        (self.folder / "p.c").write_text(
            '#include <stdio.h>\n#include <stdlib.h>\n#include <unistd.h>\nint main(int count, char **words) {'
            'dprintf(1, "%s %s %d:%d %s\\n", words[count - 1], getenv("A"), getuid(), getgid(), getcwd(0, 0)); pause(); }')
        loader = "/lib/ld-musl-x86_64.so.1"
        for static in True, False:
            shutil.rmtree(self.folder / "image", ignore_errors=True)
            self.run_here("musl-gcc", *["-static"] * static, "p.c", "-o", "p")
            self.umoci()
            self.run_here("umoci", "insert", "--image", "image:v1", "p", "/p")
            if not static:
                self.run_here("umoci", "insert", "--image", "image:v1", os.path.realpath(loader), loader)
            self.run_here("umoci", "config", "--image", "image:v1", "--config.entrypoint=/p", "--config.cmd=word",
                          "--config.env=A=b", "--config.user=5:6", "--config.workingdir=/new/folder")
            self.roles(app={})
            self.assertEqual(self.lines(), ["word b 5:6 /new/folder"])

    def test_names_and_platforms(self):
        layout = Layout(self.folder / "all")

        def says(text, architecture="amd64"):
            manifest = layout.manifest(base(), layer(), b"", architecture=architecture, Env=[f"A={text}"])
            return manifest | {"platform": {"os": "linux", "architecture": architecture}}

        index = layout.blob("index.v1+json", {"manifests": [says("arm", "arm64"), says("16"), says("note", "unknown")]})
        layout.tag("docker.io/library/db:16", index, "io.containerd.image.name").tag("db:latest", says("latest"))
        (self.folder / "all.tar").write_bytes(layout.archive())
        (self.folder / "db").mkdir()
        for name, wanted in ("db:16", "16"), ("db", "latest"), ("db@" + index["digest"], "16"):
            self.roles({"images": "all.tar"}, app={"image": name, "script": "echo $A"})
            self.assertEqual(self.lines(), [wanted])


class Refusals(ImageCase):
    def refused(self, message, image="./image", env={}, **programs):
        self.roles(programs, app={"image": image, "script": "true"})
        self.assertRegex(self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, status=2, env=env).stderr, message)

    def only(self, *layers, **config):
        layout = Layout(self.folder / "image")
        return layout.tag("latest", layout.manifest(*layers, **config))

    def test_a_missing_image_has_its_command(self):
        self.refused("`docker save -o db.tar NAME`", "db.tar")
        self.refused("`docker save -o images.tar db:16` for the key 'images'", "db:16")
        layout = self.only()
        (self.folder / "all.tar").write_bytes(layout.tag("other", layout.manifest(layer())).archive())
        self.refused("`docker save -o all.tar db:16`", "db:16", images="all.tar")
        self.refused("`docker save -o all.tar db:16`", "db:16@" + digest(b""), images="all.tar")
        self.refused("`docker save -o FILE quay.io/organization/database@sha256:[0-9a-f]{64}`",
                     "quay.io/organization/database@" + digest(b""))
        self.refused("several images")
        self.refused("use 'root'", "./image/blobs")

    def test_layers(self):
        for message, data in [
                ("leaves its root: a/../../x", layer(entry("a/../../x"))),
                ("leaves its root: ../etc/passwd", layer(hard_link("x", "../etc/passwd"))),
                ("hard link to etc/passwd, which is no file", layer(hard_link("x", "/etc/passwd"))),
                ("in no directory", layer(symlink("a", "a"), entry("a/b"))),
                ("too long", layer(entry("n" * 256))),
                ("beyond the limit of 8 GiB", gzip.compress(entry("huge", size=(8 << 30) + 1))),
                ("is damaged", entry("short", "x" * 400)[:700]),
                ("is damaged", gzip.compress(LOWER)[:-40]),
                ("is damaged", b"no tar" * 200)]:
            with self.subTest(message):
                self.only(data)
                self.refused("layer 1 .*" + message)
        self.assertFalse([path for path in (self.folder / "cache").rglob("1")])

    def test_digests_and_configurations(self):
        self.only(layer(), digests=[digest(b"other")])
        self.refused("layer 1 is damaged: its digest")
        self.only(layer(), digests=["sha256:../../x"])
        self.refused("no SHA-256 digest")
        self.only(layer(), architecture="arm64")
        self.refused("it is for linux/arm64.*--platform linux/amd64")
        self.only(Cmd="text")
        self.refused("'Cmd' in its configuration")
        layout = self.only(LOWER)
        for data, message in (layout.archive()[:100000], "cut off"), (layout.archive("w:gz"), "gzip -d"), (b"x", "neither"):
            (self.folder / "a.tar").write_bytes(data)
            self.refused(message, "a.tar")
        layout.path(LOWER).unlink()
        self.refused("layer 1 is missing")

    def test_a_warm_cache_hides_no_damage(self):
        self.image(entry("file", "text"))
        self.roles(app={"script": "cat file"})
        self.assertEqual(self.lines(), ["text"])
        for blob in (self.folder / "image").glob("blobs/*/*"):
            whole = blob.read_bytes()
            blob.write_bytes(whole[:-1] + b" ")
            self.refused("is damaged: its digest")
            blob.write_bytes(whole)

    def test_a_damaged_cache_is_no_failure_of_the_programs(self):
        self.image(entry("file", "text"))
        self.refused("set OCTO_CACHE", env={"OCTO_CACHE": str(self.folder / "test.yaml")})
        self.roles(app={"script": "cat file"})
        cold = self.run_seed()
        next(path for path in (self.folder / "cache").rglob("1") if path.stat().st_size == 4).unlink()
        self.assertIn("the cache of images has lost a file", self.tool(
            "octo-sim", "--scenario", "test.yaml", "--seed", 1, status=4).stdout)
        self.assertEqual(self.run_seed()["hash"], cold["hash"])

    def test_mutated_documents_are_read_or_refused(self):
        draw = random.Random(1)

        def mutated(value):
            if not isinstance(value, (dict, list)) or not value or draw.random() < 0.15:
                return draw.choice([None, 1, "", [], {}, [[]], "sha256:" + "0" * 64])
            key = draw.choice(list(value) if isinstance(value, dict) else range(len(value)))
            value[key] = mutated(value[key])
            return value

        self.roles(app={"user": "nobody", "script": "true"})
        for _ in range(int(os.environ.get("MUTATIONS", 20))):
            layout, victim = Layout(self.folder / "image"), draw.choice(["config", "manifest", "index"])
            plain = layout.blob
            layout.blob = lambda kind, data: plain(kind, mutated(data) if kind.startswith(victim) else data)
            manifest = layout.manifest(layer(), Env=["A=b"], Volumes={"/v": {}}, Healthcheck={"Test": ["NONE"]})
            layout.tag("latest", layout.blob("index.v1+json", {"manifests": [manifest]}))
            done = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--json")
            self.assertIn(done.returncode, (2, 4), done.stderr)
            self.assertRegex(json.loads(done.stdout)["why"] if done.stdout else done.stderr, "image './image'|no user")


if __name__ == "__main__":
    unittest.main()
