"""Seeded random operations on a mount and on tmpfs, which must give the same results.

usage: operations.py NAME MOUNT SEEDS

Ten seeds run at a time, each in a folder of its own. Then the server is killed under them, and the next mount must have
the tree as it was before or after each seed's last operation, with every byte that was synced.
"""
import ctypes
import fcntl
import mmap
import os
import random
import shutil
import signal
import stat
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor

TOGETHER, OPERATIONS, PAGE = 10, 400, 4096
SERVER_IOCTL, PUNCH_HOLE, WHOLE = 0x724D, 3, 1 << 60
NAMES = ["a", "b", "c", "d é"]
libc = ctypes.CDLL(None, use_errno=True)


class Side:
    """One of the two file systems, with its open files and mappings."""

    def __init__(self, root):
        os.mkdir(root)
        self.root, self.files, self.maps = root, {}, {}
        # Mappings are accessed by the kernel, which gives EFAULT where a load would raise SIGBUS.
        self.scratch = os.memfd_create("scratch")

    def path(self, name):
        return os.path.join(self.root, name)

    def open(self, slot, name, flags):
        self.files[slot] = os.open(self.path(name), flags, 0o666)

    def close(self, slot):
        os.close(self.files.pop(slot))

    def punch(self, slot, offset, length):
        if libc.fallocate(self.files[slot], PUNCH_HOLE, ctypes.c_long(offset), ctypes.c_long(length)) != 0:
            raise OSError(ctypes.get_errno(), "fallocate")

    def map(self, slot):
        self.maps[slot] = mmap.mmap(self.files[slot], 0)

    def store(self, slot, offset, data):
        os.pwrite(self.scratch, data, 0)
        with memoryview(self.maps[slot]) as whole, whole[offset:offset + len(data)] as part:
            return os.preadv(self.scratch, [part], 0)

    def load(self, slot, offset, length):
        with memoryview(self.maps[slot]) as whole, whole[offset:offset + length] as part:
            return os.pread(self.scratch, os.pwrite(self.scratch, part, 0), 0)

    def end(self):
        for mapping in self.maps.values():
            mapping.close()
        for file in [*self.files.values(), self.scratch]:
            libc.close(file)


def facts(status):
    is_folder = stat.S_ISDIR(status.st_mode)
    return (status.st_mode,) if is_folder else (status.st_mode, status.st_nlink, status.st_size)


def walk(root):
    for folder, folders, files in os.walk(root):
        for name in folders + files:
            yield os.path.relpath(os.path.join(folder, name), root)


def shape(root):
    """Each name's kind, and the first name of the same file."""
    firsts, found = {}, {}
    for name in sorted(walk(root)):
        status = os.lstat(os.path.join(root, name))
        target = os.readlink(os.path.join(root, name)) if stat.S_ISLNK(status.st_mode) else None
        found[name] = stat.S_IFMT(status.st_mode), firsts.setdefault(status.st_ino, name), target
    return found


def read(path):
    with open(path, "rb") as file:
        return file.read()


