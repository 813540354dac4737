using static Rum.Tests.Guards.TestBucket;

namespace Rum.Tests.Guards;

/// <summary>ACLs and lifecycle rules come back as S3 returns them.</summary>
public sealed class StoredSettingTests(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    private const string OwnersGrant = $"{S3Process.Key} FULL_CONTROL";

    private readonly TestBucket _bucket = new(fixture.Server);

    [Theory]
    [InlineData]
    [InlineData(OwnersGrant)]
    [InlineData($"{S3Process.Key} READ")]
    [InlineData($"{Writer} READ")]
    [InlineData(OwnersGrant, $"{Writer} READ_ACP")]
    public void An_acl_lists_exactly_the_grants_that_were_put(params string[] grants)
    {
        foreach (string path in (string[])[_bucket.Path, _bucket.Object])
        {
            _bucket.Do(new("PUT", path, "acl", Policy(grants)));
            Assert.Equal(grants, Grants(path));
            Assert.Equal(Content, _bucket.Read());
            _bucket.Do(new RawRequest("PUT", path, "acl").With("x-amz-acl", "private"));
            Assert.Equal([OwnersGrant], Grants(path));
        }
    }

    [Fact]
    public void A_grant_to_an_unknown_user_is_refused_and_changes_nothing()
    {
        RawRequest[] byHeader =
        [
            new("PUT", $"{_bucket.Path}-new"),
            new("PUT", _bucket.Path, "acl"),
            new("PUT", _bucket.Object, "", "new"),
            new("POST", _bucket.Object, "uploads"),
        ];
        foreach (RawRequest request in byHeader)
            Assert.Equal("InvalidArgument", _bucket.Code(request.With("x-amz-grant-read", "id=nobody")));
        Assert.Equal("InvalidArgument", _bucket.Code(new("PUT", _bucket.Object, "acl", Policy("nobody READ"))));
        Assert.Equal([OwnersGrant], Grants(_bucket.Object));
        Assert.Equal(Content, _bucket.Read());
    }

    [Fact]
    public void A_lifecycle_rule_without_an_id_gets_a_lasting_one()
    {
        const string rest = "<Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule>";
        const string rules = $"<Rule><ID>mine</ID>{rest}<Rule>{rest}<Rule><ID/>{rest}";
        _bucket.Do(new("PUT", _bucket.Path, "lifecycle", $"<LifecycleConfiguration>{rules}</LifecycleConfiguration>"));
        string[] ids = Ids();
        Assert.Equal(("mine", 3), (ids[0], ids.Except([""]).Count()));
        Assert.Equal(ids, Ids());

        string[] Ids() => Texts(_bucket.Do(new("GET", _bucket.Path, "lifecycle")), "ID");
    }

    private static string Policy(params string[] grants) =>
        "<AccessControlPolicy><AccessControlList>"
        + string.Concat(
            from words in grants.Select(static grant => grant.Split(' '))
            select $"<Grant><Grantee><ID>{words[0]}</ID></Grantee><Permission>{words[1]}</Permission></Grant>"
        )
        + "</AccessControlList></AccessControlPolicy>";

    private string[] Grants(string path)
    {
        string policy = _bucket.Do(new("GET", path, "acl"));
        return [.. Texts(policy, "ID")[1..].Zip(Texts(policy, "Permission"), static (id, right) => $"{id} {right}")];
    }
}
