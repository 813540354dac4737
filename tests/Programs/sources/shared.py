"""Four workers fill and check one block of shared memory. usage: shared.py anonymous|named MIB"""
import mmap
import multiprocessing
import random
import sys
import zlib
from multiprocessing import shared_memory

WORKERS, MIB = 4, 1 << 20
size = int(sys.argv[2]) * MIB
named = shared_memory.SharedMemory(create=True, size=size) if sys.argv[1] == "named" else None
block = named.buf if named else mmap.mmap(-1, size)


def fill(index: int) -> int:
    data = random.Random(index).randbytes(MIB)
    block[index * MIB:(index + 1) * MIB] = data
    return zlib.crc32(data)


def check(index: int) -> int:
    return zlib.crc32(block[index * MIB:(index + 1) * MIB])


try:
    with multiprocessing.get_context("fork").Pool(WORKERS) as pool:
        # A pool waits forever for a worker that was killed.
        written = pool.map_async(fill, range(size // MIB)).get(timeout=120)
        assert pool.map_async(check, range(size // MIB), chunksize=3).get(timeout=120) == written
    print(sum(written))
finally:
    if named:
        named.unlink()
