"""Installs packages and compiles adapters. Each function returns a layer of the cache, or None if a test needs none."""
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Sequence

from cache import Cache, locked
from catalog import Files, Problem, Test

SYSTEM_PATH = "/usr/local/bin:/usr/bin:/bin"  # Simulated programs do not get the caller's PATH.
QUOTED_LINES = 30
MAVEN_COPY = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies"

Layer = pathlib.Path | None


def execute(words: Sequence[object], folder: pathlib.Path, **variables: str) -> str:
    """Returns the standard output."""
    command = list(map(str, words))
    try:
        done = subprocess.run(command, cwd=folder, env=os.environ | variables, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, errors="replace")
    except OSError as error:
        raise Problem(f"cannot run {command[0]}: {error.strerror}") from error
    if done.returncode != 0:
        lines = (done.stdout + done.stderr).splitlines()[-QUOTED_LINES:]
        raise Problem("\n".join([f"'{' '.join(command)}' fails in {folder}:", *lines]))
    return done.stdout


def files_copy(files: Files, folder: pathlib.Path) -> None:
    for name, path in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).unlink(missing_ok=True)  # It may be a hard link into another layer.
        shutil.copy(path, folder / name)


def wanted(test: Test, registry: str, separator: str) -> list[str]:
    own = [f"{test.package}{separator}{test.version}"] if test.registry == registry and test.scenario else []
    return own + test.listed(registry)


def sources(test: Test, suffix: str) -> Files:
    """A driver has several languages. Only that of the test's own files is compiled."""
    if not any(name.endswith(suffix) for name in test.own):
        return {}
    return {name: path for name, path in test.files.items() if name.endswith(suffix)}


def source_unpack(test: Test, out: pathlib.Path) -> None:
    """Makes the folder source/, which has the package as its registry serves it, with its tests."""
    with tempfile.TemporaryDirectory() as name:
        scratch, release = pathlib.Path(name), f"{test.package}@{test.version}"
        if test.registry == "go":
            module = json.loads(execute(["go", "mod", "download", "-json", release], scratch))["Dir"]
            execute(["cp", "--recursive", "--no-preserve=mode", module, "source"], out)
            return
        if test.registry == "cargo":
            execute(["cargo", "info", release], scratch)  # That downloads the crate.
            home = pathlib.Path(os.environ.get("CARGO_HOME") or pathlib.Path.home() / ".cargo")
            archives = sorted(home.glob(f"registry/cache/*/{test.package}-{test.version}.crate"))
        elif test.registry == "pypi":
            execute([runtime("python3", None), "-m", "pip", "download", "--quiet", "--no-deps", "--no-binary",
                     test.package, f"{test.package}=={test.version}"], scratch)
            archives = sorted(scratch.glob("*.tar.gz"))
        else:
            raise Problem("the registry of a flaky test must be go, cargo or pypi")
        if not archives:
            raise Problem(f"the download of {release} has left no archive of its sources")
        (out / "source").mkdir()
        execute(["tar", "--extract", "--no-same-owner", "--strip-components=1", "--file", archives[0]], out / "source")


def runtime(name: str, conda: Layer) -> pathlib.Path:
    """Returns the interpreter that the simulation will run."""
    found = shutil.which(name, path=f"{conda}/conda/bin:{SYSTEM_PATH}" if conda else SYSTEM_PATH)
    if found is None:
        raise Problem(f"{name} is not in {SYSTEM_PATH}")
    return pathlib.Path(found)


def byte_compile(python: pathlib.Path, out: pathlib.Path, library: pathlib.Path) -> None:
    """Octo hides __pycache__ in a scenario's folder, so every process would compile its modules again. Byte code
    therefore takes the place of each source, which moves to where tracebacks find it. A file that does not compile is
    left to fail when it is imported, as pip does."""
    moved = "sources" / library.relative_to(out)
    subprocess.run([python, "-B", "-m", "compileall", "-qq", "-f", "-b", "-d", f"/octo/files/{moved}",
                    "-x", r"^\./(bin|test|site-packages)/", "."], cwd=library, capture_output=True)
    for source in list(library.rglob("*.py")):
        if source.with_suffix(".pyc").exists():
            target = out / moved / source.relative_to(library)
            target.parent.mkdir(parents=True, exist_ok=True)
            source.rename(target)


