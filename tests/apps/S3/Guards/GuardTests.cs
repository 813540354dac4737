using System.Security.Cryptography;
using System.Text;

namespace Rum.Tests.Guards;

/// <summary>A request does only what was signed, allowed and implemented. This part: what was signed.</summary>
public sealed partial class GuardTests(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    private readonly TestBucket _bucket = new(fixture.Server);

    [Theory]
    [InlineData("x-amz-copy-source", "/other/secret")]
    [InlineData("X-Amz-Acl", "public-read")]
    [InlineData("x-amz-grant-read", "id=writer")]
    [InlineData("x-amz-meta-owner", "visitor")]
    public void An_unsigned_amz_header_is_refused(string name, string value)
    {
        var put = new RawRequest("PUT", _bucket.Object, "", "new");
        foreach (RawRequest signed in (RawRequest[])[put.Presigned(), put.Signed()])
        {
            (int status, string body) = _bucket.Ask(signed.With(name, value));
            Assert.Equal(403, status);
            Assert.Contains("is not signed", body);
        }
        Assert.Equal(TestBucket.Content, _bucket.Read());
        Assert.Equal(200, _bucket.Ask(put.With("x-amz-meta-signed", "yes").Presigned()).Status);
    }

    [Fact]
    public void A_version_2_url_cannot_be_turned_into_another_operation()
    {
        _bucket.SetPolicy("Allow", "s3:GetObject");
        string signature = Convert.ToBase64String(
            CryptographicOperations.HmacData(
                HashAlgorithmName.SHA1,
                Encoding.ASCII.GetBytes(S3Process.Secret),
                Encoding.ASCII.GetBytes($"GET\n\n\n4000000000\n{_bucket.Path}")
            )
        );
        string query = $"AWSAccessKeyId={S3Process.Key}&Expires=4000000000&Signature={signature}";
        Assert.Equal(200, _bucket.Ask(new("GET", _bucket.Path, query)).Status);
        Assert.Equal(403, _bucket.Ask(new("GET", _bucket.Path, $"{query}&policyStatus")).Status);
    }

    [Fact]
    public void A_policy_judges_the_fields_of_a_form_and_not_its_headers()
    {
        _bucket.SetPolicy("Allow", "s3:PutObject", """{"StringEquals":{"s3:x-amz-acl":"private"}}""");
        Assert.Equal(403, _bucket.Ask(_bucket.Form("acl", "public-read").With("x-amz-acl", "private")).Status);
        Assert.Equal(204, _bucket.Ask(_bucket.Form("acl", "private")).Status);
    }
}
