"""Installs the clients in fixed versions under target/, and keeps them for the next run."""

from __future__ import annotations

import fcntl
import importlib.metadata
import os
import runpy
import shutil
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
EXAMPLES = HERE / "examples"
CODEC_CLIENTS = HERE / "codec_clients"
TRANSACTION_CLIENTS = HERE / "transaction_clients"
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", HERE.parent.parent / "target")).resolve()

AIOKAFKA = "0.15.0"
CONFLUENT = "2.16.2"
# It sends its nonce twice in SCRAM.
OLD_CONFLUENT = "2.6.0"
FLINK = "2.2.1"
FLINK_KAFKA = "5.0.0-2.2"
FRANZ = "1.22.6"
# Read tests/long/kafka_suites/selection.py before you raise this one.
FRANZ_TESTS = "1.22.4"
KAFKA = "4.4.0"
# The last Java client that never goes back to its bootstrap addresses by default.
OLD_KAFKA = "3.9.1"
MIRROR_MAKER = "4.3.2"
KAFKA_GO = "0.4.51"
KAFKA_PYTHON_2 = "2.3.3"
KAFKA_PYTHON_3 = "3.0.13"
PYTHON_CODECS = "lz4==4.4.5 python-snappy==0.7.3 zstandard==0.26.0"
KAFKAJS = "2.2.4"
SARAMA = "1.63.0"
SPRING_KAFKA = "4.2.0"
ARTIFACTS = [f"org.apache.kafka:{name}:{KAFKA}" for name in ("kafka_2.13", "kafka-tools", "kafka-streams", "connect-runtime", "connect-json")]
# Kafka's artifacts bring no logger, and without one a failed case would not say why.
LOGGER = "org.slf4j:slf4j-simple:1.7.36"
ARTIFACTS += [LOGGER]

# The tests run short programs, so a fast start counts for more than fast code.
LIGHT = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m"]


def confluent() -> Path:
    """A Python that has confluent-kafka."""
    if any(it.version == CONFLUENT for it in importlib.metadata.distributions(name="confluent-kafka")):
        return Path(sys.executable)
    commands = ["python3 -m venv v", f"v/bin/pip install -q confluent-kafka=={CONFLUENT}"]
    return installed("confluent-kafka", CONFLUENT, None, {}, commands) / "v/bin/python"


def old_confluent() -> Path:
    """It was built only for Pythons up to 3.13, such as Debian's own."""
    python = next(filter(shutil.which, ["/usr/bin/python3.13", "/usr/bin/python3.12", "/usr/bin/python3.11"]), None)
    if not python:
        sys.exit(f"confluent-kafka {OLD_CONFLUENT} needs Python 3.11 to 3.13 in /usr/bin; install python3-venv")
    commands = [f"{python} -m venv v", f"v/bin/pip install -q --only-binary :all: confluent-kafka=={OLD_CONFLUENT}"]
    return installed("old-confluent-kafka", OLD_CONFLUENT, None, {}, commands) / "v/bin/python"


def franz(program: str = "group", folder: Path = HERE, version: str = FRANZ) -> Path:
    """A program in Go that uses franz-go."""
    commands = [f"go mod init {program}", f"go get github.com/twmb/franz-go/pkg/kgo@v{version}",
                f"go build -o {program} {program}.go"]
    return installed(f"franz-go-{program}", version, folder / f"{program}.go", {}, commands) / program


def franz_program(program: str, files: list[Path]) -> Path:
    """The same, of several files."""
    sources = {path.name: path.read_text() for path in files}
    commands = [f"go mod init {program}", f"go get github.com/twmb/franz-go/pkg/kgo@v{FRANZ}",
                f"go build -o {program} {' '.join(sources)}"]
    return installed(f"franz-go-{program}", FRANZ, None, sources, commands) / program


def kafka_go() -> Path:
    return go_program("kafka_go_client", KAFKA_GO, f"github.com/segmentio/kafka-go@v{KAFKA_GO}")


def sarama() -> Path:
    return go_program("sarama_client", SARAMA, f"github.com/IBM/sarama@v{SARAMA} github.com/xdg-go/scram@v1.4.1")


def go_libraries(source: Path) -> Path:
    """A program that uses franz-go, sarama and kafka-go."""
    modules = (f"github.com/twmb/franz-go/pkg/kgo@v{FRANZ} github.com/IBM/sarama@v{SARAMA}"
               f" github.com/segmentio/kafka-go@v{KAFKA_GO}")
    return go_program(source.stem, FRANZ, modules, source.parent)


def go_program(name: str, version: str, modules: str, folder: Path = HERE) -> Path:
    commands = [f"go mod init {name}", f"go get {modules}", f"go build -o {name} {name}.go"]
    return installed(name, version, folder / f"{name}.go", {}, commands) / name


def go_tests(package: str, version: str) -> Path:
    """The program with the tests of a package."""
    commands = ["go mod init suite", f"go get -t {package}@v{version}", f"go test -vet=off -c -o tests {package}"]
    return installed("-".join([*package.split("/")[2:], "tests"]), version, None, {}, commands) / "tests"


