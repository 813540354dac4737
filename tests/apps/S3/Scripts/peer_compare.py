"""Sends the same requests to rum-s3 and to radosgw, and compares their statuses and error codes.

usage: peer_compare.py RUM_URL PEER_URL    with RUM_S3_ACCESS_KEY and RUM_S3_SECRET_KEY, which both servers accept
"""
import itertools
import os
import re
import sys

from peer_cases import CASES
from peer_differences import DIFFERENCES
from raw import Server, xml


class Subject:
    """A server with a plain bucket {b} and a bucket {l} with object lock, which are replaced after each change."""

    def __init__(self, url):
        self.server = Server(url, os.environ["RUM_S3_ACCESS_KEY"], os.environ["RUM_S3_SECRET_KEY"])
        self.numbers, self.words = itertools.count(), {}

    def prepare(self, name):
        do, bucket = self.server.do, f"bucket-{next(self.numbers)}"
        if name == "b":
            do("PUT", f"/{bucket}")
            do("PUT", f"/{bucket}/k", "0123456789")
            upload = do("POST", f"/{bucket}/k?uploads").text("UploadId")
            tags = [do("PUT", f"/{bucket}/k?partNumber={n}&uploadId={upload}", "part").headers["etag"] for n in (1, 2)]
            single = do("POST", f"/{bucket}/k?uploads").text("UploadId")
            do("PUT", f"/{bucket}/k?partNumber=1&uploadId={single}", "part")
            self.words |= {"b": bucket, "upload": upload, "single": single, "etag": tags[0]}
        else:
            do("PUT", f"/{bucket}", "", {"x-amz-bucket-object-lock-enabled": "true"})
            self.words["l"] = bucket
            for mode in "GOVERNANCE", "COMPLIANCE":
                lock = {"x-amz-object-lock-mode": mode, "x-amz-object-lock-retain-until-date": "2098-01-01T00:00:00Z"}
                self.words[mode] = do("PUT", f"/{bucket}/{mode}", "locked", lock).headers["x-amz-version-id"]
            self.words["held"] = do("PUT", f"/{bucket}/held", "held").headers["x-amz-version-id"]
            do("PUT", f"/{bucket}/held?legal-hold", xml("LegalHold/Status", "ON"))
            self.words["marker"] = do("DELETE", f"/{bucket}/gone").headers["x-amz-version-id"]

    def fill(self, text):
        return re.sub(r"\{(\w+)\}", lambda word: self.words[word[1]], text)

    def ask(self, line, body="", headers=None, repeat=1):
        used = [name for name in "bl" if f"{{{name}}}" in line]
        for name in used:
            if name not in self.words:
                self.prepare(name)
        method, target = self.fill(line).split(" ", 1)
        headers = {name: self.fill(value) for name, value in (headers or {}).items()}
        is_signed = headers.pop("anonymous", None) is None
        for _ in range(repeat):
            response = self.server.send(method, target, self.fill(body), headers, is_signed)
            # A server need not read the body of a request that it refuses.
            self.server.connection.close()
        if method not in ("GET", "HEAD") and response.status < 300:
            for name in used:
                del self.words[name]
        return f"{response.status} {response.code}".strip()


rum, peer = Subject(sys.argv[1]), Subject(sys.argv[2])
faults = 0
for name, request in CASES.items():
    ours, theirs = rum.ask(*request), peer.ask(*request)
    expected, reason = DIFFERENCES.get(name, (theirs, ""))
    faults += ours != expected
    if ours != expected:
        print(f"FAULT    {name}: rum-s3 {ours}, expected {expected}; radosgw {theirs}")
    elif reason:
        print(f"{'differs' if ours != theirs else 'agrees ':8} {name}: rum-s3 {ours}, radosgw {theirs}. {reason}")
unknown = DIFFERENCES.keys() - CASES.keys()
assert not unknown, f"peer_differences.py names cases that do not exist: {unknown}"
print(f"{len(CASES)} cases, {len(DIFFERENCES)} known differences, {faults} faults")
sys.exit(faults > 0)
