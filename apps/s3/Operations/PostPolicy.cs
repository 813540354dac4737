using System.Globalization;
using System.Text.Json;
using Rum.S3.Http;

namespace Rum.S3.Operations;

/// <summary>
/// What the policy of an HTML form allows its fields to be.
/// docs.aws.amazon.com/AmazonS3/latest/API/sigv4-HTTPPOSTConstructPolicy.html.
/// </summary>
internal static class PostPolicy
{
    // These needn't be in it.
    private static readonly string[] Free =
    [
        "policy",
        "x-amz-signature",
        "signature",
        "awsaccesskeyid",
        "file",
        "submit",
        "bucket",
    ];

    /// <summary>Refuses fields that it doesn't allow; how few and how many bytes the file may have.</summary>
    public static (long Min, long Max) Check(
        string policy,
        IReadOnlyDictionary<string, string> fields,
        DateTimeOffset now
    )
    {
        (long min, long max) = (0, long.MaxValue);
        var named = new HashSet<string>(Free, StringComparer.OrdinalIgnoreCase);
        try
        {
            using JsonDocument document = JsonDocument.Parse(Convert.FromBase64String(policy));
            DateTimeOffset until = DateTimeOffset.Parse(
                document.RootElement.GetProperty("expiration").GetString() ?? "",
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal
            );
            if (now > until)
                throw Refused("Policy expired.");
            foreach (JsonElement condition in document.RootElement.GetProperty("conditions").EnumerateArray())
            {
                if (condition.ValueKind == JsonValueKind.Object)
                {
                    foreach (JsonProperty one in condition.EnumerateObject())
                        Compare("eq", one.Name, one.Value.ToString());
                }
                else if (
                    condition[0].GetString() is { } kind
                    && kind.Equals("content-length-range", StringComparison.OrdinalIgnoreCase)
                )
                {
                    (min, max) = (Number(condition[1]), Number(condition[2]));
                }
                else
                {
                    Compare(TextOf(condition[0]), TextOf(condition[1]).TrimStart('$'), condition[2].ToString());
                }
            }
        }
        catch (Exception e)
            when (e
                    is JsonException
                        or FormatException
                        or OverflowException
                        or KeyNotFoundException
                        or InvalidOperationException
                        or IndexOutOfRangeException
            )
        {
            throw new S3Error(400, "InvalidPolicyDocument", $"Invalid Policy: {e.Message}");
        }
        if (
            fields.Keys.FirstOrDefault(name =>
                !named.Contains(name) && !name.StartsWith("x-ignore-", StringComparison.OrdinalIgnoreCase)
            ) is
            { } extra
        )
            throw Refused($"Extra input fields: {extra}");
        return (min, max);

        void Compare(string kind, string name, string value)
        {
            named.Add(name);
            string found = fields.GetValueOrDefault(name, "");
            bool fits = kind.ToLowerInvariant() switch
            {
                "eq" => found == value,
                "starts-with" => found.StartsWith(value, StringComparison.Ordinal),
                _ => throw new FormatException($"there is no condition '{kind}'"),
            };
            if (!fits)
                throw Refused($"Policy Condition failed: [\"{kind}\", \"${name}\", \"{value}\"]");
        }
    }

    private static string TextOf(JsonElement one) =>
        one.GetString() ?? throw new FormatException("null is not a string");

    private static long Number(JsonElement one) =>
        long.Parse(one.ToString(), NumberStyles.None, CultureInfo.InvariantCulture);

    private static S3Error Refused(string why) => S3Error.AccessDenied("Invalid according to Policy: " + why);
}