def franz_tests() -> Path:
    return go_tests("github.com/twmb/franz-go/pkg/kgo", FRANZ_TESTS)


def kafka_python(version: str) -> Path:
    """A Python that has this version of kafka-python."""
    commands = ["python3 -m venv v", f"v/bin/pip install -q kafka-python=={version} {PYTHON_CODECS}"]
    return installed(f"kafka-python-{version}", version, None, {}, commands) / "v/bin/python"


def aiokafka() -> Path:
    """A Python that has aiokafka."""
    commands = ["python3 -m venv v", f"v/bin/pip install -q aiokafka=={AIOKAFKA}"]
    return installed("aiokafka", AIOKAFKA, None, {}, commands) / "v/bin/python"


def kafkajs(source: Path = EXAMPLES / "orders.mjs") -> Path:
    """The directory with KafkaJS and a program for it."""
    commands = [f"npm install --silent --no-audit --no-fund kafkajs@{KAFKAJS}"]
    return installed(f"kafkajs-{source.stem}", KAFKAJS, source, {"package.json": "{}"}, commands)


def jars() -> Path:
    """The directory with Kafka's broker, clients and tools."""
    return maven("jars", KAFKA, ARTIFACTS)


def java_client(version: str) -> Path:
    """The directory with only the client."""
    return maven(f"java-client-{version}", version, [f"org.apache.kafka:kafka-clients:{version}", LOGGER])


def mirror_maker() -> Path:
    """The directory with MirrorMaker, and the libraries of its own version."""
    names = ("connect-mirror", "connect-mirror-client", "connect-runtime")
    artifacts = [f"org.apache.kafka:{name}:{MIRROR_MAKER}" for name in names]
    return maven("mirror-maker", MIRROR_MAKER, [*artifacts, "net.sourceforge.argparse4j:argparse4j:0.7.0", LOGGER])


def spring() -> Path:
    """The directory with Spring for Apache Kafka, and the client that it brings."""
    return maven("spring-kafka", SPRING_KAFKA, [f"org.springframework.kafka:spring-kafka:{SPRING_KAFKA}", LOGGER])


def flink() -> Path:
    """The directory with Flink, its connector for Kafka, and the client that it brings."""
    versions = {"clients": FLINK, "streaming-java": FLINK, "connector-base": FLINK, "connector-kafka": FLINK_KAFKA}
    artifacts = [f"org.apache.flink:flink-{name}:{version}" for name, version in versions.items()]
    return maven("flink", FLINK, [*artifacts, LOGGER])


def maven(name: str, version: str, artifacts: list[str]) -> Path:
    dependency = "<dependency><groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version></dependency>"
    pom = ("<project><modelVersion>4.0.0</modelVersion><groupId>t</groupId><artifactId>t</artifactId><version>1</version><dependencies>"
           + "".join(dependency.format(*artifact.split(":")) for artifact in artifacts) + "</dependencies></project>")
    return installed(name, version, None, {"pom.xml": pom}, ["mvn -q -B dependency:copy-dependencies -DoutputDirectory=jars"]) / "jars"


def java_programs(source: Path = HERE / "Programs.java", libraries: Path | None = None) -> Path:
    """The directory with the classes of a source file."""
    command = f"javac -J{LIGHT[0]} -proc:none -cp '{libraries or jars()}/*' {source.name}"
    return installed(source.stem, KAFKA, source, {}, [command])


def exactly_once() -> Path:
    """As `confluent`. It also downloads the frameworks, which could take longer than a case may."""
    jars()
    spring()
    flink()
    franz_tests()
    return confluent()


def connector() -> Path:
    return java_programs(HERE / "Numbers.java")


def java(main: str, *arguments: str, classes: Path | None = None, options: list[str] = LIGHT, libraries: Path | None = None) -> list[str]:
    """The command that runs a class. What the JVM and its libraries unpack goes to the working directory."""
    path = f"{libraries or jars()}/*" + (f":{classes}" if classes else "")
    quiet = ["-XX:-UsePerfData", "-Djava.io.tmpdir=.", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"]
    return ["java", *quiet, *options, "-cp", path, main, *arguments]


def installed(name: str, version: str, source: Path | None, files: dict[str, str], commands: list[str]) -> Path:
    """Runs the commands in a directory, unless the same ones have run there with the same files."""
    directory = TARGET / "kafka" / name
    stamp, recipe = directory / "installed", repr((source and source.read_text(), files, commands))
    directory.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{directory}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not stamp.exists() or stamp.read_text() != recipe:
            print(f"installing {name} {version}", file=sys.stderr)
            shutil.rmtree(directory, ignore_errors=True)
            directory.mkdir()
            # The installer always copies one file.
            source = source or Path(__file__)
            install = runpy.run_path(str(HERE.parent / "redis_clients/run"))["install"]
            install((name, source.name, files, commands, f"echo {version}", ""), source.parent, directory)
            stamp.write_text(recipe)
    return directory
