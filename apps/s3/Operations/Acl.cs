using System.Xml.Linq;
using Rum.S3.Http;
using Rum.S3.Routing;
using Rum.S3.Signing;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>
/// Who may read or write besides those with a right to it: everybody, everybody with a key, or single keys. Stored as
/// the name of S3's canned ACL, or as lines "READ bob"; null: nobody. The owner's grant is implied, unless the
/// first line is <see cref="Exact"/>, which earlier releases skip.
/// </summary>
internal static class Acl
{
    public const string Read = "READ",
        Write = "WRITE",
        ReadAcl = "READ_ACP",
        WriteAcl = "WRITE_ACP";

    private const string Everybody = "http://acs.amazonaws.com/groups/global/AllUsers",
        WithKey = "http://acs.amazonaws.com/groups/global/AuthenticatedUsers",
        Full = "FULL_CONTROL",
        Exact = "exact",
        HeaderPrefix = "x-amz-grant-";

    public static readonly XmlShape Shape = new(
        "AccessControlPolicy(Owner(ID DisplayName) "
            + "AccessControlList(Grant*(Grantee(ID DisplayName EmailAddress URI) Permission)))"
    );

    private static readonly Dictionary<string, Grant[]> Canned = new()
    {
        ["public-read"] = [new(Read, Everybody)],
        ["public-read-write"] = [new(Read, Everybody), new(Write, Everybody)],
        ["authenticated-read"] = [new(Read, WithKey)],
    };

    // To the owner they all say the same.
    private static readonly string[] Private =
    [
        "private",
        "bucket-owner-read",
        "bucket-owner-full-control",
        "aws-exec-read",
        "log-delivery-write",
    ];

    /// <summary>Whether it grants a permission to a caller, which is null for an anonymous request.</summary>
    public static bool Allows(string? acl, AccessKey? caller, string permission) =>
        Parse(acl)
            .Any(grant =>
                (grant.Permission == Full || grant.Permission == permission)
                && (
                    grant.Grantee == Everybody
                    || (caller is not null && (grant.Grantee == WithKey || grant.Grantee == caller.Id))
                )
            );

    /// <summary>The ACL that a request sets in a bucket of this owner, by its headers or by its body.</summary>
    public static async Task<string?> FromAsync(S3Request request, string owner) =>
        (await DocumentAsync(request), request.Http.Request.Headers.Keys.Any(IsHeader)) switch
        {
            (null, true) => FromHeader(request),
            ({ } document, false) => FromXml(request, document, owner),
            (null, false) => throw new S3Error(
                400,
                "MissingSecurityHeader",
                "Specify the ACL in headers or in the body."
            ),
            _ => throw new S3Error(400, "UnexpectedContent", "Specify the ACL in headers or in the body, not in both."),
        };

    /// <summary>What a request's headers say.</summary>
    public static string? FromHeader(S3Request request)
    {
        var grants = new List<Grant>();
        foreach (
            string name in request.Http.Request.Headers.Keys.Where(static name =>
                name.StartsWith(HeaderPrefix, StringComparison.OrdinalIgnoreCase)
            )
        )
        {
            string permission = name[HeaderPrefix.Length..].ToUpperInvariant().Replace('-', '_');
            foreach (
                string one in request
                    .Header(name)!
                    .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            )
            {
                int equals = one.IndexOf('=');
                if (equals < 0)
                    throw S3Error.InvalidArgument($"{name}: '{one}' must be id=\"KEY\" or uri=\"GROUP\".");
                grants.Add(NewGrant(permission, one[..equals], one[(equals + 1)..].Trim('"')));
            }
        }
        string? text = request.Header("x-amz-acl");
        if (grants.Count == 0)
            return FromName(text);
        return text is null
            ? Join(grants, request)
            : throw S3Error.InvalidRequest("Specifying both Canned ACLs and Header Grants is not allowed");
    }

    private static string? FromName(string? name) =>
        name is null || Private.Contains(name) ? null
        : Canned.ContainsKey(name) ? name
        : throw S3Error.InvalidArgument($"There is no canned ACL '{name}'.");

