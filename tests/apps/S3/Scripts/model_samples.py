"""A valid request for each implemented operation, and for each part of a request a value that shows its effect.

In all texts {bucket}, {old}, {upload} and {etag} stand for the bucket, its oldest version of "k", the upload of "k" and
the ETag of that upload's parts.
"""
import collections

from raw import fields, xml

# error: the code that proves that the value was read. also: headers or, for a document, the body that it needs.
Sample = collections.namedtuple("Sample", "value error also", defaults=(None, None))

EVERYONE = "http://acs.amazonaws.com/groups/global/AllUsers"
PAST, FUTURE = "Wed, 01 Jan 2020 00:00:00 GMT", "Thu, 01 Jan 2099 00:00:00 GMT"
LOCK = {"x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": "2098-01-01T00:00:00Z"}
TAG = xml("Tag", fields(Key="new", Value="tag"))
POLICY = '{"Statement":{"Effect":"Deny","Principal":"*","Action":"s3:%s","Resource":"arn:aws:s3:::{bucket}/*"}}'


def acl(grantee):
    return xml("AccessControlPolicy/AccessControlList/Grant", xml("Grantee", grantee) + xml("Permission", "READ"))


def lifecycle(action):
    return xml("LifecycleConfiguration/Rule", xml("Status", "Enabled") + action)


def lock(period):
    rule = xml("Rule/DefaultRetention", xml("Mode", "GOVERNANCE") + period)
    return xml("ObjectLockConfiguration", xml("ObjectLockEnabled", "Enabled") + rule)


def cors(origin):
    return xml("CORSConfiguration/CORSRule", fields(AllowedOrigin=origin, AllowedMethod="GET"))


BODIES = {
    "CompleteMultipartUpload": xml("CompleteMultipartUpload/Part", fields(PartNumber=1, ETag="{etag}")),
    "DeleteObjects": xml("Delete/Object/Key", "k"),
    "PutBucketAccelerateConfiguration": xml("AccelerateConfiguration"),
    "PutBucketAcl": acl(xml("ID", "reader")),
    "PutBucketCors": cors("http://new"),
    "PutBucketLifecycle": lifecycle(xml("Expiration/Days", 30)),
    "PutBucketLifecycleConfiguration": lifecycle(xml("Expiration/Days", 30)),
    "PutBucketLogging": xml("BucketLoggingStatus"),
    "PutBucketNotification": xml("NotificationConfiguration"),
    "PutBucketNotificationConfiguration": xml("NotificationConfiguration"),
    "PutBucketOwnershipControls": xml("OwnershipControls/Rule/ObjectOwnership", "BucketOwnerPreferred"),
    "PutBucketPolicy": POLICY % "PutObject",
    "PutBucketRequestPayment": xml("RequestPaymentConfiguration"),
    "PutBucketTagging": xml("Tagging/TagSet", TAG),
    "PutBucketVersioning": xml("VersioningConfiguration/Status", "Enabled"),
    "PutObject": "new content",
    "PutObjectAcl": acl(xml("ID", "reader")),
    "PutObjectLegalHold": xml("LegalHold/Status", "OFF"),
    "PutObjectLockConfiguration": lock(xml("Days", 1)),
    "PutObjectRetention": xml("Retention", fields(Mode="GOVERNANCE", RetainUntilDate="2098-06-01T00:00:00Z")),
    "PutObjectTagging": xml("Tagging/TagSet", TAG),
    "UploadPart": "new part",
}

# The values of required parameters and headers.
REQUIRED = {
    "partNumber": "3",
    "uploadId": "{upload}",
    "x-amz-copy-source": "{bucket}/a/1",
    "x-amz-object-attributes": "ETag,ObjectParts",
}

# Writes that find their feature already off or on, and errors that S3 gives in the same state.
CHANGE_NOTHING = """DeleteBucketEncryption DeleteBucketReplication DeleteBucketWebsite DeletePublicAccessBlock
    PutBucketAccelerateConfiguration PutBucketLogging PutBucketNotification PutBucketNotificationConfiguration
    PutBucketRequestPayment PutBucketVersioning""".split()
ERRORS = {
    "DeleteBucket": "BucketNotEmpty",
    "GetBucketEncryption": "ServerSideEncryptionConfigurationNotFoundError",
    "GetBucketReplication": "ReplicationConfigurationNotFoundError",
    "GetBucketWebsite": "NoSuchWebsiteConfiguration",
    "GetPublicAccessBlock": "NoSuchPublicAccessBlockConfiguration",
    "RestoreObject": "InvalidObjectState",
}

