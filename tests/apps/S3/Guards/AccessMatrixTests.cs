using System.Text.Json;

namespace Rum.Tests.Guards;

/// <summary>Each principal, with each kind of grant, can perform exactly the operations that S3 documents.</summary>
public sealed class AccessMatrixTests : IClassFixture<ServerFixture>
{
    private const string Anonymous = "",
        Guest = "guest",
        Reader = "reader",
        Groups = "http://acs.amazonaws.com/groups/global/";

    private static readonly string[] Principals = [Anonymous, Guest, Reader, TestBucket.Writer, S3Process.Key];

    private readonly TestBucket _bucket;
    private readonly (RawRequest Request, string[] Actions, string Right, string Grant)[] _cases;

    public AccessMatrixTests(ServerFixture fixture)
    {
        _bucket = new TestBucket(fixture.Server);
        _cases = [.. AccessCases.In(_bucket.Path)];
        _bucket.Do(new("POST", "/_/users", "", $"{Guest} {S3Process.Secret} other=write"));
        _bucket.Do(new("POST", "/_/users", "", $"{Reader} {S3Process.Secret} *=read"));
    }

    [Fact]
    public void Without_a_grant_the_rights_of_users_decide()
    {
        foreach (string principal in Principals)
            Assert.All(_cases, one => Expect(HasRight(principal, one.Right), principal, one.Request));
    }

    [Theory]
    [InlineData($"id={Guest}", Guest, Anonymous)]
    [InlineData($"uri={Groups}AuthenticatedUsers", Guest, Anonymous)]
    [InlineData($"uri={Groups}AllUsers", Anonymous, null)]
    public void An_acl_allows_its_grantee_what_its_permission_maps_to(string grantee, string granted, string? other)
    {
        foreach (
            (string target, string path) in ((string, string)[])[("bucket", _bucket.Path), ("object", _bucket.Object)]
        )
        {
            var set = new RawRequest("PUT", path, "acl");
            foreach (string permission in (string[])["READ", "WRITE", "READ_ACP", "WRITE_ACP", "FULL_CONTROL"])
            {
                _bucket.Do(set.With($"x-amz-grant-{permission.ToLowerInvariant().Replace('_', '-')}", grantee));
                Assert.All(_cases, one =>
                {
                    bool allows =
                        permission == "FULL_CONTROL"
                            ? one.Grant.StartsWith(target, StringComparison.Ordinal)
                            : one.Grant == $"{target} {permission}";
                    Expect(allows, granted, one.Request);
                    if (allows && other is not null)
                        Expect(false, other, one.Request);
                });
            }
            _bucket.Do(set.With("x-amz-acl", "private"));
        }
    }

    [Theory]
    [InlineData(Guest)]
    [InlineData("*")]
    public void A_policy_must_allow_exactly_the_actions_of_an_operation(string principal) => Assert.All(_cases, one =>
        {
            SetPolicy("Allow", principal, "Action", one.Actions);
            bool isAboutPolicy = one.Request.Query == "policy";
            Expect(principal == "*" && !isAboutPolicy, Anonymous, one.Request);
            Expect(true, Guest, one.Request);
            foreach (string missing in one.Actions)
            {
                SetPolicy("Allow", principal, "NotAction", [missing]);
                Expect(false, Guest, one.Request);
            }
        });

    [Fact]
    public void A_deny_of_any_of_its_actions_overrides_rights_and_acls_but_not_an_owner()
    {
        foreach (string path in (string[])[_bucket.Path, _bucket.Object])
            _bucket.Do(new RawRequest("PUT", path, "acl").With("x-amz-grant-full-control", $"uri={Groups}AllUsers"));
        Assert.All(_cases, one =>
        {
            foreach (string denied in one.Actions)
            {
                SetPolicy("Deny", "*", "Action", [denied]);
                foreach (string principal in Principals)
                    Expect(principal == S3Process.Key, principal, one.Request);
            }
        });
    }

    [Fact]
    public void Only_a_caller_who_may_list_is_told_that_an_object_is_missing()
    {
        var get = new RawRequest("GET", $"{_bucket.Path}/missing");
        SetPolicy("Allow", "*", "Action", ["s3:GetObject"]);
        Assert.Equal(403, _bucket.Ask(get).Status);
        SetPolicy("Allow", "*", "Action", ["s3:ListBucket"]);
        Assert.Equal(404, _bucket.Ask(get).Status);
    }

    [Fact]
    public void Tags_and_locks_are_shown_and_copied_only_with_their_own_permissions()
    {
        const string hold = "x-amz-object-lock-legal-hold";
        _bucket.EnableLock();
        _bucket.Do(new RawRequest("PUT", _bucket.Object).With("x-amz-tagging", "a=b").With(hold, "ON"));
        SetPolicy("Allow", Guest, "Action", ["s3:GetObject", "s3:PutObject"]);
        foreach (string header in (string[])["x-amz-tagging-count", hold])
        {
            Assert.Null(_bucket.Header(new("GET", _bucket.Object), header, Guest));
            Assert.NotNull(_bucket.Header(new("GET", _bucket.Object), header, Reader));
        }
        RawRequest copy = new RawRequest("PUT", $"{_bucket.Path}/copy").With("x-amz-copy-source", _bucket.Object);
        Expect(false, Guest, copy);
        Expect(true, Guest, copy.With("x-amz-tagging-directive", "REPLACE"));
    }

    [Fact]
    public void A_policy_can_allow_a_bypass_of_governance_but_not_the_creation_of_buckets()
    {
        _bucket.EnableLock("<Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule>");
        string? version = _bucket.Header(new("PUT", _bucket.Object), "x-amz-version-id");
        RawRequest delete = new RawRequest("DELETE", _bucket.Object, $"versionId={version}").With(
            "x-amz-bypass-governance-retention",
            "true"
        );
        SetPolicy("Allow", Guest, "NotAction", ["s3:BypassGovernanceRetention"]);
        Expect(false, Guest, delete);
        Expect(false, Guest, new("PUT", _bucket.Path));
        SetPolicy("Allow", Guest, "Action", ["s3:DeleteObjectVersion", "s3:BypassGovernanceRetention"]);
        Expect(true, Guest, delete);
    }

    private static bool HasRight(string principal, string right) =>
        (principal, right) is (S3Process.Key, _) or (TestBucket.Writer, "read" or "write") or (Reader, "read");

    private void SetPolicy(string effect, string principal, string element, string[] actions) =>
        _bucket.Do(
            new(
                "PUT",
                _bucket.Path,
                "policy",
                $$"""{"Statement":{"Effect":"{{effect}}","Principal":"{{principal}}","Resource":"*","""
                    + $$""" "{{element}}":{{JsonSerializer.Serialize(actions)}} } }"""
            )
        );

    private void Expect(bool allowed, string principal, RawRequest request)
    {
        (int status, string body) = _bucket.Ask(principal == Anonymous ? request : request.Signed(principal));
        bool denied = body.Contains("<Code>AccessDenied<") || (request.Method, status) is ("HEAD", 403);
        Assert.True(status is > 0 and < 500 && denied != allowed, $"'{principal}' got {status} {body} for {request}");
    }
}
