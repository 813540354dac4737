"""Forked workers that read a published array, each time from one version. usage: readers.py PATH WORKERS LAST

Every element of an array is its index plus the number of its version. The workers end after the version LAST.
"""
import multiprocessing
import sys

import numpy

STEP = 1 << 16


def follow(path, last):
    seen = set()
    while last not in seen:
        array = numpy.load(path, mmap_mode="r")
        version = int(array[0])
        print(f"reading {version}", flush=True)
        for at in range(0, len(array), STEP):
            assert (array[at:at + STEP] == numpy.arange(at, at + STEP) + version).all(), f"{version} is mixed at {at}"
        seen.add(version)
    return seen


if __name__ == "__main__":
    workers = int(sys.argv[2])
    with multiprocessing.get_context("fork").Pool(workers) as pool:
        # A pool waits forever for a worker that was killed.
        results = pool.starmap_async(follow, [(sys.argv[1], int(sys.argv[3]))] * workers, 1).get(timeout=170)
    print("right:", *sorted(set.union(*results)))
