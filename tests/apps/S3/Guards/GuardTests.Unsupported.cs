namespace Rum.Tests.Guards;

// A request for something that is not implemented is refused and changes nothing.
public sealed partial class GuardTests
{
    [Theory]
    [InlineData("PUT", "renameObject", 501)]
    [InlineData("PUT", "annotation&annotationName=note", 501)]
    [InlineData("PUT", "operationOfNextYear", 501)]
    [InlineData("PUT", "partNumber=2", 400)]
    [InlineData("PUT", "versionId=null", 400)]
    [InlineData("PUT", "x-amz-write-offset-bytes=8", 501)]
    [InlineData("DELETE", "annotation", 501)]
    [InlineData("DELETE", "UploadId=1", 501)]
    [InlineData("DELETE", "tagging&uploadId=1", 501)]
    [InlineData("GET", "annotation", 501)]
    [InlineData("DELETE", "acl", 405)]
    [InlineData("POST", "", 405)]
    public void An_unknown_operation_is_not_taken_for_the_plain_one(string method, string query, int status)
    {
        Assert.Equal(status, _bucket.Ask(new RawRequest(method, _bucket.Object, query, "new").Signed()).Status);
        Assert.Equal(TestBucket.Content, _bucket.Read());
    }

    [Fact]
    public void An_unknown_delete_keeps_the_bucket_and_harmless_parameters_are_accepted()
    {
        Assert.Equal(TestBucket.Content, _bucket.Do(new("GET", _bucket.Object, "1700000000")));
        _bucket.Do(new("DELETE", _bucket.Object, "x-id=DeleteObject&trace=7"));
        Assert.Equal(501, _bucket.Ask(new RawRequest("DELETE", _bucket.Path, "metadataConfiguration").Signed()).Status);
        _bucket.Do(new("HEAD", _bucket.Path));
    }

    [Fact]
    public void A_conditional_batch_delete_is_refused()
    {
        const string body = "<Delete><Object><Key>o</Key><ETag>other</ETag></Object></Delete>";
        Assert.Equal(501, _bucket.Ask(new RawRequest("POST", _bucket.Path, "delete", body).Signed()).Status);
        Assert.Equal(TestBucket.Content, _bucket.Read());
    }

    [Fact]
    public void Amz_parameters_of_a_presigned_url_count_as_headers()
    {
        string copy = $"{_bucket.Path}/copy",
            query = $"x-amz-copy-source={_bucket.Object}&x-amz-acl=public-read&x-amz-checksum-crc32=AAAAAA==";
        Assert.Equal(200, _bucket.Ask(new RawRequest("PUT", copy, query).Presigned()).Status);
        Assert.Equal((200, TestBucket.Content), _bucket.Ask(new("GET", copy)));
    }

    [Fact]
    public void Encryption_is_refused_in_forms_presigned_urls_and_multipart_uploads()
    {
        const string name = "x-amz-server-side-encryption";
        _bucket.SetPolicy("Allow", "s3:PutObject");
        Assert.Equal(501, _bucket.Ask(_bucket.Form(name, "AES256")).Status);
        Assert.Equal(501, _bucket.Ask(new RawRequest("PUT", _bucket.Object, $"{name}=AES256").Presigned()).Status);
        Assert.Equal(501, _bucket.Ask(new RawRequest("POST", _bucket.Object, "uploads").With(name, "AES256")).Status);
        Assert.Equal(TestBucket.Content, _bucket.Read());
    }

    [Theory]
    [InlineData("PUT", "x-amz-write-offset-bytes", "8")]
    [InlineData("PUT", "x-amz-server-side-encryption", "aws:kms")]
    [InlineData("PUT", "x-amz-server-side-encryption-customer-algorithm", "AES256")]
    [InlineData("GET", "x-amz-server-side-encryption-customer-algorithm", "AES256")]
    [InlineData("PUT", "x-amz-copy-source-server-side-encryption-customer-key", "key")]
    [InlineData("PUT", "x-amz-checksum-sha512", "AAAA")]
    [InlineData("PUT", "x-amz-trailer", "x-amz-checksum-xxhash64")]
    [InlineData("PUT", "x-amz-sdk-checksum-algorithm", "XXHASH3")]
    [InlineData("PUT", "x-amz-copy-source-range", "bytes=0-1")]
    [InlineData("PUT", "if-unmodified-since", "Wed, 01 Jan 2020 00:00:00 GMT")]
    [InlineData("DELETE", "if-none-match", "*")]
    [InlineData("PUT", "x-amz-feature-of-next-year", "on")]
    [InlineData("DELETE", "x-amz-if-match-size", "1")]
    [InlineData("PUT", "content-range", "bytes 8-10/11")]
    public void An_unsupported_header_is_refused(string method, string name, string value)
    {
        RawRequest request = new RawRequest(method, _bucket.Object, "", "new").With(name, value);
        Assert.Equal(501, _bucket.Ask(request.Signed()).Status);
        Assert.Equal(TestBucket.Content, _bucket.Read());
    }
}
