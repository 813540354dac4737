"""Requests, most of them invalid, by name: request line, body, headers, and how often it is sent.

{b} has the object "k" of 10 bytes and uploads of it: {upload} with two small parts, {single} with one. {l} has object
lock and the objects "GOVERNANCE", "COMPLIANCE" and "held", whose versions have these names in braces, and "gone", which
has a delete {marker}.
"""
from raw import fields, xml

PAST, FUTURE = "Wed, 01 Jan 2020 00:00:00 GMT", "Thu, 01 Jan 2099 00:00:00 GMT"
BYPASS, ANONYMOUS = {"x-amz-bypass-governance-retention": "true"}, {"anonymous": "yes"}
SOURCE, PART = {"x-amz-copy-source": "{b}/k"}, "PUT /{b}/k?uploadId={upload}&partNumber="
COMPLETE, DAYS = "POST /{b}/k?uploadId={upload}", xml("Expiration/Days", 1)


def parts(*numbers, etag="{etag}"):
    return xml("CompleteMultipartUpload", "".join(xml("Part", fields(PartNumber=n, ETag=etag)) for n in numbers))


def tags(*pairs):
    return xml("Tagging/TagSet", "".join(xml("Tag", fields(Key=key, Value=value)) for key, value in pairs))


def rules(*contents, status="Enabled"):
    every = (xml("Rule", fields(ID="id", Prefix="a", Status=status) + content) for content in contents)
    return "PUT /{b}?lifecycle", xml("LifecycleConfiguration", "".join(every))


def default(bucket="{l}", state="Enabled", **values):
    rule = xml("Rule/DefaultRetention", fields(**values))
    return f"PUT /{bucket}?object-lock", xml("ObjectLockConfiguration", xml("ObjectLockEnabled", state) + rule)


def retention(key, mode, year):
    return f"PUT /{key}?retention", xml("Retention", fields(Mode=mode, RetainUntilDate=f"{year}-01-01T00:00:00Z"))


def locked(mode, date):
    return {"x-amz-object-lock-mode": mode, "x-amz-object-lock-retain-until-date": date}


def policy(effect="Deny", action="s3:GetObject", resource="{b}/*"):
    statement = f'"Effect":"{effect}","Principal":"*","Action":"{action}","Resource":"arn:aws:s3:::{resource}"'
    return "PUT /{b}?policy", '{"Version":"2012-10-17","Statement":[{%s}]}' % statement


