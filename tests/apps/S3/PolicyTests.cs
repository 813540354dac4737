using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Rum.S3.Http;
using Rum.S3.Operations;
using Rum.S3.Signing;

namespace Rum.Tests;

/// <summary>Policies mean what S3's documentation says, and what isn't understood is refused.</summary>
public sealed class PolicyTests
{
    [Theory]
    [InlineData("""{"IpAddress":{"aws:SourceIp":["10.0.0.0/8","192.0.2.0/25"]}}""", true)]
    [InlineData("""{"IpAddress":{"aws:SourceIp":"192.0.2.128/25"}}""", false)]
    [InlineData("""{"NotIpAddress":{"aws:SourceIp":"192.0.2.128/25"}}""", true)]
    [InlineData("""{"Bool":{"aws:SecureTransport":"false"}}""", true)]
    [InlineData("""{"Bool":{"aws:SecureTransport":true}}""", false)]
    [InlineData("""{"StringEquals":{"s3:prefix":["","home/bob/"]}}""", true)]
    [InlineData("""{"StringLike":{"s3:prefix":"home/*"}}""", true)]
    [InlineData("""{"StringNotLike":{"s3:prefix":"home/*"}}""", false)]
    [InlineData("""{"StringEquals":{"s3:delimiter":"/"}}""", false)]
    [InlineData("""{"StringEqualsIfExists":{"s3:delimiter":"/"}}""", true)]
    [InlineData("""{"StringNotEquals":{"s3:delimiter":"/"}}""", true)]
    [InlineData("""{"NumericLessThanEquals":{"s3:max-keys":"10"}}""", true)]
    [InlineData(
        """{"DateGreaterThan":{"aws:CurrentTime":"2020-01-01T00:00:00Z"},"StringEquals":{"aws:username":"bob"}}""",
        true
    )]
    [InlineData(
        """{"DateGreaterThan":{"aws:CurrentTime":"2020-01-01T00:00:00Z"},"StringEquals":{"aws:username":"eve"}}""",
        false
    )]
    public void Conditions_hold_or_dont(string condition, bool holds) =>
        Assert.Equal(
            holds ? true : null,
            Allows(
                $$"""{"Effect":"Allow","Principal":"*","Action":"s3:List*","Resource":"arn:aws:s3:::all","Condition":{{condition}}}"""
            )
        );

    [Theory]
    [InlineData(
        """{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam:::user/bob"},"Action":"*","Resource":"*"}""",
        true
    )]
    [InlineData(
        """{"Effect":"Deny","NotPrincipal":{"AWS":"arn:aws:iam:::user/bob"},"Action":"*","Resource":"*"}""",
        null
    )]
    [InlineData("""{"Effect":"Allow","Principal":"*","NotAction":"s3:listbucket","Resource":"*"}""", null)]
    [InlineData("""{"Effect":"Deny","Principal":"*","Action":"*","NotResource":"arn:aws:s3:::other*"}""", false)]
    [InlineData(
        """{"Effect":"Deny","Principal":{"Service":"logging.s3.amazonaws.com","AWS":"*"},"Action":"*","Resource":"*"}""",
        false
    )]
    public void Statements_are_about_whom_and_what_they_say(string statement, bool? allows) =>
        Assert.Equal(allows, Allows(statement));

    [Theory]
    [InlineData("""{"StringEquals":{"aws:SourceVpc":"x"}}""", "NotImplemented")]
    [InlineData("""{"ForAnyValue:StringEquals":{"s3:prefix":"x"}}""", "NotImplemented")]
    [InlineData("""{"StringLike":{"s3:prefix":"${aws:username}/*"}}""", "NotImplemented")]
    [InlineData("""{"IpAddress":{"aws:SourceIp":"10.0.0.0/99"}}""", "MalformedPolicy")]
    [InlineData("""{"NumericEquals":{"s3:max-keys":"many"}}""", "MalformedPolicy")]
    public void What_isnt_understood_is_refused(string condition, string code) =>
        Assert.Equal(
            code,
            Assert
                .Throws<S3Error>(() =>
                    Allows(
                        $$"""{"Effect":"Allow","Principal":"*","Action":"*","Resource":"*","Condition":{{condition}}}"""
                    )
                )
                .Code
        );

    // Bob lists from 192.0.2.7.
    private static bool? Allows(string statement)
    {
        var http = new DefaultHttpContext();
        http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget =
            "/all?list-type=2&max-keys=10&prefix=home%2Fbob%2F";
        http.Connection.RemoteIpAddress = IPAddress.Parse("192.0.2.7");
        var request = new S3Request(http, []) { Caller = new Caller(new AccessKey("bob", "secret"), null) };
        return BucketPolicy
            .Parse($$"""{"Version":"2012-10-17","Statement":[{{statement}}]}""")
            .Allows(request, "s3:ListBucket", "all");
    }
}