    /// <summary>As a document has it.</summary>
    public static XmlAnswer ToXml(Bucket bucket, string? acl) =>
        new XmlAnswer("AccessControlPolicy")
            .AddOwner("Owner", bucket.Owner)
            .Add("AccessControlList", list =>
            {
                foreach (Grant grant in Listed(acl, bucket.Owner))
                {
                    list.Add("Grant", one => one.Add("Grantee", grantee =>
                            {
                                if (grant.Grantee is Everybody or WithKey)
                                    grantee.Type("Group").Add("URI", grant.Grantee);
                                else
                                    grantee
                                        .Type("CanonicalUser")
                                        .Add("ID", grant.Grantee)
                                        .Add("DisplayName", grant.Grantee);
                            })
                            .Add("Permission", grant.Permission));
                }
            });

    private static Grant[] Listed(string? acl, string owner) =>
        acl?.Split('\n') is [Exact, ..]
            ? Parse(acl)
            : [new(Full, owner), .. Parse(acl).Where(grant => grant != new Grant(Full, owner))];

    // S3 has a separate error code for this document.
    private static async Task<XElement?> DocumentAsync(S3Request request)
    {
        try
        {
            return await BodyOf.OptionalXmlAsync(request);
        }
        catch (S3Error e) when (e.Code == "MalformedXML")
        {
            throw Malformed(e.Message);
        }
    }

    private static S3Error Malformed(string why) => new(400, "MalformedACLError", why);

    private static bool IsHeader(string name) =>
        name.Equals("x-amz-acl", StringComparison.OrdinalIgnoreCase)
        || name.StartsWith(HeaderPrefix, StringComparison.OrdinalIgnoreCase);

    private static string? FromXml(S3Request request, XElement document, string owner)
    {
        var grants = new List<Grant>();
        if (document.Element("Owner")?.Element("ID")?.Value is { Length: > 0 } named && named != owner)
            throw S3Error.AccessDenied($"An ACL cannot change the owner, which is '{owner}'.");
        foreach (XElement grant in document.Elements("AccessControlList").Elements("Grant"))
        {
            XElement? grantee = grant.Element("Grantee");
            XElement who = grantee?.Element("URI")
                ?? grantee?.Element("ID")
                ?? grantee?.Element("EmailAddress")
                ?? throw Malformed("A Grant has no Grantee with an ID or a URI.");
            grants.Add(NewGrant(grant.Element("Permission")?.Value ?? "", who.Name.LocalName, who.Value));
        }
        // Clients send back the owner's grant, also if that key has since been replaced.
        return Join(grants, request, impliesOwner: grants.RemoveAll(grant => grant == new Grant(Full, owner)) > 0);
    }

    private static Grant NewGrant(string permission, string kind, string grantee)
    {
        if (permission is not (Read or Write or ReadAcl or WriteAcl or Full))
            throw S3Error.InvalidArgument(
                $"'{permission}' is not a valid permission. Use READ, WRITE, READ_ACP, WRITE_ACP or FULL_CONTROL."
            );
        switch (kind.ToUpperInvariant())
        {
            case "URI":
                return grantee is Everybody or WithKey
                    ? new Grant(permission, grantee)
                    : throw S3Error.InvalidArgument($"There is no group '{grantee}'.");
            case "ID":
                return grantee.Length > 0 && !grantee.Any(char.IsWhiteSpace)
                    ? new Grant(permission, grantee)
                    : throw S3Error.InvalidArgument($"'{grantee}' is not a valid access key.");
            default:
                throw new S3Error(
                    400,
                    "UnresolvableGrantByEmailAddress",
                    "Users have no email addresses. Specify the grantee's access key as its ID."
                );
        }
    }

    private static Grant[] Parse(string? acl) =>
        acl is null ? []
        : Canned.TryGetValue(acl, out Grant[]? all) ? all
        :
        [
            .. acl.Split('\n')
                .Select(static line => line.Split(' ', 2))
                .Where(static words => words.Length == 2)
                .Select(static words => new Grant(words[0], words[1])),
        ];

    private static string? Join(List<Grant> grants, S3Request request, bool impliesOwner = false)
    {
        foreach ((_, string grantee) in grants)
            if (grantee is not (Everybody or WithKey) && request.Keys?.Find(grantee) is null)
                throw S3Error.InvalidArgument(
                    $"Invalid id: there is no user '{grantee}'. Add it, or remove its grant."
                );
        string[] lines = [.. grants.Distinct().Select(static grant => $"{grant.Permission} {grant.Grantee}")];
        if (!impliesOwner)
            return string.Join('\n', [Exact, .. lines]);
        return lines is []
            ? null
            : Canned.FirstOrDefault(one => grants.ToHashSet().SetEquals(one.Value)).Key ?? string.Join('\n', lines);
    }

    private readonly record struct Grant(string Permission, string Grantee);
}