CASES = {
    "create a bucket again": ("PUT /{b}",),
    "delete a bucket with objects": ("DELETE /{b}",),
    "create a bucket with malformed XML": ("PUT /malformed", "<a"),
    "create a bucket with an unknown ACL": ("PUT /unknown-acl", "", {"x-amz-acl": "other"}),
    "an unknown method": ("PATCH /{b}/k",),
    "a write without a bucket": ("PUT /",),
    "POST of an object": ("POST /{b}/k",),
    "a preflight without an origin": ("OPTIONS /{b}/k", "", ANONYMOUS),
    "a preflight without rules": (
        "OPTIONS /{b}/k", "", {**ANONYMOUS, "origin": "http://a", "access-control-request-method": "GET"}),
    "an old signature": ("GET /{b}/k", "", {"x-amz-date": "20200101T000000Z"}),
    "a long key": ("PUT /{b}/" + "k" * 1025,),
    "the longest key": ("PUT /{b}/" + "k" * 1024,),
    "an invalid MD5": ("PUT /{b}/k", "x", {"content-md5": "!"}),
    "a wrong MD5": ("PUT /{b}/k", "x", {"content-md5": "1B2M2Y8AsgTpgAmY7PhCfg=="}),
    "a wrong SHA-256": ("PUT /{b}/k", "x", {"x-amz-content-sha256": "0" * 64}),
    "an invalid SHA-256": ("PUT /{b}/k", "x", {"x-amz-content-sha256": "other"}),
    "an unknown storage class": ("PUT /{b}/k", "x", {"x-amz-storage-class": "OTHER"}),
    "an unknown ACL": ("PUT /{b}/k", "x", {"x-amz-acl": "other"}),
    "an ACL and a grant": ("PUT /{b}/k", "x", {"x-amz-acl": "private", "x-amz-grant-read": "id=owner"}),
    "a grant to an address": ("PUT /{b}/k?acl", "", {"x-amz-grant-read": "emailAddress=a@b.test"}),
    "no ACL": ("PUT /{b}/k?acl",),
    "large metadata": ("PUT /{b}/k", "x", {"x-amz-meta-a": "x" * 3000}),
    "write if none exists": ("PUT /{b}/k", "x", {"if-none-match": "*"}),
    "write if another exists": ("PUT /{b}/k", "x", {"if-match": '"other"'}),
    "write if a missing object matches": ("PUT /{b}/missing", "x", {"if-match": '"other"'}),
    "an anonymous response header": ("GET /{b}/k?response-content-type=a", "", ANONYMOUS),
    "a part and a range": ("GET /{b}/k?partNumber=1", "", {"range": "bytes=0-1"}),
    "copy to itself": ("PUT /{b}/k", "", SOURCE),
    "copy to itself with new metadata": ("PUT /{b}/k", "", {**SOURCE, "x-amz-metadata-directive": "REPLACE"}),
    "copy with an unknown directive": ("PUT /{b}/c", "", {**SOURCE, "x-amz-metadata-directive": "OTHER"}),
    "copy a delete marker": ("PUT /{l}/c", "", {"x-amz-copy-source": "{l}/gone?versionId={marker}"}),
    "complete": ("POST /{b}/k?uploadId={single}", parts(1)),
    "complete twice": ("POST /{b}/k?uploadId={single}", parts(1), {}, 2),
    "complete some of the parts": (COMPLETE, parts(1)),
    "complete without parts": (COMPLETE, parts()),
    "complete small parts": (COMPLETE, parts(1, 2)),
    "complete out of order": (COMPLETE, parts(2, 1)),
    "complete a missing part": (COMPLETE, parts(3)),
    "complete a wrong ETag": (COMPLETE, parts(1, etag="0" * 32)),
    "complete a missing upload": ("POST /{b}/k?uploadId=none", parts(1)),
    "abort twice": ("DELETE /{b}/k?uploadId={upload}", "", {}, 2),
    "delete no objects": ("POST /{b}?delete", xml("Delete")),
    "delete 1001 objects": ("POST /{b}?delete", xml("Delete", xml("Object/Key", "a") * 1001)),
    "delete a missing object in a batch": ("POST /{b}?delete", xml("Delete/Object/Key", "a")),
    "11 tags": ("PUT /{b}/k?tagging", tags(*((n, n) for n in range(11)))),
    "a repeated tag": ("PUT /{b}/k?tagging", tags(("a", 1), ("a", 2))),
    "a long tag key": ("PUT /{b}/k?tagging", tags(("a" * 129, 1))),
    "a long tag value": ("PUT /{b}/k?tagging", tags(("a", "b" * 257))),
    "an empty tag key": ("PUT /{b}/k?tagging", tags(("", 1))),
    "no tag set": ("PUT /{b}/k?tagging", xml("Tagging")),
    "tag a missing object": ("PUT /{b}/missing?tagging", tags(("a", 1))),
    "tag a bucket": ("PUT /{b}?tagging", tags(("a", 1))),
    "unknown versioning": ("PUT /{b}?versioning", xml("VersioningConfiguration/Status", "On")),
    "suspend versioning under lock": ("PUT /{l}?versioning", xml("VersioningConfiguration/Status", "Suspended")),
    "no CORS rule": ("PUT /{b}?cors", xml("CORSConfiguration")),
    "an unknown CORS method": (
        "PUT /{b}?cors", xml("CORSConfiguration/CORSRule", fields(AllowedOrigin="*", AllowedMethod="PATCH"))),
    "a lifecycle": rules(DAYS),
    "a lifecycle with an unknown status": rules(DAYS, status="enable"),
    "a lifecycle with a repeated ID": rules(DAYS, DAYS),
    "a lifecycle without an action": rules(""),
    "a lifecycle of 0 days": rules(xml("Expiration/Days", 0)),
    "a lifecycle with days and a date": rules(xml("Expiration", fields(Days=1, Date="2099-01-01T00:00:00Z"))),
    "a lifecycle at noon": rules(xml("Expiration/Date", "2099-01-01T12:00:00Z")),
    "a policy": policy(),
    "a policy that is not JSON": ("PUT /{b}?policy", "{"),
    "a policy with an unknown effect": policy(effect="Refuse"),
    "a policy with an unknown action": policy(action="s3:GetObjects"),
    "a policy for another bucket": policy(resource="other/*"),
    "a default retention": default(Mode="GOVERNANCE", Days=1),
    "a default retention without versioning": default("{b}", Mode="GOVERNANCE", Days=1),
    "a default retention of days and years": default(Mode="GOVERNANCE", Days=1, Years=1),
    "a default retention of 0 days": default(Mode="GOVERNANCE", Days=0),
    "a default retention with an unknown mode": default(Mode="governance", Days=1),
    "disable object lock": default(state="Disabled", Mode="GOVERNANCE", Days=1),
    "a retention without object lock": retention("{b}/k", "GOVERNANCE", 2099),
    "a retention with an unknown mode": retention("{l}/held", "OTHER", 2099),
    "a retention in the past": retention("{l}/held", "GOVERNANCE", 2020),
    "an unknown legal hold": ("PUT /{l}/held?legal-hold", xml("LegalHold/Status", "on")),
    "a legal hold without object lock": ("PUT /{b}/k?legal-hold", xml("LegalHold/Status", "ON")),
    "upload a lock without object lock": ("PUT /{b}/k", "x", locked("GOVERNANCE", "2099-01-01T00:00:00Z")),
    "upload a lock in the past": ("PUT /{l}/k", "x", locked("GOVERNANCE", "2020-01-01T00:00:00Z")),
    "upload a lock with an invalid date": ("PUT /{l}/k", "x", locked("GOVERNANCE", "tomorrow")),
    "upload a lock with an unknown mode": ("PUT /{l}/k", "x", locked("OTHER", "2099-01-01T00:00:00Z")),
    "upload a lock without a date": ("PUT /{l}/k", "x", {"x-amz-object-lock-mode": "GOVERNANCE"}),
    "upload an unknown legal hold": ("PUT /{l}/k", "x", {"x-amz-object-lock-legal-hold": "YES"}),
}


