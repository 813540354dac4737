"""The cases in which rum-s3 differs from radosgw 16 on purpose: what rum-s3 must respond, and why."""
DIFFERENCES = {}
PART = "PUT /{b}/k?uploadId={upload}&partNumber="


def differ(reason, cases):
    for response, names in cases.items():
        DIFFERENCES.update({name: (response, reason) for name in names})


differ("S3's list of error codes has this one for the case.", {
    "400 InvalidDigest": ["an invalid MD5"],
    "400 InvalidPartOrder": ["complete out of order"],
    "400 InvalidStorageClass": ["an unknown storage class"],
    "400 KeyTooLongError": ["a long key"],
    "400 MalformedACLError": ["PUT /{b}?acl malformed"],
    "400 MalformedXML": ["create a bucket with malformed XML", "unknown versioning", "delete no objects",
                         "delete 1001 objects", "PUT /{b}?versioning malformed", "POST /{b}?delete malformed"],
    "400 MetadataTooLarge": ["large metadata"],
    "400 MissingSecurityHeader": ["no ACL"],
    "400 UnresolvableGrantByEmailAddress": ["a grant to an address"],
    "404 NoSuchUpload": ["complete a missing upload", "GET /{b}/k?uploadId=none", "GET /{b}/other?uploadId={upload}"],
    "404 NoSuchVersion": ["GET /{l}/held?versionId=null"],
    "405 MethodNotAllowed": ["POST of an object"],
})
differ("S3's API reference describes this result.", {
    "200": ["complete some of the parts"],
    "204": ["DELETE /{b}?policy", "DELETE /{b}?tagging"],
    "400 InvalidArgument": [PART + "0", PART + "10001"],
    "400 InvalidTag": ["a repeated tag"],
    "405": ["HEAD /{l}/gone?versionId={marker}"],
    "405 MethodNotAllowed": ["GET /{l}/gone?versionId={marker}"],
    "412 PreconditionFailed": ['PUT /{b}/c copy if-match "other"', "PUT /{b}/c copy if-none-match *",
                               "PUT /{b}/c copy if-modified-since Thu, 01 Jan 2099 00:00:00 GMT",
                               "PUT /{b}/c copy if-unmodified-since Wed, 01 Jan 2020 00:00:00 GMT"],
})
differ("RFC 9110 specifies or allows this result.", {
    "200": ["GET /{b}/k if-match *", "GET /{b}/k range 4-2", "GET /{b}/k range a", "GET /{b}/k range 0-1,3-4"],
    "304": ["GET /{b}/k if-none-match *"],
    "416 InvalidRange": ["GET /{b}/k range -0"],
})
differ("radosgw accepts a request that it cannot carry out as it is written.", {
    "400 InvalidArgument": ["GET /{b}?max-keys=-1", "GET /{b}?encoding-type=a",
                            "GET /{b}?versions&version-id-marker=null", "GET /{b}?list-type=2&continuation-token=!"],
    "400 InvalidRequest": ["a part and a range"],
    "400 MalformedPolicy": ["a policy for another bucket"],
    "403 AccessDenied": ["GET / anonymous"],
})
differ("S3's service model does not settle the case. The effect on the data is the same.", {
    "204": ["tag a bucket"],
    "400 BadRequest": ["a preflight without an origin", "11 tags"],
    "400 InvalidArgument": ["an invalid SHA-256", "a lifecycle at noon", "a default retention of 0 days",
                            "GET /{l}/held?versionId=!", PART + "3 copy range bytes=4-2",
                            PART + "3 copy range bytes=5-99", PART + "3 copy range bytes=5-"],
    "400 InvalidRequest": ["copy a delete marker", "an unknown CORS method", "a lifecycle without an action"],
    "400 MalformedPolicy": ["a policy that is not JSON", "a policy with an unknown effect",
                            "a policy with an unknown action"],
    "404 NoSuchKey": ["write if a missing object matches"],
    "404 NoSuchObjectLockConfiguration": ["GET /{l}/held?retention", "GET /{l}/COMPLIANCE?legal-hold"],
    "404 NoSuchPublicAccessBlockConfiguration": ["GET /{b}?publicAccessBlock"],
    "404 ReplicationConfigurationNotFoundError": ["GET /{b}?replication"],
})