def debian(test: Test) -> list[str]:
    """Returns the versions of the Debian packages, which the user installs."""
    versions = []
    for name in test.listed("debian"):
        found = subprocess.run(["dpkg-query", "-W", "-f=${db:Status-Status} ${Version}", name],
                               capture_output=True, text=True).stdout
        if not found.startswith("installed "):
            raise Problem(f"it needs a package of Debian: sudo apt-get install {name}")
        versions.append(found)
    return versions


def conda(cache: Cache, test: Test) -> Layer:
    specs = wanted(test, "conda", "==")

    def make(out: pathlib.Path) -> None:
        with locked(cache.folder / "conda"):
            execute(["micromamba", "create", "--quiet", "--yes", "--prefix", out / "conda", "--override-channels",
                     "--channel", "conda-forge", *specs], out)
        if any(spec.partition("=")[0] == "python" for spec in specs):
            for library in {path.resolve() for path in out.glob("conda/lib/python3.*")}:
                byte_compile(out / "conda/bin/python3", out, library)
    return cache.layer("conda", specs, make) if specs else None


def pypi(cache: Cache, test: Test, environment: Layer) -> Layer:
    if not (specs := wanted(test, "pypi", "==")):
        return None
    python = runtime("python3", environment)

    def make(out: pathlib.Path) -> None:
        execute([python, "-m", "pip", "install", "--quiet", "--no-compile", "--target", "python", *specs], out)
        byte_compile(python, out, out / "python")
    return cache.layer("pypi", [str(python), specs], make)


def npm(cache: Cache, test: Test, environment: Layer) -> Layer:
    if not (specs := wanted(test, "npm", "@")):
        return None
    node = runtime("node", environment)
    flags = [f"--before={test.manifest['npm-before']}"] if "npm-before" in test.manifest else []

    def make(out: pathlib.Path) -> None:
        (out / "package.json").write_text("{}\n")
        # With `nodedir`, an addon is compiled against the headers of this Node.js, and does not download any.
        execute(["npm", "install", "--no-audit", "--no-fund", "--no-package-lock", "--save-exact", *flags, *specs],
                out, PATH=f"{node.parent}:{os.environ['PATH']}", npm_config_nodedir=str(node.resolve().parents[1]))
    return cache.layer("npm", [specs, flags, str(node)], make)


def go(cache: Cache, test: Test) -> Layer:
    files, programs, replaced = sources(test, ".go"), test.listed("go-programs"), test.listed("go-replace")
    if not files and not programs:
        if test.registry == "go" and "build" not in test.manifest:
            raise Problem("nothing uses the Go module: the test needs a file *.go, 'go-programs' or 'build'")
        return None
    modules = wanted(test, "go", "@")
    variables = {"CGO_ENABLED": str(int(test.manifest.get("cgo", False))), "GOWORK": "off", "GOTOOLCHAIN": "local",
                 "GOFLAGS": f"-mod=mod -trimpath -buildvcs=false -tags={','.join(test.listed('go-tags'))}"}

    def make(out: pathlib.Path) -> None:
        def run(*words: object) -> str:
            return execute(["go", *words], out.parent, **variables)
        files_copy(files, out.parent)
        run("mod", "init", "adapter")
        for replacement in replaced:
            run("mod", "edit", f"-replace={replacement}")
        pinned = {module.partition("@")[0]: run("list", "-m", module).split()[1] for module in modules}
        for module, version in pinned.items():
            run("mod", "edit", f"-require={module}@{version}")
        for program in ["."] * bool(files) + programs:
            run("build", "-o", f"{out}/bin/", program)
        for module, version in pinned.items():  # Go raises a version silently if another module asks for that.
            if (used := run("list", "-m", module).split()[1]) != version:
                raise Problem(f"Go has built with {module} {used}, not {version}; see {out.parent}/go.mod")
    return cache.layer("go", [files, programs, replaced, modules, variables], make)


