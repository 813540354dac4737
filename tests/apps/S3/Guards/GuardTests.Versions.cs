namespace Rum.Tests.Guards;

// What policies and ACLs allow on versions. The version of an object in an unversioned bucket is "null".
public sealed partial class GuardTests
{
    private const string Version = "versionId=null";

    [Theory]
    [InlineData("s3:DeleteObjectVersion", "{}")]
    [InlineData("s3:DeleteObjectVersion", """{"StringEquals":{"s3:VersionId":"null"}}""")]
    [InlineData("s3:DeleteObject", "{}")]
    public void A_deny_protects_versions_from_both_kinds_of_delete(string action, string condition)
    {
        _bucket.SetPolicy("Deny", action, condition);
        var one = new RawRequest("DELETE", _bucket.Object, Version);
        var many = new RawRequest(
            "POST",
            _bucket.Path,
            "delete",
            "<Delete><Object><Key>o</Key><VersionId>null</VersionId></Object></Delete>"
        );
        Assert.Equal(403, _bucket.Ask(one.Signed(TestBucket.Writer)).Status);
        Assert.Contains("AccessDenied", _bucket.Ask(many.Signed(TestBucket.Writer)).Body);
        Assert.Equal(TestBucket.Content, _bucket.Read());
    }

    [Theory]
    [InlineData("GET", "", "s3:GetObject", "s3:GetObjectVersion")]
    [InlineData("GET", "tagging", "s3:GetObjectTagging", "s3:GetObjectVersionTagging")]
    [InlineData("DELETE", "tagging", "s3:DeleteObjectTagging", "s3:DeleteObjectVersionTagging")]
    [InlineData("DELETE", "", "s3:DeleteObject", "s3:DeleteObjectVersion")]
    public void A_version_needs_its_own_action(string method, string subresource, string plain, string versioned)
    {
        var request = new RawRequest(method, _bucket.Object, $"{subresource}&{Version}");
        _bucket.SetPolicy("Allow", plain);
        Assert.Equal(403, _bucket.Ask(request).Status);
        _bucket.SetPolicy("Allow", versioned);
        Assert.InRange(_bucket.Ask(request).Status, 200, 204);
    }

    [Fact]
    public void A_copy_cannot_read_a_denied_version()
    {
        _bucket.SetPolicy("Deny", "s3:GetObjectVersion");
        var copy = new RawRequest("PUT", $"{_bucket.Path}/copy");
        Assert.Equal(403, Copy($"{_bucket.Object}?{Version}"));
        Assert.Equal(200, Copy(_bucket.Object));

        int Copy(string source) => _bucket.Ask(copy.With("x-amz-copy-source", source).Signed(TestBucket.Writer)).Status;
    }

    [Fact]
    public void A_write_grant_does_not_delete_versions()
    {
        _bucket.Do(new RawRequest("PUT", _bucket.Path, "acl").With("x-amz-acl", "public-read-write"));
        Assert.Equal(403, _bucket.Ask(new("DELETE", _bucket.Object, Version)).Status);
        Assert.Equal(204, _bucket.Ask(new("DELETE", _bucket.Object)).Status);
    }

    [Theory]
    [InlineData("s3:PutObjectAcl", "x-amz-acl", "public-read")]
    [InlineData("s3:PutObjectTagging", "x-amz-tagging", "a=b")]
    public void An_upload_cannot_set_what_the_policy_denies(string action, string header, string value)
    {
        _bucket.SetPolicy("Deny", action);
        var put = new RawRequest("PUT", _bucket.Object, "", "new");
        Assert.Equal(403, _bucket.Ask(put.With(header, value).Signed(TestBucket.Writer)).Status);
        Assert.Equal(200, _bucket.Ask(put.Signed(TestBucket.Writer)).Status);
    }
}