# By NAME or OPERATION.NAME, where an element's name is the end of its path.
SAMPLES = {
    "Content-MD5": Sample("1B2M2Y8AsgTpgAmY7PhCfg==", "BadDigest"),
    "If-Match": Sample("other", "PreconditionFailed"),
    "If-Modified-Since": Sample(FUTURE, "304"),
    "If-None-Match": Sample("*", "PreconditionFailed 304"),
    "If-Unmodified-Since": Sample(PAST, "PreconditionFailed"),
    "Range": Sample("bytes=1-2"),
    "continuation-token": Sample("eg=="),
    "delimiter": Sample("/"),
    "partNumber": Sample("1"),
    "uploadId": Sample("other", "NoSuchUpload"),
    "versionId": Sample("{old}"),
    "DeleteObject.versionId": Sample("{old}", "AccessDenied"),
    "RestoreObject.versionId": Sample("0000000000000000", "NoSuchVersion"),
    "version-id-marker": Sample("{old}", also={"?key-marker": "k"}),
    "x-amz-bypass-governance-retention": Sample("true", also={"?versionId": "{old}"}),
    "DeleteObjects.x-amz-bypass-governance-retention": Sample(
        "true", also=xml("Delete/Object", fields(Key="k", VersionId="{old}"))),
    "PutObjectRetention.x-amz-bypass-governance-retention": Sample("true", also=xml("Retention")),
    "x-amz-checksum-type": Sample(None, "BadDigest", {"x-amz-checksum-algorithm": "CRC32"}),
    "x-amz-copy-source": Sample("{bucket}/a/2"),
    "x-amz-copy-source-if-match": Sample("other", "PreconditionFailed"),
    "x-amz-copy-source-if-modified-since": Sample(FUTURE, "PreconditionFailed"),
    "x-amz-copy-source-if-none-match": Sample("*", "PreconditionFailed"),
    "x-amz-copy-source-if-unmodified-since": Sample(PAST, "PreconditionFailed"),
    "x-amz-copy-source-range": Sample("bytes=1-2"),
    "x-amz-expected-bucket-owner": Sample("other", "AccessDenied"),
    "x-amz-source-expected-bucket-owner": Sample("other", "AccessDenied"),
    "x-amz-max-parts": Sample("0"),
    "x-amz-mp-object-size": Sample("99", "InvalidRequest"),
    "x-amz-object-attributes": Sample("ObjectSize"),
    "x-amz-object-lock-mode": Sample(None, also=LOCK),
    "x-amz-object-lock-retain-until-date": Sample("2099-01-01T00:00:00Z", also=LOCK),
    "x-amz-storage-class": Sample(None, "InvalidStorageClass"),
    "x-amz-tagging": Sample("a=b", also={"x-amz-tagging-directive": "REPLACE"}),
    "AllowedMethod": Sample("PUT"),
    "DefaultRetention/Days": Sample("2"),
    "DefaultRetention/Years": Sample("1", also=lock("")),
    "AccessControlList/Grant/Grantee/EmailAddress": Sample(
        "a@b.test", "UnresolvableGrantByEmailAddress", acl("")),
    "Expiration/Date": Sample("2099-01-01T00:00:00Z", also=lifecycle("")),
    "ExpiredObjectDeleteMarker": Sample("true", also=lifecycle("")),
    "NewerNoncurrentVersions": Sample("2", also=lifecycle(xml("NoncurrentVersionExpiration/NoncurrentDays", 1))),
    "Object/VersionId": Sample("{old}"),
    "Owner/ID": Sample("other", "AccessDenied"),
    "Part/ETag": Sample("other", "InvalidPart"),
    "Part/PartNumber": Sample("9", "InvalidPart"),
    "Retention/Mode": Sample(None, "AccessDenied"),
    "RetainUntilDate": Sample("2099-01-01T00:00:00Z"),
    "Tags/Tag/Value": Sample("other", also=xml("CreateBucketConfiguration/Tags", TAG)),
    "AccessControlList/Grant/Grantee/URI": Sample(EVERYONE, also=acl("")),
    "VersioningConfiguration/Status": Sample(None, "InvalidBucketState"),
}
for name in "CRC32 CRC32C CRC64NVME SHA1 SHA256".split():
    SAMPLES[f"x-amz-checksum-{name.lower()}"] = Sample("AAAAAA==", "BadDigest InvalidRequest")
    SAMPLES[f"Part/Checksum{name}"] = Sample("AAAAAA==", "InvalidPart")
for name in "full-control read read-acp write write-acp".split():
    SAMPLES[f"x-amz-grant-{name}"] = Sample("id=other")
for name in "Cache-Control Content-Disposition Content-Encoding Content-Language Content-Type Expires".split():
    SAMPLES[f"CopyObject.{name}"] = Sample("sample", also={"x-amz-metadata-directive": "REPLACE"})
SAMPLES["CopyObject.x-amz-meta-"] = SAMPLES["CopyObject.Expires"]

# NAME, OPERATION.NAME or NAME=VALUE: accepted without a visible effect, and why S3 shows none either.
NO_EFFECT = {
    "Content-Length": "it frames the body",
    "DisplayName": "S3 ignores it in requests",
    "x-amz-request-payer": "no bucket charges requesters",
    "x-amz-optional-object-attributes": "no object has a restore status",
    "x-amz-object-annotation-directive": "no object has annotations",
    "x-amz-skip-destination-validation": "there is no destination",
    "x-amz-confirm-remove-self-bucket-access": "no policy locks an owner out",
    "x-amz-bucket-object-lock-token": "S3 no longer checks it",
    "x-amz-sdk-checksum-algorithm": "it only names the checksum header that is verified",
    "x-amz-acl=aws-exec-read": "there is no EC2 to grant anything to",
    "x-amz-acl=bucket-owner-read": "the bucket's owner owns every object",
    "x-amz-acl=bucket-owner-full-control": "the bucket's owner owns every object",
    "RestoreObject.RestoreRequest": "the request is refused, since no object is archived",
}

# The only value of an enumeration, which the valid request already has.
DEFAULTS = {"ObjectLockEnabled": "Enabled"}
