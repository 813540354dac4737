namespace Rum.Tests;

/// <summary>What fuzzing has found: each was answered by 500, or stored what was damaged.</summary>
public sealed class FoundCaseTests(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    private readonly string _bucket = $"/{Guid.NewGuid():n}";

    [Fact]
    public void Chunks_without_the_checksum_that_was_announced_are_refused()
    {
        RawRequest good = GoodRequests.Chunked($"{_bucket}/o", signsChunks: false);
        Refuses(good with { Body = good.Body.Replace("checksum", "checksDm") }, "MalformedTrailerError");
    }

    [Fact]
    public void A_link_of_the_last_day_is_not_valid_yet()
    {
        RawRequest link = GoodRequests.OfStranger(_bucket).First(static one => one.Query.Contains("X-Amz-Date"));
        Refuses(link with { Query = link.Query.Replace(RawRequest.Date, "99991231T235959Z") }, "AccessDenied");
    }

    [Theory]
    [InlineData("key", "", "MalformedPOSTRequest")]
    [InlineData("key", "\r\n--edge", "MalformedPOSTRequest")]
    [InlineData("file", "\r\n--edge", "IncompleteBody")]
    public void A_form_that_ends_in_noise_is_refused(string field, string end, string code)
    {
        RawRequest good = GoodRequests.Form(_bucket, GoodRequests.Policy(_bucket));
        int value = good.Body.IndexOf("\r\n\r\n", good.Body.IndexOf($"name=\"{field}\"")) + 4;
        Refuses(good with { Body = $"{good.Body[..value]}a{end}{new string('a', 200)}" }, code);
    }

    [Theory]
    [InlineData("1000", "99999999999999999999")]
    [InlineData("\"$key\"", "null")]
    [InlineData("\"starts-with\"", "null")]
    public void A_policy_with_absurd_values_is_refused(string right, string wrong) =>
        Refuses(
            GoodRequests.Form(_bucket, GoodRequests.Policy(_bucket).Replace(right, wrong)),
            "InvalidPolicyDocument"
        );

    [Fact]
    public void A_header_that_could_never_be_sent_back_is_not_stored() =>
        Refuses(new RawRequest("PUT", $"{_bucket}/o").With("x-amz-meta-a", "\u0001").Signed(), "InvalidArgument");

    [Fact]
    public void A_rule_with_a_header_that_could_never_be_sent_is_not_stored() =>
        Refuses(new RawRequest("PUT", _bucket, "cors", Cors("a&#10;b")).Signed(), "MalformedXML");

    [Fact]
    public void A_header_that_cannot_be_sent_is_refused_or_left_out_of_the_answer()
    {
        Do(new("PUT", _bucket));
        Do(new("PUT", _bucket, "cors", Cors("ETag")));
        Do(new("PUT", $"{_bucket}/o"));
        Assert.Equal(
            400,
            new RawRequest("GET", $"{_bucket}/o", "response-content-type=\u0001")
                .Signed()
                .Ask(fixture.Server.Port)
                .Status
        );
        Do(new RawRequest("GET", $"{_bucket}/o").With("origin", "http://\u0001"));
    }

    private static string Cors(string exposed) =>
        "<CORSConfiguration><CORSRule><AllowedOrigin>http://*</AllowedOrigin><AllowedMethod>GET</AllowedMethod>"
        + $"<ExposeHeader>{exposed}</ExposeHeader></CORSRule></CORSConfiguration>";

    private void Do(RawRequest request) => Assert.Equal(200, request.Signed().Ask(fixture.Server.Port).Status);

    private void Refuses(RawRequest request, string code)
    {
        Do(new("PUT", _bucket));
        Assert.Contains($"<Code>{code}</Code>", request.Ask(fixture.Server.Port).Body);
        Assert.Equal(404, new RawRequest("GET", $"{_bucket}/o").Signed().Ask(fixture.Server.Port).Status);
    }
}
