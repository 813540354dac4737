using System.Globalization;
using Rum.S3.Operations;
using Rum.S3.Store;
using static Rum.Tests.Guards.TestBucket;

namespace Rum.Tests.Guards;

/// <summary>A version under retention or legal hold cannot be destroyed by any request.</summary>
public sealed class ObjectLockTests(ServerFixture fixture, SharedSilo silo) : IClassFixture<ServerFixture>
{
    private const string Mode = "x-amz-object-lock-mode",
        Until = "x-amz-object-lock-retain-until-date",
        Hold = "x-amz-object-lock-legal-hold",
        Bypass = "x-amz-bypass-governance-retention",
        Date = "2098-01-01T00:00:00.000Z";

    private readonly TestBucket _bucket = new(fixture.Server);

    private RawRequest Put => new("PUT", _bucket.Object, "", "locked");

    [Theory]
    [InlineData("COMPLIANCE", "OFF", S3Process.Key, true, false)]
    [InlineData("GOVERNANCE", "OFF", S3Process.Key, false, false)]
    [InlineData("GOVERNANCE", "OFF", S3Process.Key, true, true)]
    [InlineData("GOVERNANCE", "OFF", Writer, true, false)]
    [InlineData("GOVERNANCE", "ON", S3Process.Key, true, false)]
    public void Only_a_permitted_bypass_deletes_a_locked_version(
        string mode,
        string hold,
        string key,
        bool bypasses,
        bool deletes
    )
    {
        _bucket.EnableLock();
        foreach (bool isBatch in (bool[])[false, true])
        {
            string version = VersionOf(Put.With(Mode, mode).With(Until, Date).With(Hold, hold));
            _bucket.Do(new("PUT", _bucket.Object, "", "newer"));
            _bucket.Do(new("DELETE", _bucket.Object));
            RawRequest delete = isBatch
                ? new(
                    "POST",
                    _bucket.Path,
                    "delete",
                    $"<Delete><Object><Key>o</Key><VersionId>{version}</VersionId></Object></Delete>"
                )
                : new("DELETE", _bucket.Object, $"versionId={version}");
            Assert.Equal(
                !deletes,
                _bucket.Ask(delete.With(Bypass, $"{bypasses}").Signed(key)).Body.Contains("AccessDenied")
            );
            Assert.Equal(
                deletes ? "NoSuchVersion" : "200",
                _bucket.Code(new("GET", _bucket.Object, $"versionId={version}"))
            );
        }
    }

    [Theory]
    [InlineData("COMPLIANCE", "COMPLIANCE", 2099, false, true)]
    [InlineData("COMPLIANCE", "COMPLIANCE", 2098, false, true)]
    [InlineData("COMPLIANCE", "COMPLIANCE", 2097, true, false)]
    [InlineData("COMPLIANCE", "GOVERNANCE", 2099, true, false)]
    [InlineData("COMPLIANCE", null, 0, true, false)]
    [InlineData("GOVERNANCE", "GOVERNANCE", 2099, false, true)]
    [InlineData("GOVERNANCE", "GOVERNANCE", 2097, false, false)]
    [InlineData("GOVERNANCE", "GOVERNANCE", 2097, true, true)]
    [InlineData("GOVERNANCE", "COMPLIANCE", 2099, false, false)]
    [InlineData("GOVERNANCE", "COMPLIANCE", 2099, true, true)]
    [InlineData("GOVERNANCE", null, 0, false, false)]
    [InlineData("GOVERNANCE", null, 0, true, true)]
    public void A_retention_is_only_extended_unless_it_is_bypassed(
        string from,
        string? to,
        int year,
        bool bypasses,
        bool changes
    )
    {
        _bucket.EnableLock();
        _bucket.Do(Put.With(Mode, from).With(Until, Date));
        string? date = to is null ? null : $"{year}{Date[4..]}";
        string body = to is null
            ? "<Retention/>"
            : $"<Retention><Mode>{to}</Mode><RetainUntilDate>{date}</RetainUntilDate></Retention>";
        RawRequest change = new RawRequest("PUT", _bucket.Object, "retention", body).With(Bypass, $"{bypasses}");
        Assert.Equal(changes ? "200" : "AccessDenied", _bucket.Code(change));
        Assert.Equal(changes ? (to, date) : (from, Date), RetentionOf(_bucket.Object));
    }

