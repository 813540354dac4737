using System.Text;
using static Rum.Tests.Guards.TestBucket;

namespace Rum.Tests.Guards;

/// <summary>A repeated request has the first one's result, and an invalid one gets S3's error code.</summary>
public sealed class RequestTests(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    private const string Days = "<Expiration><Days>1</Days></Expiration>",
        On = "<Status>Enabled</Status>";

    private readonly TestBucket _bucket = new(fixture.Server);

    [Fact]
    public void A_repeated_completion_gets_the_same_response_and_makes_no_version()
    {
        _bucket.SetVersioning("Enabled");
        string path = $"{_bucket.Path}/new";
        RawRequest complete = _bucket.Upload(new("POST", path, "uploads")).With("if-none-match", "*");
        string first = _bucket.Do(complete);
        string? version = _bucket.Header(new("HEAD", path), "x-amz-version-id");
        _bucket.Do(new("PUT", path, "", "later"));
        Assert.Equal(first, _bucket.Do(complete));
        Assert.Equal(version, _bucket.Header(complete, "x-amz-version-id"));
        Assert.Equal("later", _bucket.Do(new("GET", path)));
        Assert.Equal("NoSuchUpload", _bucket.Code(complete with { Body = complete.Body.Replace("<ETag>", "<ETag>0") }));
        Assert.Equal("NoSuchUpload", _bucket.Code(complete with { Path = _bucket.Object }));
        _bucket.Do(new("DELETE", path, $"versionId={version}"));
        Assert.Equal("NoSuchUpload", _bucket.Code(complete));
    }

    [Fact]
    public void The_checksum_of_a_completion_is_verified_although_the_upload_named_no_algorithm()
    {
        const string name = "x-amz-checksum-crc32";
        string sum = ChecksumTests.Of("CRC32", "part"u8.ToArray());
        RawRequest complete = _bucket.Upload(new("POST", _bucket.Object, "uploads"));
        Assert.Equal("InvalidRequest", _bucket.Code(complete.With(name, sum)));
        _bucket.Do(new RawRequest("PUT", _bucket.Object, $"partNumber=1&{complete.Query}", "part").With(name, sum));
        Assert.Equal("BadDigest", _bucket.Code(complete.With(name, "AAAAAQ==")));
        Assert.Equal([sum], Texts(_bucket.Do(complete.With(name, sum)), "ChecksumCRC32"));
    }

    [Fact]
    public void A_bucket_can_be_created_again_only_as_it_is()
    {
        var create = new RawRequest("PUT", _bucket.Path);
        Assert.Equal("200", _bucket.Code(create));
        Assert.Equal("BucketAlreadyOwnedByYou", _bucket.Code(create.With("x-amz-acl", "public-read")));
        Assert.Equal("BucketAlreadyOwnedByYou", _bucket.Code(create.With("x-amz-bucket-object-lock-enabled", "true")));
        Assert.Equal(Content, _bucket.Read());
    }

    [Theory]
    [InlineData("2-4")]
    [InlineData("bytes=4-2")]
    [InlineData("bytes=5-8")]
    [InlineData("bytes=5-")]
    [InlineData("bytes=-5")]
    [InlineData("bytes=0-1,3-4")]
    public void A_part_is_copied_from_its_exact_range_or_not_at_all(string range)
    {
        string upload = _bucket.Upload(new("POST", _bucket.Object, "uploads")).Query;
        RawRequest copy = new RawRequest("PUT", _bucket.Object, $"partNumber=2&{upload}").With(
            "x-amz-copy-source",
            _bucket.Object
        );
        Assert.Equal("InvalidArgument", _bucket.Code(copy.With("x-amz-copy-source-range", range)));
        Assert.Equal(["4"], Texts(_bucket.Do(new("GET", _bucket.Object, upload)), "Size"));
        _bucket.Do(copy.With("x-amz-copy-source-range", "bytes=5-7"));
        Assert.Equal(["4", "3"], Texts(_bucket.Do(new("GET", _bucket.Object, upload)), "Size"));
    }

    [Theory]
    [InlineData($"<Status>enable</Status>{Days}", "MalformedXML")]
    [InlineData($"{On}<Filter>logs/</Filter>{Days}", "MalformedXML")]
    [InlineData($"{On}<Prefix>a</Prefix><Filter><Prefix>b</Prefix></Filter>{Days}", "MalformedXML")]
    [InlineData($"{On}<Prefix>a</Prefix><Prefix>b</Prefix>{Days}", "MalformedXML")]
    [InlineData($"{On}<Prefix>&#xD800;</Prefix>{Days}", "MalformedXML")]
    [InlineData($"{On}<Expiration><Days>1</Days><Date>2099-01-01T00:00:00Z</Date></Expiration>", "MalformedXML")]
    [InlineData($"{On}<Expiration><Date>2099-01-01T01:00:00Z</Date></Expiration>", "InvalidArgument")]
    [InlineData($"{On}<Prefix>a</Prefix>", "InvalidRequest")]
    public void An_unclear_lifecycle_rule_is_refused(string rule, string code)
    {
        string body = $"<LifecycleConfiguration><Rule>{rule}</Rule></LifecycleConfiguration>";
        Assert.Equal(code, _bucket.Code(new("PUT", _bucket.Path, "lifecycle", body)));
        Assert.Equal("NoSuchLifecycleConfiguration", _bucket.Code(new("GET", _bucket.Path, "lifecycle")));
    }

    [Theory]
    [InlineData("""  "Action":"s3:DeleteObjects","Resource":"arn:aws:s3:::BUCKET/*"  """)]
    [InlineData("""  "Action":"s3:DeleteObject","Resource":"arn:aws:s3:::other/*"  """)]
    [InlineData("""  "Action":"s3:DeleteObject","Resource":"BUCKET/*"  """)]
    [InlineData("""  "Action":"s3:GetObject","NotAction":"s3:GetObject","Resource":"*"  """)]
    public void A_deny_that_would_protect_nothing_is_refused(string statement)
    {
        string policy = $$"""{"Statement":{"Effect":"Deny","Principal":"*",{{statement}} } }""";
        Assert.Equal(
            "MalformedPolicy",
            _bucket.Code(new("PUT", _bucket.Path, "policy", policy.Replace("BUCKET", _bucket.Path[1..])))
        );
    }

    [Fact]
    public void Headers_come_back_as_they_were_sent()
    {
        _bucket.Do(
            new RawRequest("PUT", _bucket.Object).With("x-amz-meta-note", "").With("content-encoding", "gzip, br")
        );
        var get = new RawRequest("GET", _bucket.Object);
        Assert.Equal("", _bucket.Header(get, "x-amz-meta-note"));
        Assert.Equal("gzip, br", _bucket.Header(get, "content-encoding"));
        string name = Encoding.Latin1.GetString("attachment; filename=日本.txt"u8);
        Assert.Equal(
            name,
            _bucket.Header(get with { Query = $"response-content-disposition={name}" }, "content-disposition")
        );
    }

    [Fact]
    public void A_range_of_another_version_is_not_sent()
    {
        RawRequest get = new RawRequest("GET", _bucket.Object).With("range", "bytes=0-1");
        Assert.Equal(Content[..2], _bucket.Do(get.With("if-range", _bucket.Header(get, "ETag")!)));
        Assert.Equal(Content, _bucket.Do(get.With("if-range", "\"other\"")));
    }

    [Fact]
    public void The_checksum_of_a_link_or_a_form_is_verified()
    {
        const string name = "x-amz-checksum-crc32";
        _bucket.SetPolicy("Allow", "s3:PutObject");
        Assert.Contains(
            "BadDigest",
            _bucket.Ask(new RawRequest("PUT", _bucket.Object, $"{name}=AAAAAQ==", "new").Presigned()).Body
        );
        Assert.Contains("BadDigest", _bucket.Ask(_bucket.Form(name, "AAAAAQ==")).Body);
        Assert.Equal(Content, _bucket.Read());
        // SDKs put the checksum of an empty body into every link.
        Assert.Equal(
            200,
            _bucket.Ask(new RawRequest("PUT", _bucket.Object, $"{name}=AAAAAA==", "new").Presigned()).Status
        );
    }
}
