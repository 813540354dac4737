"""Measures file systems by turns, and prints the medians as tables. run.sh provides the servers.

usage: measure.py DIRECTORY REPEATS [speed] [scale] [memory]
"""
import fcntl
import io
import json
import mmap
import os
import random
import signal
import subprocess
import sys
import tarfile
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from statistics import median

MIB, PAGE, FILE_MIB, READS = 1 << 20, 4096, 512, 5000
# A slower file system is stopped after this time, and its rate until then counts.
SECONDS_MAX = 10
SERVER_IOCTL = 0x724D
ENDPOINT = "http://127.0.0.1:9000"
REMOTE = f":s3,provider=Other,env_auth=true,endpoint='{ENDPOINT}':"


def run(*command: str | Path, **variables: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, env=os.environ | variables).stdout


def seconds(work: Callable[[], object]) -> float:
    began = time.monotonic()
    work()
    return time.monotonic() - began


@contextmanager
def mounted(kind: str, name: str, path: Path) -> Iterator[None]:
    """Each mount begins with an empty cache."""
    path.mkdir(exist_ok=True)
    if kind == "rum":
        run("rum", "mount", name, path)
    else:
        run("rclone", "-q", "mkdir", REMOTE + name)
    if kind == "s3fs":
        run("s3fs", name, path, "-o", f"url={ENDPOINT},use_path_request_style")
    if kind == "rclone":
        subprocess.run(["rclone", "-q", "mount", "--daemon", REMOTE + name, path], check=True)
    try:
        yield
    finally:
        run(*(["rum", "umount"] if kind == "rum" else ["umount", "-l"]), path)


def write(path: Path) -> None:
    block = random.Random(1).randbytes(MIB)
    with open(path, "wb", buffering=0) as file:
        for _ in range(FILE_MIB):
            file.write(block)


def read(path: Path) -> None:
    block = bytearray(MIB)
    with open(path, "rb", buffering=0) as file:
        assert sum(iter(lambda: file.readinto(block), 0)) == FILE_MIB * MIB