class Run:
    def __init__(self, seed, mount, reference):
        self.seed, self.random = seed, random.Random(seed)
        self.mount, self.reference = Side(f"{mount}/{seed}"), Side(f"{reference}/{seed}")
        # By the reference's inode: the ranges that were changed since the last sync.
        self.unsynced = {}
        self.mapped, self.last = {}, None
        self.ready = threading.Event()

    def name(self):
        return "/".join(self.random.choices(NAMES, k=self.random.choice([1, 1, 1, 2, 2, 3])))

    def size(self):
        return self.random.randrange(1, self.random.choice([100, 5000, 5000, 70_000, 700_000]))

    def offset(self):
        return self.random.choice([0, self.size(), self.size(), self.size() * 5, self.size() // PAGE * PAGE])

    def change(self, status, start, end):
        self.unsynced.setdefault(status.st_ino, []).append((start, end))

    def change_path(self, name):
        try:
            self.change(os.stat(self.reference.path(name)), 0, WHOLE)
        except OSError:
            pass

    def name_operation(self):
        one, other, target = self.name(), self.name(), self.random.choice(NAMES)
        mode, time, length = self.random.choice([0o700, 0o755, 0o1777]), self.random.getrandbits(61), self.offset()
        kind = self.random.randrange(12)
        if kind == 0:
            self.change_path(one)
        return [
            lambda it: os.truncate(it.path(one), length),
            lambda it: os.mkdir(it.path(one)),
            lambda it: os.rmdir(it.path(one)),
            lambda it: os.unlink(it.path(one)),
            lambda it: os.rename(it.path(one), it.path(other)),
            lambda it: os.rename(it.path(other), it.path(one)),
            lambda it: os.link(it.path(one), it.path(other), follow_symlinks=False),
            lambda it: os.symlink(target, it.path(one)),
            lambda it: os.chmod(it.path(one), mode),
            lambda it: (os.utime(it.path(one), ns=(time, -time)), os.stat(it.path(one))[stat.ST_ATIME]),
            lambda it: facts(os.lstat(it.path(one))),
            lambda it: sorted(os.listdir(it.path(os.path.dirname(one)))),
        ][kind], None

    def file_operation(self, slot):
        """Returns the operation, and the inode that it syncs."""
        file, offset, data = self.reference.files[slot], self.offset(), self.random.randbytes(self.size())
        status, kind = os.fstat(file), self.random.randrange(14)
        appends = fcntl.fcntl(file, fcntl.F_GETFL) & os.O_APPEND
        if kind < 6:
            start = status.st_size if appends else offset if kind < 2 else os.lseek(file, 0, os.SEEK_CUR)
            self.change(status, start, start + len(data))
            if kind < 2:
                return lambda it: os.pwrite(it.files[slot], data, offset), None
            return lambda it: os.write(it.files[slot], data), None
        if kind < 8:
            return lambda it: (os.pread(it.files[slot], len(data) * 3, offset), facts(os.fstat(it.files[slot]))), None
        if kind == 8:
            self.change(status, min(offset, status.st_size), WHOLE)
            return lambda it: os.ftruncate(it.files[slot], offset), None
        if kind == 9:
            self.change(status, offset, offset + len(data))
            return lambda it: it.punch(slot, offset, len(data)), None
        if kind == 10 and status.st_size > 0 and slot not in self.reference.maps:
            return lambda it: it.map(slot), None
        return lambda it: os.fsync(it.files[slot]) if kind < 12 else it.close(slot), status.st_ino

    def map_operation(self, slot):
        mapping, kind = self.reference.maps[slot], self.random.randrange(8)
        end = min(len(mapping), mapping.size())
        if kind == 0 or end == 0:
            return lambda it: it.maps.pop(slot).close(), None
        offset = self.random.randrange(end)
        data = self.random.randbytes(min(self.size(), end - offset))
        if kind == 1:
            return lambda it: it.maps[slot].flush(), None
        if kind < 4:
            return lambda it: it.load(slot, offset, len(data)), None
        self.change(self.mapped[slot], offset, offset + len(data))
        return lambda it: it.store(slot, offset, data), None

    def choose(self):
        slot, kind = self.random.randrange(4), self.random.randrange(10)
        if kind < 3:
            return self.name_operation()
        if kind < 5 and slot in self.reference.maps:
            return self.map_operation(slot)
        if slot in self.reference.files:
            if slot not in self.reference.maps:
                self.mapped[slot] = os.fstat(self.reference.files[slot])
            return self.file_operation(slot)
        name, extra = self.name(), self.random.choice([0, 0, 0, os.O_APPEND, os.O_TRUNC, os.O_EXCL])
        if extra == os.O_TRUNC:
            self.change_path(name)
        return lambda it: it.open(slot, name, os.O_RDWR | os.O_CREAT | extra), None

    @staticmethod
    def result(operation, side):
        try:
            return operation(side)
        except OSError as error:
            return error

    def work(self, killing):
        """Goes on until the server is dead."""
        try:
            for count in range(1, sys.maxsize):
                self.last, synced = self.choose()
                found = self.result(self.last, self.mount)
                if killing.is_set():
                    return
                expected = self.result(self.last, self.reference)
                failed = isinstance(expected, OSError)
                same = getattr(found, "errno", None) == expected.errno if failed else found == expected
                assert same, f"seed {self.seed}, operation {count}: {str(found)[:200]} is not {str(expected)[:200]}"
                self.unsynced.pop(synced, None)
                if count == OPERATIONS:
                    self.compare(exactly=True)
                    self.ready.set()
        finally:
            self.ready.set()

    def compare(self, exactly):
        assert shape(self.mount.root) == shape(self.reference.root), f"seed {self.seed}: the trees differ"
        for name in walk(self.reference.root):
            status = os.lstat(self.reference.path(name))
            if not stat.S_ISREG(status.st_mode):
                continue
            found, expected = bytearray(read(self.mount.path(name))), bytearray(read(self.reference.path(name)))
            ranges = [] if exactly else self.unsynced.get(status.st_ino, [])
            if ranges:
                length = max(len(found), len(expected))
                for data in found, expected:
                    data.extend(bytes(length - len(data)))
                    for start, end in ranges:
                        data[start:end] = bytes(len(data[start:end]))
            assert found == expected, f"seed {self.seed}: {name} differs"

    def check_after_kill(self):
        if shape(self.mount.root) != shape(self.reference.root):
            self.result(self.last, self.reference)
        self.compare(exactly=False)
        self.reference.end()
        shutil.rmtree(self.mount.root)
        shutil.rmtree(self.reference.root)


def main(name, mount, seeds):
    command = ["rum", "mount", name, mount]
    subprocess.run(command, check=True)
    with tempfile.TemporaryDirectory(dir="/dev/shm") as reference, ThreadPoolExecutor(TOGETHER) as threads:
        for first in range(1, seeds + 1, TOGETHER):
            root = os.open(mount, os.O_RDONLY)
            server, killing = fcntl.ioctl(root, SERVER_IOCTL), threading.Event()
            os.close(root)
            runs = [Run(seed, mount, reference) for seed in range(first, first + TOGETHER)]
            working = [threads.submit(run.work, killing) for run in runs]
            print(f"seeds from {first}", flush=True)
            for run in runs:
                run.ready.wait()
            killing.set()
            os.kill(server, signal.SIGKILL)
            for run, work in zip(runs, working):
                work.result()
                run.mount.end()
            subprocess.run(command, check=True)
            for run in runs:
                run.check_after_kill()
    print(f"{seeds} seeds were right")


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], int(sys.argv[3]))