    [Fact]
    public void A_legal_hold_protects_until_it_is_removed()
    {
        _bucket.EnableLock();
        var delete = new RawRequest("DELETE", _bucket.Object, "versionId=null");
        _bucket.Do(new("PUT", _bucket.Object, "legal-hold", "<LegalHold><Status>ON</Status></LegalHold>"));
        Assert.Equal("AccessDenied", _bucket.Code(delete));
        // Otherwise a write would replace the null version.
        Assert.Equal(
            "InvalidBucketState",
            _bucket.Code(
                new(
                    "PUT",
                    _bucket.Path,
                    "versioning",
                    "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>"
                )
            )
        );
        var release = new RawRequest(
            "PUT",
            _bucket.Object,
            "legal-hold",
            "<LegalHold><Status>OFF</Status></LegalHold>"
        );
        Assert.Equal("AccessDenied", _bucket.Code(release, Writer));
        _bucket.Do(release);
        _bucket.Do(delete);
    }

    [Fact]
    public void Every_way_to_write_gets_the_default_retention_and_a_copy_does_not_inherit_a_lock()
    {
        _bucket.EnableLock("<Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>3</Days></DefaultRetention></Rule>");
        _bucket.SetPolicy("Allow", "s3:PutObject");
        Assert.Equal((null, null), RetentionOf(_bucket.Object));
        string own = $"{_bucket.Path}/own";
        _bucket.Do(
            _bucket.Upload(
                new RawRequest("POST", own, "uploads").With(Mode, "COMPLIANCE").With(Until, Date).With(Hold, "ON")
            )
        );
        Assert.Equal(("COMPLIANCE", Date), RetentionOf(own));
        RawRequest[] writes =
        [
            Put,
            new RawRequest("PUT", _bucket.Object).With("x-amz-copy-source", own),
            _bucket.Upload(new("POST", _bucket.Object, "uploads")),
            _bucket.Form("acl", "private"),
        ];
        foreach (RawRequest write in writes)
        {
            DateTimeOffset before = DateTimeOffset.UtcNow.AddMilliseconds(-1);
            _bucket.Do(write);
            (string? mode, string? until) = RetentionOf(_bucket.Object);
            Assert.Equal("GOVERNANCE", mode);
            Assert.InRange(
                DateTimeOffset.Parse(until!, CultureInfo.InvariantCulture).AddDays(-3),
                before,
                DateTimeOffset.UtcNow
            );
            Assert.Null(_bucket.Header(new("HEAD", _bucket.Object), Hold));
        }
    }

    [Fact]
    public void A_bucket_without_object_lock_refuses_every_lock()
    {
        RawRequest[] requests =
        [
            Put.With(Mode, "COMPLIANCE").With(Until, Date),
            new RawRequest("POST", _bucket.Object, "uploads").With(Hold, "ON"),
            new RawRequest("PUT", $"{_bucket.Path}/copy").With("x-amz-copy-source", _bucket.Object).With(Hold, "ON"),
            _bucket.Form(Hold, "ON"),
            new("PUT", _bucket.Object, "legal-hold", "<LegalHold><Status>ON</Status></LegalHold>"),
        ];
        Assert.All(requests, request => Assert.Equal("InvalidRequest", _bucket.Code(request)));
        Assert.Equal(Content, _bucket.Read());
    }

    [Fact]
    public async Task Locks_and_completions_survive_a_kill()
    {
        TestBucket bucket;
        RawRequest complete;
        using (S3Process first = await silo.ServeAsync("locked", "--lease", "2s"))
        {
            bucket = new TestBucket(first);
            bucket.EnableLock();
            complete = bucket.Upload(
                new RawRequest("POST", bucket.Object, "uploads").With(Mode, "COMPLIANCE").With(Until, Date)
            );
            bucket.Do(complete);
        }
        using S3Process second = await silo.ServeAsync("locked", "--standby");
        bucket.Server = second;
        string? version = bucket.Header(complete, "x-amz-version-id");
        Assert.Equal("AccessDenied", bucket.Code(new("DELETE", bucket.Object, $"versionId={version}")));
    }

    [Fact]
    public void A_retention_protects_until_its_date()
    {
        var retention = new ObjectLock("COMPLIANCE", DateTimeOffset.UnixEpoch, null);
        Assert.NotNull(retention.Protection(DateTimeOffset.UnixEpoch.AddMilliseconds(-1)));
        Assert.Null(retention.Protection(DateTimeOffset.UnixEpoch));
    }

    [Fact]
    public void The_first_bucket_with_object_lock_makes_older_servers_refuse_the_store()
    {
        using var database = new Database("Data Source=:memory:", Schema.Tables);
        var change = new Change(database);
        new BucketLock().Save(change, change.CreateBucket("locked", "owner", DateTimeOffset.UnixEpoch));
        Assert.Equal(2L, database.Value("PRAGMA user_version"));
    }

    private string VersionOf(RawRequest write) => _bucket.Header(write, "x-amz-version-id")!;

    private (string? Mode, string? Until) RetentionOf(string path) =>
        (_bucket.Header(new("HEAD", path), Mode), _bucket.Header(new("HEAD", path), Until));
}