def add(lines, body="", headers=None, label=""):
    for line in lines:
        CASES[f"{line} {label}".strip()] = (line, body, headers)


SETTINGS = "acl cors lifecycle location object-lock policy tagging versioning".split()
READS = [f"GET /{{b}}?{name}" for name in [*SETTINGS, "list-type=2", "uploads", "versions"]]
OBJECTS = [f"{method} /{{b}}/k" for method in "GET HEAD PUT DELETE".split()] + ["POST /{b}/k?uploads"]
add(READS + OBJECTS + [f"DELETE /{{b}}?{name}" for name in "cors lifecycle policy tagging".split()])
add(READS + OBJECTS + ["GET /{b}/missing", "GET /missing", "GET /", "PUT /anonymous"], "", ANONYMOUS, "anonymous")
add(line.replace("{b}", "missing") for line in READS + OBJECTS + ["HEAD /{b}", "DELETE /{b}"])
add(f"GET /{{b}}?{name}" for name in "logging notification publicAccessBlock replication requestPayment".split())
add(f"PUT /{name}" for name in ["ab", "Upper", "a_b", "a..b", "-ab", "192.168.0.1", "a" * 64])
add(f"{method} /{{b}}/missing" for method in "GET HEAD DELETE".split())
add(f"GET /{key}?{name}" for key in ("{b}/k", "{l}/missing", "{l}/held", "{l}/gone", "{l}/COMPLIANCE")
    for name in "acl tagging retention legal-hold".split())
add(f"{method} /{{l}}/gone{version}" for method in ("GET", "HEAD", "DELETE") for version in ("", "?versionId={marker}"))
add(["GET /{b}/k?versionId=null", "GET /{l}/held?versionId=null", "GET /{l}/held?versionId=!"])
add(f"GET /{{b}}?{query}" for query in ["max-keys=a", "max-keys=-1", "max-keys=0", "max-keys=9999", "encoding-type=a",
                                        "versions&version-id-marker=null", "list-type=2&continuation-token=!"])
add(["GET /{b}/k?uploadId=none", "DELETE /{b}/k?uploadId=none", "PUT /{b}/k?uploadId=none&partNumber=1"])
add(["GET /{b}/k?uploadId={upload}", "GET /{b}/other?uploadId={upload}", "GET /{b}/k?uploadId={upload}&max-parts=a"])
add((PART + number for number in "0 1 10000 10001 a".split()), "part")
add([f"PUT /{{b}}?{name}" for name in "acl cors lifecycle tagging versioning".split()]
    + ["POST /{b}?delete", COMPLETE, "PUT /{l}?object-lock", "PUT /{l}/held?retention"], "<a", label="malformed")
for value in "0-1 5- -3 -0 10- 5-99 4-2 a 0-1,3-4".split():
    add(["GET /{b}/k"], "", {"range": f"bytes={value}"}, f"range {value}")
for value in "bytes=0-9 2-4 bytes=4-2 bytes=5-99 bytes=5- bytes=0-1,3-4".split():
    add([PART + "3"], "", {**SOURCE, "x-amz-copy-source-range": value}, f"copy range {value}")
for value in "{b}/missing", "missing/k", "{b}", "/":
    add(["PUT /{b}/c"], "", {"x-amz-copy-source": value}, f"copy {value}")
for condition, values in (("match", ('"other"', "*")), ("none-match", ('"other"', "*")),
                          ("modified-since", (PAST, FUTURE)), ("unmodified-since", (PAST, FUTURE))):
    for value in values:
        add(["GET /{b}/k"], "", {f"if-{condition}": value}, f"if-{condition} {value}")
        add(["PUT /{b}/c"], "", {**SOURCE, f"x-amz-copy-source-if-{condition}": value}, f"copy if-{condition} {value}")
for headers, label in ({}, ""), (BYPASS, "bypass"):
    for key in "GOVERNANCE", "COMPLIANCE", "held":
        add([f"DELETE /{{l}}/{key}?versionId={{{key}}}"], "", headers, label)
    for old in "GOVERNANCE", "COMPLIANCE":
        for new in "GOVERNANCE", "COMPLIANCE":
            for year in 2097, 2099:
                CASES[f"{old} to {new} until {year} {label}".strip()] = (*retention(f"{{l}}/{old}", new, year), headers)
add(["DELETE /{l}/COMPLIANCE", "PUT /{l}/COMPLIANCE", "DELETE /{l}"])
