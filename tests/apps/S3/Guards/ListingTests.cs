using static Rum.Tests.Guards.TestBucket;

namespace Rum.Tests.Guards;

/// <summary>A listing has each entry once, whatever is deleted between its pages, and under its own name.</summary>
public sealed class ListingTests(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    private readonly TestBucket _bucket = new(fixture.Server);

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(3, true)]
    [InlineData(1, false)]
    [InlineData(2, false)]
    public void Versions_are_listed_once_while_they_are_deleted(int pageSize, bool deletesAll)
    {
        // Each key gets a null version between others, and a delete marker.
        foreach (string status in (string[])["Enabled", "Suspended", "Enabled"])
        {
            _bucket.SetVersioning(status);
            foreach (string key in (string[])["a", "a", "b", "o"])
                _bucket.Do(new("PUT", $"{_bucket.Path}/{key}"));
        }
        _bucket.Do(new("DELETE", _bucket.Object));
        List<(string Key, string Id)> all = [.. Entries(_bucket.Do(new("GET", _bucket.Path, "versions")), "VersionId")],
            listed = [];
        Assert.Equal(12, all.Count);
        foreach (string page in Pages($"versions&max-keys={pageSize}", "VersionId", "version-id"))
        {
            if (deletesAll)
                Assert.Equal("true", Texts(page, "IsLatest")[0]);
            listed.AddRange(Entries(page, "VersionId"));
            foreach ((string key, string id) in Entries(page, "VersionId").Where(one => deletesAll || one.Id == "null"))
                _bucket.Do(new("DELETE", $"{_bucket.Path}/{key}", $"versionId={id}"));
        }
        Assert.Equal(all, listed);
        Assert.Equal(deletesAll ? "204" : "BucketNotEmpty", _bucket.Code(new("DELETE", _bucket.Path)));
    }

    [Fact]
    public void A_deleted_null_version_as_the_marker_skips_nothing()
    {
        _bucket.SetVersioning("Enabled");
        string? kept = _bucket.Header(new("PUT", _bucket.Object), "x-amz-version-id");
        _bucket.SetVersioning("Suspended");
        _bucket.Do(new("PUT", _bucket.Object));
        _bucket.Do(new("DELETE", _bucket.Object, "versionId=null"));
        string page = _bucket.Do(new("GET", _bucket.Path, "versions&key-marker=o&version-id-marker=null"));
        Assert.Equal(kept, Assert.Single(Texts(page, "VersionId")));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Uploads_are_listed_once_while_they_are_aborted(int pageSize)
    {
        List<(string Key, string Id)> all = [],
            listed = [];
        foreach (string key in (string[])["a", "a", "a", "b/1", "b/2", "c", "c"])
            all.Add((key, Texts(_bucket.Do(new("POST", $"{_bucket.Path}/{key}", "uploads")), "UploadId")[0]));
        var prefixes = new List<string>();
        foreach (string page in Pages($"uploads&delimiter=/&max-uploads={pageSize}", "UploadId", "upload-id"))
        {
            listed.AddRange(Entries(page, "UploadId"));
            prefixes.AddRange(Texts(page, "Prefix").Where(static one => one.Length > 0));
            foreach ((string key, string id) in Entries(page, "UploadId"))
                _bucket.Do(new("DELETE", $"{_bucket.Path}/{key}", $"uploadId={id}"));
        }
        Assert.Equal(all.Where(static one => !one.Key.Contains('/')), listed);
        Assert.Equal(["b/"], prefixes);
    }

    [Fact]
    public void Objects_are_listed_once_while_they_are_deleted()
    {
        foreach (string key in (string[])["a", "b/1", "b/2", "c"])
            _bucket.Do(new("PUT", $"{_bucket.Path}/{key}"));
        var listed = new List<string>();
        for (string? token = ""; token is not null; )
        {
            string page = _bucket.Do(
                new("GET", _bucket.Path, $"list-type=2&delimiter=/&max-keys=1&continuation-token={token}")
            );
            listed.Add(Texts(page, "Key").Concat(Texts(page, "Prefix")).First(static one => one.Length > 0));
            _bucket.Do(new("DELETE", $"{_bucket.Path}/{listed[^1]}"));
            token = Texts(page, "NextContinuationToken").SingleOrDefault();
        }
        Assert.Equal(["a", "b/", "c", "o"], listed);
    }

    [Theory]
    [InlineData("Icon\r", "Icon&#xD;")]
    [InlineData("a\r\nb\t", "a&#xD;\nb\t")]
    [InlineData(" ", " ")]
    [InlineData("\u0001<&", "&#x1;&lt;&amp;")]
    public void A_name_is_listed_and_deleted_unchanged(string key, string written)
    {
        _bucket.Do(new("PUT", $"{_bucket.Path}/{key}"));
        Assert.Contains(written, Texts(_bucket.Do(new("POST", $"{_bucket.Path}/{key}", "uploads")), "Key"));
        foreach (string query in (string[])["", "list-type=2", "versions", "uploads"])
            Assert.Contains(written, Texts(_bucket.Do(new("GET", _bucket.Path, query)), "Key"));
        string rule = $"<Status>Enabled</Status><Prefix>{written}</Prefix><Expiration><Days>9</Days></Expiration>";
        _bucket.Do(
            new(
                "PUT",
                _bucket.Path,
                "lifecycle",
                $"<LifecycleConfiguration><Rule>{rule}</Rule></LifecycleConfiguration>"
            )
        );
        Assert.Contains(rule, _bucket.Do(new("GET", _bucket.Path, "lifecycle")));
        string result = _bucket.Do(
            new("POST", _bucket.Path, "delete", $"<Delete><Object><Key>{written}</Key></Object></Delete>")
        );
        Assert.Equal([written], Texts(result, "Key"));
        Assert.Equal(["o"], Texts(_bucket.Do(new("GET", _bucket.Path)), "Key"));
    }

    [Fact]
    public void Buckets_are_listed_by_prefix_region_and_page()
    {
        string name = _bucket.Path[1..];
        _bucket.Do(
            new(
                "PUT",
                $"/{name}-2",
                "",
                "<CreateBucketConfiguration><LocationConstraint>eu-west-1</LocationConstraint>"
                    + "</CreateBucketConfiguration>"
            )
        );
        string first = _bucket.Do(new("GET", "/", $"prefix={name}&max-buckets=1"));
        Assert.Equal([name], Texts(first, "Name"));
        string rest = _bucket.Do(
            new("GET", "/", $"prefix={name}&continuation-token={Texts(first, "ContinuationToken")[0]}")
        );
        Assert.Equal([$"{name}-2"], Texts(rest, "Name"));
        Assert.Empty(Texts(rest, "ContinuationToken"));
        Assert.Equal(
            [$"{name}-2"],
            Texts(_bucket.Do(new("GET", "/", $"prefix={name}&bucket-region=eu-west-1")), "Name")
        );
    }

    private static IEnumerable<(string Key, string Id)> Entries(string page, string id) =>
        Texts(page, "Key").Zip(Texts(page, id));

    private IEnumerable<string> Pages(string query, string element, string parameter)
    {
        for (string markers = ""; ; )
        {
            string page = _bucket.Do(new("GET", _bucket.Path, query + markers));
            yield return page;
            if (Texts(page, "IsTruncated") is ["false"])
                break;
            markers =
                $"&key-marker={Texts(page, "NextKeyMarker")[0]}"
                + $"&{parameter}-marker={Texts(page, $"Next{element}Marker").SingleOrDefault()}";
        }
    }
}
