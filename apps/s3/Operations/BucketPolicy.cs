using System.Text.Json;
using Rum.S3.Authorization;
using Rum.S3.Http;

namespace Rum.S3.Operations;

/// <summary>
/// What a bucket's policy allows and denies to whom: statements of Effect, Principal, Action, Resource and Condition,
/// with their wildcards.
/// </summary>
internal sealed class BucketPolicy
{
    private static readonly string[] Known =
    [
        "Sid",
        "Effect",
        "Principal",
        "NotPrincipal",
        "Action",
        "NotAction",
        "Resource",
        "NotResource",
        "Condition",
    ];

    private readonly List<Statement> _statements = [];

    /// <summary>Reads one; what isn't understood is refused, since it might forbid something.</summary>
    public static BucketPolicy Parse(string text)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(text);
            if (text.Contains("${", StringComparison.Ordinal))
                throw S3Error.NotImplemented("A variable in a policy");
            var policy = new BucketPolicy();
            JsonElement statements = document.RootElement.GetProperty("Statement");
            foreach (
                JsonElement one in statements.ValueKind == JsonValueKind.Array
                    ? [.. statements.EnumerateArray()]
                    : new[] { statements }
            )
            {
                if (
                    one.EnumerateObject()
                        .Select(static property => property.Name)
                        .FirstOrDefault(static name => !Known.Contains(name)) is
                    { } unknown
                )
                    throw S3Error.NotImplemented($"{unknown} in a policy");
                string effect = one.GetProperty("Effect").GetString() ?? "";
                if (effect is not ("Allow" or "Deny"))
                    throw Malformed("Effect must be Allow or Deny");
                policy._statements.Add(
                    new Statement(
                        effect == "Allow",
                        Patterns.Of(one, "Principal"),
                        Patterns.Of(one, "Action"),
                        Patterns.Of(one, "Resource"),
                        one.TryGetProperty("Condition", out JsonElement conditions)
                            ? PolicyCondition.Parse(conditions)
                            : []
                    )
                );
            }
            return policy;
        }
        catch (Exception e)
            when (e
                    is JsonException
                        or KeyNotFoundException
                        or InvalidOperationException
                        or FormatException
                        or OverflowException
            )
        {
            throw Malformed(e.Message);
        }
    }

    /// <summary>
    /// Refuses a new policy with a statement that can never apply to its bucket: a misspelt Deny protects nothing.
    /// </summary>
    public static void Check(string text, string bucket)
    {
        const string Arn = "arn:aws:s3:::";
        List<Statement> statements = Parse(text)._statements;
        if (statements.Count == 0)
            throw Malformed("it has no statement");
        foreach (Statement one in statements)
        {
            if (one.Principals.IsAmbiguous || one.Actions.IsAmbiguous || one.Resources.IsAmbiguous)
                throw Malformed("a statement has an element together with its Not form");
            if (Array.Find(one.Actions.All, static pattern => !PolicyActions.Has(pattern)) is { } action)
                throw Malformed($"'{action}' is not an action of S3");
            if (Array.Find(one.Resources.All, pattern => !Matches(pattern.Split('/')[0], Arn + bucket)) is { } resource)
                throw Malformed($"the resource '{resource}' is not {Arn}{bucket} or an object in it");
        }
    }

    /// <summary>
    /// Whether it lets everybody do something, from wherever they are:
    /// docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-block-public-access.html.
    /// </summary>
    public bool IsPublic =>
        _statements.Exists(static one =>
            one.Allows
            && one.Principals.Has(static name => name == "*")
            && !one.Conditions.Any(static condition => condition.NamesCallers)
        );

    /// <summary>
    /// Whether a request may do something: true, false, or null where it isn't said. Who has no key has no name.
    /// </summary>
    public bool? Allows(S3Request request, string action, string resource, string? version = null)
    {
        string? key = request.Caller?.Key.Id;
        bool? allows = null;
        foreach (Statement one in _statements)
        {
            bool isMeant =
                one.Principals.Has(name =>
                    name == "*"
                    || (key is not null && (name == key || name.EndsWith("/" + key, StringComparison.Ordinal)))
                )
                && one.Actions.Has(pattern => Matches(pattern, action, ignoreCase: true))
                && one.Resources.Has(pattern => Matches(pattern, "arn:aws:s3:::" + resource))
                && one.Conditions.All(condition => condition.Holds(request, version));
            if (!isMeant)
                continue;
            if (!one.Allows)
                return false;
            allows = true;
        }
        return allows;
    }

    /// <summary>A text or a list of them.</summary>
    internal static string[] Texts(JsonElement one) =>
        one.ValueKind == JsonValueKind.Array ? [.. one.EnumerateArray().Select(Text)] : [Text(one)];

    /// <summary>Whether a text is like a pattern with * and ?.</summary>
    internal static bool Matches(string pattern, string text, bool ignoreCase = false) =>
        System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(
            pattern.Replace("\\", "\\\\", StringComparison.Ordinal),
            text,
            ignoreCase
        );

    private static S3Error Malformed(string why) => new(400, "MalformedPolicy", $"The policy is malformed: {why}.");

    // Truth values and numbers may stand without quotes.
    private static string Text(JsonElement one) =>
        one.ValueKind is JsonValueKind.Object or JsonValueKind.Array or JsonValueKind.Null
            ? throw new FormatException($"'{one}' must be a string")
            : one.ToString();

    private sealed record Statement(
        bool Allows,
        Patterns Principals,
        Patterns Actions,
        Patterns Resources,
        PolicyCondition[] Conditions
    );

    // What a statement is about, or, behind "Not", everything else.
    private sealed record Patterns(string[] All, bool IsNegated, bool IsAmbiguous)
    {
        public static Patterns Of(JsonElement statement, string name)
        {
            bool isNegated = !statement.TryGetProperty(name, out JsonElement value);
            bool isAmbiguous = !isNegated && statement.TryGetProperty("Not" + name, out _);
            if (isNegated)
                value = statement.GetProperty("Not" + name);
            if (value.ValueKind != JsonValueKind.Object)
                return new Patterns(Texts(value), isNegated, isAmbiguous);
            // {"AWS": ..., "Service": ...}: all of them are meant.
            JsonProperty[] kinds = [.. value.EnumerateObject()];
            return kinds.Length > 0
                ? new Patterns([.. kinds.SelectMany(static kind => Texts(kind.Value))], isNegated, isAmbiguous)
                : throw new FormatException($"{name} is empty");
        }

        public bool Has(Func<string, bool> matches) => All.Any(matches) != IsNegated;
    }
}
