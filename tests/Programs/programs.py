"""Twenty kinds of program, and two more uses of shared memory.

Each needs a few hundred MiB, and prints the same in every run.
"""
from dataclasses import dataclass


@dataclass(frozen=True)
class Program:
    """Its commands run in a directory with a copy of sources/. $ROOT is the repository."""

    name: str
    command: str
    prepare: str = ":"
    needs_conda: bool = False
    refuses_root: bool = False
    # Of rum run.
    options: tuple[str, ...] = ()


PYTHON = "/usr/bin/python3"
WORKLOAD = 'sh "$ROOT/bench/workloads/prepare.sh"'

PROGRAMS = [
    Program("minimap2", "minimap2 -t 2 genome.fa reads.fa", f"{PYTHON} inputs.py genome"),
    Program("samtools", "samtools sort --no-PG -m 1G -O sam reads.sam", f"{PYTHON} inputs.py alignments"),
    Program("polars", "conda/bin/python frames.py", 'ln -s "$ROOT/artifacts/polars" conda', needs_conda=True),
    Program("numpy", f"{PYTHON} arrays.py"),
    Program("r", "Rscript tables.R"),
    Program("pytorch", f"{PYTHON} training.py"),
    Program("make", "make -s -B -j6 -f units.mk"),
    Program("qemu", "sh guest.sh run", "sh guest.sh prepare"),
    Program("fio", "sh -c 'fio --output=fio.log verify.fio && cksum fio.data && rm fio.data'"),
    Program("postgres", "sh postgres.sh 0", "sh postgres.sh prepare", refuses_root=True),
    Program("rust", "./words", "rustc -O words.rs"),
    Program(
        "cgo",
        "./records 250 1 1000",
        'cp "$ROOT/bench/workloads/records.go" . && GOCACHE=$PWD/cache go build -o records records.go cgo.go',
    ),
    Program("dotnet", "dotnet Records.dll 300 1 1000", f"{WORKLOAD} dotnet"),
    Program("java", "java Records 300 1 1000", f"{WORKLOAD} java"),
    Program("node", "node records.js 300 1 1000", f"{WORKLOAD} node"),
    # The packaged programs are linked dynamically, unlike those that its makers publish.
    Program(
        "esbuild",
        "./esbuild --minify --log-level=error bundle.js",
        f"{PYTHON} inputs.py script && CGO_ENABLED=0 GO111MODULE=off GOPATH=/usr/share/gocode "
        "GOCACHE=$ROOT/artifacts/go-cache go build github.com/evanw/esbuild/cmd/esbuild && ! ldd esbuild",
    ),
    Program(
        "static",
        "sh -c './words && ./blocks 250'",
        "rustc -O -C target-feature=+crt-static words.rs && musl-gcc -O2 -o blocks blocks.c",
    ),
    Program("pool", f"{PYTHON} pool.py"),
    Program("xargs", "sh -c 'yes 12 | head -n 16 | xargs -P16 -I MIB ./blocks MIB 2'", "gcc -O2 -o blocks blocks.c"),
    Program("postgres-parallel", "sh postgres.sh 2", "sh postgres.sh prepare", refuses_root=True, options=("--shm",)),
    Program("postgres-buffers", "sh postgres.sh buffers", "sh postgres.sh prepare", refuses_root=True),
    Program("shared-memory", f"{PYTHON} shared.py named 300", options=("--shm",)),
]