def read_at_random(path: Path) -> float:
    with open(path, "rb", buffering=0) as file:
        began, done = time.monotonic(), 0
        for page in random.Random(2).sample(range(FILE_MIB * MIB // PAGE), READS):
            done += len(os.pread(file.fileno(), PAGE, page * PAGE)) // PAGE
            if time.monotonic() - began > SECONDS_MAX:
                break
        return done / (time.monotonic() - began)


def archive(place: Path, count: int) -> Path:
    """Files of up to 8 KiB, a hundred to a folder."""
    path, sizes = place / f"{count}.tar", random.Random(3)
    if not path.exists():
        with tarfile.open(path, "w") as tar:
            for number in range(count):
                entry = tarfile.TarInfo(f"{number // 100}/{number}")
                entry.size, entry.mtime = sizes.randrange(1, 2 * PAGE), 1_700_000_000
                tar.addfile(entry, io.BytesIO(sizes.randbytes(entry.size)))
    return path


def unpack(tar: Path, to: Path, seconds_max: float) -> float:
    began = time.monotonic()
    command = ["timeout", str(seconds_max), "stdbuf", "-oL", "tar", "-xvf", tar, "-C", to]
    result = subprocess.run(command, stdout=subprocess.PIPE)
    assert result.returncode in (0, 124), f"tar failed in {to}"
    return result.stdout.count(b"\n") / (time.monotonic() - began)


def scan(place: Path) -> float:
    arguments = ["--pattern", "scan", "--mib", str(FILE_MIB), "--ops", str(FILE_MIB * MIB // PAGE)]
    variables = {"RUM_MACHINES": str(place / "release.csv"), "LD_LIBRARY_PATH": os.environ["RELEASE"]}
    return json.loads(run("out/bin/bench/fault", *arguments, **variables).splitlines()[-1])["ops_per_s"] * PAGE / MIB


def speed(place: Path, repeats: int) -> None:
    kinds, path, scans = ["rum", "s3fs", "rclone"], place / "m", []
    rates: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
    for turn in range(repeats):
        scans.append(scan(place))
        for kind in kinds:
            name = f"{kind}-{turn}"
            with mounted(kind, name, path):
                rates["Sequential write, MiB/s"][kind].append(FILE_MIB / seconds(lambda: write(path / "large")))
            with mounted(kind, name, path):
                rates["Sequential read, MiB/s"][kind].append(FILE_MIB / seconds(lambda: read(path / "large")))
            with mounted(kind, name, path):
                rates["Random reads of 4 KiB, per second"][kind].append(read_at_random(path / "large"))
                (path / "large").unlink()
                rates["Unpacked files, per second"][kind].append(unpack(archive(place, 10_000), path, SECONDS_MAX))
    print(f"A scan through rum_alloc of 0.4.0: {median(scans):,.0f} MiB/s\n")
    print("| figure | `rum mount` | s3fs | rclone | against the faster | against the scan |\n|---|" + "---:|" * 5)
    for figure, samples in rates.items():
        ours, *peers = (median(samples[kind]) for kind in kinds)
        against_scan = f"{ours / median(scans):.2f}" if "MiB" in figure else ""
        cells = [figure, *(f"{rate:,.0f}" for rate in (ours, *peers)), f"{ours / max(peers):.1f}", against_scan]
        print("|", " | ".join(cells), "|")


def scale(place: Path, repeats: int) -> None:
    path, counts = place / "m", [10_000, 100_000]
    each, mounts = defaultdict(list), defaultdict(list)
    for turn in range(repeats):
        for count in counts:
            name = f"files-{count}-{turn}"
            with mounted("rum", name, path):
                each[count].append(1e6 / unpack(archive(place, count), path, 3600))
            mounts[count].append(seconds(lambda: run("rum", "mount", name, path)))
            run("rum", "umount", path)
            run("rum", "segment", "delete", name)
    print("\n| figure | 10,000 files | 100,000 files | ratio |\n|---|---:|---:|---:|")
    for figure, samples, digits in ("Unpacking a file, µs", each, 0), ("A mount, s", mounts, 2):
        few, many = (median(samples[count]) for count in counts)
        print(f"| {figure} | {few:.{digits}f} | {many:.{digits}f} | {many / few:.2f} |")


def used_bytes(process: int) -> int:
    """Its share of all that it maps, and its page tables."""
    lines = Path(f"/proc/{process}/smaps_rollup").read_text() + Path(f"/proc/{process}/status").read_text()
    return sum(int(line.split()[1]) << 10 for line in lines.splitlines() if line.startswith(("Pss:", "VmPTE:")))


def server_of(path: Path) -> int:
    root = os.open(path, os.O_RDONLY)
    try:
        return fcntl.ioctl(root, SERVER_IOCTL)
    finally:
        os.close(root)


def start_reader(path: Path, done: int) -> int:
    if child := os.fork():
        return child
    with open(path, "rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as data:
        data.find(b"no such text")
        os.write(done, b".")
        signal.pause()
    os._exit(0)


def memory(place: Path, repeats: int) -> None:
    path, shares = place / "m", []
    write(place / "large")
    run("rum", "publish", "large", place / "large")
    for _ in range(repeats):
        wait, done = os.pipe()
        run("rum", "mount", "--follow", "large", path)
        readers = [start_reader(path / "current", done) for _ in range(8)]
        for _ in readers:
            os.read(wait, 1)
        shares.append(sum(map(used_bytes, [*readers, server_of(path)])) / (FILE_MIB * MIB))
        for reader in readers:
            os.kill(reader, signal.SIGKILL)
            os.waitpid(reader, 0)
        run("rum", "umount", path)
    print(f"\nEight readers of one file of {FILE_MIB} MiB, with the server: {median(shares):.2f} times its size")


if __name__ == "__main__":
    figures = {it.__name__: it for it in (speed, scale, memory)}
    for wanted in sys.argv[3:] or figures:
        figures[wanted](Path(sys.argv[1]), int(sys.argv[2]))
