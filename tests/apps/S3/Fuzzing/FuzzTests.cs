using System.Text.RegularExpressions;

namespace Rum.Tests;

/// <summary>Whatever is damaged in a request, the server answers, and never that it has failed itself.</summary>
[Trait("kind", "fuzz")]
public sealed class FuzzTests(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    private readonly List<string> _failures = [];

    [Fact]
    public void Damaged_signatures_let_no_stranger_in()
    {
        var random = new Random(Fuzz.Seed(1));
        foreach (RawRequest guess in GoodRequests.OfStranger(NewBucket("/strangers")))
        {
            Assert.Contains("SignatureDoesNotMatch", Ask(guess).Body);
            for (int i = 0; i < 150; i++)
            {
                RawRequest bad = guess.Damaged(random);
                Assert.False(Ask(bad).Status is >= 200 and < 400, Fuzz.Show($"{bad}"));
            }
        }
        AssertNoFailure();
    }

    [Fact]
    public void Damaged_documents_ranges_and_headers_are_refused_or_can_be_read_again()
    {
        var random = new Random(Fuzz.Seed(2));
        // Undamaged they all get through.
        foreach (RawRequest good in GoodRequests.OfOwner(NewBucket("/good"), NewUpload("/good")))
            Do(good);
        string bucket = NewBucket("/documents");
        RawRequest visit = new RawRequest("GET", $"{bucket}/o").With("origin", "http://a.b").With("referer", "ab");
        foreach (RawRequest good in GoodRequests.OfOwner(bucket, NewUpload(bucket)))
        {
            for (int i = 0; i < 50; i++)
            {
                RawRequest bad = good.Damaged(random);
                if (Ask(bad.Signed()).Status >= 300 || bad.Method != "PUT")
                    continue;
                // What was stored is decoded again, for its owner and for a stranger.
                Ask(new RawRequest("GET", bad.Path, bad.Query).Signed(), after: bad);
                Ask(visit, after: bad);
            }
        }
        AssertNoFailure();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Damaged_chunks_store_nothing_but_what_was_meant(bool signsChunks)
    {
        var random = new Random(Fuzz.Seed(3));
        string path = NewBucket(signsChunks ? "/signed" : "/summed") + "/o";
        RawRequest good = GoodRequests.Chunked(path, signsChunks);
        Assert.Equal(200, Ask(good).Status);
        for (int i = 0; i < 300; i++)
        {
            RawRequest bad = i % 4 == 0 ? good.Damaged(random) : good with { Body = Fuzz.Mutate(good.Body, random) };
            if (Ask(bad).Status == 200)
                Assert.True(Do(new("GET", path)) == GoodRequests.Content, Fuzz.Show($"{bad}"));
        }
        AssertNoFailure();
    }

    [Fact]
    public void Damaged_forms_and_their_policies_are_answered()
    {
        var random = new Random(Fuzz.Seed(4));
        string bucket = NewBucket("/forms"),
            policy = GoodRequests.Policy(bucket);
        RawRequest good = GoodRequests.Form(bucket, policy);
        Assert.Equal(204, Ask(good).Status);
        for (int i = 0; i < 300; i++)
            Ask(i % 2 == 0 ? good.Damaged(random) : GoodRequests.Form(bucket, Fuzz.Mutate(policy, random)));
        Do(new("GET", bucket));
        AssertNoFailure();
    }

    private string NewBucket(string bucket)
    {
        Do(new("PUT", bucket));
        Do(new("PUT", $"{bucket}/o", "", GoodRequests.Content));
        return bucket;
    }

    private string NewUpload(string bucket)
    {
        string upload = Regex.Match(Do(new("POST", $"{bucket}/u", "uploads")), "<UploadId>([^<]*)").Groups[1].Value;
        Do(new("PUT", $"{bucket}/u", $"partNumber=1&uploadId={upload}", GoodRequests.Content));
        return upload;
    }

    private string Do(RawRequest good)
    {
        (int status, string body) = good.Signed().Ask(fixture.Server.Port);
        Assert.True(status is >= 200 and < 300, $"{status} {body}\nfor {Fuzz.Show($"{good}")}");
        return body;
    }

    private (int Status, string Body) Ask(RawRequest request, RawRequest? after = null)
    {
        (int status, string body) = request.Ask(fixture.Server.Port);
        if (status is 0 or 500)
            _failures.Add($"{status} for {Fuzz.Show($"{after}{request}")}");
        return (status, body);
    }

    private void AssertNoFailure() =>
        Assert.True(_failures.Count == 0, $"{string.Join('\n', _failures)}\n{fixture.Server.Errors}");
}
