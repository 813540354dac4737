"""Runs each program without RUM, and then under rum run with half of that memory. run.sh provides the cluster.

usage: compare.py DIRECTORY [PROGRAM...]
"""
import os
import shlex
import shutil
import signal
import subprocess
import sys
from collections import Counter
from pathlib import Path

import group
from programs import PROGRAMS, Program

RIGHT, LEFT_OUT, FAILED = "right", "left out", "FAILED"


def judge(local: group.Outcome, remote: group.Outcome) -> tuple[str, str]:
    if remote.code == 0 and remote.digest != local.digest:
        return FAILED, "WRONG OUTPUT"
    if remote.code == 0 and remote.kills == 0:
        return RIGHT, ""
    ending = "timeout" if remote.code is None else f"exit code {remote.code}"
    return FAILED, f"{ending}, {remote.kills} killed by the kernel\n{remote.errors[-1500:]}".rstrip()


def compare(program: Program, directory: Path) -> tuple[str, str]:
    if program.needs_conda and not Path(os.environ["ROOT"], "artifacts", program.name, "bin").is_dir():
        return (FAILED if shutil.which("micromamba") else LEFT_OUT), "micromamba must install it from conda-forge"
    user = []
    if program.refuses_root:
        user = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
        shutil.chown(directory, "nobody")
    built = subprocess.run([*user, "sh", "-c", program.prepare], cwd=directory, capture_output=True, text=True)
    if built.returncode != 0:
        return FAILED, f"it could not be prepared\n{built.stdout}{built.stderr}"
    command = shlex.split(program.command)
    local = group.run(user + command, directory)
    if local.code != 0 or not local.digest:
        return FAILED, f"it fails or prints nothing without RUM\n{local.errors[-1500:]}"
    remote = group.run([*user, "rum", "run", *program.options, "--", *command], directory, local.peak // 2)
    print(f"{local.peak >> 20:8} {local.peak >> 21:9} {local.seconds:7.1f} {remote.seconds:6.1f}  ", end="")
    return judge(local, remote)


def main(place: Path, names: list[str]) -> int:
    known = {program.name: program for program in PROGRAMS}
    if unknown := [name for name in names if name not in known]:
        print(f"unknown programs: {' '.join(unknown)}; choose from: {' '.join(known)}", file=sys.stderr)
        return 2
    verdicts: Counter[str] = Counter()
    print(f"{'program':18}peak MiB limit MiB local s  RUM s  result")
    for name in names or known:
        print(f"{name:18}", end="", flush=True)
        directory = shutil.copytree(Path(__file__).with_name("sources"), place / name)
        verdict, detail = compare(known[name], directory)
        shutil.rmtree(directory)
        print(f"{verdict}: {detail}" if detail else verdict, flush=True)
        verdicts[verdict] += 1
    others = "".join(f", {count} {verdict}" for verdict, count in verdicts.items() if verdict != RIGHT)
    print(f"test-programs: {verdicts[RIGHT]} of {verdicts.total()} right{others}")
    return 1 if verdicts[FAILED] else 0


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.exit(main(Path(sys.argv[1]), sys.argv[2:]))
