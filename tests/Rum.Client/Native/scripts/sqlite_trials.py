"""Trials of the SQLite extension with Debian's Python. usage: sqlite_trials.py EXTENSION TRIAL [ARGUMENT...]

Each transaction moves an amount between two rows on different pages, and counts itself. So the sum never changes.
"""
import random
import signal
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

ROWS = 40
extension = sys.argv[1]
loader = sqlite3.connect(":memory:")
loader.enable_load_extension(True)
loader.load_extension(extension)


def connect(uri, timeout=60):
    return sqlite3.connect(uri, uri=True, isolation_level=None, timeout=timeout)


def prepare(uri, journal, synchronous):
    db = connect(uri)
    db.executescript(f"""
        pragma journal_mode={journal}; pragma synchronous={synchronous};
        pragma cache_size=2; pragma wal_autocheckpoint=20;
        begin immediate;
        create table if not exists account(id integer primary key, amount, padding);
        create table if not exists commits as select 0 as count;
        with recursive n(i) as (select 0 union all select i + 1 from n where i + 1 < {ROWS})
            insert or ignore into account select i, 0, zeroblob(3000) from n;
        commit""")
    return db


def transfer(db, draws):
    db.execute("begin immediate")
    for _ in range(3):
        amount = draws.randrange(100)
        for change in (amount, -amount):
            db.execute("update account set amount = amount + ?, padding = zeroblob(?) where id = ?",
                       (change, draws.randrange(9000), draws.randrange(ROWS)))
    (count,), = db.execute("update commits set count = count + 1 returning count").fetchall()
    keeps = draws.randrange(5) > 0
    db.execute("commit" if keeps else "rollback")
    return count if keeps else None


def checked_count(db):
    total, count = db.execute("select sum(amount), (select count from commits) from account").fetchone()
    assert total == 0, f"a part of a transaction is visible: the sum is {total}"
    return count


def start(*arguments):
    return subprocess.Popen([sys.executable, __file__, extension, *arguments], stdout=subprocess.PIPE, text=True)


def write(uri, journal, synchronous):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    db, draws = prepare(uri, journal, synchronous), random.Random(1)
    while True:
        if count := transfer(db, draws):
            print(count, flush=True)


def check(uri):
    db = connect(uri)
    print(db.execute("pragma integrity_check").fetchone()[0], checked_count(db))


def kill_once(uri, journal, synchronous, seed):
    draws = random.Random(seed)
    with start("write", uri, journal, synchronous) as writer:
        for _ in range(draws.randrange(1, 40)):
            last = writer.stdout.readline()
        # The moment within a transaction.
        end = time.perf_counter() + draws.random() * 0.003
        while time.perf_counter() < end:
            pass
        writer.kill()
        acknowledged = int([last, *writer.stdout][-1])
    found = start("check", uri).communicate()[0]
    assert found in (f"ok {acknowledged}\n", f"ok {acknowledged + 1}\n"), f"{uri}, {acknowledged} commits: {found}"


def kills(seed):
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(12) as pool:
        def trial(setting):
            name = "-".join(setting)
            for uri in (f"file:{folder}/{name}", f"file:{name}/app.db?vfs=rum"):
                kill_once(uri, *setting, f"{name}{seed}")

        settings = [(journal, synchronous) for journal in ("delete", "truncate", "persist", "wal")
                    for synchronous in ("off", "normal", "full")]
        print(len(list(pool.map(trial, settings))), "settings keep their commits")


def connections(journal):
    uri, ended = f"file:threads/{journal}?vfs=rum", threading.Event()
    first = prepare(uri, journal, "off")

    def writer(seed):
        db, draws = prepare(uri, journal, "off"), random.Random(seed)
        return sum(transfer(db, draws) is not None for _ in range(30))

    def reader():
        counts = [0]
        while not ended.is_set():
            db = connect(uri + "&mode=ro")
            counts += [checked_count(db) for _ in range(5)]
            db.close()
        assert counts == sorted(counts)

    with ThreadPoolExecutor(4) as pool:
        readers = [pool.submit(reader) for _ in range(2)]
        try:
            commits = sum(pool.map(writer, (1, 2)))
        finally:
            ended.set()
        for one in readers:
            one.result()
    assert checked_count(first) == commits
    print(first.execute("pragma integrity_check").fetchone()[0])


def other_process():
    uri = "file:busy/app.db?vfs=rum"
    with start("write", uri, "wal", "normal") as writer:
        acknowledged = int(writer.stdout.readline())
        patient = connect(f"{uri}&wait=0")
        for more, statement in (("", "delete"), ("&mode=ro", "select *"), ("&immutable=1", "select *")):
            try:
                print(connect(f"{uri}&wait=0{more}", timeout=0).execute(f"{statement} from account").fetchall())
            except sqlite3.OperationalError as error:
                print(error.sqlite_errorname)
        writer.terminate()
        writer.communicate()
    print(checked_count(patient) >= acknowledged)


globals()[sys.argv[2]](*sys.argv[3:])
