# A dictionary of $1 entries, which processes share by fork.
/usr/bin/python3 - "$1" <<'PYTHON'
import multiprocessing, subprocess, sys
words = {str(i * 7919 % 100003): [i] for i in range(int(sys.argv[1]))}
def weigh(part): return sum(len(word) * of[0] for word, of in words.items() if of[0] % 4 == part)
with multiprocessing.get_context("fork").Pool(2) as pool: print(pool.map(weigh, range(4)))
print(subprocess.run(["echo", "words"], capture_output=True, text=True).stdout, sum(weigh(part) for part in range(4)))
PYTHON
