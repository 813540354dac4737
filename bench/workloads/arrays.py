"""Sorts and transposes large arrays, and runs a stencil over one."""

import numpy as np

SIDE = 4000


def main() -> None:
    grid = np.random.default_rng(1).integers(0, 1000, (SIDE, SIDE))
    for _ in range(4):
        grid[1:-1, 1:-1] = (grid[:-2, 1:-1] + grid[2:, 1:-1] + grid[1:-1, :-2] + grid[1:-1, 2:]) // 4
    columns = np.ascontiguousarray(grid.T)
    order = np.argsort(columns, axis=1, kind="stable")
    print(int(columns.sum()), int((order[::7] * columns[::7]).sum()))


main()
