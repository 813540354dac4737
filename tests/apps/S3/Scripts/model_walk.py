"""Walks S3's service model: each operation, parameter, header, XML element and enumerated value has an effect, or is
refused with nothing changed.

usage: model_walk.py service-2.json    with S3_URL, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY of a rum-s3
"""
import collections
import json
import os
import re
import sys
import uuid
import xml.etree.ElementTree as tree

import model_samples as samples
from raw import Server, fields, xml

SETTINGS = "acl cors lifecycle location object-lock ownershipControls policy tagging versioning".split()
VOLATILE = re.compile(r"walk[0-9a-f]{32}|\b[0-9a-f]{16}\b|[0-9a-f]{48}|202\d-[\d-]+T[\d:.]+Z|20[3-8]\d-[\d-]+T[\d:.]+Z")
server = Server(os.environ["S3_URL"], os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"])
with open(sys.argv[1], encoding="utf-8") as file:
    model = json.load(file)
shapes = model["shapes"]
Outcome = collections.namedtuple("Outcome", "code seen changed")


def show(response):
    headers = {n: v for n, v in response.headers.items() if n not in ("date", "last-modified", "x-amz-request-id")}
    return VOLATILE.sub("", f"{response.status} {sorted(headers.items())} {response.body}")


class Bucket:
    """A bucket with object lock, every setting, versions and uploads. It is used until a request changes it."""

    def __init__(self):
        self.name = f"walk{uuid.uuid4().hex}"
        self.words = {"{bucket}": self.name}
        self.do("PUT", "", "", {"x-amz-bucket-object-lock-enabled": "true", "x-amz-object-ownership": "ObjectWriter"})
        self.do("PUT", "?cors", samples.cors("http://old"))
        self.do("PUT", "?lifecycle", samples.lifecycle(xml("Expiration/Days", 9)))
        self.do("PUT", "?policy", samples.POLICY % "GetObject")
        self.do("PUT", "?tagging", xml("Tagging/TagSet/Tag", fields(Key="old", Value="tag")))
        self.do("PUT", "/a/1", "first", {"x-amz-meta-source": "yes", "x-amz-tagging": "source=yes"})
        self.do("PUT", "/a/2", "second")
        old = {**samples.LOCK, "x-amz-tagging": "old=1", "x-amz-acl": "public-read"}
        old |= {"x-amz-object-lock-retain-until-date": "2097-01-01T00:00:00Z", "x-amz-object-lock-legal-hold": "OFF"}
        self.words["{old}"] = self.do("PUT", "/k", "old", old).headers["x-amz-version-id"]
        new = {**samples.LOCK, "x-amz-tagging": "new=1", "x-amz-checksum-algorithm": "CRC32"}
        self.finish(self.do("POST", "/k?uploads", "", new).text("UploadId"))
        self.do("PUT", "/k?legal-hold", xml("LegalHold/Status", "ON"))
        self.do("POST", "/a/u?uploads")
        self.words["{upload}"] = self.do("POST", "/k?uploads").text("UploadId")
        for number in 1, 2:
            self.words["{etag}"] = self.do("PUT", f"/k?partNumber={number}&uploadId={{upload}}", "part").headers["etag"]

    def fill(self, text):
        return re.sub(r"\{\w+\}", lambda word: self.words[word[0]], text)

    def do(self, method, target, body="", headers=None):
        return server.do(method, f"/{self.name}{self.fill(target)}", self.fill(body), headers)

    def finish(self, upload):
        part = fields(PartNumber=1, ETag=self.do("PUT", f"/k?partNumber=1&uploadId={upload}", "whole").headers["etag"])
        self.do("POST", f"/k?uploadId={upload}", xml("CompleteMultipartUpload/Part", part))

    def state(self, of_objects=False):
        targets = ["?versions", "?uploads", "/k?uploadId={upload}"]
        targets += [f"/k?{what}&{which}" for what in ("", "acl", "tagging") for which in ("", "versionId={old}")]
        if not of_objects:
            targets += [f"?{name}" for name in SETTINGS]
            if server.send("HEAD", f"/{self.name}-new").status != 404:
                targets += [f"-new?{name}" for name in SETTINGS]
        mode = {"x-amz-checksum-mode": "ENABLED"}
        return [show(server.send("GET", f"/{self.name}{self.fill(one)}", "", mode)) for one in targets]


for grantee in "reader", "other", "sample":
    server.do("POST", "/_/users", f"{grantee} {os.environ['AWS_SECRET_ACCESS_KEY']} none=read")
bucket = Bucket()
initial, failed = bucket.state(), []


def send(name, parts, body):
    """Sends an operation with these headers and ?parameters."""
    http = model["operations"][name]["http"]
    place = "{bucket}-new" if name == "CreateBucket" else "{bucket}"
    path, _, query = http["requestUri"].replace("{Bucket}", place).replace("{Key+}", "k").partition("?")
    query = "&".join([query, *(f"{n[1:]}={v}" for n, v in parts.items() if n[0] == "?")])
    headers = {n: bucket.fill(v) for n, v in parts.items() if n[0] != "?"}
    return server.send(http["method"], bucket.fill(f"{path}?{query}"), bucket.fill(body), headers)


def run(name, parts, body):
    """The outcome of a request. That the failed ones change nothing is checked once for each operation."""
    global bucket
    http, response = model["operations"][name]["http"], send(name, parts, body)
    if response.status >= 300:
        failed.append((name, parts, body))
        of_head = {403: "AccessDenied", 412: "PreconditionFailed", 501: "NotImplemented"}
        return Outcome(response.code or of_head.get(response.status, str(response.status)), show(response), False)
    if name == "CreateMultipartUpload":
        bucket.finish(response.text("UploadId"))
    state = [] if http["method"] in ("GET", "HEAD") else bucket.state(of_objects="{Key+}" in http["requestUri"])
    changed = state != initial[:len(state)]
    if changed:
        bucket = Bucket()
    return Outcome("", (show(response), state), changed)


def failures_change_nothing():
    global bucket
    while failed:
        send(*failed.pop())
    if bucket.state() == initial:
        return True
    bucket = Bucket()
    return False


def leaves(member, name):
    """The paths of the elements that hold text, or that can hold nothing."""
    shape = shapes[member["shape"]]
    if shape["type"] == "list":
        flat = shape.get("flattened") or member.get("flattened")
        yield from leaves(shape["member"], name if flat else f"{name}/{shape['member']['locationName']}")
    elif shape.get("members"):
        for child, one in shape["members"].items():
            if not one.get("xmlAttribute"):
                yield from leaves(one, f"{name}/{one.get('locationName', child)}")
    else:
        yield name, shape


def members(operation):
    """Each part of a request: where it is, its name, its shape, and whether it is required."""
    request = shapes[operation["input"]["shape"]]
    for name, member in request["members"].items():
        where, shape = member.get("location", "body"), shapes[member["shape"]]
        if where == "body" and (shape["type"] == "structure" and "payload" in request):
            yield from (("body", path, leaf, False) for path, leaf in leaves(member, member.get("locationName", name)))
        elif where not in ("body", "uri"):
            yield where, member["locationName"], shape, name in request.get("required", [])


def part(where, name):
    return {"querystring": f"?{name}", "headers": f"{name}sample"}.get(where, name)


def with_element(body, path, value):
    root, *names = path.split("/")
    document = element = tree.fromstring(body or xml(root))
    for name in names:
        element = tree.SubElement(element, name) if element.find(name) is None else element.find(name)
    element.text = value
    return tree.tostring(document, encoding="unicode")


def look_up(table, operation, name):
    steps = name.split("/")
    keys = [f"{operation}.{steps[0]}", *("/".join(steps[i:]) for i in range(len(steps)))]
    return next((table[key] for key in keys if key in table), None)


def judge(operation, required, where, name, shape):
    """Yields a verdict for each value of one part of a request."""
    if look_up(samples.NO_EFFECT, operation, name):
        yield name, "no effect in S3"
        return
    sample = look_up(samples.SAMPLES, operation, name) or samples.Sample(None)
    parts, body = dict(required), samples.BODIES.get(operation, "")
    if isinstance(sample.also, dict):
        parts |= sample.also
    elif sample.also:
        body = sample.also
    if name.startswith(("x-amz-acl", "x-amz-grant-")) and operation.endswith("Acl"):
        body = ""
    plain, accepted = run(operation, parts, body) if sample.also else baselines[operation], []
    generic = {"integer": "1", "long": "1", "boolean": "true", "structure": ""}.get(shape["type"], "sample")
    for value in [sample.value] if sample.value else shape.get("enum", [generic]):
        if f"{name}={value}" in samples.NO_EFFECT:
            yield f"{name}={value}", "no effect in S3"
            continue
        if where == "body":
            outcome = run(operation, parts, with_element(body, name, value))
        else:
            outcome = run(operation, {**parts, part(where, name): value}, body)
        if outcome.code == "NotImplemented":
            verdict = "refused"
        elif outcome.code:
            verdict = "honoured" if outcome.code in (sample.error or "").split() else f"FAULT: {outcome.code}"
        else:
            # One value of an enumeration may be the default, unless it is the only value.
            is_default = len(shape.get("enum", [])) > 1 or look_up(samples.DEFAULTS, operation, name) == value
            is_new = outcome.seen not in accepted and (outcome.seen != plain.seen or is_default)
            verdict = "honoured" if is_new else "FAULT: accepted without an effect"
            accepted.append(outcome.seen)
        yield f"{name}={value}", verdict


def walk(name, operation):
    required = {part(w, n): samples.REQUIRED.get(n, "sample") for w, n, _, needed in members(operation) if needed}
    if name == "ListDirectoryBuckets":
        # In S3 another host selects it.
        required["?max-directory-buckets"] = "1"
    body = samples.BODIES.get(name, "")
    plain = baselines[name] = run(name, required, body)
    if plain.code == "NotImplemented":
        yield "", "operation refused"
        return
    writes = operation["http"]["method"] not in ("GET", "HEAD") and name not in samples.CHANGE_NOTHING
    if (plain.code, plain.changed) != (samples.ERRORS.get(name, ""), writes and not plain.code):
        yield "", f"FAULT: the valid request got '{plain.code}'; changed: {plain.changed}"
    elif run(name, required, body) != plain:
        yield "", "FAULT: the same request had two outcomes, so a difference would prove nothing"
    else:
        yield "", "operation implemented"
        for where, member, shape, _ in members(operation):
            yield from judge(name, required, where, member, shape)


baselines, counts = {}, collections.Counter()
for name, operation in model["operations"].items():
    for what, verdict in walk(name, operation):
        counts[verdict.split(":")[0]] += 1
        if verdict.startswith("FAULT"):
            print(name, what, verdict)
    if not failures_change_nothing():
        counts["FAULT"] += 1
        print(name, "FAULT: a request that failed changed something")
print(dict(counts))
sys.exit(counts["FAULT"] > 0 or counts["honoured"] == 0)