def toml_value(value: object) -> str:
    if isinstance(value, dict):
        return "{" + ", ".join(f"{json.dumps(key)} = {toml_value(item)}" for key, item in value.items()) + "}"
    return json.dumps(value)


def cargo(cache: Cache, test: Test) -> Layer:
    if not (files := sources(test, ".rs")):
        if test.registry == "cargo" and "build" not in test.manifest:
            raise Problem("nothing uses the crate: the test needs a file *.rs or 'build'")
        return None
    crates = dict(test.manifest.get("cargo", {}))
    if test.registry == "cargo":
        options = crates.get(test.package)
        crates[test.package] = (options if isinstance(options, dict) else {}) | {"version": "={version}"}
    dependencies = toml_value(crates).replace("{version}", test.version)
    # Users run release builds, which have neither kind of check.
    profile = toml_value({"opt-level": test.manifest.get("opt-level", 1), "debug": False, "incremental": False,
                          "debug-assertions": False, "overflow-checks": False})

    def make(out: pathlib.Path) -> None:
        files_copy(files, out.parent)
        # In the shared target folder, only its name tells this package from the other adapters.
        package = toml_value({"name": out.parent.name, "version": "0.0.0", "edition": "2021"})
        (out.parent / "Cargo.toml").write_text(
            f'package = {package}\nbin = [{{name = "adapter", path = "main.rs"}}]\nworkspace = {{}}\n'
            f"dependencies = {dependencies}\nprofile.dev = {profile}\n")
        target = cache.folder / "cargo"
        with locked(target):
            execute(["cargo", "build", "--quiet", "--target-dir", target], out.parent,
                    CARGO_RESOLVER_INCOMPATIBLE_RUST_VERSIONS="fallback")
            files_copy({"bin/adapter": target / "debug/adapter"}, out)
    return cache.layer("cargo", [files, dependencies, profile], make)


def maven(cache: Cache, test: Test) -> Layer:
    specs = wanted(test, "maven", ":")

    def make(out: pathlib.Path) -> None:
        dependencies = ""
        for spec in specs:
            if spec.count(":") != 2:
                raise Problem(f"'{spec}' is not of the form GROUP:ARTIFACT:VERSION")
            dependencies += ("<dependency><groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version>"
                             "</dependency>").format(*spec.split(":"))
        (out.parent / "pom.xml").write_text(
            "<project><modelVersion>4.0.0</modelVersion><groupId>octo</groupId><artifactId>adapter</artifactId>"
            f"<version>1</version><dependencies>{dependencies}</dependencies></project>\n")
        with locked(cache.folder / "maven"):
            execute(["mvn", "--quiet", "--batch-mode", f"-DoutputDirectory={out}/lib", "-DincludeScope=runtime",
                     MAVEN_COPY], out.parent, MAVEN_OPTS=f"{os.environ.get('MAVEN_OPTS', '')} -XX:TieredStopAtLevel=1")
    return cache.layer("maven", specs, make) if specs else None


def java(cache: Cache, test: Test, jars: Layer) -> Layer:
    files = sources(test, ".java")

    def make(out: pathlib.Path) -> None:
        files_copy(files, out.parent)
        execute([runtime("javac", None), "-J-XX:TieredStopAtLevel=1", "-proc:none", "-d", out / "classes",
                 "-cp", f"{jars}/lib/*" if jars else ".", *files], out.parent)
    return cache.layer("java", [files, jars and jars.parent.name], make) if files else None
